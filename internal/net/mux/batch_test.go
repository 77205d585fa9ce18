package mux

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBatchIsWrittenByItsLastCall(t *testing.T) {
	s, _, _ := newTestServer(t, ServerOptions{})
	m := awaitMethod(t, newTestClient(t, listen(t, s, nil), ClientOptions{}), echoMethod)
	require.NoError(t, m.Call(WithBatch(t.Context(), 2), new(pair), new(pair)), "an incomplete batch leaves too")

	var written, flushes int
	conn := &clientConn{calls: map[uint64]receiver{}, w: writer{corked: true, conn: countingConn{written: &written, writes: &flushes}}}
	start := func(ctx context.Context) {
		_, err := Method{conn: conn}.start(ctx, make(unaryCall, 1), &pair{Key: []byte("k")})
		require.NoError(t, err)
	}
	start(t.Context())
	one, batch := written, WithBatch(t.Context(), 3)
	for range 3 {
		require.Equal(t, 1, flushes)
		start(batch)
	}
	require.Equal(t, []int{2, 4 * one}, []int{flushes, written})
	start(batch)
	require.Equal(t, 3, flushes, "a retry is sent at once")
}

type countingConn struct {
	*socket
	written, writes *int
}

func (c countingConn) Write(p []byte) (int, error) {
	*c.written += len(p)
	*c.writes++
	return len(p), nil
}
