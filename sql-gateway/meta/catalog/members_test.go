package catalog

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// newGateways are members of one cluster, whose first one has made the table t. They renew their leases only when they are told,
// or once they keep them.
func newGateways(t *testing.T, n int) []*fixture {
	store := newMemStore()
	all := make([]*fixture, n)
	for i := range all {
		all[i] = &fixture{id: fmt.Sprintf("gateway-%d", i), store: store}
		all[i].reopen(t)
		if i == 0 {
			_, err := all[0].exec("create table t (a int)")
			require.NoError(t, err)
		}
	}
	return all
}

// keepsLease keeps a gateway's lease until the test ends.
func keepsLease(t *testing.T, f *fixture) {
	ctx, cancel := context.WithCancel(context.Background())
	var done sync.WaitGroup
	done.Go(func() { f.keepLease(ctx) })
	t.Cleanup(func() { cancel(); done.Wait() })
}

// pass lets the cluster's clock go on.
func (s *memStore) pass(d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ts = tso.Add(s.ts, d)
}

// write commits a transaction that has used t under h.
func (f *fixture) write(h *LockHolder) error {
	return f.inTxn(context.Background(), func(txn Txn) error {
		txn.SetFence(f.Fence(h))
		return txn.Set([]byte("row"), []byte("1"))
	})
}

func (f *fixture) share(t *testing.T) *LockHolder {
	h := f.Locks().NewHolder(0)
	require.NoError(t, f.Locks().Share(context.Background(), h, f.table(t).ID))
	return h
}

func (f *fixture) table(t *testing.T) *schema.Table {
	table, err := f.Current().Table("test", "t")
	require.NoError(t, err)
	return table
}

func requireSQLError(t *testing.T, err error, code uint16) {
	t.Helper()
	var e *mysql.SQLError
	require.ErrorAs(t, err, &e)
	require.Equal(t, code, e.Code)
}

// A change waits for the transactions of another gateway, keeps new ones out, and is known there when it returns.
func TestChangeWaitsForOthers(t *testing.T) {
	gateways := newGateways(t, 2)
	f, other := gateways[0], gateways[1]
	keepsLease(t, f)
	keepsLease(t, other)
	f.addRow(t, f.table(t))
	h := other.share(t)
	done := make(chan error, 1)
	go func() {
		_, err := f.exec("alter table t add index (a)")
		done <- err
	}()
	require.Eventually(t, func() bool {
		other.members.mu.Lock()
		defer other.members.mu.Unlock()
		return len(other.members.drains) > 0
	}, time.Minute, time.Millisecond, "the other gateway hears of the change")
	short, cancel := context.WithTimeout(context.Background(), time.Millisecond)
	defer cancel()
	require.Error(t, other.Locks().Share(short, other.Locks().NewHolder(0), other.table(t).ID), "newcomers wait")
	require.Empty(t, f.copied)
	require.Empty(t, done)
	require.NoError(t, other.write(h))
	other.Locks().Release(h)
	require.NoError(t, <-done)
	require.Equal(t, []string{"t.a"}, f.copied)
	require.Len(t, other.table(t).Indexes, 1, "known when the statement returns")
	other.share(t)
}

// A gateway that does not renew its lease is not waited for, and its transactions cannot commit any more, not even when it
// has a lease again.
func TestLapsedGateway(t *testing.T) {
	gateways := newGateways(t, 2)
	f, late := gateways[0], gateways[1]
	h := late.share(t)
	require.NoError(t, late.write(h))
	f.store.pass(leaseTime + time.Second)
	_, err := f.exec("alter table t add index (a)")
	require.NoError(t, err)
	require.ErrorIs(t, late.write(h), kvclient.ErrFenced)
	require.NoError(t, late.renewLease(context.Background()))
	require.Len(t, late.table(t).Indexes, 1)
	requireSQLError(t, late.write(h), 8028)
	late.Locks().Release(h)
	require.NoError(t, late.write(late.share(t)))
}

