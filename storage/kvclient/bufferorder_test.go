package kvclient

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func numberKey(n int) []byte { return binary.BigEndian.AppendUint32([]byte("key"), uint32(n)) }

// Between writes, locks and rollbacks, a buffer of several runs lists its writes like a map, in both directions. A cursor keeps its
// entries while runs are merged.
func TestBufferRunsAgainstMap(t *testing.T) {
	const keys = 20_000
	for _, ascendingRounds := range []int{0, 100} {
		rng, txn, model, runs := rand.New(rand.NewPCG(3, 4)), newTxn(), make([]bool, keys), 0
		var open bufferCursor
		var opened []int32
		drain := func(c bufferCursor) (list []int32) {
			for ; !c.done(); c.advance(txn.buf.entries) {
				list = append(list, c.entry())
			}
			return list
		}
		used, next := map[string]bool{}, 0
		for round := range 1500 {
			savepoint, fresh := txn.Savepoint(), []int(nil)
			for range 1 + rng.IntN(12) {
				n := rng.IntN(keys)
				if next++; round < ascendingRounds {
					n = next - rng.IntN(2)*rng.IntN(next) // the next key or an earlier one
					if !used[string(numberKey(n))] {
						n = next
					}
				}
				if used[string(numberKey(n))] = true; rng.IntN(4) == 0 {
					txn.buf.lock(numberKey(n), lockedAlone)
					continue
				}
				require.NoError(t, txn.Set(numberKey(n), []byte("v")))
				if !model[n] {
					model[n], fresh = true, append(fresh, n)
				}
			}
			if rng.IntN(10) == 0 {
				if rng.IntN(2) == 0 {
					txn.Internal().HasWrites(KeyRange{})
				}
				txn.RollbackTo(savepoint)
				for _, n := range fresh {
					model[n] = false
				}
			}
			from := rng.IntN(min(keys, 4*next))
			to := min(from+rng.IntN(300), keys)
			var want, forward, backward []string
			for n := from; n < to; n++ {
				if model[n] {
					want = append(want, string(numberKey(n)))
				}
			}
			for key := range txn.Internal().Writes(KeyRange{numberKey(from), numberKey(to)}) {
				forward = append(forward, string(key))
			}
			for key := range txn.Internal().WritesBackward(KeyRange{numberKey(from), numberKey(to)}) {
				backward = append(backward, string(key))
			}
			slices.Reverse(backward)
			require.Equal(t, want, forward)
			require.Equal(t, want, backward)
			require.GreaterOrEqual(t, txn.Internal().CountWrites(KeyRange{numberKey(from), numberKey(to)}), len(want))
			if runs = max(runs, len(txn.buf.older)+1); round%100 == 0 {
				require.Equal(t, opened, drain(open))
				open = txn.buf.seek(KeyRange{}, round%200 == 0)
				opened = drain(open)
			}
		}
		require.GreaterOrEqual(t, runs, 3)
		var all []string
		for _, n := range txn.buf.order() {
			all = append(all, string(txn.buf.entries[n].key))
		}
		require.Equal(t, slices.Sorted(maps.Keys(used)), all, "a commit gets the locked keys too")
	}
}

// A scan that is opened after each write allocates about as much in a large transaction as in a small one, merges included.
func TestScanDoesNotCopyWrites(t *testing.T) {
	allocated := func(size int) uint64 {
		rng, txn := rand.New(rand.NewPCG(5, 6)), newTxn()
		write := func() { require.NoError(t, txn.Set(numberKey(rng.Int()), []byte("v"))) }
		txn.Internal().Reserve(size + 1000)
		for range size {
			write()
		}
		txn.Internal().HasWrites(KeyRange{})
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for i := range 1000 {
			write()
			txn.Scan(t.Context(), KeyRange{}, i%2 == 0).Close()
		}
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc
	}
	require.Less(t, allocated(50_000), 2*allocated(50))
}

// Reads do not step over keys that are only locked.
func TestLockedKeysAreLeftOut(t *testing.T) {
	txn := newTxn()
	for n := range 100 {
		txn.buf.lock(numberKey(n), lockedWith)
	}
	c := txn.buf.seek(KeyRange{}, false)
	require.True(t, c.done())
}

// BenchmarkWriteAndSeek alternates a write of a random key with a read of the last one, in transactions of several sizes.
func BenchmarkWriteAndSeek(b *testing.B) {
	for _, size := range []int{20, 5000, 200_000} {
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			rng, txn, val := rand.New(rand.NewPCG(1, 2)), newTxn(), []byte("v")
			b.ReportAllocs()
			for b.Loop() {
				if txn.Len() == size {
					txn.buf = buffer{}
				}
				key := numberKey(rng.Int())
				if err := txn.Set(key, val); err != nil || !txn.Internal().HasWrites(KeyRange{Start: key}) {
					b.Fatal(err)
				}
			}
		})
	}
}
