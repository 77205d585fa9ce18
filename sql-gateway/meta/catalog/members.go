package catalog

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/recoveryepoch"
	"github.com/scree-db/scree/sql-gateway/cluster/liveness"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/storage/kvclient"
)

// Gateways of one cluster keep their transactions out of each other's DDL by records in the meta key space:
//
//	member     of each gateway: the schema version that it plans with, the tables that its transactions have left to changes
//	           elsewhere, and until when both hold: its lease, which is renewed when half of it is over
//	exclusion  of a table that somebody changes: by whom, since when
//
// A change of tables writes their exclusions together, and goes on when every other member has drained them: its transactions on
// the tables have ended, and new ones wait. If that takes long it writes exclusions of another kind instead, under which new ones need
// not wait, until the transactions have ended that are in the way (exclusive.acquire). When the change is done the exclusions are removed, and the others read the new schema
// before they let transactions use the tables again. A statement returns when all members plan with the new schema.
//
// Members poll these records. A gateway that waits for them also notifies them (Options.Notify), which only shortens the wait.
//
// Members whose lease has run out are not waited for. So a transaction commits only below the end of its gateway's lease (Fence): the
// stores check the commit timestamp. Had the lease lapsed since the transaction began, it commits if nobody has changed the schema
// meanwhile, nor is about to. A gateway that joins late, or again, writes its record first and reads exclusions then; the one that
// changes a table writes the exclusion first and reads the members then. So one of the two sees the other. Timestamps of the cluster are the only clock.
type membership struct {
	id string

	// own are the exclusions of changes under way here.
	own ownExclusions

	mu    sync.Mutex
	lease lease
	// asked is the local time of the last renewal's begin, from which the lease is known to hold for leaseTime. It only tells when to wait.
	asked   time.Time
	renewed chan struct{} // closed by the next renewal; nil if nobody waits
	// drains are those of tables that other gateways change.
	drains  map[exclusion]*drain
	written member // the record as it is in the cluster

	retained []retainedLocks // under mu

	renew chan struct{} // renew the lease now
	// poll is the time until the next look for changes of other gateways. Only the goroutine that renews the lease uses it.
	poll time.Duration
}

// lease is what transactions may commit under. epoch counts from 1 how often it had lapsed while the schema changed.
type lease struct {
	epoch   int64
	until   uint64          // timestamp
	version int64           // of the schema that the gateway had read when it renewed the lease
	owner   *liveness.Epoch // nil without Options.Lease
}

const (
	membersTick = 200 * time.Millisecond
	// idleTick takes the place of membersTick in a gateway that gets notices, while no other gateway changes a table.
	idleTick    = time.Second
	membersPoll = 20 * time.Millisecond
	leaseTime   = recoveryepoch.SchemaLease
	// pollMin is the first interval of a gateway that expects news: schema changes come in series, and each has several steps.
	pollMin = time.Millisecond
)

// nextPoll returns the interval that follows one without news.
func nextPoll(last, limit time.Duration) time.Duration { return min(last+last/2, limit) }

// member is the record of a gateway.
type member struct {
	Expires uint64           `json:"expires"` // timestamp
	Epoch   liveness.ID      `json:"epoch,omitempty"`
	Version int64            `json:"version"`
	Drained map[int64]uint64 `json:"given,omitempty"` // tables without transactions, with the timestamps of their exclusions
	// Blockers are the connections whose transactions use tables that others change.
	Blockers map[int64][]uint64 `json:"blockers,omitempty"`
}

// exclusion is the record of a table under change. Those of one change are equal, and of no other.
type exclusion struct {
	Owner string `json:"owner"`
	TS    uint64 `json:"ts"`
	// Waiting: the change waits for those transactions alone that use the table now, and new ones go on.
	Waiting bool   `json:"waiting,omitempty"`
	Conn    uint64 `json:"conn,omitempty"` // whose statement the change is
}

// ownExclusions are those of the changes under way here, by timestamp.
type ownExclusions struct {
	mu      sync.Mutex
	changes map[uint64]struct{}
}

func (o *ownExclusions) add(ts uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.changes[ts] = struct{}{}
}

func (o *ownExclusions) remove(ts uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.changes, ts)
}

func (o *ownExclusions) has(ts uint64) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	_, ok := o.changes[ts]
	return ok
}

// drain keeps this gateway's transactions from the tables of a change elsewhere. It is complete when none uses them; for an exclusion
// that is Waiting, when none does that did at the beginning.
type drain struct {
	locks    *lockRequest
	complete bool
	stop     context.CancelFunc
	done     chan struct{} // closed when the locks were taken or the attempt has ended
}

