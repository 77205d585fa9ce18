package clientsuite

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
)

// gcBeside: the GC of one keyspace, which sees none of the other's locks, commits that of a transaction whose primary is committed.
func (s *suite) gcBeside(t *testing.T, other *suite) {
	keys := []string{"beside/a", "beside/b"}
	other.cut(t, keys[1])
	other.die(t, beforeSecondaries, commitModes["two phases"], keys, "1", true)
	safe := s.now(t)
	got, err := s.txn.GC(ctx, safe)
	require.NoError(t, err)
	require.Equal(t, safe, got)
	require.Zero(t, other.countLocks(t, keys), "the stores may now collect the primary's commit record")
	require.Equal(t, "1", other.get(t, keys[1]))
}

// barriers: GC stops at the safe point of a service, which is kept beside later ones, and refused below the safe point.
func (s *suite) barriers(t *testing.T) {
	keep := func(service string, ttl int64, ts uint64) (least uint64) {
		least, err := s.txn.GetPDClient().UpdateServiceGCSafePoint(ctx, service, ttl, ts)
		require.NoError(t, err)
		return least
	}
	collect := func() uint64 {
		got, err := s.txn.GC(ctx, s.now(t))
		require.NoError(t, err)
		return got
	}
	early, late := s.now(t), s.now(t)
	require.Equal(t, late, keep("late", 600, late))
	require.Equal(t, early, keep("early", 600, early))
	require.Equal(t, early, collect())
	require.Equal(t, late, keep("early", 0, 0))
	require.Equal(t, late, collect())
	require.Equal(t, late, keep("early", 600, early), "a result above the request is a refusal")
	keep("late", 0, 0)
	worker := s.now(t)
	require.Equal(t, worker, keep("gc_worker", math.MaxInt64, worker))
	require.Greater(t, collect(), worker, "gc_worker is no barrier")
}
