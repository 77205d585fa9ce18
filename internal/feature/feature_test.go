package feature

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// Names are unique, and the rows of released versions stay.
func TestTable(t *testing.T) {
	names := Names(0, Latest())
	require.Len(t, slices.Compact(slices.Sorted(slices.Values(names))), len(table))
	for v, count := range map[Version]int{2: 22, 3: 6, 4: 7, 5: 10, 6: 13, 7: 7, 8: 7} {
		require.Len(t, Names(v-1, v), count, "version %s", v)
	}
}

func TestVersionsOfStores(t *testing.T) {
	released := map[string]Version{"8.5.0": 1, "8.5.2": 2, "8.5.3": 3, "8.5.4": 4, "8.5.6": 5, "8.5.7": 6, "8.5.8": 7, "8.5.9": 8}
	for text, v := range released {
		require.Equal(t, text, v.TiKV())
		require.Equal(t, v, OfTiKV(text))
	}
	for text, v := range map[string]Version{"": 1, "unknown": 1, "8.5.1": 1, "8.5.5": 4, "9.0.0": Latest()} {
		require.Equal(t, v, OfTiKV(text), text)
	}
}

func TestVersionText(t *testing.T) {
	var v Version
	require.NoError(t, v.UnmarshalText([]byte("0.12")))
	require.Equal(t, "0.12", v.String())
	for _, text := range []string{"", "6", "0.", "0.6.0", "0.-1", "0.99999999999"} {
		require.ErrorContains(t, v.UnmarshalText([]byte(text)), "invalid cluster version", text)
	}
}

// Require asks the placement driver only for an inactive feature, and the version never decreases.
func TestGate(t *testing.T) {
	var (
		g       *Gate
		cluster Version = 4
		failure error
	)
	g = NewGate(0, func(context.Context) error { g.Advance(cluster); return failure })
	require.False(t, g.Active(Users))
	err := g.Require(t.Context(), VectorColumns)
	require.True(t, IsInactive(err))
	require.EqualError(t, err, "cluster version 0.5 is required for VECTOR columns, but the cluster has version 0.4: "+FinalizeHint)

	cluster = 5
	require.NoError(t, g.Require(t.Context(), VectorColumns))
	cluster, failure = 2, errors.New("no leader")
	require.ErrorIs(t, g.Require(t.Context(), StoredSyntax), failure)
	require.NoError(t, g.Require(t.Context(), VectorColumns))
	require.False(t, g.IsFinalized())
	g.Advance(Latest())
	require.True(t, g.IsFinalized())
	g.Advance(Latest() + 1)
	require.False(t, g.IsFinalized(), "other processes run a later release")
	require.ErrorContains(t, g.RequireVersion(t.Context(), 99, "this backup"), "this backup has cluster version 0.99")
}