func newMembership(id string) *membership {
	if id == "" {
		return nil
	}
	m := &membership{id: id, drains: make(map[exclusion]*drain), renew: make(chan struct{}, 1), poll: membersTick}
	m.own.changes = make(map[uint64]struct{})
	return m
}

func (m *membership) current() lease {
	if m == nil {
		return lease{}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.lease
}

const (
	// leaseSpare is what has to be left of the lease for a commit to begin. With less it waits for the renewal, for leaseWait at most: a busy
	// machine may hold that up.
	leaseSpare = 2 * time.Second
	leaseWait  = leaseTime
)

// await returns the lease, after its renewal if it is about to end. The error is ctx's.
func (m *membership) await(ctx context.Context) (lease, error) {
	l, renewed := m.ending()
	if renewed == nil {
		return l, nil
	}
	timeout := time.NewTimer(leaseWait)
	defer timeout.Stop()
	for renewed != nil {
		select {
		case <-renewed:
			l, renewed = m.ending()
		case <-timeout.C:
			return l, nil
		case <-ctx.Done():
			return l, context.Cause(ctx)
		}
	}
	return l, nil
}

// ending returns the lease and, if it is about to end, a channel that its renewal closes.
func (m *membership) ending() (l lease, renewed <-chan struct{}) {
	if m == nil {
		return lease{}, nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.lease.until == 0 || time.Since(m.asked) < leaseTime-leaseSpare {
		return m.lease, nil
	}
	if m.renewed == nil {
		m.renewed = make(chan struct{})
	}
	return m.lease, m.renewed
}

// nextRenewal returns a channel that the next renewal closes. first is false if others wait for it already.
func (m *membership) nextRenewal() (renewed <-chan struct{}, first bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if first = m.renewed == nil; first {
		m.renewed = make(chan struct{})
	}
	return m.renewed, first
}

// set notes a lease that was asked for at a local time, or the end of all leases.
func (m *membership) set(l lease, asked time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lease, m.asked = l, asked
	if m.renewed != nil {
		close(m.renewed)
		m.renewed = nil
	}
}

// errSchemaChanged is TiDB's error of a transaction whose tables may have changed unseen.
var errSchemaChanged = &mysql.SQLError{Code: 8028, State: mysql.DefaultMySQLState,
	Message: "Information schema is out of date: this gateway had lost its lease. [try again later]"}

// Fence is for a transaction that uses tables under h, see kvclient.Fence; nil if there is no other gateway.
func (lm *leaseManager) Fence(h *LockHolder) kvclient.Fence {
	if lm.members == nil {
		return nil
	}
	return func(ctx context.Context) (uint64, error) {
		l, err := lm.members.await(ctx)
		if err != nil {
			return 0, err
		}
		if epoch := h.epoch.Load(); epoch != 0 && epoch != l.epoch {
			return 0, errSchemaChanged
		}
		return l.until, nil
	}
}

// keepLease keeps the lease until ctx ends, then gives it up.
func (lm *leaseManager) keepLease(ctx context.Context) {
	m := lm.members
	for ctx.Err() == nil {
		err := lm.renewLease(ctx)
		if err != nil && !errors.Is(err, errLoading) && ctx.Err() == nil {
			lm.log.Warn("cannot renew the schema lease; retrying", "err", err)
		}
		pause := m.poll
		if pause == membersTick && err == nil && lm.getsNotices && !m.isDraining() {
			pause = idleTick
		}
		select {
		case <-ctx.Done():
		case <-time.After(clock.Coalesce(pause)):
		case <-m.renew:
		}
		m.poll = nextPoll(m.poll, membersTick)
	}
	if lm.loading != nil {
		<-lm.loading //nolint:errcheck // it ends with ctx, and its schema is no longer needed
	}
	m.end() // before a change elsewhere goes on that has waited for this gateway
	m.releaseTables(func(exclusion) bool { return true })
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveTimeout)
	defer cancel()
	err := inTxn(ctx, lm.store, func(txn Txn) error { return txn.Delete(memberKey(m.id)) })
	if err != nil {
		lm.log.Debug("schema lease not released; it will expire", "err", err)
	}
}

func (m *membership) isDraining() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.drains) > 0
}

// end lets nothing commit any more.
func (m *membership) end() { m.set(lease{epoch: m.current().epoch + 1}, time.Time{}) }

