package catalog

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/waits"
)

// Locks are metadata locks by table id. Transactions share a table from its first use to their end; a change of the schema
// has its tables exclusively, and gets all of them at once, so that it never holds one while it waits for another.
//
// A change waits in two phases (see lockRequest). In the first one others may use its tables: it waits for the transactions that had
// them when the phase began, one of which may have been left open. In the second one newcomers wait, so that the change is not
// starved, but not those that have one of its tables already: the change waits for them anyway. Who makes the request bounds
// the second phase, and begins anew with the first.
//
// Locks live in this gateway's memory; membership extends them over the cluster.
type Locks struct {
	mu     lockStripes
	tables map[int64]*tableLock // only the tables that a change has or wants, or that a holder waits for
	// generation increases whenever a request begins its first phase, and so orders shares and requests.
	generation uint64
	// epoch is that of the lease which holders begin under.
	epoch func() int64
	// outside are the statements that wait for a lock of LOCK TABLES, which is part of the schema.
	outside map[*MetadataLock]struct{}
}

type tableLock struct {
	arriving  map[*LockHolder]struct{}
	exclusive *lockRequest // nil: no change has the table
	waiting   []*lockRequest
	changed   chan struct{} // closed when something was released; nil if nobody waits for that
}

// LockHolder is a transaction's set of shared locks. One goroutine at a time.
type LockHolder struct {
	conn   uint64
	stripe *lockStripe
	// held has the generation in which each table was shared. The holder's goroutine changes it with the stripe locked.
	held     map[int64]uint64
	position int // in the stripe's holders, while held is not empty
	// epoch of the lease as of the first table; 0 without one.
	epoch atomic.Int64
}

func newLocks(epoch func() int64) *Locks {
	return &Locks{tables: make(map[int64]*tableLock), epoch: epoch, outside: make(map[*MetadataLock]struct{})}
}

// NewHolder makes a holder for the session of a connection.
func (l *Locks) NewHolder(conn uint64) *LockHolder {
	return &LockHolder{conn: conn, stripe: &l.mu[conn%uint64(len(l.mu))], held: make(map[int64]uint64)}
}

func (l *Locks) lock(id int64) *tableLock {
	t := l.tables[id]
	if t == nil {
		t = new(tableLock)
		l.tables[id] = t
	}
	return t
}

// TryShare takes a table for h unless a change has it or waits for it.
func (l *Locks) TryShare(h *LockHolder, id int64) bool {
	if _, ok := h.held[id]; ok {
		return true
	}
	if len(h.held) == 0 {
		h.epoch.Store(l.epoch())
	}
	h.stripe.mu.Lock()
	defer h.stripe.mu.Unlock()
	if t := l.tables[id]; t != nil && (t.exclusive != nil || len(t.waiting) > 0) {
		return false
	}
	h.stripe.add(h, id, l.generation)
	return true
}

