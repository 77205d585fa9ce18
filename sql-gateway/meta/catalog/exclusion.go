package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

type lockWaitKey struct{}

// lockWait is what WithLockWait says.
type lockWait struct {
	conn uint64
	max  time.Duration
}

// WithLockWait says which connection's DDL runs under ctx, and bounds how long it waits for the transactions that use a table, and
// nothing else that it does.
func WithLockWait(ctx context.Context, conn uint64, wait time.Duration) context.Context {
	return context.WithValue(ctx, lockWaitKey{}, lockWait{conn, wait})
}

// exclusive are tables that a change has for itself in the whole cluster.
type exclusive struct {
	leases  *leaseManager
	request *lockRequest
	record  exclusion // written for each table; the zero value without other gateways
	// generation is that of the schema from which the change was derived.
	generation int64
	// urgent is set for LOCK TABLES ... WRITE, which newcomers must not overtake.
	urgent bool
}

// exclude takes tables from all transactions of the cluster. It waits as long as ctx and WithLockWait allow; then the error
// is 1205, with the connections that were in the way. The caller must release them.
func (lm *leaseManager) exclude(ctx context.Context, ids ...int64) (*exclusive, error) {
	defer waits.Enter(ctx, waits.MetadataLock).Leave()
	wait, ok := ctx.Value(lockWaitKey{}).(lockWait)
	if ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, wait.max)
		defer cancel()
	}
	x := &exclusive{leases: lm, generation: generation(lm.schemas.Current().Version), urgent: locksOnlyForWriting(ctx)}
	x.request = lm.locks.enqueue(wait.conn, x.urgent, ids)
	if err := x.acquire(ctx); err != nil {
		if ctx.Err() != nil {
			err = waitError(ctx) // whatever was under way
		}
		if isLockTimeout(err) {
			err = blockedBy(err, "the table is used by", x.blockers(ctx)...)
		}
		x.release(ctx)
		return nil, err
	}
	return x, nil
}

// A change keeps others from its tables for closedMin at most before it has them, then for twice that time, and so on up to
// closedMax: as long as transactions take that others begin all the time.
const (
	closedMin = time.Second
	closedMax = time.Minute
	// closedUrgent takes the place of closedMin for an urgent request.
	closedUrgent = 8 * time.Second
)

// errStillUsed ends a round of acquire.
var errStillUsed = errors.New("table is still in use by open transactions")

// acquire waits in rounds. Each begins with a wait for the transactions that have the tables, during which others may use them, too.
// Then the tables are closed to newcomers, so that the rest of the transactions comes to an end, for a time that is bounded: a
// transaction may have been left open since, or one waits for another change in another gateway, which no gateway can see.
// An urgent request has closed the tables since it was made, except while another gateway changes one of them.
func (x *exclusive) acquire(ctx context.Context) error {
	closed := closedMin
	if x.urgent {
		closed = closedUrgent
	} else if err := x.request.awaitOld(ctx); err != nil {
		return err
	}
	for ; ; closed = min(2*closed, closedMax) {
		err := x.take(ctx, closed)
		if !errors.Is(err, errStillUsed) {
			return err
		}
		x.urgent = false
		if err := x.awaitOld(ctx); err != nil {
			return err
		}
	}
}

// take closes the tables, for a bounded time unless it gets them. This gateway's transactions are the last: until then those may go
// on that another change waits for, possibly the one that has a table now.
func (x *exclusive) take(ctx context.Context, closed time.Duration) error {
	others := x.leases.members != nil && len(x.request.ids) > 0
	if others {
		if err := x.announce(ctx, false); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeoutCause(ctx, closed, errStillUsed)
	defer cancel()
	if x.urgent {
		x.request.close()
	}
	var err error
	if others {
		err = x.waitForDrain(ctx)
	}
	if err == nil {
		err = x.request.take(ctx)
	}
	if err != nil && ctx.Err() != nil {
		err = waitError(ctx) // whatever was under way
	}
	return err
}

// awaitOld opens the tables, and waits for the transactions in all gateways that have one of them.
func (x *exclusive) awaitOld(ctx context.Context) error {
	x.request.open()
	if x.record != (exclusion{}) {
		x.withdraw(ctx)
		x.leases.notify()
		if err := x.announce(ctx, true); err != nil {
			return err
		}
		if err := x.waitForDrain(ctx); err != nil && !errors.Is(err, errStillUsed) {
			return err
		}
		x.withdraw(ctx)
		x.leases.notify()
	}
	return x.request.awaitOld(ctx)
}

// blockersTimeout bounds the look at what other gateways say when a wait is over.
const blockersTimeout = 2 * time.Second

// blockers are the connections that the change waits for.
func (x *exclusive) blockers(ctx context.Context) []uint64 {
	conns := x.request.blockers()
	if x.leases.members != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), blockersTimeout)
		defer cancel()
		remote, err := x.remoteBlockers(ctx)
		if err != nil {
			x.leases.log.Debug("cannot list blocking connections of other gateways", "err", err)
		}
		conns = append(conns, remote...)
	}
	return sortedConns(conns)
}

