package audit

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// fakeFile is an in-memory File that can simulate a full disk.
type fakeFile struct {
	text strings.Builder
	full bool
}

func (d *fakeFile) Append(line []byte) error {
	if d.full {
		return errors.New("no space left on device")
	}
	d.text.Write(line)
	return nil
}

func (d *fakeFile) Close() error { return nil }

// Events that cannot be written are counted, and the count is logged when writes succeed again.
func TestDroppedEventsAreReportedAfterFullDisk(t *testing.T) {
	d, failures := new(fakeFile), 0
	l := New(d, func(error) { failures++ })
	at := time.Date(2026, 12, 21, 12, 0, 0, 0, time.UTC)
	l.Write(&Event{Time: at, Kind: Login, Connection: 7, User: "shop", Account: "shop@%", Client: "10.0.0.1:99", Error: 1045})
	d.full = true
	for range 3 {
		l.Write(&Event{Time: at, Kind: Schema})
	}
	d.full = false
	l.Write(&Event{Time: at, Kind: Kill, Statement: "kill 5"})
	require.Equal(t, 1, failures)
	require.Equal(t, `{"time":"2026-12-21T12:00:00Z","event":"login","connection":7,"user":"shop",`+
		`"account":"shop@%","client":"10.0.0.1:99","error":1045}
{"time":"2026-12-21T12:00:00Z","event":"lost","error":0,"lost":3}
{"time":"2026-12-21T12:00:00Z","event":"kill","statement":"kill 5","error":0}
`, d.text.String())
	var none *Log
	none.Write(&Event{})
	require.NoError(t, none.Close())
}
