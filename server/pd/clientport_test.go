package pd

import (
	"io"
	"log/slog"
	"net"
	"net/http"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

// Clients that send nothing give way to later ones. Those that have spoken stay.
func TestSilentClientsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &clientPort{open: t.Context(), log: slog.New(slog.DiscardHandler)}
		arrivals, requests := p.newQueue(), p.newQueue()
		p.listener = arrivals
		go p.accept(p.newQueue(), requests)
		dial := func() net.Conn {
			client, server := net.Pipe()
			arrivals.put(server)
			synctest.Wait()
			return client
		}
		speak := func(client net.Conn) error {
			_, err := io.WriteString(client, http.MethodPost)
			return err
		}
		served := dial()
		require.NoError(t, speak(served))
		conn, err := requests.Accept()
		require.NoError(t, err)
		oldest, second := dial(), dial()
		for range greetingsMax - 1 {
			dial()
		}
		require.ErrorIs(t, speak(oldest), io.ErrClosedPipe)
		require.NoError(t, speak(second))
		go func() { _, _ = io.Copy(io.Discard, conn) }() // until the port closes
		require.NoError(t, speak(served))
	})
}