// remoteBlockers are those of other gateways: of their transactions, and of their changes of the tables.
func (x *exclusive) remoteBlockers(ctx context.Context) (conns []uint64, err error) {
	txn, err := x.leases.store.Begin(ctx)
	if err != nil {
		return nil, err
	}
	defer txn.Rollback()
	members, err := membersOf(ctx, txn)
	if err != nil {
		return nil, err
	}
	for _, id := range x.request.ids {
		other, err := exclusionOf(ctx, txn, id)
		if err != nil {
			return nil, err
		}
		if other.Owner != x.leases.members.id && other.Conn != 0 {
			conns = append(conns, other.Conn)
		}
		for _, m := range members {
			conns = append(conns, m.Blockers[id]...)
		}
	}
	return conns, nil
}

// release gives the tables back, if that has not been done.
func (x *exclusive) release(ctx context.Context) {
	if x == nil {
		return
	}
	if x.record != (exclusion{}) {
		x.withdraw(ctx)
		x.leases.notify()
	}
	x.request.release()
}

// withdrawIn removes the exclusions in the transaction of a change, which saves a commit. guard has checked them.
func (x *exclusive) withdrawIn(e *edit) error {
	for _, key := range x.keys() {
		if err := e.txn.Delete(key); err != nil {
			return err
		}
	}
	return nil
}

// keys returns the keys of the exclusions, if there are any. x may be nil.
func (x *exclusive) keys() (keys [][]byte) {
	if x == nil || x.record == (exclusion{}) {
		return nil
	}
	for _, id := range x.request.ids {
		keys = append(keys, metaKey(exclusionPrefix, id))
	}
	return keys
}

// releaseWithdrawn is release after the transaction of withdrawIn has committed.
func (x *exclusive) releaseWithdrawn() {
	if x == nil {
		return
	}
	if x.record != (exclusion{}) {
		x.leases.members.own.remove(x.record.TS)
		x.record = exclusion{}
	}
	x.request.release()
}

// errBusy says that another gateway changes a table.
var errBusy = errors.New("another gateway is changing the table")

// announce writes the exclusions of all tables at once, when no other gateway has one of them.
func (x *exclusive) announce(ctx context.Context, waiting bool) error {
	for {
		err := x.tryAnnounce(ctx, waiting)
		if err == nil {
			return nil
		}
		x.withdraw(ctx) // where it is not known whether they were written
		if !errors.Is(err, errBusy) && !kvutil.IsRace(err) {
			return err
		}
		if x.urgent && errors.Is(err, errBusy) {
			x.request.open() // the other change may wait for a transaction that needs these tables
		}
		if err := pause(ctx, membersPoll); err != nil {
			return err
		}
	}
}

func (x *exclusive) tryAnnounce(ctx context.Context, waiting bool) error {
	lm := x.leases
	return inTxn(ctx, lm.store, func(txn Txn) error {
		x.record = exclusion{Owner: lm.members.id, TS: txn.StartTS(), Waiting: waiting, Conn: x.request.conn}
		lm.members.own.add(x.record.TS)
		keys := x.keys()
		if old, err := batchGet(ctx, txn, keys); err != nil || len(old) > 0 {
			return errors.Join(err, errBusy)
		}
		for _, key := range keys {
			if err := kvutil.SetJSON(txn, key, x.record); err != nil {
				return err
			}
		}
		return nil
	})
}

// withdraw removes the exclusions. What cannot be removed now is swept later.
func (x *exclusive) withdraw(ctx context.Context) {
	ctx, cancel := afterwards(ctx)
	defer cancel()
	lm := x.leases
	lm.members.own.remove(x.record.TS)
	if err := lm.removeExclusions(ctx, x.record, x.request.ids); err != nil {
		lm.log.Warn("cannot release tables after DDL; retrying", "tables", x.request.ids, "err", err)
	}
	x.record = exclusion{}
}

// removeExclusions removes x from those of its tables that still have it.
func (lm *leaseManager) removeExclusions(ctx context.Context, x exclusion, ids []int64) error {
	err := inTxn(ctx, lm.store, func(txn Txn) error {
		for _, id := range ids {
			now, err := exclusionOf(ctx, txn, id)
			if err != nil {
				return err
			}
			if now != x {
				continue
			}
			if err := txn.Delete(metaKey(exclusionPrefix, id)); err != nil {
				return err
			}
		}
		return nil
	})
	if errors.As(err, new(*kvclient.WriteConflictError)) {
		return nil // another gateway removes them
	}
	return err
}

// guard makes a change fail that has lost the exclusions of its tables because its gateway was believed dead. It writes them
// again, so that the change conflicts with their removal.
func (x *exclusive) guard(e *edit) error {
	if x == nil || x.record == (exclusion{}) {
		return nil
	}
	if x.generation != generation(e.next.Version) {
		return errSchemaChanged
	}
	for _, id := range x.request.ids {
		now, err := exclusionOf(e.ctx, e.txn, id)
		if err != nil {
			return err
		}
		if now != x.record {
			return errSchemaChanged
		}
		if err := kvutil.SetJSON(e.txn, metaKey(exclusionPrefix, id), now); err != nil {
			return err
		}
	}
	return nil
}