// A lease that was lost and regained costs no transaction if the schema has not changed meanwhile. One change, complete or under way, costs all.
func TestLapsedWithoutChanges(t *testing.T) {
	gateways := newGateways(t, 2)
	f, late := gateways[0], gateways[1]
	h := late.share(t)
	for range 2 {
		f.store.pass(leaseTime + time.Second)
		require.ErrorIs(t, late.write(h), kvclient.ErrFenced)
		require.NoError(t, late.renewLease(t.Context()))
		require.NoError(t, late.write(h))
	}
	late.Locks().Release(h)
	for _, change := range []func(){
		func() { // complete
			_, err := f.exec("create table other (a int)")
			require.NoError(t, err)
		},
		func() { // under way
			held := &exclusive{leases: f.leaseManager, request: f.Locks().request(0, f.table(t).ID)}
			require.NoError(t, held.announce(t.Context(), false))
		},
	} {
		h := late.share(t)
		require.NoError(t, late.write(h))
		f.store.pass(leaseTime + time.Second)
		require.NoError(t, f.renewLease(t.Context()))
		change()
		require.NoError(t, late.renewLease(t.Context()))
		requireSQLError(t, late.write(h), 8028)
		late.Locks().Release(h)
	}
}

// A commit waits for the renewal of a lease that is about to end.
func TestCommitAwaitsLease(t *testing.T) {
	f := newGateways(t, 1)[0]
	require.NoError(t, f.renewLease(t.Context())) // with the table that was made
	h := f.share(t)
	m := f.members
	m.mu.Lock()
	m.asked = m.asked.Add(-leaseTime)
	m.mu.Unlock()
	f.store.pass(leaseTime + time.Second)
	passed := make(chan error, 1)
	go func() {
		_, err := f.Fence(h)(t.Context())
		passed <- err
	}()
	require.Eventually(t, func() bool {
		m.mu.Lock()
		defer m.mu.Unlock()
		return m.renewed != nil
	}, time.Minute, time.Millisecond)
	require.Empty(t, passed)
	require.NoError(t, f.renewLease(t.Context()))
	require.NoError(t, <-passed)
	require.NoError(t, f.write(h))
}

// Whatever a statement waits for in the catalog, its context ends the wait: a renewal of the lease that does not come, and others' requests
// to the cluster that do not come back.
func TestWaitsEndWithTheirContext(t *testing.T) {
	f := newGateways(t, 1)[0]
	h := f.share(t)
	f.members.asked = f.members.asked.Add(-leaseTime)
	for _, busy := range []*semaphore.Weighted{f.ddl, f.flushing, f.running.starting} {
		require.True(t, busy.TryAcquire(1))
	}
	killed := errors.New("killed")
	for name, wait := range map[string]func(context.Context) error{
		"commit":     func(ctx context.Context) error { _, err := f.Fence(h)(ctx); return err },
		"DDL":        func(ctx context.Context) error { return f.change(ctx, nil, func(*edit) error { return nil }) },
		"statistics": f.FlushStats,
		"DDL jobs":   func(ctx context.Context) error { return f.adoptOrphans(ctx, new(sync.WaitGroup)) },
	} {
		ctx, kill := context.WithCancelCause(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- wait(ctx) }()
		kill(killed)
		select {
		case err := <-ended:
			require.True(t, errors.Is(err, killed) || errors.Is(err, context.Canceled), "%s: %v", name, err)
		case <-time.After(time.Minute):
			require.Fail(t, "the wait goes on", name)
		}
	}
}

// The lease is renewed also while a change of this gateway keeps it from reading the schema that others have changed.
func TestLeaseGoesBeforeChanges(t *testing.T) {
	gateways := newGateways(t, 2)
	f, other := gateways[0], gateways[1]
	require.NoError(t, f.renewLease(t.Context()))
	h := f.share(t)
	require.NoError(t, other.changeLocal(t.Context(), nil, func(*edit) error { return nil }))
	require.NoError(t, f.ddl.Acquire(t.Context(), 1))
	for range 4 {
		f.store.pass(leaseTime * 2 / 3)
		ctx, cancel := context.WithCancel(t.Context())
		renewed := make(chan error, 1)
		go func() { renewed <- f.renewLease(ctx) }()
		require.Eventually(t, func() bool { return f.write(h) == nil }, time.Minute, time.Millisecond)
		cancel()
		require.Error(t, <-renewed, "the schema is another one")
	}
	f.ddl.Release(1)
	require.NoError(t, f.renewLease(t.Context()))
	require.Equal(t, other.Current().Version, f.Current().Version)
}

