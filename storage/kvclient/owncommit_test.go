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

// blockedStore reports many locks of one large transaction until release is closed.
type blockedStore struct{ slowCommitStore }

func (s *blockedStore) Dial(context.Context, string) (Store, error) { return s, nil }

func (s *blockedStore) KvPrewrite(_ context.Context, req *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	select {
	case <-s.release:
	default:
		if string(req.Mutations[0].Value) == "second" {
			locked := &kvrpcpb.KeyError{Locked: &kvrpcpb.LockInfo{LockVersion: s.startTS, TxnSize: hugeTxn}}
			return &kvrpcpb.PrewriteResponse{Errors: slices.Repeat([]*kvrpcpb.KeyError{locked}, awaitedLocksMin)}, nil
		}
	}
	return &kvrpcpb.PrewriteResponse{MinCommitTs: slowCommitTS}, nil
}

// A large write waits for the background commit of its client's earlier transaction, and does not resolve the same locks.
func TestWriterAwaitsOwnCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &blockedStore{slowCommitStore{stubCluster: newStub(2), release: make(chan struct{})}}
		c := New(stubPlacement{s.stubCluster}, s, Options{})
		begin := func(value string) *Txn {
			txn, err := c.Begin(t.Context())
			require.NoError(t, err)
			for i := range 2 {
				require.NoError(t, txn.Set(stubKey(i), []byte(value)))
			}
			return txn
		}
		first, second := begin("first"), begin("second")
		s.startTS = first.startTS
		require.NoError(t, first.Commit(t.Context()))
		done := make(chan error, 1)
		go func() { done <- second.Commit(t.Context()) }()
		synctest.Wait()
		require.Empty(t, done)
		close(s.release)
		require.NoError(t, <-done)
		require.NoError(t, c.Close())
	})
}