// leaveTimeout bounds the time for giving up the lease.
const leaveTimeout = 2 * time.Second

// renewLease renews the lease if it is time, reads a schema that has changed, and drains the tables that others change. Called
// by one goroutine at a time.
func (lm *leaseManager) renewLease(ctx context.Context) error {
	m, asked := lm.members, time.Now()
	now, err := lm.store.TS(ctx)
	if err != nil {
		return err
	}
	lm.releaseRetained(now)
	lease := m.current()
	known := lease.version
	ended := now >= lease.until || lease.owner != lm.liveness.Current()
	lapsed := lease.until != 0 && ended
	switch {
	case ended: // be seen before looking
		if lapsed && tso.Add(lease.until, reservationGrace) <= now {
			lm.onGraceExpired()
		}
		m.releaseTables(func(exclusion) bool { return true })
		if lease, err = lm.beginLease(ctx, lease, now); err != nil {
			return err
		}
		if err := lm.repair.run(ctx); err != nil {
			return err
		}
	case tso.Sub(lease.until, leaseTime/2) <= now: // what follows may take long
		if lease, err = lm.extendLease(ctx, lease, m.written, now); err != nil {
			return err
		}
		m.set(lease, asked)
		// Stores can restart on older copies of their directories before a lease expires.
		bounded, cancel := context.WithTimeout(ctx, epochCheckMax)
		defer cancel()
		if err := lm.repair.run(bounded); err != nil {
			return err
		}
	}
	version, changing, err := lm.followChanges(ctx, now)
	if err != nil {
		return err
	}
	if lapsed && version == known && !changing {
		lease.epoch-- // nobody has missed this gateway
	}
	planned := lm.schemas.Current().Version
	if generation(planned) != generation(known) {
		lm.onRepair()
		lease.epoch++ // open transactions may have used the lost schema
	}
	if rec := m.record(lease, planned); !rec.equal(m.written) {
		if lease, err = lm.extendLease(ctx, lease, rec, now); err != nil {
			return err
		}
	}
	if lease.version = m.written.Version; lease != m.current() {
		m.set(lease, asked)
	}
	return nil
}

// extendLease writes a record with a lease that begins now, before the present one ends.
func (lm *leaseManager) extendLease(ctx context.Context, l lease, rec member, now uint64) (lease, error) {
	bound := l.until
	l.until = tso.Add(now, leaseTime)
	rec.Expires = l.until
	return l, lm.writeMember(ctx, rec, bound)
}

// beginLease returns the successor of a lease that has ended, once the record has it. During a load it keeps a record that has more
// than half of its time left, because more frequent writes would mark this gateway as lost; see expiredLeases.
func (lm *leaseManager) beginLease(ctx context.Context, ended lease, now uint64) (lease, error) {
	m := lm.members
	l := lease{epoch: ended.epoch + 1, until: tso.Add(now, leaseTime), owner: lm.liveness.Current()}
	rec := m.record(l, ended.version)
	if lm.loading != nil && rec.equal(m.written) && tso.Add(now, leaseTime/2) < m.written.Expires {
		l.until = m.written.Expires
		return l, nil
	}
	return l, lm.writeMember(ctx, rec, l.until)
}

// record is what this gateway has to tell.
func (m *membership) record(l lease, version int64) member {
	m.mu.Lock()
	defer m.mu.Unlock()
	rec := member{Expires: l.until, Epoch: l.owner.ID(), Version: version}
	for x, w := range m.drains {
		if !w.complete {
			rec.block(w.locks)
			continue
		}
		if rec.Drained == nil {
			rec.Drained = make(map[int64]uint64)
		}
		for _, id := range w.locks.ids {
			rec.Drained[id] = x.TS
		}
	}
	return rec
}

// block adds the connections that a request waits for.
func (r *member) block(request *lockRequest) {
	conns := request.blockers()
	if len(conns) == 0 {
		return
	}
	if r.Blockers == nil {
		r.Blockers = make(map[int64][]uint64)
	}
	for _, id := range request.ids {
		r.Blockers[id] = conns
	}
}

func (r member) equal(o member) bool {
	return r.Epoch == o.Epoch && r.Version == o.Version && maps.Equal(r.Drained, o.Drained) &&
		maps.EqualFunc(r.Blockers, o.Blockers, slices.Equal)
}