// A gateway that joins while a table is under change keeps its hands off that.
func TestJoinDuringChange(t *testing.T) {
	f := newGateways(t, 1)[0]
	held, err := f.exclude(context.Background(), f.table(t).ID)
	require.NoError(t, err)
	other := &fixture{id: "late", store: f.store}
	other.reopen(t)
	short, cancel := context.WithTimeout(context.Background(), time.Millisecond)
	defer cancel()
	require.Error(t, other.Locks().Share(short, other.Locks().NewHolder(0), other.table(t).ID))
	held.release(context.Background())
	require.NoError(t, other.renewLease(context.Background()))
	other.share(t)
}

// A change whose gateway was believed dead fails; others may change the table.
func TestDeadOwner(t *testing.T) {
	gateways := newGateways(t, 2)
	dead, f := gateways[0], gateways[1]
	id := dead.table(t).ID
	held := &exclusive{leases: dead.leaseManager, request: dead.Locks().request(0, id)}
	require.NoError(t, held.announce(context.Background(), false))
	require.NoError(t, f.renewLease(context.Background()))
	require.NotEmpty(t, f.members.drains)
	f.store.pass(leaseTime + time.Second)
	require.NoError(t, f.renewLease(context.Background())) // sweeps
	require.NoError(t, f.renewLease(context.Background())) // sees it
	require.Empty(t, f.members.drains)
	_, err := f.exec("alter table t add column b int")
	require.NoError(t, err)
	drop := func(e *edit) error { return e.dropTable(e.next.ByID(id)) }
	requireSQLError(t, dead.change(context.Background(), held, drop), 8028)
	keepsLease(t, f)
	_, err = dead.exec("create table u (a int)")
	require.NoError(t, err, "other changes go on")
}

// What a change could not remove when it was done goes later.
func TestLeftOverExclusion(t *testing.T) {
	f := newGateways(t, 1)[0]
	held := &exclusive{leases: f.leaseManager, request: f.Locks().request(0, f.table(t).ID)}
	require.NoError(t, held.announce(context.Background(), false))
	f.members.own.remove(held.record.TS)
	held.request.release()
	require.NoError(t, f.renewLease(context.Background()))
	_, err := f.exec("alter table t add column b int")
	require.NoError(t, err)
}

// Clients of several gateways that change the same table at the same time wait for each other, and none for ever.
func TestChangesFromEverywhere(t *testing.T) {
	if testing.Short() {
		t.Skip("long concurrent run")
	}
	gateways := newGateways(t, 3)
	var done sync.WaitGroup
	for i, f := range gateways {
		keepsLease(t, f)
		for j := range 2 {
			done.Go(func() {
				for k := range 2 {
					_, err := f.exec(fmt.Sprintf("alter table t add column c%d_%d_%d int", i, j, k))
					assert.NoError(t, err)
				}
			})
		}
	}
	done.Wait()
	require.Len(t, gateways[0].table(t).Columns, 13)
	require.Equal(t, gateways[0].Current().Version, gateways[2].Current().Version)
}

// Changes from everywhere that have nothing to do with each other all succeed, whatever their number.
func TestUnrelatedChanges(t *testing.T) {
	gateways := newGateways(t, 3)
	var done sync.WaitGroup
	for i, f := range gateways {
		keepsLease(t, f)
		for j := range 2 {
			done.Go(func() {
				db := fmt.Sprintf("suite_%d_%d", i, j)
				for _, sql := range []string{
					"create database %s", "create table %s.a (a int)", "create table %s.b (a int)", "alter table %s.a add column b int",
					"rename table %[1]s.a to %[1]s.c, %[1]s.b to %[1]s.a", "truncate table %s.a", "drop table %[1]s.a, %[1]s.c", "drop database %s",
				} {
					_, err := f.exec(fmt.Sprintf(sql, db))
					assert.NoError(t, err, sql)
				}
			})
		}
	}
	done.Wait()
	require.Len(t, gateways[1].Current().Databases(), 2)
}

