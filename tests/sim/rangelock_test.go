package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/listappend"
)

// TestRangeLocks runs the workload of TestSerializable with range locks instead of validated reads. Failures lose many of the
// locks.
func TestRangeLocks(t *testing.T) {
	eachOfSeeds(t, max(*seeds/4, 1), func(w *raftsim.World) error { return runRangeLocks(w, "") })
}

// runRangeLocks lets the leaders gather in half of the seeds, so that stores check the ranges in a one-phase commit.
func runRangeLocks(w *raftsim.World, omitted safetyCondition) error {
	c, err := newCluster(w, size{machines: 3, joined: 3, replicas: 3, regions: 6, omitted: omitted})
	if err != nil {
		return err
	}
	calm := func() {}
	if w.Rand().IntN(2) == 0 {
		calm = c.gatherLeaders()
	}
	sets := &setWorkload{workload: newWorkload(c)}
	return sets.check(sets.lockingRanges, calm)
}

// lockingRanges is a transaction that protects its scans as SQL statements do. An optimistic one only has them checked at commit.
func (wl *setWorkload) lockingRanges(ctx context.Context, cl *client, rng *rand.Rand, out *listappend.Txn) {
	txn, pessimistic, err := begin(ctx, cl, rng)
	if err != nil {
		return
	}
	defer txn.Rollback()
	reads, inserts := rng.IntN(3), rng.IntN(3)
	if !pessimistic && wl.c.omitted == rangeValidation {
		reads = 0 // only a lost lock can then cause an anomaly
	}
	for i := range reads + inserts {
		op := listappend.Op{Key: list(rng.IntN(lists)) + "/"}
		wl.tasks.Sleep(ctx, time.Duration(rng.Int64N(int64(200*time.Millisecond)))) // lets transactions and faults interleave
		if i < reads {
			op.Read, err = lockSet(ctx, txn, op, pessimistic, rng)
		} else {
			wl.values++
			op.Append = wl.values
			err = insertIntoSet(ctx, txn, op, pessimistic, rng)
		}
		if err != nil {
			return
		}
		out.Ops = append(out.Ops, op)
	}
	if out.Status = status(txn.Commit(ctx)); out.Status == listappend.Committed && reads > 0 && inserts > 0 {
		wl.dependent++
	}
}

// TestPlannedChangesLoseNoLock has transactions hold locks for seconds, while leaders and peers move and regions split and merge.
// None may lose a lock or leave one behind.
func TestPlannedChangesLoseNoLock(t *testing.T) {
	eachOfSeeds(t, max(*seeds/4, 1), func(w *raftsim.World) error {
		c, err := newCluster(w, size{machines: 4, joined: 4, replicas: 3, regions: 6, planned: true})
		if err != nil {
			return err
		}
		sets := &setWorkload{workload: newWorkload(c)}
		return sets.check(sets.holdingRanges, func() {})
	})
}

// TestMergesLoseNoLock does the same where each region has a replica on each store, so that all neighbours can be merged, and
// merges meet leader transfers and other merges all the time.
func TestMergesLoseNoLock(t *testing.T) {
	eachOfSeeds(t, max(*seeds/4, 1), func(w *raftsim.World) error {
		c, err := newCluster(w, size{machines: 3, joined: 3, replicas: 3, regions: 6, planned: true})
		if err != nil {
			return err
		}
		sets := &setWorkload{workload: newWorkload(c)}
		return sets.check(sets.holdingRanges, c.RaceMerges(c.mischief()))
	})
}

