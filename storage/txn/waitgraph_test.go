package txn

import (
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/deadlock"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/storage"
)

func edge(txn, holder, hash uint64) *deadlock.WaitForEntry {
	return &deadlock.WaitForEntry{Txn: txn, WaitForTxn: holder, KeyHash: hash}
}

// A circle is found by whoever closes it, told whole, and not entered.
func TestWaitGraphFindsCircles(t *testing.T) {
	g := NewWaitGraph(time.Second, time.Now)
	require.Nil(t, detect(g, edge(1, 2, 12)))
	require.Nil(t, detect(g, edge(2, 3, 23)))
	require.Nil(t, detect(g, edge(2, 4, 24)))
	require.Nil(t, detect(g, edge(1, 4, 14)))
	closing := edge(3, 1, 31)
	require.Equal(t, []*deadlock.WaitForEntry{edge(1, 2, 12), edge(2, 3, 23)}, detect(g, closing))
	require.Len(t, g.waits, 2)
	g.Forget(2)
	require.Nil(t, detect(g, closing))
	g.Clear()
	require.Empty(t, g.waits)
}

// Two requests of a transaction wait for the same other one: the edge stays until both are done.
func TestWaitGraphCountsKeys(t *testing.T) {
	g := NewWaitGraph(time.Second, time.Now)
	require.Nil(t, detect(g, edge(1, 2, 100)))
	require.Nil(t, detect(g, edge(1, 2, 200)))
	g.Done(edge(1, 2, 100))
	require.NotNil(t, detect(g, edge(2, 1, 300)))
	g.Done(edge(1, 2, 200))
	require.Nil(t, detect(g, edge(2, 1, 300)))
}

func TestWaitGraphForgets(t *testing.T) {
	now := time.Unix(0, 0)
	g := NewWaitGraph(time.Second, func() time.Time { return now })
	require.Nil(t, detect(g, edge(1, 2, 0)))
	now = now.Add(999 * time.Millisecond)
	require.NotNil(t, detect(g, edge(2, 1, 0)))
	require.Nil(t, detect(g, edge(1, 2, 0)), "reported anew")
	now = now.Add(999 * time.Millisecond)
	require.NotNil(t, detect(g, edge(2, 1, 0)))
	now = now.Add(time.Millisecond)
	require.Nil(t, detect(g, edge(2, 1, 0)), "expired")
	now = now.Add(time.Minute)
	require.Nil(t, detect(g, edge(3, 4, 0)))
	require.Len(t, g.waits, 1, "nobody asked about the others")
}

// Against a list of edges: a wait is refused if and only if the holder waits for it already, and the chain proves it.
func TestWaitGraphAgainstList(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := NewWaitGraph(time.Hour, time.Now)
		waits := make(map[[3]uint64]bool) // txn, holder, hash
		reaches := func(from, to uint64) bool {
			seen := map[uint64]bool{from: true}
			for grown := true; grown; {
				grown = false
				for w := range waits {
					if seen[w[0]] && !seen[w[1]] {
						seen[w[1]], grown = true, true
					}
				}
			}
			return seen[to]
		}
		number := rapid.Uint64Range(1, 6)
		for range rapid.IntRange(1, 40).Draw(t, "steps") {
			w := [3]uint64{number.Draw(t, "txn"), number.Draw(t, "holder"), rapid.Uint64Range(1, 2).Draw(t, "hash")}
			if w[0] == w[1] {
				continue
			}
			if rapid.IntRange(0, 2).Draw(t, "done") == 0 {
				g.Done(edge(w[0], w[1], w[2]))
				delete(waits, w)
				continue
			}
			chain := detect(g, edge(w[0], w[1], w[2]))
			require.Equal(t, reaches(w[1], w[0]), chain != nil)
			if chain == nil {
				waits[w] = true
				continue
			}
			at := w[1]
			for _, e := range chain {
				require.Equal(t, at, e.Txn)
				require.True(t, waits[[3]uint64{e.Txn, e.WaitForTxn, e.KeyHash}])
				at = e.WaitForTxn
			}
			require.Equal(t, w[0], at)
		}
	})
}

// detect returns the cycle of which a wait is the victim at once, or nil.
func detect(g *WaitGraph, w *deadlock.WaitForEntry) (chain []*deadlock.WaitForEntry) {
	g.Detect(w, func(found []*deadlock.WaitForEntry) { chain = found })
	return chain
}

func TestLighterTransactionIsTheVictim(t *testing.T) {
	weighed := func(txn, holder uint64, keys int) *deadlock.WaitForEntry {
		w := edge(txn, holder, txn)
		if keys > 0 {
			tag := storage.WaitTag{Since: time.Unix(1, 0), Weight: storage.WeightOf(keys)}.Encode()
			w.ResourceGroupTag = tag[:]
		}
		return w
	}
	for _, c := range []struct {
		keys   [3]int // 0: not weighed
		victim int
	}{{[3]int{100, 3, 100}, 1}, {[3]int{3, 100, 100}, 0}, {[3]int{60, 100, 100}, 2}, {[3]int{0, 0, 100}, 2}, {[3]int{3, 3, 0}, 2}} {
		g, got := NewWaitGraph(time.Hour, time.Now), map[int][]*deadlock.WaitForEntry{}
		var waits []*deadlock.WaitForEntry
		for i, keys := range c.keys {
			waits = append(waits, weighed(uint64(i+1), uint64((i+1)%3+1), keys))
			g.Detect(waits[i], func(chain []*deadlock.WaitForEntry) { got[i] = chain })
		}
		require.Equal(t, map[int][]*deadlock.WaitForEntry{c.victim: {waits[(c.victim+1)%3], waits[(c.victim+2)%3]}}, got, c.keys)
		require.Equal(t, 2, g.Len())
	}
}
