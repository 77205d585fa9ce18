package txn

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/storagetest"
)

func prewriteOf(key, val string, start uint64, onePC bool) *kvrpcpb.PrewriteRequest {
	return &kvrpcpb.PrewriteRequest{
		Context: storagetest.Context(), PrimaryLock: []byte(key), StartVersion: start, LockTtl: 3000, TryOnePc: onePC,
		Mutations: []*kvrpcpb.Mutation{{Op: kvrpcpb.Op_Put, Key: []byte(key), Value: []byte(val)}},
	}
}

func deleteKeyRange(ctx context.Context, m *Manager, start, end string) error {
	req := &kvrpcpb.DeleteRangeRequest{Context: storagetest.Context(), StartKey: []byte(start), EndKey: []byte(end)}
	_, err := m.DeleteRange(ctx, req)
	return err
}

// holdWrites makes each write of the store wait. It returns a function that lets all of them go, always the latest first.
func holdWrites(store *storagetest.Store) (releaseAll func()) {
	held := make(chan chan struct{}, 8)
	store.BeforeWrite = func([]storage.Modify) error {
		release := make(chan struct{})
		held <- release
		<-release
		return nil
	}
	return func() {
		var stack []chan struct{}
		for {
			for synctest.Wait(); len(held) > 0; {
				stack = append(stack, <-held)
			}
			if len(stack) == 0 {
				store.BeforeWrite = nil
				return
			}
			close(stack[len(stack)-1])
			stack = stack[:len(stack)-1]
		}
	}
}

// A command that has read a long value's record runs beside the deletion of its key. In whichever order they arrive, and although
// the store lets a later write overtake an earlier one, no record is left without its value.
func TestDeleteRangeBesideCommands(t *testing.T) {
	ctx := context.Background()
	commit := func(m *Manager) error {
		_, err := m.Commit(ctx, &kvrpcpb.CommitRequest{
			Context: storagetest.Context(), StartVersion: 200, CommitVersion: 210, Keys: [][]byte{[]byte("k")},
		})
		return err
	}
	prewrite := func(val string, onePC bool) func(*Manager) error {
		return func(m *Manager) error {
			_, err := m.Prewrite(ctx, prewriteOf("k", val, 200, onePC))
			return err
		}
	}
	for name, test := range map[string]struct{ before, command func(*Manager) error }{
		"one-phase commit of a delta": {nil, prewrite(blob(1)+"more", true)},
		"prewrite of a delta":         {nil, prewrite(blob(1)+"more", false)},
		"commit of a delta":           {prewrite(blob(1)+"more", false), commit},
		"commit of a whole value":     {prewrite(blob(2), false), commit},
	} {
		for _, deletionFirst := range []bool{false, true} {
			store, _ := newManager(t)
			synctest.Test(t, func(t *testing.T) {
				h := &history{t: t, m: newManagerOn(store), ts: 100, vals: map[string][]committed{}}
				h.commit(kvrpcpb.Op_Put, "k", blob(1))
				if test.before != nil {
					require.NoError(t, test.before(h.m))
				}
				steps := []func(*Manager) error{test.command, func(m *Manager) error { return deleteKeyRange(ctx, m, "a", "z") }}
				if deletionFirst {
					steps[0], steps[1] = steps[1], steps[0]
				}
				releaseAll := holdWrites(store)
				var running sync.WaitGroup
				for _, step := range steps {
					running.Go(func() { assert.NoError(t, step(h.m)) })
					synctest.Wait()
				}
				releaseAll()
				running.Wait()
				require.NoError(t, commit(h.m))
				stored, used := storedValues(t, store)
				require.Equal(t, used, stored, "%s; deletion first: %t", name, deletionFirst)
			})
		}
	}
}

// A deletion holds up only the keys of its range, and those until its outcome is known, even if its caller has gone.
func TestDeleteRangeLatchesItsRange(t *testing.T) {
	store, _ := newManager(t)
	synctest.Test(t, func(t *testing.T) {
		m, applied := newManagerOn(store), make(chan struct{})
		store.BeforeWrite = func(mods []storage.Modify) error {
			if mods[0].Op == storage.OpDeleteRange {
				<-applied
			}
			return nil
		}
		ctx, cancel := context.WithCancel(t.Context())
		results := make(chan error, 3)
		go func() { results <- deleteKeyRange(ctx, m, "b", "d") }()
		synctest.Wait()
		cancel()
		require.ErrorIs(t, <-results, storage.ErrUndetermined)
		write := func(ctx context.Context, key string) error {
			_, err := m.Prewrite(ctx, prewriteOf(key, "v", 100, true))
			return err
		}
		require.NoError(t, errors.Join(write(t.Context(), "a"), write(t.Context(), "d")))
		require.ErrorIs(t, write(ctx, "b"), context.Canceled)
		go func() { results <- write(t.Context(), "b") }()
		synctest.Wait()
		require.Empty(t, results)
		close(applied)
		require.NoError(t, <-results)
	})
}
