package logfile

import (
	"bytes"
	"fmt"
	"log/slog"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

type buffer struct{ bytes.Buffer }

func (*buffer) Close() error { return nil }

// logged returns the file that write makes.
func logged(t *testing.T, write func(log *slog.Logger)) (text string) {
	synctest.Test(t, func(t *testing.T) {
		var file buffer
		w := NewWriter(&file)
		write(slog.New(w.Handler(slog.LevelDebug)))
		require.NoError(t, w.Close())
		text = file.String()
	})
	return text
}

// A flood of messages that differ in numbers and attributes becomes one line a second, which counts the rest. Others pass.
func TestRepeatsAreLimited(t *testing.T) {
	const flood, seconds = 100_000, 10
	text := logged(t, func(log *slog.Logger) {
		for i := range flood {
			log.With("component", i).Error(fmt.Sprintf("peer %x cannot write table %d.sst", 0x1f00+i, i), "attempt", i)
			if i%(flood/seconds) == 0 {
				log.Error("another message")
			}
			time.Sleep(seconds * time.Second / flood)
		}
	})
	lines := strings.Count(text, "cannot write")
	require.InDelta(t, repeatBurst+seconds, lines, 2)
	for _, m := range regexp.MustCompile(`similar_lines_omitted=(\d+)`).FindAllStringSubmatch(text, -1) {
		omitted, err := strconv.Atoi(m[1])
		require.NoError(t, err)
		lines += omitted
	}
	require.Equal(t, flood, lines)
	require.Contains(t, text, "component=99999 attempt=99999")
	require.Equal(t, seconds, strings.Count(text, "another message"))
}

// Debug messages are all written, and a message gets its burst back after a pause.
func TestLimitEnds(t *testing.T) {
	text := logged(t, func(log *slog.Logger) {
		for range 3 {
			for range repeatBurst {
				log.Warn("warning")
				log.Debug("detail")
				log.Debug("detail")
			}
			time.Sleep(repeatBurst * repeatEvery)
		}
	})
	require.Equal(t, 3*repeatBurst, strings.Count(text, "warning"))
	require.Equal(t, 6*repeatBurst, strings.Count(text, "detail"))
}

// Messages that all differ are limited too, and take bounded memory.
func TestKindsAreBounded(t *testing.T) {
	text := logged(t, func(log *slog.Logger) {
		for i := range 3 * kindsMax {
			log.Warn(strings.Map(func(digit rune) rune { return digit - '0' + 'k' }, strconv.Itoa(i)))
		}
	})
	require.Equal(t, kindsMax+repeatBurst+1, strings.Count(text, "\n"))
}
