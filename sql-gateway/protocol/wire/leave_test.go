package wire

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
)

// After Leave, a connection closes once it is idle outside a transaction. After Dismiss, it closes even within a transaction, and
// the client reads a shutdown error as the response to its next command.
func TestLeaveAndDismissCloseIdleConnections(t *testing.T) {
	for _, caps := range []uint32{0, mysql.ClientCompress} {
		f := startFake(t)
		free, busy := dialRaw(t, f), dialRaw(t, f)
		free.login(caps)
		first := <-f.opened
		first.conn.Leave()
		_, err := free.net.Read(make([]byte, 1))
		require.True(t, errors.Is(err, io.EOF), "%v", err)

		busy.login(caps)
		if caps != 0 {
			busy.startFrames(new(zlibCodec))
		}
		ping := func() byte {
			if caps != 0 {
				return busy.compressedCommand(mysql.ComPing, nil)[0]
			}
			return busy.command(mysql.ComPing, nil)[0]
		}
		s := <-f.opened
		s.inTransaction.Store(true)
		s.conn.Leave()
		for range 3 {
			require.Equal(t, byte(mysql.OKHeader), ping())
		}
		s.conn.Dismiss()
		busy.seq = 1
		if caps != 0 {
			busy.frames().seq = 1
		}
		require.Equal(t, uint16(mysql.ErrServerShutdown), errorCode(busy.get()))
		_, err = busy.net.Read(make([]byte, 1))
		require.True(t, errors.Is(err, io.EOF), "%v", err)
	}
}

// A delayed login notices that its client has left. Its session is closed although the login could not be completed.
func TestClientLeavesDuringItsLogin(t *testing.T) {
	f := startFake(t)
	f.delaysLogins = true
	c := dialRaw(t, f)
	c.sendHello(0)
	s := <-f.opened
	require.NoError(t, c.net.(*net.TCPConn).SetLinger(0))
	require.NoError(t, c.net.Close())
	<-s.closed
}

func TestSessionLearnsOfAbandonedCommand(t *testing.T) {
	f := startFake(t)
	f.results["wait"] = fakeResult{run: func(ctx context.Context, _ *Writer) error {
		<-ctx.Done()
		return ctx.Err()
	}}
	c := dialRaw(t, f)
	c.login(0)
	s := <-f.opened
	c.command(mysql.ComPing, nil)
	require.False(t, s.abandoned.Load())
	c.resetSequence()
	c.put(append([]byte{mysql.ComQuery}, "wait"...))
	require.NoError(t, c.net.Close())
	<-s.closed
	require.True(t, s.abandoned.Load())
}
