package record

import (
	"bytes"
	"context"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// countingGetter is a Getter that counts the reads of each key.
type countingGetter struct {
	vals  map[string][]byte
	reads map[string]int
}

func (p countingGetter) Get(_ context.Context, key []byte) ([]byte, error) {
	p.reads[string(key)]++
	return p.vals[string(key)], nil
}

func (p countingGetter) BatchGet(ctx context.Context, keys [][]byte) (map[string][]byte, error) {
	out := make(map[string][]byte)
	for _, key := range keys {
		if val, _ := p.Get(ctx, key); val != nil {
			out[string(key)] = val
		}
	}
	return out, nil
}

func drawPairs(t *rapid.T) (from countingGetter, keys [][]byte) {
	from = countingGetter{vals: map[string][]byte{}, reads: map[string]int{}}
	for _, key := range rapid.SliceOfNDistinct(rapid.StringN(1, 3, 3), 0, 8, rapid.ID[string]).Draw(t, "keys") {
		keys = append(keys, []byte(key))
		if rapid.Bool().Draw(t, "exists") {
			from.vals[key] = []byte("of " + key)
		}
	}
	slices.SortFunc(keys, bytes.Compare)
	return from, keys
}

// An iterator returns the existing pairs in the requested order and reads each key once.
func TestIteratorReturnsExistingPairsInOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		from, keys := drawPairs(t)
		desc := rapid.Bool().Draw(t, "desc")
		var want []string
		for _, key := range keys {
			if val := from.vals[string(key)]; val != nil {
				want = append(want, string(val))
			}
		}
		if desc {
			slices.Reverse(want)
		}
		var got []string
		it := Read(context.Background(), from, keys, desc)
		for {
			key, val, ok, err := it.Next()
			require.NoError(t, err)
			if !ok {
				break
			}
			require.Equal(t, "of "+string(key), string(val))
			got = append(got, string(val))
		}
		require.Equal(t, want, got)
		for _, key := range keys {
			require.Equal(t, 1, from.reads[string(key)])
		}
	})
}

// Known does not read a cached key again, even if the key does not exist.
func TestKnownReadsKeysOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		from, keys := drawPairs(t)
		var known Known
		for range 3 {
			some := slices.DeleteFunc(slices.Clone(keys), func([]byte) bool { return rapid.Bool().Draw(t, "left out") })
			require.NoError(t, known.Read(context.Background(), from, some))
			for _, key := range some {
				val, ok := known[string(key)]
				require.True(t, ok)
				require.Equal(t, from.vals[string(key)], val)
			}
		}
		for key, n := range from.reads {
			require.Equal(t, 1, n, key)
		}
	})
}