// A change of two tables lets a transaction elsewhere that has one of them use the other: it waits for its end anyway.
func TestChangeOfSeveralTables(t *testing.T) {
	gateways := newGateways(t, 2)
	f, other := gateways[0], gateways[1]
	keepsLease(t, f)
	keepsLease(t, other)
	_, err := f.exec("create table u (a int)")
	require.NoError(t, err)
	h := other.share(t)
	done := make(chan error, 1)
	go func() {
		_, err := f.exec("rename table t to x, u to t, x to u")
		done <- err
	}()
	require.Eventually(t, func() bool {
		other.members.mu.Lock()
		defer other.members.mu.Unlock()
		return len(other.members.drains) > 0
	}, time.Minute, time.Millisecond, "the other gateway hears of the change")
	was := other.table(t).ID
	u, err := other.Current().Table("test", "u")
	require.NoError(t, err)
	require.NoError(t, other.Locks().Share(context.Background(), h, u.ID))
	require.NoError(t, other.write(h))
	other.Locks().Release(h)
	require.NoError(t, <-done)
	require.Equal(t, u.ID, other.table(t).ID)
	u, err = other.Current().Table("test", "u")
	require.NoError(t, err)
	require.Equal(t, was, u.ID)
}

// A gateway that leaves commits nothing any more, for nobody waits for it.
func TestLeavingGateway(t *testing.T) {
	gateways := newGateways(t, 2)
	f, leaving := gateways[0], gateways[1]
	h := leaving.share(t)
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	leaving.keepLease(ctx)
	_, err := f.exec("alter table t add index (a)")
	require.NoError(t, err)
	requireSQLError(t, leaving.write(h), 8028)
}

// stalledStore begins no transaction until resume is closed.
type stalledStore struct {
	Store
	resume chan struct{}
}

func (s stalledStore) Begin(ctx context.Context) (Txn, error) {
	<-s.resume
	return s.Store.Begin(ctx)
}

// stallLoads makes the gateway's renewals end with errLoading, until the result is called. That completes the load and a renewal.
func (f *fixture) stallLoads(t *testing.T) (finish func()) {
	stalled, wait := stalledStore{f.store, make(chan struct{})}, f.loadWait
	resume := sync.OnceFunc(func() { close(stalled.resume) })
	t.Cleanup(resume)
	f.schemaCache.store = stalled
	f.loadWait = func() <-chan time.Time { return time.After(0) }
	return func() {
		f.loadWait = wait
		resume()
		require.NoError(t, f.renewLease(t.Context()))
	}
}

// A gateway keeps its lease, and its transactions, while it loads a schema for longer than the lease lasts.
func TestLeaseOutlastsSlowLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gateways, ctx := newGateways(t, 2), t.Context()
		f, slow := gateways[0], gateways[1]
		h, finish := slow.share(t), slow.stallLoads(t)
		require.NoError(t, f.changeLocal(ctx, nil, func(*edit) error { return nil }))
		for range 3 {
			f.store.pass(leaseTime * 2 / 3)
			require.ErrorIs(t, slow.renewLease(ctx), errLoading)
			require.NoError(t, slow.write(h))
		}
		finish()
		require.Equal(t, f.Current().Version, slow.members.written.Version)
		require.NoError(t, slow.write(h))
	})
}

// DDL keeps waiting for a gateway whose lease had lapsed and that loads the schema for a long time.
func TestLoadingGatewayIsNotLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gateways, ctx := newGateways(t, 2), t.Context()
		f, slow := gateways[0], gateways[1]
		h, finish := slow.share(t), slow.stallLoads(t)
		require.NoError(t, f.changeLocal(ctx, nil, func(*edit) error { return nil }))
		f.store.pass(leaseTime)
		lost := expiredLeases{f.Catalog.log, make(map[string]leaseHistory)}
		for range 20 {
			require.ErrorIs(t, slow.renewLease(ctx), errLoading)
			f.store.pass(changeWait + membersTick)
			require.Greater(t, slow.members.written.Expires, f.run(t))
			require.False(t, lost.isLost(slow.id, slow.members.written))
		}
		finish()
		require.ErrorIs(t, slow.write(h), errSchemaChanged)
		require.NoError(t, slow.write(slow.share(t)))
	})
}

