package kvclient

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"
)

// slowStore is a store whose answers to lock requests and heartbeats a test supplies. Another transaction, which has started at
// timestamp 1, is large and rolled back, and resolving all its locks never ends.
type slowStore struct {
	*stubCluster
	lock       func(ttl time.Duration) *kvrpcpb.KeyError
	beat       func(ttl time.Duration) (*kvrpcpb.KeyError, error)
	stuck      bool        // resolving single keys never ends either
	background atomic.Bool // the locks are being resolved at low priority
}

var foreignLock = &kvrpcpb.KeyError{
	Locked: &kvrpcpb.LockInfo{Key: stubKey(0), PrimaryLock: stubKey(0), LockVersion: 1, TxnSize: hugeTxn},
}

func (s *slowStore) Dial(context.Context, string) (Store, error) { return s, nil }

func (s *slowStore) locks(ttl uint64) []*kvrpcpb.KeyError {
	if e := s.lock(time.Duration(ttl) * time.Millisecond); e != nil {
		return []*kvrpcpb.KeyError{e}
	}
	return nil
}

func (s *slowStore) KvPessimisticLock(
	_ context.Context, r *kvrpcpb.PessimisticLockRequest,
) (*kvrpcpb.PessimisticLockResponse, error) {
	return &kvrpcpb.PessimisticLockResponse{Errors: s.locks(r.LockTtl)}, nil
}

func (s *slowStore) KvPrewrite(_ context.Context, r *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	return &kvrpcpb.PrewriteResponse{Errors: s.locks(r.LockTtl), OnePcCommitTs: r.MinCommitTs}, nil
}

func (s *slowStore) KvBatchRollback(context.Context, *kvrpcpb.BatchRollbackRequest) (*kvrpcpb.BatchRollbackResponse, error) {
	return &kvrpcpb.BatchRollbackResponse{}, nil
}

func (s *slowStore) KvTxnHeartBeat(_ context.Context, r *kvrpcpb.TxnHeartBeatRequest) (*kvrpcpb.TxnHeartBeatResponse, error) {
	refusal, err := s.beat(time.Duration(r.AdviseLockTtl) * time.Millisecond)
	return &kvrpcpb.TxnHeartBeatResponse{Error: refusal}, err
}

func (s *slowStore) KvCheckTxnStatus(context.Context, *kvrpcpb.CheckTxnStatusRequest) (*kvrpcpb.CheckTxnStatusResponse, error) {
	return &kvrpcpb.CheckTxnStatusResponse{}, nil
}

func (s *slowStore) KvResolveLock(ctx context.Context, r *kvrpcpb.ResolveLockRequest) (*kvrpcpb.ResolveLockResponse, error) {
	if low := r.Context.Priority == kvrpcpb.CommandPri_Low; low || len(r.Keys) > 0 && !s.stuck {
		s.background.Store(low)
		return &kvrpcpb.ResolveLockResponse{}, nil
	}
	<-ctx.Done()
	return nil, ctx.Err()
}

// withSlowStore runs test on a fake clock.
func withSlowStore(t *testing.T, slowdown int, test func(*testing.T, *slowStore, *Client)) {
	synctest.Test(t, func(t *testing.T) {
		s := &slowStore{stubCluster: newStub(1)}
		c := New(stubPlacement{s.stubCluster}, s, Options{Slowdown: func() int { return slowdown }})
		defer func() { require.NoError(t, c.Close()) }()
		test(t, s, c)
	})
}

// lockOrCommit locks a key in a pessimistic transaction, or commits it in an optimistic one.
func lockOrCommit(ctx context.Context, c *Client, pessimistic bool, wait time.Duration) error {
	if pessimistic {
		txn, err := c.BeginPessimistic(ctx)
		if err != nil {
			return err
		}
		return txn.Lock(ctx, [][]byte{stubKey(0)}, wait)
	}
	txn, err := c.Begin(ctx)
	if err != nil {
		return err
	}
	if err := txn.Set(stubKey(0), []byte("v")); err != nil {
		return err
	}
	return txn.Commit(ctx)
}

