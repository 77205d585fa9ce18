package wire

import (
	"errors"
	"io"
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
