package catalog

import (
	"context"
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// An exclusive request waits for shared holders, new shared requests wait behind an exclusive one in its second phase, and both
// time out.
func TestSharedAndExclusiveLocksBlockEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLocks(func() int64 { return 0 })
		ctx := t.Context()
		soon := func() context.Context {
			short, cancel := context.WithTimeout(ctx, time.Second)
			t.Cleanup(cancel)
			return short
		}
		a, b := l.NewHolder(1), l.NewHolder(2)
		require.NoError(t, l.Share(ctx, a, 1))
		require.NoError(t, l.Share(ctx, b, 1))
		late := l.request(3, 2, 1)
		requireSQLError(t, late.take(soon()), mysql.ErrLockWaitTimeout)
		require.Equal(t, []uint64{1, 2}, late.blockers())
		other := l.request(4, 2) // a pending request does not block another exclusive one
		require.NoError(t, other.take(ctx))
		other.release()
		late.release()

		change := l.request(5, 1)
		got := make(chan error)
		go func() { got <- change.take(ctx) }()
		synctest.Wait()
		require.NoError(t, l.Share(ctx, a, 1)) // already held
		err := l.Share(soon(), l.NewHolder(6), 1)
		requireSQLError(t, err, mysql.ErrLockWaitTimeout)
		require.ErrorContains(t, err, "changed by connection 5")
		l.Release(a)
		l.Release(b)
		require.NoError(t, <-got)
		require.Error(t, l.Share(soon(), a, 1))
		change.release()
		require.NoError(t, l.Share(ctx, a, 1))
		l.Release(a)
		require.Empty(t, l.List())
	})
}

// Holders of all stripes and schema changes exclude each other, and no release fails to wake a change. The race detector checks the
// exclusion too, because the versions are plain variables.
func TestStripedHoldersExcludeChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLocks(func() int64 { return 0 })
		var versions [3]int
		var running sync.WaitGroup
		for conn := range uint64(3 * len(l.mu)) {
			running.Go(func() {
				h := l.NewHolder(conn)
				for i := range int64(100) {
					id := (int64(conn) + i) % int64(len(versions))
					assert.NoError(t, l.Share(t.Context(), h, id))
					version := versions[id]
					runtime.Gosched()
					assert.Equal(t, version, versions[id])
					if i%2 == 0 {
						l.Release(h)
					} else {
						l.ReleaseTable(h, id)
					}
				}
			})
		}
		for id := range int64(len(versions)) {
			running.Go(func() {
				for range 100 {
					change := l.request(0, id)
					assert.NoError(t, change.awaitOld(t.Context()))
					assert.NoError(t, change.take(t.Context()))
					versions[id]++
					change.release()
					runtime.Gosched()
				}
			})
		}
		running.Wait()
		require.Empty(t, l.List())
		require.Empty(t, l.tables)
	})
}

// alter acquires and releases the exclusive metadata lock of table t in the background.
func (f *fixture) alter(ctx context.Context) <-chan error {
	done := make(chan error, 1)
	go func() {
		held, err := f.exclude(ctx, f.Current().Tables("test")[0].ID)
		held.release(ctx)
		done <- err
	}()
	return done
}

// useTable holds the shared metadata lock of table t for d, and returns how long it waited for the lock.
func (f *fixture) useTable(t *testing.T, h *LockHolder, d time.Duration) time.Duration {
	began := time.Now()
	assert.NoError(t, f.Locks().Share(t.Context(), h, f.Current().Tables("test")[0].ID))
	waited := time.Since(began)
	time.Sleep(d)
	f.Locks().Release(h)
	return waited
}

// While a schema change waits for an idle open transaction on any gateway, other transactions can still use the table.
func TestWaitingChangeDoesNotBlockNewTransactions(t *testing.T) {
	for _, idleIn := range []int{0, 1, 2} {
		t.Run(fmt.Sprintf("gateway %d", idleIn), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				gateways := newGateways(t, 3)
				for _, f := range gateways {
					keepsLease(t, f)
				}
				idle := gateways[idleIn].share(t)
				done := gateways[0].alter(t.Context())
				for _, f := range gateways {
					visitor, waited, most := f.Locks().NewHolder(9), time.Duration(0), time.Duration(0)
					for range 600 {
						w := f.useTable(t, visitor, 10*time.Millisecond)
						waited, most = waited+w, max(most, w)
					}
					require.LessOrEqual(t, most, closedMin+2*membersTick)
					require.LessOrEqual(t, waited, closedMin+2*membersTick, "once")
					if idleIn == 0 {
						require.Zero(t, waited, "a change that waits for a local transaction must not block new ones")
					}
				}
				require.Empty(t, done)
				gateways[idleIn].Locks().Release(idle)
				require.NoError(t, <-done)
				for _, f := range gateways {
					f.useTable(t, idle, 0)
				}
			})
		})
	}
}

// A schema change gets its lock even though transactions that last seconds use the table continuously on all gateways.
func TestChangeIsNotStarved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gateways := newGateways(t, 2)
		var visiting sync.WaitGroup
		ctx, stop := context.WithCancel(t.Context())
		for i, f := range gateways {
			keepsLease(t, f)
			for j := range 10 {
				rng := rand.New(rand.NewPCG(uint64(i), uint64(j)))
				visiting.Go(func() {
					for h := f.Locks().NewHolder(uint64(j)); ctx.Err() == nil; {
						f.useTable(t, h, time.Duration(rng.Int64N(int64(5*time.Second))))
					}
				})
			}
		}
		for range 3 {
			began := time.Now()
			require.NoError(t, <-gateways[0].alter(t.Context()))
			require.Less(t, time.Since(began), time.Minute)
		}
		stop()
		visiting.Wait()
	})
}

// The lock wait timeout of a schema change names the blocking connections on all gateways. The timeout of a statement that waited
// for a schema change names that change's connection.
func TestLockTimeoutNamesBlockers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gateways := newGateways(t, 2)
		f, other := gateways[0], gateways[1]
		keepsLease(t, f)
		keepsLease(t, other)
		id := f.table(t).ID
		for conn, g := range map[uint64]*fixture{12: f, 34: other} {
			h := g.Locks().NewHolder(conn)
			require.NoError(t, g.Locks().Share(t.Context(), h, id))
			defer g.Locks().Release(h)
		}
		err := <-f.alter(WithLockWait(t.Context(), 56, 10*time.Second))
		requireSQLError(t, err, mysql.ErrLockWaitTimeout)
		require.ErrorContains(t, err, "used by connection 12") // the other gateway has not been asked yet

		third := &fixture{id: "third", store: f.store}
		third.reopen(t)
		keepsLease(t, third)
		err = <-third.alter(WithLockWait(t.Context(), 78, 10*time.Second))
		requireSQLError(t, err, mysql.ErrLockWaitTimeout)
		require.ErrorContains(t, err, "used by connections 12, 34")

		free, err := f.exec("create table u (a int)")
		require.NoError(t, err)
		require.Empty(t, free)
		u, err := f.Current().Table("test", "u")
		require.NoError(t, err)
		held, err := f.exclude(WithLockWait(t.Context(), 90, time.Second), u.ID)
		require.NoError(t, err)
		defer held.release(t.Context())
		time.Sleep(membersTick)
		short, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.ErrorContains(t, other.Locks().Share(short, other.Locks().NewHolder(1), u.ID), "changed by connection 90")
		require.Contains(t, other.Locks().List(), MetadataLock{TableID: u.ID, Conn: 90, Exclusive: true, Granted: true})
	})
}
