package wire

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

// Between commands a connection retains only small buffers, and borrowed ones do not change what is sent.
func TestReleaseDropsLargeBuffers(t *testing.T) {
	var stream bytes.Buffer
	p, peer := newPackets(&stream, 1<<24), newPackets(&stream, 1<<24)
	for _, c := range []struct{ count, size int }{{1, 10}, {50, 100}, {2000, 100}, {1, 10}, {3, 300_000}, {1, 20_000}, {1, 10}} {
		for i := range c.count {
			p.begin()
			p.out = append(p.out, bytes.Repeat([]byte{byte(i)}, c.size)...)
			require.NoError(t, p.end())
		}
		require.NoError(t, p.flush())
		p.release()
		for i := range c.count {
			payload, err := peer.read()
			require.NoError(t, err)
			require.True(t, bytes.Equal(bytes.Repeat([]byte{byte(i)}, c.size), payload))
		}
		peer.release()
		require.LessOrEqual(t, max(cap(p.out), cap(p.small), cap(peer.in)), idleBufferMax, "%v", c)
	}
}