// writeMember writes this gateway's record, with a commit ts of at most bound.
func (lm *leaseManager) writeMember(ctx context.Context, rec member, bound uint64) error {
	err := inTxn(ctx, lm.store, func(txn Txn) error {
		txn.SetFence(func(context.Context) (uint64, error) { return bound, nil })
		return kvutil.SetJSON(txn, memberKey(lm.members.id), rec)
	})
	if err == nil {
		lm.members.written = rec
	}
	return err
}

// followChanges reads in one snapshot what has changed: the schema, and the tables under change. It returns the version of the one, and
// whether there are any of the other.
func (lm *leaseManager) followChanges(ctx context.Context, now uint64) (version int64, changing bool, err error) {
	txn, err := lm.store.Begin(ctx)
	if err != nil {
		return 0, false, err
	}
	defer txn.Rollback()
	if version, err = getInt(ctx, txn, versionKey); err != nil {
		return 0, false, err
	}
	if l := lm.members.current(); now < l.until && generation(version) != generation(l.version) {
		l.until = now // nothing commits with the lost schema while the repaired one is loaded
		lm.members.set(l, time.Time{})
	}
	changes, err := exclusions(ctx, txn)
	if err != nil {
		return 0, false, err
	}
	if lm.loading != nil { // it may have begun before txn
		if err := lm.awaitLoad(); err != nil {
			return 0, false, err
		}
	}
	if version != lm.schemas.Current().Version {
		lm.startLoad(ctx)
		if err := lm.awaitLoad(); err != nil {
			return 0, false, err
		}
		lm.members.poll = pollMin
	}
	lm.members.releaseTables(func(x exclusion) bool { return changes[x] == nil })
	for x, ids := range changes {
		if x.Owner != lm.members.id {
			lm.drainTables(x, ids)
		}
	}
	return version, len(changes) > 0, lm.sweep(ctx, txn, changes, now)
}

// errLoading ends a renewal while the schema is being loaded. The load continues, and the next renewals keep the lease meanwhile.
var errLoading = errors.New("the schema is still being loaded")

// startLoad reloads the schema in the background.
func (lm *leaseManager) startLoad(ctx context.Context) {
	done := make(chan error, 1)
	lm.loading = done
	go func() { done <- lm.schemas.reload(ctx) }()
}

// awaitLoad returns the result of the load in progress, or errLoading after loadWait.
func (lm *leaseManager) awaitLoad() error {
	select {
	case err := <-lm.loading:
		lm.loading = nil
		return err
	case <-lm.loadWait():
		return errLoading
	}
}

// drainTables keeps new transactions from the tables of a change at once, unless that is Waiting, and records when those that use them
// have ended.
func (lm *leaseManager) drainTables(x exclusion, ids []int64) {
	m := lm.members
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.drains[x] != nil {
		return
	}
	ctx, stop := context.WithCancel(context.Background())
	w := &drain{locks: lm.locks.request(x.Conn, ids...), stop: stop, done: make(chan struct{})}
	m.drains[x], m.poll = w, pollMin
	wait := w.locks.awaitOld
	if !x.Waiting {
		w.locks.close()
		wait = w.locks.take
	}
	go func() {
		defer close(w.done)
		if wait(ctx) != nil {
			return // given back before
		}
		m.mu.Lock()
		w.complete = true
		m.mu.Unlock()
		m.triggerRenewal()
	}()
}

// triggerRenewal has keepLease renew the lease at once.
func (m *membership) triggerRenewal() {
	select {
	case m.renew <- struct{}{}:
	default: // it is about to
	}
}

// releaseTables lets transactions use the tables again of the changes that over chooses.
func (m *membership) releaseTables(over func(exclusion) bool) {
	m.mu.Lock()
	ended := make([]*drain, 0, len(m.drains))
	for x, w := range m.drains {
		if over(x) {
			ended = append(ended, w)
			delete(m.drains, x)
		}
	}
	m.mu.Unlock()
	for _, w := range ended {
		w.stop()
		<-w.done
		w.locks.release()
	}
}

// sweep removes exclusions whose owners are gone, and those that this gateway could not remove when it was done.
func (lm *leaseManager) sweep(ctx context.Context, txn Txn, changes map[exclusion][]int64, now uint64) error {
	if len(changes) == 0 {
		return nil
	}
	members, err := membersOf(ctx, txn)
	if err != nil {
		return err
	}
	for x, ids := range changes {
		over := lm.isGone(members[x.Owner], now)
		if x.Owner == lm.members.id {
			over = !lm.members.own.has(x.TS)
		}
		if !over {
			continue
		}
		if err := lm.removeExclusions(ctx, x, ids); err != nil {
			return err
		}
	}
	return nil
}