// holdingRanges is a pessimistic transaction that relies on its locks.
func (wl *setWorkload) holdingRanges(ctx context.Context, cl *client, rng *rand.Rand, out *listappend.Txn) {
	txn, err := cl.BeginWith(ctx, anyOptions(rng, true))
	if err != nil {
		return
	}
	txn.Internal().Weigh()
	read, insert := listappend.Op{Key: list(rng.IntN(lists)) + "/"}, listappend.Op{Key: list(rng.IntN(lists)) + "/"}
	if read.Read, err = lockSet(ctx, txn, read, true, rng); err == nil {
		txn.Internal().RelyOnLocks()
		wl.tasks.Sleep(ctx, upTo(rng, 2*time.Second))
		wl.values++
		insert.Append = wl.values
		err = insertIntoSet(ctx, txn, insert, true, rng)
	}
	if err == nil {
		wl.tasks.Sleep(ctx, upTo(rng, time.Second))
		if txn.Internal().RelyOnLocks(); !wl.holdsRange(ctx, cl, txn, setRange(read)) {
			wl.c.w.Fail(fmt.Errorf("transaction %d has lost the range of %s", txn.StartTS(), read.Key))
		}
		err = txn.Commit(ctx)
		if out.Ops, out.Status = []listappend.Op{read, insert}, status(err); err == nil {
			wl.dependent++
		}
	}
	ctx = context.WithoutCancel(ctx) // a deadlock across stores is not detected here, and uses up the time
	if txn.Rollback(); errors.Is(err, kvclient.ErrLockLost) || errors.Is(err, kvclient.ErrRolledBack) {
		wl.c.w.Fail(fmt.Errorf("transaction %d: %w", txn.StartTS(), err))
	}
	left := func() bool {
		return wl.holdsRange(ctx, cl, txn, setRange(read)) || wl.holdsRange(ctx, cl, txn, setRange(insert))
	}
	if left() { // the release may go on in the background
		if wl.tasks.Sleep(ctx, 3*time.Second); left() {
			wl.c.w.Fail(fmt.Errorf("transaction %d has left a range lock behind", txn.StartTS()))
		}
	}
}

// holdsRange reports whether the leaders list a range lock of txn in r.
func (wl *setWorkload) holdsRange(ctx context.Context, cl *client, txn *kvclient.Txn, r kvclient.KeyRange) bool {
	held, err := cl.RangeLocks(ctx, r, 1000)
	wl.c.w.Fail(err)
	return slices.ContainsFunc(held, func(h kvclient.HeldRange) bool { return h.Txn == txn.StartTS() })
}

// lockSet scans a set and protects its range.
func lockSet(ctx context.Context, txn *kvclient.Txn, op listappend.Op, pessimistic bool, rng *rand.Rand) ([]int, error) {
	if err := txn.Internal().EnsureSnapshot(ctx); err != nil {
		return nil, err
	}
	locks := []kvclient.RangeLock{{KeyRange: setRange(op), Exclusive: rng.IntN(2) == 0}}
	locker := txn.Internal().RangeLocker()
	defer locker.Close()
	for {
		values, err := stepOnSet(ctx, txn, op, pessimistic, false)
		if err != nil {
			return nil, err
		}
		if !pessimistic {
			txn.Internal().ProtectRanges(locks, txn.ReadTS())
			return values, nil
		}
		if err = locker.Lock(ctx, locks, txn.ReadTS(), time.Second); !errors.As(err, new(*kvclient.WriteConflictError)) {
			return values, err
		}
		if err := txn.ReadNewest(ctx); err != nil {
			return nil, err
		}
	}
}

// insertIntoSet writes a key like a row, or like an index entry with an intent that is taken now or in the background.
func insertIntoSet(ctx context.Context, txn *kvclient.Txn, op listappend.Op, pessimistic bool, rng *rand.Rand) error {
	if !pessimistic || rng.IntN(2) == 0 {
		_, err := stepOnSet(ctx, txn, op, pessimistic, false)
		return err
	}
	key := fmt.Appendf(nil, "%s%d", op.Key, op.Append)
	row := append([]byte("row/"), key...)
	if err := errors.Join(txn.Lock(ctx, [][]byte{row}, time.Second), txn.Set(key, []byte(strconv.Itoa(op.Append)))); err != nil {
		return err
	}
	if txn.Internal().DeclareWrite(key); rng.IntN(2) == 0 {
		return txn.Internal().LockIntents(ctx, time.Second, nil)
	}
	txn.Internal().LockIntentsLater()
	return nil
}