// Share takes a table for h, and waits for changes that are in the way. The error is ctx's, as 1205 when its time is over.
func (l *Locks) Share(ctx context.Context, h *LockHolder, id int64) error {
	if l.TryShare(h, id) {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	defer l.forget(id)
	if err := l.admit(ctx, h, id); err != nil {
		return err
	}
	h.stripe.add(h, id, l.generation)
	return nil
}

// admit waits until h may share a table.
func (l *Locks) admit(ctx context.Context, h *LockHolder, id int64) error {
	for {
		t := l.lock(id)
		change := t.blocks(h)
		if change == nil {
			return nil
		}
		if t.arriving == nil {
			t.arriving = make(map[*LockHolder]struct{})
		}
		t.arriving[h] = struct{}{}
		err := l.wait(ctx, t)
		delete(t.arriving, h)
		if err != nil {
			if id == InstanceID {
				return blockedBy(err, "LOCK INSTANCE FOR BACKUP was run by", change.conn)
			}
			return blockedBy(err, "the table is changed by", change.conn)
		}
	}
}

// blocks returns the change that h has to wait for, if there is one.
func (t *tableLock) blocks(h *LockHolder) *lockRequest {
	if t.exclusive != nil {
		return t.exclusive
	}
	for _, r := range t.waiting {
		if r.closing && !r.waitsFor(h) {
			return r
		}
	}
	return nil
}

// Release gives back all that h holds.
func (l *Locks) Release(h *LockHolder) {
	if len(h.held) == 0 {
		return
	}
	var awaited []int64
	h.stripe.mu.Lock()
	if len(l.tables) > 0 {
		for id := range h.held {
			if l.isAwaited(id) {
				awaited = append(awaited, id)
			}
		}
	}
	clear(h.held)
	h.stripe.remove(h)
	h.epoch.Store(0)
	h.stripe.mu.Unlock()
	l.wake(awaited...)
}

// ReleaseTable gives back one table that h holds.
func (l *Locks) ReleaseTable(h *LockHolder, id int64) {
	if _, ok := h.held[id]; !ok {
		return
	}
	h.stripe.mu.Lock()
	awaited := l.isAwaited(id)
	if delete(h.held, id); len(h.held) == 0 {
		h.stripe.remove(h)
		h.epoch.Store(0)
	}
	h.stripe.mu.Unlock()
	if awaited {
		l.wake(id)
	}
}

// isAwaited reports whether a release of a table has to wake a request. A request that begins to wait later sees the release,
// because it locks all stripes.
func (l *Locks) isAwaited(id int64) bool {
	t := l.tables[id]
	return t != nil && t.changed != nil
}

// wake wakes the requests that wait for tables. The caller must not have locked a stripe.
func (l *Locks) wake(ids ...int64) {
	if len(ids) == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, id := range ids {
		if t := l.tables[id]; t != nil {
			t.wake()
		}
	}
}

// nextGeneration ends a generation, and returns it.
func (l *Locks) nextGeneration() uint64 {
	l.generation++
	return l.generation - 1
}

// Len returns the number of tables that h holds.
func (h *LockHolder) Len() int { return len(h.held) }

// lockRequest is a change's request for the exclusive locks of its tables, and the locks themselves once they are granted.
type lockRequest struct {
	locks *Locks
	ids   []int64
	conn  uint64 // whose statement the change is
	// old is the latest generation of shares that the first phase waits for.
	old     uint64
	closing bool // in the second phase
	granted bool
}

func (r *lockRequest) waitsFor(h *LockHolder) bool {
	return slices.ContainsFunc(r.ids, func(id int64) bool { _, ok := h.held[id]; return ok })
}

// request begins the first phase of a request for tables. The caller must release it.
func (l *Locks) request(conn uint64, ids ...int64) *lockRequest { return l.enqueue(conn, false, ids) }

// enqueue is request, which begins with the second phase if closing is set.
func (l *Locks) enqueue(conn uint64, closing bool, ids []int64) *lockRequest {
	r := &lockRequest{locks: l, conn: conn, closing: closing, ids: slices.Compact(slices.Sorted(slices.Values(ids)))}
	l.mu.Lock()
	defer l.mu.Unlock()
	r.old = l.nextGeneration()
	for _, id := range r.ids {
		t := l.lock(id)
		t.waiting = append(t.waiting, r)
	}
	return r
}

// open begins the first phase again.
func (r *lockRequest) open() {
	l := r.locks
	l.mu.Lock()
	defer l.mu.Unlock()
	r.closing, r.old = false, l.nextGeneration()
	for _, id := range r.ids {
		l.tables[id].wake()
	}
}

// awaitOld waits for the end of the first phase: for the transactions and changes that had one of the tables at its beginning.
func (r *lockRequest) awaitOld(ctx context.Context) error {
	return r.await(ctx, func(generation uint64) bool { return generation <= r.old })
}

// close begins the second phase: it keeps newcomers from the tables.
func (r *lockRequest) close() {
	r.locks.mu.Lock()
	defer r.locks.mu.Unlock()
	r.closing = true
}

// take closes the tables, waits until no transaction and no other change has any of them, and takes them.
func (r *lockRequest) take(ctx context.Context) error {
	r.close()
	return r.await(ctx, func(uint64) bool { return true })
}

// await waits until, at the same time, none of the tables has another change or a share of a generation that blocks. In the second
// phase it takes them then.
func (r *lockRequest) await(ctx context.Context, blocks func(generation uint64) bool) error {
	l := r.locks
	l.mu.Lock()
	defer l.mu.Unlock()
	for t := r.firstBusy(blocks); t != nil; t = r.firstBusy(blocks) {
		if err := l.wait(ctx, t); err != nil {
			return err
		}
	}
	if !r.closing {
		return nil
	}
	for _, id := range r.ids {
		t := l.tables[id]
		t.exclusive = r
		t.leave(r)
	}
	r.granted = true
	return nil
}

// firstBusy returns a table for which await has to wait, or nil.
func (r *lockRequest) firstBusy(blocks func(generation uint64) bool) *tableLock {
	for _, id := range r.ids {
		if t := r.locks.tables[id]; t.exclusive != nil {
			return t
		}
	}
	for h := range r.locks.mu.holders() {
		for id, generation := range h.held {
			if r.wants(id) && blocks(generation) {
				return r.locks.tables[id]
			}
		}
	}
	return nil
}

func (r *lockRequest) wants(id int64) bool {
	_, found := slices.BinarySearch(r.ids, id)
	return found
}

// blockers are the connections that a request waits for, as far as they are this gateway's.
func (r *lockRequest) blockers() (conns []uint64) {
	r.locks.mu.Lock()
	defer r.locks.mu.Unlock()
	for _, id := range r.ids {
		if t := r.locks.tables[id]; t.exclusive != nil && t.exclusive != r {
			conns = append(conns, t.exclusive.conn)
		}
	}
	for h := range r.locks.mu.holders() {
		for id, generation := range h.held {
			if r.wants(id) && (r.closing || generation <= r.old) {
				conns = append(conns, h.conn)
			}
		}
	}
	return sortedConns(conns)
}

func sortedConns(conns []uint64) []uint64 { return slices.Compact(slices.Sorted(slices.Values(conns))) }

// release gives the tables back, or withdraws the request for them.
func (r *lockRequest) release() {
	l := r.locks
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, id := range r.ids {
		t := l.tables[id]
		if r.granted {
			t.exclusive = nil
		} else {
			t.leave(r)
		}
		t.wake()
		l.forget(id)
	}
	r.ids = nil
}

func (t *tableLock) leave(r *lockRequest) {
	t.waiting = slices.DeleteFunc(t.waiting, func(other *lockRequest) bool { return other == r })
}

// wait releases the mutex until something of t is released.
func (l *Locks) wait(ctx context.Context, t *tableLock) error {
	defer waits.Enter(ctx, waits.MetadataLock).Leave()
	if t.changed == nil {
		t.changed = make(chan struct{})
	}
	changed := t.changed
	l.mu.Unlock()
	defer l.mu.Lock()
	select {
	case <-changed:
		return nil
	case <-ctx.Done():
		return waitError(ctx)
	}
}

func (t *tableLock) wake() {
	if t.changed != nil {
		close(t.changed)
		t.changed = nil
	}
}

// forget drops the entry of a table that no change has and no request waits for.
func (l *Locks) forget(id int64) {
	if t := l.tables[id]; t != nil && t.exclusive == nil && len(t.waiting) == 0 && len(t.arriving) == 0 {
		delete(l.tables, id)
	}
}

// MetadataLock is a lock of a table, or a request for one.
type MetadataLock struct {
	TableID   int64
	Conn      uint64 // the connection; 0: the server's own work
	Exclusive bool   // of a change of the schema
	Granted   bool
}

// List returns all locks of this gateway, and the requests that wait, by table and connection.
func (l *Locks) List() (out []MetadataLock) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for id, t := range l.tables {
		if t.exclusive != nil {
			out = append(out, MetadataLock{id, t.exclusive.conn, true, true})
		}
		for _, r := range t.waiting {
			out = append(out, MetadataLock{id, r.conn, true, false})
		}
		for h := range maps.Keys(t.arriving) {
			out = append(out, MetadataLock{id, h.conn, false, false})
		}
	}
	for h := range l.mu.holders() {
		for id := range h.held {
			out = append(out, MetadataLock{id, h.conn, false, true})
		}
	}
	for request := range l.outside {
		out = append(out, *request)
	}
	slices.SortFunc(out, func(a, b MetadataLock) int {
		return cmp.Or(cmp.Compare(a.TableID, b.TableID), cmp.Compare(a.Conn, b.Conn))
	})
	return out
}

