package pairsort

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Keys of a few long fields tie in several abbreviated keys, and some are prefixes of others.
func TestSortsKeysThatTieRepeatedly(t *testing.T) {
	fields := []string{"\x00", "purchase-order", "view-of-a-page", strings.Repeat("x", 2*comparedMax), "xyz", ""}
	for seed := range uint64(20) {
		random, r := rand.New(rand.NewPCG(seed, 1)), &run{sorted: true}
		want, got := make([]string, 3000), []string(nil)
		for i := range want {
			for range 1 + seed%5 {
				want[i] += fields[random.Uint64N(3+seed%4)]
			}
			r.add([]byte(want[i]), nil, false)
		}
		r.sort()
		for _, at := range r.refs {
			got = append(got, string(r.key(at)))
		}
		slices.Sort(want)
		require.True(t, slices.Equal(want, got), seed)
	}
}
