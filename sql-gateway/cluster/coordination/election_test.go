package coordination_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/storage/kvclient"
)

type jobRecord struct {
	holder   string
	expires  uint64
	progress int
}

// recordStore holds one record in memory, and counts the writes.
type recordStore struct {
	record *jobRecord
	writes int
}

func (s *recordStore) election(id string) *coordination.Election[jobRecord] {
	return &coordination.Election[jobRecord]{
		ID: id, TTL: time.Minute,
		Lease: func(r *jobRecord) (*string, *uint64) { return &r.holder, &r.expires },
		Modify: func(_ context.Context, change coordination.Change[jobRecord]) (*jobRecord, error) {
			next, err := change(nil, s.record)
			if err == nil && next != nil {
				s.record = next
				s.writes++
			}
			return s.record, err
		},
	}
}

// at returns the timestamp some seconds after the start of a test.
func at(seconds int) uint64 { return tso.Add(1<<50, time.Duration(seconds)*time.Second) }

func campaign(t *testing.T, e *coordination.Election[jobRecord], seconds int) error {
	_, _, err := e.Campaign(t.Context(), at(seconds))
	return err
}

func advance(t *testing.T, e *coordination.Election[jobRecord]) error {
	_, err := e.Update(t.Context(), func(_ *kvclient.Txn, stored *jobRecord) (*jobRecord, error) {
		next := *stored
		next.progress++
		return &next, nil
	})
	return err
}

func TestElectionFencesFormerLeader(t *testing.T) {
	store := &recordStore{record: new(jobRecord)}
	a, b := store.election("a"), store.election("b")
	require.NoError(t, campaign(t, a, 0))
	require.NoError(t, advance(t, a))
	require.ErrorIs(t, campaign(t, b, 59), coordination.ErrNotLeader)
	require.ErrorIs(t, advance(t, b), coordination.ErrNotLeader)

	record, previous, err := b.Campaign(t.Context(), at(60))
	require.NoError(t, err)
	require.Equal(t, "a", previous)
	require.Equal(t, &jobRecord{holder: "b", expires: at(120), progress: 1}, record)
	require.ErrorIs(t, advance(t, a), coordination.ErrNotLeader)
	require.ErrorIs(t, campaign(t, a, 61), coordination.ErrNotLeader)
	require.Equal(t, record, store.record)
}

func TestElectionResignHandsOverAtOnce(t *testing.T) {
	store := &recordStore{record: new(jobRecord)}
	a, b := store.election("a"), store.election("b")
	require.NoError(t, campaign(t, a, 0))
	require.NoError(t, b.Resign(t.Context()))
	require.ErrorIs(t, campaign(t, b, 1), coordination.ErrNotLeader, "only the holder can end a lease")
	require.NoError(t, a.Resign(t.Context()))
	require.ErrorIs(t, advance(t, a), coordination.ErrNotLeader)
	require.NoError(t, campaign(t, b, 2))
}

func TestElectionRenewsOnlyWhenDue(t *testing.T) {
	store := &recordStore{record: new(jobRecord)}
	a := store.election("a")
	a.RenewWithin = a.TTL / 2
	for _, step := range []struct{ at, writes, expires int }{{0, 1, 60}, {29, 1, 60}, {30, 2, 90}} {
		require.NoError(t, campaign(t, a, step.at))
		require.Equal(t, step.writes, store.writes)
		require.Equal(t, at(step.expires), store.record.expires)
	}
	a.RenewWithin = 0
	require.NoError(t, campaign(t, a, 31))
	require.Equal(t, at(91), store.record.expires)
}

func TestElectionWithoutRecordWritesNothing(t *testing.T) {
	store := new(recordStore)
	a := store.election("a")
	require.ErrorIs(t, campaign(t, a, 0), coordination.ErrNoRecord)
	require.ErrorIs(t, advance(t, a), coordination.ErrNotLeader)
	require.NoError(t, a.Resign(t.Context()))
	require.Zero(t, store.writes)
}

func TestLockElectionHasOneLeaderPerJob(t *testing.T) {
	etcd := startEtcd(t)
	first, second := join(t, etcd, "a"), join(t, etcd, "b")
	a, b := first.NewLockElection(), second.NewLockElection()
	leads := func(e *coordination.LockElection, job string) bool {
		ok, err := e.Campaign(t.Context(), job)
		require.NoError(t, err)
		return ok
	}
	require.True(t, leads(a, "X"))
	require.True(t, leads(a, "X"))
	require.False(t, leads(b, "X"))
	require.True(t, leads(b, "Y"))

	// The previous release takes the lock with the job's name directly.
	got, err := second.Locks(0).Get(t.Context(), "X", 0)
	require.NoError(t, err)
	require.False(t, got)

	b.Resign("X")
	require.False(t, leads(b, "X"))
	a.Resign("X")
	require.True(t, leads(b, "X"))
	second.Close()
	require.True(t, leads(a, "Y"))
}
