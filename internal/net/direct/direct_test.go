package direct

import (
	"bytes"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A direct connection transfers more than the kernel's buffers hold, and reports deadlines and EOF like an ordinary one.
func TestDirect(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	require.NoError(t, err)
	defer client.Close()
	accepted, err := l.Accept()
	require.NoError(t, err)
	server := Wrap(accepted)
	defer server.Close()

	sent := bytes.Repeat([]byte("0123456789abcdef"), 1<<20)
	go func() { _, _ = io.Copy(client, io.LimitReader(client, int64(len(sent)))) }()
	written := make(chan error, 1)
	go func() {
		_, err := server.Write(sent)
		written <- err
	}()
	got := make([]byte, len(sent))
	_, err = io.ReadFull(server, got)
	require.NoError(t, err)
	require.NoError(t, <-written)
	require.True(t, bytes.Equal(sent, got))

	require.NoError(t, server.SetReadDeadline(time.Now().Add(-time.Second)))
	_, err = server.Read(got)
	require.ErrorIs(t, err, os.ErrDeadlineExceeded)
	require.NoError(t, server.SetReadDeadline(time.Time{}))
	require.NoError(t, client.Close())
	_, err = server.Read(got)
	require.ErrorIs(t, err, io.EOF)
	_, err = server.Write(nil)
	require.NoError(t, err)
}
