package cachebudget

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

const total = 1 << 30

// model is a store whose caches serve uniform reads of a working set.
type model struct {
	*Budget
	usage    [2]Usage
	borrowed int64
}

// load is a working set, and the bytes of it that are read each second.
type load struct{ set, rate int64 }

func newModel(fixed [2]int64) *model {
	m := new(model)
	m.Budget = New(Options{Total: total, Fixed: fixed, Borrowed: func() int64 { return m.borrowed }})
	return m
}

func (m *model) run(seconds int, rows, columns load) {
	for range seconds {
		for c, l := range [2]load{Rows: rows, Columns: columns} {
			u, limit := &m.usage[c], m.Limit(Cache(c))
			missed := int64(float64(l.rate) * float64(max(l.set-u.Bytes, 0)) / float64(max(l.set, 1)))
			cached := min(u.Bytes+missed, max(l.set, u.Bytes))
			if u.Bytes = min(cached, limit); Cache(c) == Rows || cached > limit {
				u.Missed += missed
			}
		}
		m.Rebalance(m.usage)
	}
}

func (m *model) share(c Cache) float64 { return float64(m.Limit(c)) / total }

// Memory follows a change of the workload within two minutes, in both directions.
func TestFollowsWorkload(t *testing.T) {
	m, large := newModel([2]int64{}), load{4 * total, total / 16}
	m.run(30, large, load{})
	require.Greater(t, m.share(Rows), 0.9)
	m.run(120, load{}, large)
	require.Greater(t, m.share(Columns), 0.9)
	m.run(120, large, load{})
	require.Greater(t, m.share(Rows), 0.9)
}

// A cache does not grow by its first reads, nor far beyond its working set.
func TestGrowsOnlyByNeed(t *testing.T) {
	m := newModel([2]int64{})
	m.run(600, load{total / 16, total / 64}, load{})
	require.Equal(t, 0.125, m.share(Rows))
	m.run(600, load{total / 4, total / 64}, load{})
	require.InDelta(t, 0.28, m.share(Rows), 0.04)
}

// Columns that are read all the time keep their memory against occasional look-ups in a huge table.
func TestBusyCacheKeepsItsMemory(t *testing.T) {
	m := newModel([2]int64{})
	m.run(900, load{100 * total, total / 256}, load{total / 2, total})
	require.InDelta(t, 0.5, m.share(Columns), 0.03)
}

// One burst of misses evicts only a step of the other cache at once.
func TestBurstEvictsLittle(t *testing.T) {
	m := newModel([2]int64{})
	m.usage[Columns].Bytes = m.Limit(Columns)
	m.run(1, load{100 * total, 100 * total}, load{})
	require.Equal(t, 0.875-1.0/64, m.share(Columns))
}

// The block cache grows if it reads a block again and again that is too large for its shards, although it stays empty.
func TestRefusedBlocksGrowTheCache(t *testing.T) {
	m := newModel([2]int64{})
	m.Rebalance([2]Usage{Rows: {Missed: total / 4}})
	require.Equal(t, 0.375, m.share(Rows))
}

// Under steady loads that do not fit, the boundary settles.
func TestBoundarySettles(t *testing.T) {
	for _, loads := range [][2]load{
		{{2 * total, total / 16}, {2 * total, total / 4}},
		{{total / 2, total}, {total, total}},
		{{100 * total, total / 256}, {total / 2, total}},
		{{total / 4, total / 4}, {100 * total, total / 64}},
	} {
		m := newModel([2]int64{})
		m.run(600, loads[Rows], loads[Columns])
		low, high := 1.0, 0.0
		for range 600 {
			m.run(1, loads[Rows], loads[Columns])
			low, high = min(low, m.share(Rows)), max(high, m.share(Rows))
		}
		require.Less(t, high-low, 0.1, "%v: from %f to %f", loads, low, high)
	}
}

func TestLimitsStayWithinTotal(t *testing.T) {
	random, m := rand.New(rand.NewPCG(1, 2)), newModel([2]int64{})
	anyLoad := func() load { return load{random.Int64N(2 * total), random.Int64N(total) >> random.IntN(20)} }
	for range 2000 {
		held := random.Int64N(total / 2)
		m.SetHeld(Held{Within: [2]int64{held / 4, held / 4}, Other: held - held/4*2})
		m.borrowed = random.Int64N(total)
		m.run(random.IntN(40), anyLoad(), anyLoad())
		require.LessOrEqual(t, m.Limit(Rows)+m.Limit(Columns), max(total-held-m.borrowed, total/leastShare))
		require.GreaterOrEqual(t, min(m.Limit(Rows), m.Limit(Columns)), int64(total/leastShare/leastShare))
	}
}

// A cache of a fixed size keeps it, and the other has the rest.
func TestFixedSize(t *testing.T) {
	for _, c := range []Cache{Rows, Columns} {
		var fixed [2]int64
		fixed[c] = total / 4
		m, large := newModel(fixed), load{4 * total, total}
		m.SetHeld(Held{Other: total / 4})
		m.run(100, large, large)
		require.Equal(t, [2]float64{0.25, 0.5}, [2]float64{m.share(c), m.share(c.other())})
		m.borrowed = total / 8
		require.Equal(t, [2]float64{0.125, 0.375}, [2]float64{m.share(c), m.share(c.other())})

		held := Held{Other: total / 4}
		held.Within[c] = total / 16
		m.SetHeld(held)
		require.Equal(t, [2]float64{0.0625, 0.375}, [2]float64{m.share(c), m.share(c.other())}, "only its own cache pays")
	}
}
