package feature

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// Names are unique.
func TestTable(t *testing.T) {
	names := Names(0, Latest())
	require.Len(t, slices.Compact(slices.Sorted(slices.Values(names))), len(table))
}

func TestVersionsOfStores(t *testing.T) {
	require.Equal(t, "8.5.9", Floor.TiKV())
	for text, v := range map[string]Version{"": 0, "unknown": 0, "8.5.8": 0, "8.5.9": 8, "8.5.10": 9, "9.0.0": Latest()} {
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
		cluster = Floor
		failure error
	)
	g = NewGate(0, func(context.Context) error { g.Advance(cluster); return failure })
	f := Feature{Floor + 1, "sequences"}
	require.False(t, g.Active(f))
	err := g.Require(t.Context(), f)
	require.True(t, IsInactive(err))
	require.EqualError(t, err, "cluster version 0.9 is required for sequences, but the cluster has version 0.8: "+FinalizeHint)
	failure = errors.New("no leader")
	require.ErrorIs(t, g.Require(t.Context(), f), failure)
	require.False(t, g.IsFinalized())

	cluster, failure = Floor+1, nil
	require.NoError(t, g.Require(t.Context(), f))
	cluster, failure = Floor, errors.New("no leader")
	require.NoError(t, g.Require(t.Context(), f))
	require.ErrorIs(t, g.Refresh(t.Context()), failure)
	require.True(t, g.Active(f))
	g.Advance(Latest())
	require.True(t, g.IsFinalized())
	g.Advance(Latest() + 1)
	require.False(t, g.IsFinalized(), "other processes run a later release")
	require.ErrorContains(t, g.RequireVersion(t.Context(), 99, "this backup"), "this backup has cluster version 0.99")
}
