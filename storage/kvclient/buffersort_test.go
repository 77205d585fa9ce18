package kvclient

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"
)

// A large buffer finds and orders its keys like a map and a comparison sort, also if keys are prefixes of others or end in zeros.
func TestLargeBufferOrder(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	var b buffer
	model := map[string]bool{}
	for _, count := range []int{3, 20_000, 1, 40, 3000, 600} {
		for range count {
			key := []byte(strings.Repeat("prefix", rng.IntN(4)))
			for range rng.IntN(12) {
				key = append(key, []byte{0, 0, 0, 1, 0xff, byte(rng.Uint32())}[rng.IntN(6)])
			}
			key = append(key, make([]byte, rng.IntN(2)*rng.IntN(40))...)
			require.Equal(t, model[string(key)], b.get(key) != nil)
			model[string(key)] = true
			b.set(key, key, kvrpcpb.Op_Put)
		}
		var got []string
		for _, n := range b.order() {
			got = append(got, string(b.get(b.entries[n].key).val))
		}
		require.True(t, slices.Equal(slices.Sorted(maps.Keys(model)), got), "after %d more keys", count)
	}
}