// A write that resolves the locks of a large transaction ends at its lock timeout, and the resolution goes on in the background.
func TestResolvingEndsAtLockTimeout(t *testing.T) {
	for _, test := range []struct {
		pessimistic bool
		wait, want  time.Duration
	}{
		{true, time.Minute, time.Minute}, {true, time.Second, resolveTimeMin}, {true, NoWait, resolveTimeMin},
		{false, 0, 40 * time.Second},
	} {
		withSlowStore(t, 1, func(t *testing.T, s *slowStore, c *Client) {
			s.lock, s.stuck = func(time.Duration) *kvrpcpb.KeyError { return foreignLock }, true
			begin := time.Now()
			err := lockOrCommit(t.Context(), c, test.pessimistic, test.wait)
			if test.wait == NoWait {
				require.ErrorIs(t, err, ErrLockNoWait)
			} else {
				require.ErrorAs(t, err, new(*LockTimeoutError))
			}
			require.Equal(t, test.want, time.Since(begin))
			synctest.Wait()
			require.True(t, s.background.Load())
		})
	}
}

// A lock that is granted after a long wait lives as long as one that is granted at once, and longer under overload.
func TestLockAfterLongWaitIsAlive(t *testing.T) {
	const waited, slowdown = 30 * time.Second, 4
	for pessimistic, life := range map[bool]time.Duration{true: lockTTLMax, false: lockTTLMin} {
		withSlowStore(t, slowdown, func(t *testing.T, s *slowStore, c *Client) {
			begin, granted := time.Now(), time.Duration(0)
			s.lock = func(ttl time.Duration) *kvrpcpb.KeyError {
				if granted = ttl - time.Since(begin); time.Since(begin) < waited {
					time.Sleep(time.Second)
					return &kvrpcpb.KeyError{Locked: &kvrpcpb.LockInfo{Key: stubKey(0), LockVersion: 1, DurationToLastUpdateMs: 1}}
				}
				return nil
			}
			require.NoError(t, lockOrCommit(t.Context(), c, pessimistic, time.Minute))
			require.Equal(t, min(slowdown*life, lockTTLStretched), granted)
		})
	}
}

// A lock does not expire because a heartbeat has failed, or has come before the prewrite of its lock.
func TestHeartbeatIsRepeated(t *testing.T) {
	for _, missing := range []bool{false, true} {
		withSlowStore(t, 1, func(t *testing.T, s *slowStore, c *Client) {
			var expiry atomic.Int64
			expiry.Store(int64(lockTTLMax))
			begin := time.Now()
			s.beat = func(ttl time.Duration) (*kvrpcpb.KeyError, error) {
				switch {
				case time.Since(begin) > lockTTLMax*3/4:
					expiry.Store(int64(ttl))
					return nil, nil
				case missing:
					return &kvrpcpb.KeyError{TxnNotFound: &kvrpcpb.TxnNotFound{}}, nil
				}
				return nil, errors.New("connection reset")
			}
			defer c.keepAliveOnceLocked(1, stubKey(0), 0, lockTTLMax)()
			time.Sleep(lockTTLMax)
			require.Greater(t, time.Duration(expiry.Load()), lockTTLMax)
		})
	}
}

// emptyReplica has the region's data only in the replica with ID 2.
type emptyReplica struct{ *stubCluster }

func (s emptyReplica) Dial(context.Context, string) (Store, error) { return s, nil }

func (s emptyReplica) KvGet(_ context.Context, r *kvrpcpb.GetRequest) (*kvrpcpb.GetResponse, error) {
	if r.Context.Peer.Id != 2 {
		return &kvrpcpb.GetResponse{RegionError: &errorpb.Error{RegionNotInitialized: &errorpb.RegionNotInitialized{}}}, nil
	}
	return &s.value, nil
}

// A client that has guessed a replica without data as the leader goes on to the next one.
func TestEmptyReplicaIsLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := emptyReplica{newStub(1)}
		s.regions[0].Peers = append(s.regions[0].Peers, &metapb.Peer{Id: 2, StoreId: 1})
		c := New(stubPlacement(s), s, Options{})
		defer func() { require.NoError(t, c.Close()) }()
		_, err := c.Snapshot(1<<18).Get(t.Context(), stubKey(0))
		require.NoError(t, err)
	})
}
