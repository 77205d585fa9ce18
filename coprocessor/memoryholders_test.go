package coprocessor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
)

// A refusal blames other transactions only if their requests hold the memory.
func TestRefusalNamesOtherTransactions(t *testing.T) {
	const limit, holderTS, otherTS = 1000, 1, 2
	store := executor.NewMemory(limit)
	holder := store.Query(0)
	require.NoError(t, holder.Grow(limit/2))
	var refusal *value.Error
	require.ErrorAs(t, store.Query(0).Grow(limit), &refusal)

	var holders memoryHolders
	holders.add(holder, holderTS)
	require.False(t, executor.IsStoreBusy(holders.explain(refusal, holderTS, limit, 0)))
	busy := holders.explain(refusal, otherTS, limit, 0)
	require.True(t, executor.IsStoreBusy(busy))
	require.True(t, executor.IsMemoryContention(busy))
	holders.remove(holder)
	require.False(t, executor.IsStoreBusy(holders.explain(refusal, otherTS, limit, 0)))
}
