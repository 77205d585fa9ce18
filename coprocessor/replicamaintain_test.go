package coprocessor_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/columnar/replicas"
	"github.com/scree-db/scree/storage/storagetest"
)

// The tests in this file run in a synctest bubble: sleeping advances its clock, and returns when all background work is blocked.

const segmentRows = 1024

// withTimedTable runs a test on a table with small segments, which has no columns yet.
func withTimedTable(t *testing.T, rows, deltaMax int64, test func(*testing.T, *columnTable), tune ...func(*coprocessor.Options)) {
	synctest.Test(t, func(t *testing.T) {
		// A busy loop would keep the clock from advancing. Each build takes a timestamp, so the loop is ended there.
		var builds atomic.Int64
		limitBuilds := func(o *coprocessor.Options) {
			allocate := o.Columnar.TS
			o.Columnar.TS = func(ctx context.Context) (uint64, error) {
				if builds.Add(1) > 2000 {
					t.Error("maintenance does not come to rest")
					<-ctx.Done()
				}
				return allocate(ctx)
			}
			o.Columnar.Idle = time.Second
		}
		sizes := columnar.Options{BlockRows: 128, SegmentBlocks: segmentRows / 128, DeltaMax: deltaMax}
		test(t, newSizedColumnTable(t, sizes, rows, 100, append(tune, limitBuilds)...))
	})
}

// pass lets time pass, and returns the status afterwards.
func (c *columnTable) pass(d time.Duration) replicas.Status {
	time.Sleep(d)
	synctest.Wait()
	return c.cop.Replicas().Status()
}

// keepBusy makes the store look busy until stop is called or the test ends.
func (c *columnTable) keepBusy() (stop func()) {
	ctx, cancel := context.WithCancel(c.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
			c.cop.NoteRequest(nil, time.Now())
		}
	})
	stop = func() { cancel(); running.Wait() }
	c.Cleanup(stop)
	return stop
}

// announce announces the columns of a plan, and waits until they are built.
func (c *columnTable) announce(plan *tipb.DAGRequest) replicas.Status {
	c.Helper()
	req := c.request(plan)
	req.Tp = dag.RequestColumns
	require.Empty(c, c.cop.Handle(context.Background(), req).OtherError)
	return c.pass(time.Second)
}

// requireFromColumns checks that a scan returns the result of a row scan without reading the row store.
func (c *columnTable) requireFromColumns(plan *tipb.DAGRequest) {
	c.Helper()
	before := c.cop.Columns()
	require.True(c, c.answer(c.rows, plan, c.ts) == c.answer(c.cop, plan, c.ts))
	after := c.cop.Columns()
	require.Equal(c, before.RowsFromRows, after.RowsFromRows)
	require.Equal(c, before.Built, after.Built)
}

// scanRepeatedly makes even a busy store expect scans for some minutes.
func (c *columnTable) scanRepeatedly() {
	c.Helper()
	c.requireFromColumns(scan(false))
	c.pass(time.Minute)
	c.requireFromColumns(scan(false))
}

func (c *columnTable) deltaRows() int64 { return c.cop.Replicas().List()[0].DeltaRows }

// put commits a row value under each key.
func (c *columnTable) put(enc *row.Encoder, keys ...[]byte) {
	c.Helper()
	value, err := enc.Encode(nil)
	require.NoError(c, err)
	req := &kvrpcpb.PrewriteRequest{Context: storagetest.Context(), PrimaryLock: keys[0], StartVersion: c.ts + 1, LockTtl: 3000}
	for _, key := range keys {
		req.Mutations = append(req.Mutations, &kvrpcpb.Mutation{Op: kvrpcpb.Op_Put, Key: key, Value: value})
	}
	locked, err := c.txn.Prewrite(context.Background(), req)
	require.NoError(c, err)
	require.Empty(c, locked.Errors)
	committed, err := c.txn.Commit(context.Background(), &kvrpcpb.CommitRequest{
		Context: storagetest.Context(), StartVersion: c.ts + 1, CommitVersion: c.ts + 2, Keys: keys,
	})
	require.NoError(c, err)
	require.Nil(c, committed.Error)
	c.ts += 2
}

