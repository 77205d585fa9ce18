package executor

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

type largeCount int

func (c *largeCount) NoteLarge() { *c++ }

// Values share the ceiling with operators, and are outside of the operators' limits.
func TestValuesStayBelowTheCeiling(t *testing.T) {
	const mib = 1 << 20
	var room int64
	var notes largeCount
	process := NewMemory(20 * mib)
	process.SetCeiling(Ceiling{Bytes: 64 * mib, MakeRoom: func(n int64) { room += n }})
	first, second := process.Query(mib), process.Query(0)
	first.Observe(&notes)

	require.NoError(t, first.Values().Grow(25*mib))
	require.NoError(t, first.Query(0).Values().Grow(25*mib))
	require.NoError(t, second.Grow(10*mib))
	require.EqualValues(t, 1, notes)
	require.EqualValues(t, 50*mib, room)

	require.True(t, IsMemoryContention(second.Values().Grow(5*mib)))
	require.EqualValues(t, 10*mib, second.Demand())
	alone := first.Values().Grow(15 * mib)
	require.ErrorContains(t, alone, "for a single SQL query")
	require.False(t, IsMemoryContention(alone))
	require.EqualValues(t, 10*mib, first.Demand())
	require.EqualValues(t, 50*mib, process.Values().Used(), "a refusal charges nothing")

	require.NoError(t, first.Values().Grow(4*mib))
	require.NoError(t, second.Values().Grow(mib), "ordinary batches have a reserve")
	first.Values().Shrink(54 * mib)
	require.NoError(t, second.Values().Grow(50*mib))
}

// Work that has sent rows goes beyond the ceiling, and then waits for room.
func TestValuesOfBegunWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const mib = 1 << 20
		process := NewMemory(20 * mib)
		process.SetCeiling(Ceiling{Bytes: 64 * mib})
		holder, begun := process.Query(0).Values(), process.Query(0).Values()
		require.NoError(t, holder.Grow(60*mib))
		require.True(t, IsValueRefusal(begun.Grow(30*mib)))
		require.NoError(t, begun.GrowPatiently(t.Context(), 30*mib))
		require.NoError(t, process.Query(0).Values().Grow(mib), "ordinary batches have a reserve")

		require.ErrorContains(t, begun.GrowPatiently(t.Context(), 30*mib), "it has waited")
		time.AfterFunc(time.Second, func() { holder.Shrink(60 * mib) })
		require.NoError(t, begun.GrowPatiently(t.Context(), 30*mib))
		require.EqualValues(t, 61*mib, process.Values().Used())
	})
}
