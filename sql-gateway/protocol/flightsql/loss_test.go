package flightsql

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Each loss passes to one client of its origin, and losses are bounded in time and number.
func TestLossStore(t *testing.T) {
	var store lossStore
	now, a, b := time.Now(), origin{1}, origin{2}
	store.add(a, lostTxn, "test", now)
	store.add(a, lostTxn|lostDatabase, "test", now)
	require.Zero(t, store.remove(b, "test", now))
	require.Equal(t, lostTxn, store.remove(a, "other", now))
	require.Equal(t, lostTxn|lostDatabase, store.remove(a, "test", now))
	require.Zero(t, store.remove(a, "test", now))

	store.add(a, lostTxn, "", now)
	require.Zero(t, store.remove(a, "", now.Add(2*tokenTTL)))
	for range lossesMax + 1 {
		store.add(b, lostTxn, "", now)
	}
	require.Len(t, store.losses, lossesMax)
}
