package direct

import (
	"io"
	"math/rand/v2"
	"net"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// A write that exceeds the kernel's buffers waits for the reader, and deadlines and Close end the waiting.
func TestWriteWaits(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	dialed, err := net.Dial("tcp", listener.Addr().String())
	require.NoError(t, err)
	accepted, err := listener.Accept()
	require.NoError(t, err)
	from, to := Wrap(dialed), Wrap(accepted)
	defer to.Close()

	sent := make([]byte, 32<<20)
	_, err = rand.NewChaCha8([32]byte{}).Read(sent)
	require.NoError(t, err)
	require.NoError(t, from.SetWriteDeadline(time.Now().Add(50*time.Millisecond)))
	first, err := from.Write(sent)
	require.ErrorIs(t, err, os.ErrDeadlineExceeded)
	require.NoError(t, from.SetWriteDeadline(time.Time{}))
	var writer errgroup.Group
	writer.Go(func() error {
		defer from.Close()
		_, err := from.Write(sent[first:])
		return err
	})
	received, err := io.ReadAll(to)
	require.NoError(t, err)
	require.NoError(t, writer.Wait())
	require.True(t, string(sent) == string(received), "the bytes differ")
	_, err = from.Read(make([]byte, 1))
	require.ErrorIs(t, err, net.ErrClosed)
}