func TestAnnouncementBuildsColumns(t *testing.T) {
	withTimedTable(t, 3000, 0, func(t *testing.T, c *columnTable) {
		require.Zero(t, c.pass(time.Minute).Segments)
		st := c.announce(scan(false))
		require.Equal(t, 3, st.Segments)
		require.Zero(t, st.Pending)
		c.requireFromColumns(scan(false))
	})
	withTimedTable(t, 99, 0, func(t *testing.T, c *columnTable) {
		st := c.announce(scan(false))
		require.Zero(t, st.Segments, "too few rows")
		require.Zero(t, st.Pending)
	})
}

// A load has the ranges built that it has completed, and nothing else.
func TestColumnsNowBuildsOnlyItsRange(t *testing.T) {
	withTimedTable(t, 3000, 0, func(t *testing.T, c *columnTable) {
		plan := scan(false)
		plan.Flags = dag.ColumnsNow
		req := c.request(plan)
		req.Tp, req.Ranges[0].End = dag.RequestColumns, key(500)
		require.Empty(t, c.cop.Handle(t.Context(), req).OtherError)
		require.EqualValues(t, 1, c.cop.Columns().Built)
		require.Equal(t, 1, c.pass(time.Minute).Segments)
		c.announce(scan(false))
		c.requireFromColumns(scan(false))
	})
}

// A large write applies the logged changes only on a store that serves scans.
func TestAfterLargeWriteAppliesChanges(t *testing.T) {
	withTimedTable(t, 1000, 0, func(t *testing.T, c *columnTable) {
		c.announce(scan(false))
		c.insert(0, 10)
		c.cop.AfterLargeWrite()
		require.Positive(t, c.segments.Backlog())
		c.requireFromColumns(scan(false))
		c.insert(10, 20)
		c.cop.AfterLargeWrite()
		require.Zero(t, c.segments.Backlog())
		require.EqualValues(t, 20, c.deltaRows())
		c.rows.AfterLargeWrite() // has no replicas
	})
}

// A columnar scan delays commits, and stops doing so when it has ended.
func TestScansAreReportedToScanPriority(t *testing.T) {
	scans := coprocessor.NewScanPriority(2, time.Now, clock.Sleep)
	withTimedTable(t, 1000, 0, func(t *testing.T, c *columnTable) {
		isDelayed := func() bool {
			begin := time.Now()
			done, err := scans.AdmitCommit(t.Context())
			require.NoError(t, err)
			done()
			return time.Now().After(begin)
		}
		c.announce(scan(false))
		require.False(t, isDelayed())
		c.requireFromColumns(scan(false))
		require.True(t, isDelayed())
		require.False(t, isDelayed())
	}, func(o *coprocessor.Options) { o.Scans = scans })
}

// A store merges a delta by its size, at a threshold that depends on scans. An idle store merges any that is being scanned.
func TestDeltasAreMerged(t *testing.T) {
	withTimedTable(t, 1000, 0, func(t *testing.T, c *columnTable) {
		c.announce(scan(false))
		c.insert(0, 499)
		require.Zero(t, c.pass(10*time.Second).Merged)
		c.insert(499, 500)
		require.EqualValues(t, 1, c.pass(2*time.Second).Merged, "half of the rows")

		stop := c.keepBusy()
		c.scanRepeatedly()
		c.insert(0, 15)
		require.EqualValues(t, 1, c.pass(10*time.Second).Merged)
		c.insert(15, 32)
		require.EqualValues(t, 2, c.pass(2*time.Second).Merged, "1/32 of the rows, after a scan")

		stop()
		c.insert(0, 1)
		require.EqualValues(t, 2, c.pass(2*time.Second).Merged)
		require.EqualValues(t, 3, c.pass(3*time.Second).Merged, "idle")
		st := c.pass(time.Minute)
		require.EqualValues(t, 3, st.Merged)
		require.EqualValues(t, 1, st.Built, "merges do not read the row store")
		require.Zero(t, c.deltaRows())
		c.requireFromColumns(scan(false))
	})
}

