package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/listappend"
)

// TestSerializable runs seeds of chaos in which serializable transactions of all kinds scan ranges and insert keys into them. Their
// dependencies have no cycle.
func TestSerializable(t *testing.T) {
	eachOfSeeds(t, max(*seeds/4, 1), func(w *raftsim.World) error { return runSets(w, true) })
}

// TestSnapshotIsolationHasWriteSkew shows that the workload and the checker of TestSerializable can find an anomaly.
func TestSnapshotIsolationHasWriteSkew(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	var found *listappend.Anomaly
	runSeed(t, 1, func(w *raftsim.World) error {
		if err := runSets(w, false); !errors.As(err, &found) {
			return err
		}
		return nil
	})
	require.NotNil(t, found)
	require.Equal(t, "write skew", found.Kind, found.Detail)
}

func runSets(w *raftsim.World, serializable bool) error {
	c, err := newCluster(w, size{machines: machines, joined: machines, replicas: 3, regions: 6})
	if err != nil {
		return err
	}
	return runSetsOn(c, serializable, func() {})
}

// TestValidatingStores is TestSerializable on three nodes whose leaders gather, so that stores validate many transactions.
func TestValidatingStores(t *testing.T) {
	eachOfSeeds(t, max(*seeds/8, 1), func(w *raftsim.World) error { return runValidatingStores(w, "") })
}

func runValidatingStores(w *raftsim.World, omitted safetyCondition) error {
	c, err := newCluster(w, size{machines: 3, joined: 3, replicas: 3, regions: 6, omitted: omitted})
	if err != nil {
		return err
	}
	return runSetsOn(c, true, c.gatherLeaders())
}

// gatherLeaders keeps the leaders on one machine, until the returned function is called. Half of the time it has the oracle too.
func (c *cluster) gatherLeaders() (calm func()) {
	rng := c.w.Rand()
	c.w.Every(func() time.Duration { return time.Second }, func() {
		if led := c.Led(); len(led) > 0 {
			hub, _ := c.Leader(led[0].Region.Id)
			c.moveOracle(nil, hub.ID*rng.Uint64N(2))
		}
	})
	return c.GatherLeaders(time.Second)
}

func runSetsOn(c *cluster, serializable bool, calm func()) error {
	sets := &setWorkload{workload: newWorkload(c), serializable: serializable}
	return sets.check(sets.validating, calm)
}

// setWorkload has a range of keys behind the key of each list, so that regions split between them.
type setWorkload struct {
	*workload
	serializable bool
	history      []listappend.Txn
	dependent    int // committed transactions that have read and written
}

// check runs transactions under chaos, and checks that their history is serializable.
func (wl *setWorkload) check(transact func(context.Context, *client, *rand.Rand, *listappend.Txn), calm func()) error {
	wl.transact = func(cl *client, rng *rand.Rand) {
		out := listappend.Txn{Begin: wl.now(), Status: listappend.Aborted}
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		transact(ctx, cl, rng, &out)
		out.End = wl.now()
		wl.history = append(wl.history, out)
		wl.c.w.Note("%s: %v", cl.name, out)
	}
	if err := wl.runChaos(calm, func() error { return nil }); err != nil {
		return err
	}
	if wl.dependent == 0 {
		return errors.New("no transaction that reads and writes has committed")
	}
	return listappend.CheckSerializable(wl.history)
}

func (wl *setWorkload) validating(ctx context.Context, cl *client, rng *rand.Rand, out *listappend.Txn) {
	txn, pessimistic, err := begin(ctx, cl, rng)
	if err != nil {
		return
	}
	defer txn.Rollback()
	reads, inserts := rng.IntN(3), rng.IntN(3)
	if wl.serializable && reads > 0 { // blind writers may have any isolation level
		if txn.Internal().EnsureSnapshot(ctx) != nil {
			return
		}
		txn.SetSerializable()
	}
	for i := range reads + inserts {
		op := listappend.Op{Key: list(rng.IntN(lists)) + "/"}
		if i >= reads {
			wl.values++
			op.Append = wl.values
		}
		wl.tasks.Sleep(ctx, time.Duration(rng.Int64N(int64(30*time.Millisecond)))) // lets other transactions interleave
		if wl.serializable && pessimistic && rng.IntN(2) == 0 && txn.ReadNewest(ctx) != nil {
			return
		}
		if op.Read, err = stepOnSet(ctx, txn, op, pessimistic, rng.IntN(2) == 0); err != nil {
			return
		}
		out.Ops = append(out.Ops, op)
	}
	if out.Status = status(txn.Commit(ctx)); out.Status == listappend.Committed && reads > 0 && inserts > 0 {
		wl.dependent++
	}
}

func setRange(op listappend.Op) kvclient.KeyRange {
	return kvclient.KeyRange{Start: []byte(op.Key), End: []byte(op.Key + "z")}
}

// stepOnSet scans a set or inserts into it.
func stepOnSet(ctx context.Context, txn *kvclient.Txn, op listappend.Op, pessimistic, reverse bool) (values []int, err error) {
	if op.Append != 0 {
		key := fmt.Appendf(nil, "%s%d", op.Key, op.Append)
		if pessimistic {
			err = txn.Lock(ctx, [][]byte{key}, time.Second)
		}
		return nil, errors.Join(err, txn.Set(key, []byte(strconv.Itoa(op.Append))), txn.Flush(ctx))
	}
	it := txn.Scan(ctx, setRange(op), reverse)
	defer it.Close()
	for {
		_, val, ok, err := it.Next()
		if !ok {
			return values, err
		}
		n, err := strconv.Atoi(string(val))
		if err != nil {
			return nil, err
		}
		values = append(values, n)
	}
}