// listWaiting adds a request to the result of List until done is called.
func (l *Locks) listWaiting(request MetadataLock) (done func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.outside[&request] = struct{}{}
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.outside, &request)
	}
}

// waitsFor reports whether the schema change of connection changer waits for a table that the transaction of conn uses.
func (l *Locks) waitsFor(changer, conn uint64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	isChanger := func(r *lockRequest) bool { return r.conn == changer }
	for h := range l.mu.holders() {
		if h.conn != conn {
			continue
		}
		for id := range h.held {
			if t := l.tables[id]; t != nil && slices.ContainsFunc(t.waiting, isChanger) {
				return true
			}
		}
	}
	return false
}

// connsNamed bounds the connections that an error names.
const connsNamed = 8

// blockedBy adds to error 1205 which connections were in the way. Other errors stay as they are.
func blockedBy(err error, what string, conns ...uint64) error {
	timeout, ok := err.(*mysql.SQLError) //nolint:errorlint // made by waitError
	if !ok || timeout.Code != mysql.ErrLockWaitTimeout || len(conns) == 0 {
		return err
	}
	names := make([]string, 0, connsNamed+1)
	for _, c := range conns[:min(len(conns), connsNamed)] {
		names = append(names, fmt.Sprint(c))
	}
	if len(conns) > connsNamed {
		names = append(names, fmt.Sprintf("%d others", len(conns)-connsNamed))
	}
	noun := "connection"
	if len(conns) > 1 {
		noun = "connections"
	}
	named := *timeout
	named.Message = fmt.Sprintf("%s (%s %s %s)", timeout.Message, what, noun, strings.Join(names, ", "))
	return &named
}