func TestSteadyWriterDoesNotGrowDeltas(t *testing.T) {
	const rows = 4 * segmentRows
	withTimedTable(t, rows, 0, func(t *testing.T, c *columnTable) {
		built := c.announce(scan(false)).Built
		c.scanRepeatedly()
		c.keepBusy()
		const perSecond = 50
		for i := range int64(60 * perSecond) {
			id := i * 7919 % rows
			c.insert(id, id+1)
			c.pass(time.Second / perSecond)
			require.LessOrEqual(t, c.deltaRows(), int64(rows/32+perSecond))
		}
		st := c.cop.Columns()
		require.Equal(t, built, st.Built)
		require.LessOrEqual(t, st.Merged, uint64(60*perSecond/(segmentRows/64)), "write amplification")
		require.LessOrEqual(t, st.DeltaBytes, int64(4<<20), "including retired segments")
		c.requireFromColumns(scan(false))
	})
}

// pressureBytes is a limit of deltas that some hundred changed rows reach.
const pressureBytes = 64 << 10

// fillDeltas updates rows until deltas are short of memory, without letting maintenance run.
func (c *columnTable) fillDeltas() {
	for id := int64(0); c.segments.DeltaLoad() <= 0.6; id += 10 {
		require.Less(c, id, int64(400), "the size rule would apply")
		c.insert(id, id+10)
		c.segments.ApplyChanges()
	}
}

func TestMemoryPressureMergesScannedSegments(t *testing.T) {
	withTimedTable(t, 1000, pressureBytes, func(t *testing.T, c *columnTable) {
		c.announce(scan(false))
		c.requireFromColumns(scan(false))
		c.keepBusy()
		c.pass(100 * time.Millisecond)
		c.fillDeltas()
		st := c.pass(200 * time.Millisecond) // before the next regular round
		require.EqualValues(t, 1, st.Merged)
		require.Zero(t, st.Detached)
	})
}

// A segment that is not scanned is detached, not merged. An idle store tries to attach it once an hour, and a scan at once.
func TestMemoryPressureDetachesOtherSegments(t *testing.T) {
	withTimedTable(t, 1000, pressureBytes, func(t *testing.T, c *columnTable) {
		c.announce(scan(false))
		stop := c.keepBusy()
		c.fillDeltas()
		st := c.pass(10 * time.Second)
		require.EqualValues(t, 1, st.Detached)
		require.Zero(t, st.Merged+st.Attached)
		require.Zero(t, st.DeltaBytes)

		stop()
		st = c.pass(10 * time.Minute)
		require.EqualValues(t, 1, st.Attached)
		require.EqualValues(t, 2, st.Detached)
		require.Zero(t, st.Merged)
		require.Zero(t, st.Pending)

		st = c.pass(3 * time.Hour)
		require.Zero(t, st.Merged)
		require.EqualValues(t, 4, st.Attached)

		c.requireFromColumns(scan(false))
		require.EqualValues(t, 1, c.pass(10*time.Second).Merged)
	})
}

// A busy store stops maintaining a segment that is not scanned. It is attached once the store is idle, and then stays so.
func TestBusyStoreDetachesUnscannedSegments(t *testing.T) {
	withTimedTable(t, 1000, 0, func(t *testing.T, c *columnTable) {
		c.announce(scan(false))
		stop := c.keepBusy()
		c.insert(0, 10)
		require.Zero(t, c.pass(10*time.Second).Detached)
		c.insert(0, 200)
		st := c.pass(10 * time.Second)
		require.EqualValues(t, 1, st.Detached)
		require.Zero(t, st.DeltaBytes)

		stop()
		require.Zero(t, c.pass(10*time.Second).Attached, "the writes may come in bursts")
		require.EqualValues(t, 1, c.pass(time.Minute).Attached)
		c.keepBusy()
		c.insert(0, 10)
		require.EqualValues(t, 1, c.pass(time.Minute).Detached)
		c.requireFromColumns(scan(false))
	})
}

