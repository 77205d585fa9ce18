package executor

import (
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/spill"
)

// A query is bounded by its own limit and by what all have together.
func TestMemoryOfProcess(t *testing.T) {
	process := NewMemory(1000)
	a, b := process.Query(700), process.Query(0)
	require.NoError(t, a.Grow(600))
	require.ErrorContains(t, a.Grow(200), "single SQL query: 700 bytes")
	require.ErrorContains(t, b.Grow(500), "all queries together: 1000 bytes")
	require.EqualValues(t, 600, process.Used())
	require.Zero(t, b.Used())
	require.NoError(t, b.Grow(400))
	b.Overdraw(50)
	require.EqualValues(t, 1050, process.Used())
	require.EqualValues(t, 450, b.Peak())
	var quota *value.Error
	require.ErrorAs(t, a.Grow(1), &quota)
	require.EqualValues(t, value.CodeMemoryQuota, quota.Code)
	a.Shrink(600)
	b.Shrink(450)
	require.Zero(t, process.Used())
	require.Zero(t, process.active.Load())
	require.NoError(t, (*Memory)(nil).Query(0).Grow(1<<40))
}

// A refusal says whether the query could succeed once others have ended.
func TestMemoryContention(t *testing.T) {
	process := NewMemory(1000)
	a, b := process.Query(0), process.Query(0)
	require.NoError(t, a.Grow(600))
	require.True(t, IsMemoryContention(b.Grow(1000)))
	require.True(t, IsMemoryContention(b.Query(0).Grow(1000)))
	for _, err := range []error{b.Grow(1001), b.Query(0).Grow(1001), a.Grow(401), process.Query(10).Grow(11)} {
		require.ErrorContains(t, err, "for a single SQL query")
		require.False(t, IsMemoryContention(err))
	}
}

// Who has to spill depends on how many share the process's memory: with more queries smaller shares are called in.
func TestMemoryTight(t *testing.T) {
	process := NewMemory(64 << 10)
	var queries []*Memory
	for range 20 {
		queries = append(queries, process.Query(0))
	}
	require.NoError(t, queries[0].Grow(40<<10))
	require.True(t, queries[0].Tight(40<<10))
	require.False(t, queries[0].Tight(1<<10))
	for _, q := range queries[1:] {
		require.NoError(t, q.Grow(1<<10))
	}
	require.True(t, queries[1].Tight(1<<10))
	require.False(t, queries[1].Tight(100))
	queries[0].Shrink(40 << 10)
	require.False(t, queries[1].Tight(1<<10), "less than half is used")
}

// While others hold all of the process's memory, who needs little goes on from a reserve, which has an end.
func TestMemoryReserve(t *testing.T) {
	const limit, little = 64 << 10, 1 << 10
	process := NewMemory(limit)
	large, small := process.Query(0), process.Query(2*limit/reserveShare)
	require.NoError(t, large.Grow(limit))
	var operators []*account
	for range limit / reserveShare / little {
		a := &account{memory: small, dir: spill.NewDir(&spill.MemFS{}, "/spill", 0)}
		tight, err := a.resize(little)
		require.NoError(t, err)
		require.False(t, tight)
		operators = append(operators, a)
	}
	require.ErrorContains(t, operators[0].set(little+1), "all queries together")

	operators[1].close()
	require.ErrorContains(t, (&account{memory: process.Query(little / 2)}).set(little), "single SQL query", "a query's own limit has no reserve")
	tight, err := operators[0].resize(2 * little)
	require.NoError(t, err)
	require.True(t, tight, "who holds more spills")
	for _, a := range operators {
		a.close()
	}
	large.Shrink(limit)
	require.Zero(t, process.Used())
}

// An operator that holds less than half of the memory and would grow beyond all of it at once, as tables do that double: it
// can help itself, and is told to.
func TestResizeByLeaps(t *testing.T) {
	a := account{memory: NewMemory(300_000), dir: spill.NewDir(&spill.MemFS{}, "/spill", 0)}
	tight, err := a.resize(140_000)
	require.NoError(t, err)
	require.False(t, tight)
	tight, err = a.resize(340_000)
	require.NoError(t, err)
	require.True(t, tight)
	require.EqualValues(t, 140_000, a.memory.Used())

	require.NoError(t, a.set(5_000))
	require.NoError(t, a.memory.Grow(294_000)) // others
	_, err = a.resize(9_000)
	require.ErrorContains(t, err, "exceeding the allowed memory limit")
}

// The count of queries in use stays right whoever comes and goes at the same time.
func TestMemoryConcurrent(t *testing.T) {
	process := NewMemory(100)
	var wg sync.WaitGroup
	for range 8 {
		q := process.Query(0)
		for range 2 {
			wg.Go(func() {
				for range 2000 {
					if q.Grow(30) == nil {
						q.Shrink(30)
					}
				}
			})
		}
	}
	wg.Wait()
	require.Zero(t, process.Used())
	require.Zero(t, process.active.Load())
}
