package txn

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/storagetest"
)

// hookedManager records the calls of its hooks, each with the number of locks at that time.
type hookedManager struct {
	*Manager
	t       *testing.T
	calls   []string
	refusal error // of Defer
}

func newHookedManager(t *testing.T) *hookedManager {
	h := &hookedManager{t: t}
	h.Manager = NewManager(storagetest.New(t), NewConcurrency(), ManagerOptions{
		AfterLargeWrite: func() { h.record("written") },
		Defer: func(context.Context) (func(), error) {
			h.record("admit")
			return func() { h.record("done") }, h.refusal
		},
	})
	return h
}

func (h *hookedManager) record(call string) {
	h.calls = append(h.calls, fmt.Sprint(call, " ", h.countLocks()))
}

func (h *hookedManager) countLocks() int {
	resp, err := h.ScanLock(h.t.Context(), &kvrpcpb.ScanLockRequest{Context: storagetest.Context(), MaxVersion: 10})
	require.NoError(h.t, err)
	return len(resp.Locks)
}

func numberedPuts(n int) (keys [][]byte, puts []*kvrpcpb.Mutation) {
	for i := range n {
		keys = append(keys, fmt.Appendf(nil, "key %04d", i))
		puts = append(puts, &kvrpcpb.Mutation{Op: kvrpcpb.Op_Put, Key: keys[i], Value: []byte("value")})
	}
	return keys, puts
}

// lockKeys prewrites n keys at timestamp 10.
func (h *hookedManager) lockKeys(n int) [][]byte {
	keys, puts := numberedPuts(n)
	resp, err := h.Prewrite(h.t.Context(), &kvrpcpb.PrewriteRequest{
		Context: storagetest.Context(), PrimaryLock: keys[0], StartVersion: 10, LockTtl: 3000, Mutations: puts,
	})
	require.NoError(h.t, err)
	require.Empty(h.t, resp.Errors)
	return keys
}

func contextWith(priority kvrpcpb.CommandPri) *kvrpcpb.Context {
	pb := storagetest.Context()
	pb.Priority = priority
	return pb
}

func TestAfterLargeWriteFollowsPrewritesAndFlushes(t *testing.T) {
	h := newHookedManager(t)
	h.lockKeys(largeWriteKeys - 1)
	require.Empty(t, h.calls)

	h = newHookedManager(t)
	h.lockKeys(largeWriteKeys)
	require.Equal(t, []string{"written 256"}, h.calls)

	h = newHookedManager(t)
	keys, puts := numberedPuts(largeWriteKeys)
	resp, err := h.Flush(t.Context(), &kvrpcpb.FlushRequest{
		Context: storagetest.Context(), PrimaryKey: keys[0], StartTs: 10, MinCommitTs: 11, Generation: 1, LockTtl: 3000, Mutations: puts,
	})
	require.NoError(t, err)
	require.Empty(t, resp.Errors)
	require.Equal(t, []string{"written 256"}, h.calls)
}

func TestOnlyLargeCommitsOfLowPriorityAreDeferred(t *testing.T) {
	for _, c := range []struct {
		keys     int
		priority kvrpcpb.CommandPri
		refusal  error
		calls    []string
		left     int
	}{
		{keys: largeWriteKeys, priority: kvrpcpb.CommandPri_Low, calls: []string{"admit 256", "done 0"}},
		{keys: largeWriteKeys - 1, priority: kvrpcpb.CommandPri_Low},
		{keys: largeWriteKeys, priority: kvrpcpb.CommandPri_Normal},
		{keys: largeWriteKeys, priority: kvrpcpb.CommandPri_Low, refusal: errors.New("refused"), calls: []string{"admit 256"}, left: 256},
	} {
		h := newHookedManager(t)
		keys := h.lockKeys(c.keys)
		h.calls, h.refusal = nil, c.refusal
		_, err := h.Commit(t.Context(), &kvrpcpb.CommitRequest{
			Context: contextWith(c.priority), StartVersion: 10, CommitVersion: 20, Keys: keys,
		})
		require.ErrorIs(t, err, c.refusal)
		require.Equal(t, c.calls, h.calls)
		require.Equal(t, c.left, h.countLocks())
	}
}

func TestEachBatchOfResolvedLocksIsDeferred(t *testing.T) {
	h := newHookedManager(t)
	h.lockKeys(resolveBatch + largeWriteKeys)
	h.calls = nil
	_, err := h.ResolveLock(t.Context(), &kvrpcpb.ResolveLockRequest{
		Context: contextWith(kvrpcpb.CommandPri_Low), StartVersion: 10, CommitVersion: 20,
	})
	require.NoError(t, err)
	require.Equal(t, []string{fmt.Sprint("admit ", resolveBatch+largeWriteKeys), "done 256", "admit 256", "done 0"}, h.calls)
}

// A deferred commit proceeds once a writer meets one of the transaction's locks, and later ones are not deferred.
func TestBlockedWriterEndsDeferral(t *testing.T) {
	for name, block := range map[string]func(context.Context, *Manager, *kvrpcpb.Mutation) error{
		"prewrite": func(ctx context.Context, m *Manager, put *kvrpcpb.Mutation) error {
			_, err := m.Prewrite(ctx, &kvrpcpb.PrewriteRequest{
				Context: storagetest.Context(), PrimaryLock: put.Key, StartVersion: 30, LockTtl: 3000,
				Mutations: []*kvrpcpb.Mutation{put},
			})
			return err
		},
		"lock": func(ctx context.Context, m *Manager, put *kvrpcpb.Mutation) error {
			_, err := m.PessimisticLock(ctx, &kvrpcpb.PessimisticLockRequest{
				Context: storagetest.Context(), PrimaryLock: put.Key, StartVersion: 30, ForUpdateTs: 30, LockTtl: 3000,
				WaitTimeout: 1, Mutations: []*kvrpcpb.Mutation{{Op: kvrpcpb.Op_PessimisticLock, Key: put.Key}},
			})
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			h, deferred, committed := newHookedManager(t), make(chan bool, 2), make(chan error)
			keys := h.lockKeys(2 * largeWriteKeys)
			h.opts.Defer = func(ctx context.Context) (func(), error) {
				deferred <- true
				<-ctx.Done()
				return nil, ctx.Err()
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			commit := func(keys [][]byte) error {
				_, err := h.Commit(ctx, &kvrpcpb.CommitRequest{
					Context: contextWith(kvrpcpb.CommandPri_Low), StartVersion: 10, CommitVersion: 20, Keys: keys,
				})
				return err
			}
			go func() { committed <- commit(keys[:largeWriteKeys]) }()
			<-deferred
			require.NoError(t, block(ctx, h.Manager, &kvrpcpb.Mutation{Op: kvrpcpb.Op_Put, Key: keys[largeWriteKeys]}))
			require.NoError(t, <-committed)
			require.NoError(t, commit(keys[largeWriteKeys:]))
			require.Empty(t, deferred)
			require.Zero(t, h.countLocks())
		})
	}
}
