package kvclient

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"
)

// slowCommitStore accepts an async commit at timestamp 2^19, and keeps its lock until release is closed. It has no methods for
// resolving locks.
type slowCommitStore struct {
	*stubCluster
	startTS uint64
	release chan struct{}
}

const slowCommitTS = 1 << 19

func (s *slowCommitStore) Dial(context.Context, string) (Store, error) { return s, nil }

func (s *slowCommitStore) KvPrewrite(context.Context, *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	return &kvrpcpb.PrewriteResponse{MinCommitTs: slowCommitTS}, nil
}

func (s *slowCommitStore) KvCommit(context.Context, *kvrpcpb.CommitRequest) (*kvrpcpb.CommitResponse, error) {
	<-s.release
	return &kvrpcpb.CommitResponse{}, nil
}

func (s *slowCommitStore) KvGet(_ context.Context, req *kvrpcpb.GetRequest) (*kvrpcpb.GetResponse, error) {
	switch {
	case slices.Contains(req.Context.CommittedLocks, s.startTS):
		return &kvrpcpb.GetResponse{Value: []byte("new")}, nil
	case slices.Contains(req.Context.ResolvedLocks, s.startTS):
		return &kvrpcpb.GetResponse{Value: []byte("old")}, nil
	}
	return &kvrpcpb.GetResponse{Error: &kvrpcpb.KeyError{Locked: &kvrpcpb.LockInfo{Key: req.Key, LockVersion: s.startTS}}}, nil
}

// Readers pass the locks of their client's committed transaction without a status check, and see it from its commit timestamp on.
func TestReadThroughOwnCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &slowCommitStore{stubCluster: newStub(2), release: make(chan struct{})}
		c := New(stubPlacement{s.stubCluster}, s, Options{})
		txn, err := c.Begin(t.Context())
		require.NoError(t, err)
		s.startTS = txn.startTS
		for i := range 2 {
			require.NoError(t, txn.Set(stubKey(i), []byte("new")))
		}
		require.NoError(t, txn.Commit(t.Context()))
		for ts, want := range map[uint64]string{slowCommitTS - 1: "old", slowCommitTS: "new"} {
			got, err := c.Snapshot(ts).Get(t.Context(), stubKey(1))
			require.NoError(t, err)
			require.Equal(t, want, string(got))
		}
		close(s.release)
		require.NoError(t, c.Close())
		require.Empty(t, c.resolver.committing)
	})
}
