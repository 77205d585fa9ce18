package hamt

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// Random changes give the contents of a built-in map and leave earlier copies alone, also if hashes collide in part or in full.
func TestAgainstBuiltinMap(t *testing.T) {
	for name, hash := range map[string]func(int) uint64{
		"spread":        func(k int) uint64 { return uint64(k) * 0x9e3779b97f4a7c15 },
		"common prefix": func(k int) uint64 { return uint64(k) << 56 },
		"equal":         func(k int) uint64 { return uint64(k % 7) },
	} {
		var (
			m      Map[int, int]
			copies []Map[int, int]
			wanted []map[int]int
		)
		rng, want := rand.New(rand.NewPCG(1, 2)), make(map[int]int)
		for i := range 4000 {
			if k := rng.IntN(200); rng.IntN(4000) > i {
				m.set(hash(k), k, i)
				want[k] = i
			} else {
				m.delete(hash(k), k)
				delete(want, k)
			}
			if i%50 == 0 {
				copies, wanted = append(copies, m), append(wanted, maps.Clone(want))
			}
		}
		for i, m := range copies {
			require.Equal(t, wanted[i], maps.Collect(m.All()), name)
			require.Equal(t, len(wanted[i]), m.Len(), name)
			for k := range 200 {
				_, has := wanted[i][k]
				require.Equal(t, has, m.root.find(hash(k), k) != nil, name)
			}
		}
	}
}

// The shape of a map does not depend on its history.
func TestEqualContentsAreDeeplyEqual(t *testing.T) {
	var a, b Map[int, int]
	for k := range 1000 {
		a.Set(k, k)
	}
	for k := range 100 {
		b.Set(99-k, 99-k)
	}
	for k := range a.All() {
		if k >= 100 {
			a.Delete(k)
		}
	}
	require.Equal(t, b, a)
	require.Equal(t, []int{99, 0}, []int{a.Get(99), a.Get(100)})
}

// Changed returns each key in which two versions of a map differ, once.
func TestChanged(t *testing.T) {
	var m Map[int, int]
	rng := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		before := m
		for range rng.IntN(20) {
			if k := rng.IntN(200); rng.IntN(3) > 0 {
				m.Set(k, 1+rng.IntN(2))
			} else {
				m.Delete(k)
			}
		}
		var want []int
		for k := range 200 {
			if before.Get(k) != m.Get(k) {
				want = append(want, k)
			}
		}
		require.Equal(t, want, slices.Sorted(Changed(before, m)))
	}
}
