package catalog

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/sql-gateway/cluster/liveness"
)

// leaseManager owns the schema lease and the metadata locks of this gateway. It renews the lease and drains the tables that other
// gateways change (members.go), and acquires cluster-wide exclusive locks for local changes (exclusion.go). See membership for the
// protocol.
//
// It is safe for concurrent use, except that only one goroutine at a time may renew the lease: Open, and then keepLease. locks and
// members each have their own mutex; that of members is acquired first.
type leaseManager struct {
	store    Store
	log      *slog.Logger
	schemas  *schemaCache
	liveness *liveness.Lease // Options.Lease
	// onGraceExpired is called when the lease has been expired for reservationGrace.
	onGraceExpired func()
	// repair runs before a new lease is used. onRepair is called when any gateway has repaired the catalog.
	repair   rollbackRepair
	onRepair func()
	notify   func() // Options.Notify
	// getsNotices is set if other gateways have Wake called after their changes.
	getsNotices bool

	locks       *Locks
	members     *membership   // nil if there are no other gateways
	hadPeers    atomic.Bool   // the last wait for other gateways found some
	abandonedAt atomic.Uint64 // the expiry of LastEpoch when AwaitEpochBriefly last gave up

	// loading receives the result of the schema load that a renewal has started; nil if there is none. A renewal waits for it until
	// loadWait fires. Only the renewing goroutine uses them.
	loading  chan error
	loadWait func() <-chan time.Time
}

func newLeaseManager(store Store, log *slog.Logger, gateway string, schemas *schemaCache, onGraceExpired func()) *leaseManager {
	members := newMembership(gateway)
	return &leaseManager{
		store: store, log: log, schemas: schemas, onGraceExpired: onGraceExpired,
		locks: newLocks(func() int64 { return members.current().epoch }), members: members,
		loadWait: func() <-chan time.Time { return time.After(changeWait) },
	}
}

// joinMembers acquires the first schema lease, unless there are no other gateways.
func (lm *leaseManager) joinMembers(ctx context.Context) error {
	for lm.members != nil {
		if err := lm.renewLease(ctx); !errors.Is(err, errLoading) {
			return err
		}
	}
	return nil
}

// Wake has this gateway look for changes of other gateways now, instead of at its next poll. It does not block.
func (lm *leaseManager) Wake() {
	if lm.members != nil {
		lm.members.triggerRenewal()
	}
}

// Locks returns the metadata locks of this gateway.
func (lm *leaseManager) Locks() *Locks { return lm.locks }

// Gateways returns the number of gateways with a valid schema lease. This gateway always counts.
func (lm *leaseManager) Gateways(ctx context.Context) (int, error) {
	n := 1
	if lm.members == nil {
		return n, nil
	}
	_, err := lm.allMembers(ctx, func(string, member) bool { n++; return true })
	return n, err
}

// leaseExpired reports whether the schema lease of another gateway has expired. The table locks of its connections are then void.
func (lm *leaseManager) leaseExpired(ctx context.Context, gateway string) (bool, error) {
	if lm.members == nil || gateway == lm.members.id {
		return false, nil
	}
	now, err := lm.store.TS(ctx)
	if err != nil {
		return false, err
	}
	var gone bool
	err = inTxn(ctx, lm.store, func(txn Txn) error {
		members, err := membersOf(ctx, txn)
		gone = lm.isGone(members[gateway], now)
		return err
	})
	return gone, err
}
