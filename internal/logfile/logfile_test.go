package logfile

import (
	"bufio"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A file that takes nothing holds nobody up who logs. What did not fit in memory meanwhile is counted; all else is written.
func TestLogFileThatHangs(t *testing.T) {
	r, w, err := os.Pipe()
	require.NoError(t, err)
	defer r.Close()
	l := NewWriter(w)
	const lines = 100_000 // more than the pipe and the queue hold
	for i := range lines {
		_, err := fmt.Fprintln(l, "line", i)
		require.NoError(t, err)
	}
	scanner := bufio.NewScanner(r)
	closed := make(chan error, 1)
	written, lost := 0, 0
	for scanner.Scan() {
		if written+lost == 0 { // the writer goes on
			go func() { closed <- l.Close() }()
		}
		var n int
		if _, err := fmt.Sscanf(scanner.Text(), "line %d", &n); err == nil {
			written++
			continue
		}
		_, told, found := strings.Cut(scanner.Text(), "lines=")
		require.True(t, found, scanner.Text())
		n, err := strconv.Atoi(told)
		require.NoError(t, err)
		lost += n
	}
	require.NoError(t, <-closed)
	require.Positive(t, lost)
	require.Equal(t, lines, written+lost)
}
