package catalog

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestLocks: changes wait for those who share, newcomers wait for a change that closes the table, and both give up in time.
func TestLocks(t *testing.T) {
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
		other := l.request(4, 2) // another change need not wait for one that waits
		require.NoError(t, other.take(ctx))
		other.release()
		late.release()

		change := l.request(5, 1)
		got := make(chan error)
		go func() { got <- change.take(ctx) }()
		synctest.Wait()
		require.NoError(t, l.Share(ctx, a, 1)) // has it already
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

// alter changes t in the background.
func (f *fixture) alter(ctx context.Context) <-chan error {
	done := make(chan error, 1)
	go func() {
		held, err := f.exclude(ctx, f.Current().Tables("test")[0].ID)
		held.release(ctx)
		done <- err
	}()
	return done
}

// visit uses t for some time, and returns how long it had to wait.
func (f *fixture) visit(t *testing.T, h *LockHolder, d time.Duration) time.Duration {
	began := time.Now()
	assert.NoError(t, f.Locks().Share(t.Context(), h, f.Current().Tables("test")[0].ID))
	waited := time.Since(began)
	time.Sleep(d)
	f.Locks().Release(h)
	return waited
}

// Others use a table for as long as a change of it waits for a transaction that was left open, in this gateway or in another one.
func TestOthersPassWaitingChange(t *testing.T) {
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
						w := f.visit(t, visitor, 10*time.Millisecond)
						waited, most = waited+w, max(most, w)
					}
					require.LessOrEqual(t, most, closedMin+2*membersTick)
					require.LessOrEqual(t, waited, closedMin+2*membersTick, "once")
					if idleIn == 0 {
						require.Zero(t, waited, "who knows of the transaction does not close the table")
					}
				}
				require.Empty(t, done)
				gateways[idleIn].Locks().Release(idle)
				require.NoError(t, <-done)
				for _, f := range gateways {
					f.visit(t, idle, 0)
				}
			})
		})
	}
}

// A change gets its turn, though its table is in use all the time in all gateways, by transactions that take seconds.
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
						f.visit(t, h, time.Duration(rng.Int64N(int64(5*time.Second))))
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

// The error of a change that waited in vain names the connections in its way, of whatever gateway, and so does the error of
// a statement that waited for a change.
func TestBlockersAreNamed(t *testing.T) {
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
		require.ErrorContains(t, err, "used by connection 12") // the other gateway was not asked yet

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