// One scan does not make a busy store maintain a segment for long. Scans that recur do.
func TestBusyStoreMaintainsSegmentsWhileScansRecur(t *testing.T) {
	withTimedTable(t, 1000, 0, func(t *testing.T, c *columnTable) {
		c.announce(scan(false))
		c.keepBusy()
		for _, recurring := range []bool{false, true} {
			c.requireFromColumns(scan(false))
			c.pass(time.Minute)
			c.insert(0, 200)
			st := c.pass(10 * time.Second)
			require.EqualValues(t, 1, st.Detached)
			require.Equal(t, recurring, st.Merged > 0)
		}
	})
}

// An idle store does not rewrite a segment for a few changes until it is scanned.
func TestIdleStoreLeavesUnscannedSegments(t *testing.T) {
	withTimedTable(t, 1000, 0, func(t *testing.T, c *columnTable) {
		c.announce(scan(false))
		c.insert(0, 10)
		require.Zero(t, c.pass(10*time.Minute).Merged)
		c.requireFromColumns(scan(false))
		require.EqualValues(t, 1, c.pass(10*time.Second).Merged)
	})
}

// Locks cannot be merged. An idle store must not detach and attach their segment in turns.
func TestMemoryPressureOfLocks(t *testing.T) {
	withTimedTable(t, 1000, pressureBytes, func(t *testing.T, c *columnTable) {
		c.announce(scan(false))
		for id := int64(0); c.segments.DeltaLoad() <= 0.7; id += 10 {
			c.prewrite(id, id+10)
			c.segments.ApplyChanges()
		}
		st := c.pass(time.Minute)
		require.EqualValues(t, 1, st.Detached)
		require.EqualValues(t, 1, st.Attached)
	})
}

// A delta that fits in memory as records, but not as columns, is replaced by a new base.
func TestDeltaOutgrowsMemoryWhenDecoded(t *testing.T) {
	withTimedTable(t, 1000, pressureBytes, func(t *testing.T, c *columnTable) {
		plan := scan(false)
		const bytesFlag = 1
		long := memcmp.AppendBytes([]byte{bytesFlag}, make([]byte, 1000))
		leaf := plan.Executors[0].TblScan
		leaf.Columns = append(leaf.Columns, &tipb.ColumnInfo{ColumnId: 4, Tp: column.TypeVarchar, ColumnLen: 1000, DefaultVal: long})
		c.announce(plan)
		c.segments.Detach(key(0), key(1000))
		c.insert(0, 100)
		require.EqualValues(t, 2, c.pass(time.Minute).Built)
		c.requireFromColumns(plan)
	})
}

// A lock that stays holds back the merges of its segment, but not those of the region's other segments.
func TestLockDoesNotDelayOtherMerges(t *testing.T) {
	withTimedTable(t, 2*segmentRows, 0, func(t *testing.T, c *columnTable) {
		c.announce(scan(false))
		c.requireFromColumns(scan(false))
		c.prewrite(0, 1)
		c.ts += 2
		c.insert(1, 400)
		c.insert(segmentRows, segmentRows+200)
		require.EqualValues(t, 1, c.pass(2*time.Second).Merged)
		require.EqualValues(t, 400, c.deltaRows())
	})
}

// Rows that are written after DROP COLUMN lack a column that has no default. The segments keep the other columns.
func TestDroppedColumnKeepsOtherColumns(t *testing.T) {
	withTimedTable(t, 2000, 0, func(t *testing.T, c *columnTable) {
		plan := scan(false)
		leaf := plan.Executors[0].TblScan
		leaf.Columns[2].Flag |= column.FlagNotNull
		built := c.announce(plan).Built
		var enc row.Encoder
		enc.AppendInt64(2, -1)
		c.put(&enc, key(5))
		require.Equal(t, built, c.pass(time.Minute).Built)
		require.Equal(t, 2, c.cop.Replicas().List()[0].Columns)
		leaf.Columns, plan.OutputOffsets = leaf.Columns[:2], plan.OutputOffsets[:2]
		c.requireFromColumns(plan)
	})
}

// A table of which only the rows are counted gives up the columns that a small scan has built, in one merge.
func TestLastColumnIsDiscarded(t *testing.T) {
	withTimedTable(t, 50, 0, func(t *testing.T, c *columnTable) {
		c.answer(c.cop, disabling(scan(false), optimization.SizeThresholds), c.ts)
		c.insert(50, 200)
		count := scan(false)
		count.Executors[0].TblScan.Columns, count.OutputOffsets = nil, nil
		c.requireFromColumns(count)
		require.LessOrEqual(t, c.pass(time.Minute).Merged, uint64(2))
		require.Zero(t, c.cop.Replicas().List()[0].Columns)
	})
}