// A gateway that has noticed a repair commits nothing until it has loaded the repaired schema.
func TestRepairEndsLeaseBeforeLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, ctx := newGateways(t, 1)[0], t.Context()
		h, finish := f.share(t), f.stallLoads(t)
		f.store.epoch.Count++
		require.NoError(t, f.repair.run(ctx))
		for range 3 {
			require.ErrorIs(t, f.renewLease(ctx), errLoading)
			require.ErrorIs(t, f.write(h), kvclient.ErrFenced)
			f.store.pass(leaseTime * 2 / 3)
		}
		finish()
		require.ErrorIs(t, f.write(h), errSchemaChanged)
		require.NoError(t, f.write(f.share(t)))
	})
}

// A change notifies the other gateways once for each wait, so it completes although they never poll. It commits its exclusions'
// removal together with the schema.
func TestChangeNotifiesOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gateways, ctx := newGateways(t, 2), t.Context()
		f, other := gateways[0], gateways[1]
		notices := 0
		f.notify = func() {
			notices++
			require.NoError(t, other.renewLease(ctx))
			synctest.Wait() // for the drain
			require.NoError(t, other.renewLease(ctx))
		}
		id := f.table(t).ID
		_, err := f.exec("drop table t")
		require.NoError(t, err)
		require.Equal(t, 2, notices)
		require.Nil(t, other.Current().ByID(id))
		require.Empty(t, other.members.drains)
		require.Len(t, f.store.data[string(metaKey(exclusionPrefix, id))], 2, "written and deleted")
	})
}

// A change that waits for another gateway's change of its table sends no notices. The release of the table sends one.
func TestWaitForBusyTableSendsNoNotices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gateways, ctx := newGateways(t, 2), t.Context()
		f, other := gateways[0], gateways[1]
		id, notices := f.table(t).ID, 0
		f.notify = func() { notices++ }
		other.notify = f.notify
		held := &exclusive{leases: other.leaseManager, request: other.Locks().request(0, id)}
		require.NoError(t, held.announce(ctx, false))
		_, err := f.exclude(WithLockWait(ctx, 1, time.Second), id)
		requireSQLError(t, err, mysql.ErrLockWaitTimeout)
		require.Zero(t, notices)
		held.release(ctx)
		require.Equal(t, 1, notices)
	})
}

// LOCK TABLES ... WRITE blocks new transactions as soon as it is listed, unless it waits for another gateway's change.
func TestUrgentRequestIsNotOvertaken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gateways := newGateways(t, 2)
		f, other := gateways[0], gateways[1]
		id := f.table(t).ID
		held := &exclusive{leases: other.leaseManager, request: other.Locks().request(0, id)}
		require.NoError(t, held.announce(t.Context(), false))
		stalled := stalledStore{f.store, make(chan struct{})}
		f.leaseManager.store = stalled
		ctx, cancel := context.WithCancel(withTableLocks(t.Context(), map[int64]bool{id: true}))
		locked, shared := make(chan error, 1), make(chan error, 1)
		go func() {
			_, err := f.exclude(ctx, id)
			locked <- err
		}()
		synctest.Wait()
		require.Equal(t, []MetadataLock{{TableID: id, Exclusive: true}}, f.Locks().List())
		go func() { shared <- f.Locks().Share(ctx, f.Locks().NewHolder(1), id) }()
		synctest.Wait()
		assert.Empty(t, shared)
		close(stalled.resume)
		synctest.Wait()
		assert.Len(t, shared, 1)
		cancel()
		require.NoError(t, <-shared)
		require.ErrorIs(t, <-locked, context.Canceled)
	})
}

// Creating and dropping a table takes few requests on both gateways together.
func TestRequestsOfSchemaChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gateways := newGateways(t, 2)
		f, other := gateways[0], gateways[1]
		f.notify = func() {
			require.NoError(t, other.renewLease(t.Context()))
			if synctest.Wait(); len(other.members.drains) > 0 {
				require.NoError(t, other.renewLease(t.Context()))
			}
		}
		for range 2 {
			f.store.requests.Store(0)
			for _, statement := range []string{"create table u (a int)", "drop table u"} {
				_, err := f.exec(statement)
				require.NoError(t, err)
			}
		}
		require.LessOrEqual(t, f.store.requests.Load(), int64(46))
	})
}
