package wire

import (
	"context"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
)

// TestClientGone: the context of a statement ends when its client closes the connection.
func TestClientGone(t *testing.T) {
	f := startFake(t)
	running, cause := make(chan struct{}), make(chan error, 1)
	f.results["wait"] = fakeResult{run: func(ctx context.Context, _ *Writer) error {
		close(running)
		<-ctx.Done()
		cause <- context.Cause(ctx)
		return ctx.Err()
	}}
	c := dialRaw(t, f)
	c.login(0)
	c.resetSequence()
	c.put([]byte("\x03wait"))
	<-running
	require.NoError(t, c.net.Close())
	require.ErrorIs(t, <-cause, errClientGone)
}

// TestClientStopsReading: a result that nobody takes ends its statement.
func TestClientStopsReading(t *testing.T) {
	f := startFake(t)
	f.timeouts.Write = 50 * time.Millisecond
	cols := []Column{{Name: "b", Type: typeOf(column.TypeBlob)}}
	row := batchOf(t, cols, [][]datum.Datum{{datum.NewBytes(make([]byte, 1<<20))}})
	ended := make(chan error, 1)
	f.results["endless"] = fakeResult{run: func(_ context.Context, w *Writer) error {
		err := w.Columns(cols)
		for err == nil {
			err = w.Rows(row)
		}
		ended <- err
		return err
	}}
	c := dialRaw(t, f)
	c.login(0)
	c.command(mysql.ComQuery, []byte("endless"))
	err := <-ended
	require.ErrorIs(t, err, errWriteTimeout)
	var coded interface{ MySQLCode() uint16 }
	require.ErrorAs(t, err, &coded)
	require.EqualValues(t, mysql.ErrNetWriteInterrupted, coded.MySQLCode())
}

// slowNet takes as many bytes of each write as its list says, then runs into the deadline.
type slowNet struct {
	net.Conn
	takes []int
	got   []byte
	by    time.Time
}

func (s *slowNet) SetWriteDeadline(by time.Time) error { s.by = by; return nil }

func (s *slowNet) Write(p []byte) (int, error) {
	n := min(s.takes[0], len(p))
	s.takes = s.takes[1:]
	s.got = append(s.got, p[:n]...)
	if n < len(p) {
		return n, os.ErrDeadlineExceeded
	}
	return n, nil
}

// TestSlowReader: a client that takes some of a result within each timeout gets all of it.
func TestSlowReader(t *testing.T) {
	slow := &slowNet{takes: []int{1, 3, 2, 100}}
	s := newSocket(slow)
	s.await(Timeouts{Write: time.Nanosecond})
	n, err := s.Write([]byte("0123456789"))
	require.NoError(t, err)
	require.Equal(t, 10, n)
	require.Equal(t, "0123456789", string(slow.got))
	slow.takes = []int{4, 0}
	n, err = s.Write([]byte("0123456789"))
	require.ErrorIs(t, err, errWriteTimeout)
	require.Equal(t, 4, n)
}

// TestShorterWriteTimeout: a session may lower its timeout after a write under the longer one.
func TestShorterWriteTimeout(t *testing.T) {
	slow := &slowNet{takes: []int{1, 1}}
	s := newSocket(slow)
	for _, timeout := range []time.Duration{time.Hour, time.Minute} {
		s.await(Timeouts{Write: timeout})
		_, err := s.Write([]byte("x"))
		require.NoError(t, err)
		require.LessOrEqual(t, time.Until(slow.by), timeout)
	}
}

// TestClientSendsAhead: what the watch reads is the next command.
func TestClientSendsAhead(t *testing.T) {
	client, server := net.Pipe()
	defer client.Close()
	s := newSocket(server)
	gone := make(chan struct{})
	s.gone = func() { close(gone) }
	var got []byte
	for range 3 {
		s.startWatch()
		_, err := client.Write([]byte("command")) // returns when the watch has read it
		require.NoError(t, err)
		require.True(t, s.stopWatch())
		b := make([]byte, 4)
		for range 2 {
			n, err := s.Read(b)
			require.NoError(t, err)
			got = append(got, b[:n]...)
		}
	}
	require.Equal(t, "commandcommandcommand", string(got))
	s.startWatch()
	require.NoError(t, client.Close())
	<-gone
	require.True(t, s.stopWatch())
	_, err := s.Read(make([]byte, 1))
	require.ErrorIs(t, err, io.EOF)
}

// TestReadTimeouts: a client may be idle for longer than it may pause within a command.
func TestReadTimeouts(t *testing.T) {
	client, server := net.Pipe()
	defer client.Close()
	s := newSocket(server)
	for _, c := range []struct {
		timeouts Timeouts
		want     error
	}{{Timeouts{Idle: time.Nanosecond}, errIdle}, {Timeouts{Read: time.Nanosecond}, errReadTimeout}} {
		s.await(c.timeouts)
		if c.timeouts.Idle == 0 {
			go func() { _, _ = client.Write([]byte("x")) }()
			_, err := s.Read(make([]byte, 1))
			require.NoError(t, err)
		}
		_, err := s.Read(make([]byte, 1))
		require.ErrorIs(t, err, c.want)
	}
}