// failingStore refuses snapshots while its flag is set.
type failingStore struct {
	storage.Store
	failing atomic.Bool
}

func (s *failingStore) Snapshot(ctx context.Context, at storage.Region, o storage.ReadOptions) (storage.Snapshot, error) {
	if s.failing.Load() {
		return nil, errors.New("the store is stopped")
	}
	return s.Store.Snapshot(ctx, at, o)
}

// An endpoint starts before its store. The failure of its first round must not keep scans from attaching segments.
func TestFirstScanAfterStartAttachesSegments(t *testing.T) {
	withTimedTable(t, 1000, 0, func(t *testing.T, c *columnTable) {
		c.announce(scan(false))
		require.NoError(t, c.cop.Close())
		c.segments.Detach(key(0), key(1000))
		store := &failingStore{Store: c.store}
		store.failing.Store(true)
		c.cop = coprocessor.NewEndpoint(store, c.locks, c.options)
		require.Positive(t, c.pass(time.Millisecond).BuildsFailed)
		store.failing.Store(false)
		c.requireFromColumns(scan(false))
	})
}

// Transient failures do not lengthen the delay after a failure of another kind.
func TestBackoffStartsAgainForLastingFailure(t *testing.T) {
	var unreachable atomic.Bool
	unreachable.Store(true)
	withTimedTable(t, 1000, pressureBytes/4, func(t *testing.T, c *columnTable) {
		keys := c.prewrite(0, 1000) // their locks exceed the memory of deltas
		c.announce(scan(false))
		failed := c.pass(time.Minute).BuildsFailed
		for unreachable.Store(false); c.pass(time.Second).BuildsFailed == failed; {
			require.Zero(t, c.cop.Columns().Built)
		}
		rollback := &kvrpcpb.BatchRollbackRequest{Context: storagetest.Context(), StartVersion: c.ts + 1, Keys: keys}
		_, err := c.txn.BatchRollback(context.Background(), rollback)
		require.NoError(t, err)
		require.EqualValues(t, 1, c.pass(12*time.Second).Built)
	}, func(o *coprocessor.Options) {
		allocate := o.Columnar.TS
		o.Columnar.TS = func(ctx context.Context) (uint64, error) {
			if unreachable.Load() {
				return 0, errors.New("the placement driver does not respond")
			}
			return allocate(ctx)
		}
	})
}

// stallFirstBuild makes the first build wait until it is canceled.
func stallFirstBuild(o *coprocessor.Options) {
	var stalled atomic.Bool
	allocate := o.Columnar.TS
	o.Columnar.TS = func(ctx context.Context) (uint64, error) {
		if !stalled.Swap(true) {
			<-ctx.Done()
			return 0, ctx.Err()
		}
		return allocate(ctx)
	}
}

// A query neither waits for a background build nor falls back to a row scan. It preempts the build and builds its own columns.
func TestQueryPreemptsBackgroundBuild(t *testing.T) {
	withTimedTable(t, 33_000, 0, func(t *testing.T, c *columnTable) {
		require.Zero(t, c.announce(scan(false)).Built)
		require.True(t, c.answer(c.rows, scan(false), c.ts) == c.answer(c.cop, scan(false), c.ts))
		require.Zero(t, c.cop.Columns().RowsFromRows)
	}, stallFirstBuild)
}

// ANALYZE makes the store busy, which slows background builds down. It must not wait for them.
func TestAnalyzePreemptsBackgroundBuild(t *testing.T) {
	const rows = 2000
	withTimedTable(t, rows, 0, func(t *testing.T, c *columnTable) {
		require.Zero(t, c.announce(scan(false)).Built)
		got, _ := c.analyze(0, rows, &tipb.AnalyzeColumnsReq{SampleSize: 10})
		require.EqualValues(t, rows, got.Count)
		require.Zero(t, c.cop.Columns().RowsFromRows)
	}, stallFirstBuild)
}