// waitForDrain waits until no transaction of another gateway uses the tables; of a record that is Waiting, none that did when it was
// written. It fails with errStillUsed if others have taken this gateway for dead and removed the record, which they would never
// acknowledge.
func (x *exclusive) waitForDrain(ctx context.Context) error {
	drained := func(m member) bool {
		return !slices.ContainsFunc(x.request.ids, func(id int64) bool { return m.Drained[id] != x.record.TS })
	}
	return x.leases.waitForMembers(ctx, drained, func(txn Txn) error {
		stored, err := exclusionOf(ctx, txn, x.request.ids[0])
		if err == nil && stored != x.record {
			return errStillUsed
		}
		return err
	})
}

// waitForVersion waits until every other member plans with version.
func (lm *leaseManager) waitForVersion(ctx context.Context, version int64) error {
	if lm.members == nil {
		return nil
	}
	return lm.waitForMembers(ctx, func(m member) bool { return m.Version >= version }, nil)
}

// waitForMembers waits until done holds for the record of every other member whose lease has not run out. Gateways that have lost it for good
// are not waited for. If the wait is long, it also ends with an error of check, which may be nil.
func (lm *leaseManager) waitForMembers(ctx context.Context, done func(member) bool, check func(Txn) error) error {
	lost := expiredLeases{lm.log, make(map[string]leaseHistory)}
	notified := lm.hadPeers.Load()
	if notified { // they can start while their records are read
		lm.notify()
	}
	for poll := pollMin; ; poll = nextPoll(poll, membersPoll) {
		peers := false
		all, err := lm.allMembers(ctx, func(id string, m member) bool {
			peers = true
			return done(m) || lost.isLost(id, m)
		})
		if lm.hadPeers.Store(peers); err != nil || all {
			return err
		}
		if check != nil && poll == membersPoll {
			if err := inTxn(ctx, lm.store, check); err != nil {
				return err
			}
		}
		if !notified {
			lm.notify()
			notified = true
		}
		if err := pause(ctx, poll); err != nil {
			return err
		}
	}
}

func (lm *leaseManager) allMembers(ctx context.Context, done func(id string, m member) bool) (all bool, err error) {
	txn, err := lm.store.Begin(ctx)
	if err != nil {
		return false, err
	}
	defer txn.Rollback()
	members, err := membersOf(ctx, txn)
	if err != nil {
		return false, err
	}
	all = true
	for id, m := range members {
		if id != lm.members.id && m.Expires > txn.StartTS() && !done(id, m) && !lm.liveness.Ended(m.Epoch) {
			all = false
		}
	}
	return all, nil
}

// afterwardsMax bounds how long a statement that has failed, or was interrupted, tidies up. The rest is done in the background.
const afterwardsMax = 5 * time.Second

// afterwards is the context of what is left to do after a statement, also if ctx has ended.
func afterwards(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), afterwardsMax)
}

// pause waits; the error is ctx's, as 1205 when its time is over.
func pause(ctx context.Context, d time.Duration) error {
	if clock.Sleep(ctx, d) != nil {
		return waitError(ctx)
	}
	return nil
}

// waitError is why a wait for others' transactions has ended.
func waitError(ctx context.Context) error {
	if errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
		return schema.NewError(mysql.ErrLockWaitTimeout)
	}
	return context.Cause(ctx)
}

func isLockTimeout(err error) bool {
	var e *mysql.SQLError
	return errors.As(err, &e) && e.Code == mysql.ErrLockWaitTimeout
}

func memberKey(id string) []byte { return []byte(memberPrefix + id) }

// membersOf reads the records of all gateways by their ids.
func membersOf(ctx context.Context, txn Txn) (map[string]member, error) {
	members := make(map[string]member)
	err := scanRecords(ctx, txn, memberPrefix, func(key []byte, m *member) error {
		members[strings.TrimPrefix(string(key), memberPrefix)] = *m
		return nil
	})
	return members, err
}

// exclusions reads the changes under way, with the tables of each.
func exclusions(ctx context.Context, txn Txn) (map[exclusion][]int64, error) {
	changes := make(map[exclusion][]int64)
	err := scanRecords(ctx, txn, exclusionPrefix, func(key []byte, x *exclusion) error {
		id, _, err := memcmp.DecodeInt64(key[len(exclusionPrefix):])
		if err != nil {
			return fmt.Errorf("meta key %q: %w", key, err)
		}
		changes[*x] = append(changes[*x], id)
		return nil
	})
	return changes, err
}

// exclusionOf reads the exclusion of a table; the zero value if there is none.
func exclusionOf(ctx context.Context, txn Txn, id int64) (x exclusion, err error) {
	b, err := txn.Get(ctx, metaKey(exclusionPrefix, id))
	if err == nil && b != nil {
		err = json.Unmarshal(b, &x)
	}
	return x, err
}
