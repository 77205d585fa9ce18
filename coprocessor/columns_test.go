package coprocessor_test

import (
	"context"
	"fmt"
	"hash/crc32"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	copb "github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/columnar/replicas"
	"github.com/scree-db/scree/storage/mvcc"
	"github.com/scree-db/scree/storage/storagetest"
	"github.com/scree-db/scree/storage/txn"
	_ "github.com/scree-db/scree/tests/lib/seeded"
)

// columnTable is a table whose endpoint copies it by columns. rows is an endpoint over the same store that does not.
type columnTable struct {
	*table
	rows     *coprocessor.Endpoint
	segments *columnar.Store
	options  coprocessor.Options
	// isolation is that of what answer asks.
	isolation kvrpcpb.IsolationLevel
}

// observedStore reports writes and removals to the columnar segments, as a node does.
type observedStore struct {
	*storagetest.Store
	columns *columnar.Store
	mu      sync.Mutex // orders writes as a raft log does
	newest  atomic.Uint64
}

func (s *observedStore) Write(ctx context.Context, at storage.Region, mods []storage.Modify, o storage.WriteOptions) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var removals []storage.Modify
	newest := s.newest.Load()
	for _, m := range mods {
		if m.CF == storage.CFWrite && m.Op != storage.OpPut {
			removals = append(removals, m)
		} else if _, ts, err := mvcc.SplitVersion(m.Key); m.CF == storage.CFWrite && err == nil {
			newest = max(newest, ts)
		}
	}
	defer s.columns.Erasing(removals)()
	if err := s.Store.Write(ctx, at, mods, o); err != nil {
		return err
	}
	s.columns.Applied(appliedWrite(mods))
	s.newest.Store(newest)
	return nil
}

func (s *observedStore) Submit(at storage.Region, mods []storage.Modify, o storage.WriteOptions) (<-chan error, error) {
	return storagetest.Begin(s, at, mods, o), nil
}

// timestamp is the timestamp oracle: it returns the timestamp of the newest version.
func (s *observedStore) timestamp(context.Context) (uint64, error) { return s.newest.Load(), nil }

type appliedWrite []storage.Modify

func (appliedWrite) Region() *metapb.Region       { return storagetest.Region() }
func (appliedWrite) Ingested() bool               { return false }
func (appliedWrite) Committed() storage.CommitMap { return nil }

func (appliedWrite) Bounds() (lower, upper []byte) { return nil, nil }

func (w appliedWrite) Each(visit func(storage.Modify)) error {
	for _, m := range w {
		visit(m)
	}
	return nil
}

// newColumnTable has rows [0, n); scans of rowsMin rows have it copied.
func newColumnTable(t *testing.T, n, rowsMin int64, tune ...func(*coprocessor.Options)) *columnTable {
	return newSizedColumnTable(t, columnar.Options{}, n, rowsMin, tune...)
}

// newSizedColumnTable is newColumnTable with the given sizes of blocks, segments and deltas.
func newSizedColumnTable(t *testing.T, sizes columnar.Options, n, rowsMin int64, tune ...func(*coprocessor.Options)) *columnTable {
	c := &columnTable{table: newTable(t, 0)}
	sizes.FS, sizes.Dir, sizes.NewDecoder = vfs.NewMem(), "columns", coprocessor.NewColumnDecoder
	var err error
	c.segments, err = columnar.Open(sizes)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.segments.Close()) })
	store := &observedStore{Store: c.store, columns: c.segments}
	c.txn = txn.NewManager(store, c.locks, txn.ManagerOptions{})
	c.rows = c.cop
	o := coprocessor.Options{Columnar: replicas.Options{
		Store: c.segments, RowsMin: rowsMin, TS: store.timestamp, Idle: 50 * time.Millisecond,
		Workers: 1 + int(crc32.ChecksumIEEE([]byte(t.Name()))%4), // varies between tests, and is the same in each run
		Regions: func(_, _ []byte) []replicas.Region {
			return []replicas.Region{{Region: storagetest.Region(), IsLeader: true}}
		},
	}}
	for _, f := range tune {
		f(&o)
	}
	c.cop, c.options = coprocessor.NewEndpoint(store, c.locks, o), o
	t.Cleanup(func() { require.NoError(t, c.cop.Close()) })
	for from := int64(0); from < n; from += 1000 {
		c.insert(from, min(from+1000, n))
	}
	return c
}

// wait has the columns made that scans want.
func (c *columnTable) wait() {
	c.Helper()
	require.Eventually(c, func() bool { return c.cop.Columns().Pending == 0 }, time.Minute, time.Millisecond)
}

// warm asks until all rows of a DAG's scan come from columns.
func (c *columnTable) warm(dag *tipb.DAGRequest) {
	c.Helper()
	require.Eventually(c, func() bool {
		c.handle(c.request(dag))
		c.wait()
		before := c.cop.Columns()
		c.handle(c.request(dag))
		return c.cop.Columns().RowsFromRows == before.RowsFromRows
	}, time.Minute, time.Millisecond)
}

// answer is the rows of a DAG over ranges, in their order, from an endpoint: values with spaces and rows with line ends behind them.
func (c *columnTable) answer(cop *coprocessor.Endpoint, dag *tipb.DAGRequest, ts uint64, ranges ...*copb.KeyRange) string {
	c.Helper()
	req := c.request(dag)
	req.StartTs, req.Context.IsolationLevel = ts, c.isolation
	if len(ranges) > 0 {
		req.Ranges = ranges
	}
	var rows []byte
	fields, err := coprocessor.Fields(dag)
	require.NoError(c, err)
	var one sync.Mutex
	resp, err := cop.Stream(context.Background(), req, nil, func(b executor.Batch) error {
		one.Lock()
		defer one.Unlock()
		for i := range b.Len() {
			for col, ft := range fields {
				rows = append(datum.FromColumn(b.Cols[col], b.Row(i), ft).AppendText(rows, ft), ' ')
			}
			rows = append(rows, '\n')
		}
		return nil
	})
	require.NoError(c, err)
	require.Nil(c, resp.RegionError)
	require.Nil(c, resp.Locked)
	require.Empty(c, resp.OtherError)
	return string(rows)
}

// A scan of columns, and of rows between them, tells with each batch what it has read.
func TestColumnsTellHowFar(t *testing.T) {
	c := newColumnTable(t, 20_000, 5000)
	c.warm(scan(false))
	for _, changed := range []int64{0, 9000, 19_000} {
		c.insert(changed, changed+10)
		before := c.cop.Columns()
		for batches := 1; batches < 5; batches++ {
			c.resume(false, batches)
			c.resume(true, batches)
		}
		require.Greater(t, c.cop.Columns().RowsFromColumns, before.RowsFromColumns)
	}
}

// The first scan reads rows and has them copied, the second reads the copy; what it tells of itself says so.
func TestColumnsServeScans(t *testing.T) {
	const rows = 10_000
	c := newColumnTable(t, rows, 5000)
	yes := true
	dag := scan(false, where(tipb.ScalarFuncSig_LTInt, 10*5000))
	dag.CollectExecutionSummaries = &yes

	ask := func() *tipb.TiFlashScanContext {
		resp, s := c.handle(c.request(dag))
		require.Equal(t, want(0, 5000), c.table.rows(s, keyType, intType, textType))
		require.EqualValues(t, 5000, s.ExecutionSummaries[1].GetNumProducedRows())
		detail := s.ExecutionSummaries[0].GetTiflashScanContext()
		read := resp.ExecDetailsV2.ScanDetailV2.ProcessedVersions
		require.Equal(t, read, s.ExecutionSummaries[0].GetNumProducedRows())
		require.EqualValues(t, rows, read+detail.GetDmfileDataSkippedRows())
		return detail
	}
	require.Nil(t, ask())
	c.wait()
	require.Equal(t, 1, c.cop.Columns().Segments)
	detail := ask()
	require.EqualValues(t, 2*column.BatchSize, detail.GetDmfileDataScannedRows())
	require.EqualValues(t, rows-2*column.BatchSize, detail.GetDmfileDataSkippedRows(), "the last block has no v so small")
	st := c.cop.Columns()
	require.EqualValues(t, rows, st.RowsFromRows)
	require.EqualValues(t, 2*column.BatchSize, st.RowsFromColumns)
}

// Scans of an index have it copied, too, and read the copy in either direction, with the changes since.
func TestColumnsOfIndexes(t *testing.T) {
	const rows = 2*column.BatchSize + 100
	c := newColumnTable(t, 0, 5000)
	c.index(0, rows, false)
	ranges := c.indexRequest(scan(false), 0, 10*rows).Ranges
	indexScan := func(desc bool, columns int) *tipb.DAGRequest {
		dag := lookUpDAG(desc)
		scan := dag.Executors[0]
		scan.ParentIdx, scan.IdxScan.Columns = nil, scan.IdxScan.Columns[:columns]
		return &tipb.DAGRequest{Executors: []*tipb.Executor{scan}, OutputOffsets: []uint32{0, 1}[:columns], EncodeType: tipb.EncodeType_TypeChunk}
	}
	for _, columns := range []int{1, 2} { // the second has the handle added
		for _, desc := range []bool{false, true} {
			dag := indexScan(desc, columns)
			want := c.answer(c.rows, dag, c.ts, ranges...)
			require.Equal(t, rows, strings.Count(want, "\n"))
			for range 2 {
				require.True(t, want == c.answer(c.cop, dag, c.ts, ranges...))
				c.wait()
			}
			before := c.cop.Columns()
			require.True(t, want == c.answer(c.cop, dag, c.ts, ranges...))
			require.Greater(t, c.cop.Columns().RowsFromColumns-before.RowsFromColumns, uint64(rows-columnar.MarkRows))
		}
	}
	c.index(rows, rows+10, false)
	c.index(5, 6, false)
	ranges = c.indexRequest(scan(false), 30, 10*rows+50).Ranges
	for _, desc := range []bool{false, true} {
		before := c.cop.Columns().RowsFromColumns
		require.True(t, c.answer(c.rows, indexScan(desc, 2), c.ts, ranges...) == c.answer(c.cop, indexScan(desc, 2), c.ts, ranges...))
		require.Greater(t, c.cop.Columns().RowsFromColumns, before)
	}
}

// A scan of few rows does not have the table copied; neither does one by which nobody could tell its version, or that could
// not read the copy.
func TestScansWithoutColumns(t *testing.T) {
	const rows = 6000
	c := newColumnTable(t, rows, 5000)
	part := &copb.KeyRange{Start: key(0), End: key(4999)}
	all := &copb.KeyRange{Start: key(0), End: key(rows)}
	requests := map[string]*copb.Request{}
	add := func(name string, dag *tipb.DAGRequest, change func(req *copb.Request)) {
		requests[name] = c.request(dag)
		requests[name].Ranges = []*copb.KeyRange{all}
		change(requests[name])
	}
	add("few rows", scan(false), func(req *copb.Request) { req.Ranges[0] = part })
	add("the newest", scan(false), func(req *copb.Request) { req.StartTs = 1<<64 - 1 })
	add("check for newer rows", scan(false), func(req *copb.Request) { req.Context.IsolationLevel = kvrpcpb.IsolationLevel_RCCheckTS })
	add("paged", scan(false), func(req *copb.Request) { req.PagingSize = 1 << 30 })
	add("limit", scan(false, &tipb.Executor{Tp: tipb.ExecType_TypeLimit, Limit: &tipb.Limit{Limit: 10}}), func(*copb.Request) {})
	for name, req := range requests {
		c.cop.Handle(context.Background(), req)
		c.wait()
		require.Zero(t, c.cop.Columns().Segments, name)
	}
	c.warm(scan(false))
	read := c.cop.Columns().RowsFromColumns
	for _, req := range requests {
		if req != requests["few rows"] {
			c.cop.Handle(context.Background(), req)
		}
	}
	require.Equal(t, read, c.cop.Columns().RowsFromColumns)
}

// Columns come when scans ask for them, to the same segment; the rows are not copied again.
func TestColumnsAreAdded(t *testing.T) {
	const rows = 6000
	c := newColumnTable(t, rows, 5000)
	only := func(cols ...int) *tipb.DAGRequest {
		dag := scan(false)
		ts := dag.Executors[0].TblScan
		all := ts.Columns
		ts.Columns, dag.OutputOffsets = nil, nil
		for i, col := range cols {
			ts.Columns = append(ts.Columns, all[col])
			dag.OutputOffsets = append(dag.OutputOffsets, uint32(i))
		}
		return dag
	}
	c.warm(only(1))
	require.EqualValues(t, 1, c.cop.Columns().Built)
	c.warm(only(2, 0))
	require.EqualValues(t, 2, c.cop.Columns().Built)
	require.Equal(t, 1, c.cop.Columns().Segments)
	from := c.cop.Columns().RowsFromRows
	require.Equal(t, c.answer(c.rows, scan(false), c.ts), c.answer(c.cop, scan(false), c.ts))
	require.Equal(t, strings.Repeat("\n", rows), c.answer(c.cop, only(), c.ts), "rows without columns")
	require.Equal(t, from, c.cop.Columns().RowsFromRows)
}

// Short ranges are read as rows, which is no reason to copy a table again that has not changed.
func TestShortRangesBuildNothing(t *testing.T) {
	const rows = 6000
	c := newColumnTable(t, rows, 2000)
	c.warm(scan(false))
	var short []*copb.KeyRange
	for from := int64(0); from < rows; from += 100 {
		short = append(short, &copb.KeyRange{Start: key(from + 1), End: key(from + 100)})
	}
	before := c.cop.Columns()
	for range 5 {
		c.answer(c.cop, scan(false), c.ts, short...)
		c.wait()
	}
	require.Greater(t, c.cop.Columns().RowsFromRows, before.RowsFromRows+4*rows)
	require.Equal(t, before.Built, c.cop.Columns().Built)
}

// A lock is met in the midst of columns as it is met among rows, whoever asks; what it does not concern is read.
func TestColumnsAndLocks(t *testing.T) {
	const rows = 3 * column.BatchSize
	c := newColumnTable(t, rows, 5000)
	c.warm(scan(false))
	c.prewrite(5000, 5001)
	c.ts++
	stream := func(ranges ...*copb.KeyRange) (*copb.Response, int) {
		req, got := c.request(scan(false)), 0
		req.Ranges = ranges
		resp, err := c.cop.Stream(context.Background(), req, nil, func(b executor.Batch) error { got += b.Len(); return nil })
		require.NoError(t, err)
		require.Empty(t, resp.OtherError)
		return resp, got
	}
	resp, got := stream(&copb.KeyRange{Start: key(0), End: key(rows)})
	require.Equal(t, key(5000), resp.GetLocked().GetKey())
	require.Zero(t, got)
	require.Equal(t, key(5000), c.cop.Handle(context.Background(), c.request(scan(false))).GetLocked().GetKey())
	resp, got = stream(&copb.KeyRange{Start: key(0), End: key(5000)}, &copb.KeyRange{Start: key(5001), End: key(rows)})
	require.Nil(t, resp.GetLocked())
	require.Equal(t, rows-1, got)
	require.Equal(t, c.answer(c.rows, scan(false), c.ts-1), c.answer(c.cop, scan(false), c.ts-1), "before the lock")

	// A scan that may bypass the lock needs no new segment.
	req := c.request(scan(false))
	req.Context.ResolvedLocks = []uint64{c.ts}
	built := c.cop.Columns().Built
	for range 20 {
		c.cop.Handle(context.Background(), req)
		c.wait()
	}
	require.Equal(t, built, c.cop.Columns().Built)
}

// Whatever is committed, deleted and rolled back, a scan that may read columns gives what one of rows gives: at any timestamp,
// over any ranges, with any condition.
func TestColumnsAmongChanges(t *testing.T) {
	const rows = 2*column.BatchSize + 100
	c := newColumnTable(t, rows, 1)
	c.warm(scan(false))
	fromColumns := c.cop.Columns().RowsFromColumns
	rapid.Check(t, func(rt *rapid.T) {
		if rapid.IntRange(0, 2).Draw(rt, "step") == 0 {
			c.change(rt, rows)
		}
		c.compare(rt, rows)
	})
	require.Greater(t, c.cop.Columns().RowsFromColumns, fromColumns)
}

// change commits or rolls back changes of a few rows.
func (c *columnTable) change(t *rapid.T, rows int64) {
	at := rapid.Int64Range(0, rows).Draw(t, "row")
	var keys [][]byte
	req := &kvrpcpb.PrewriteRequest{Context: storagetest.Context(), PrimaryLock: key(at), StartVersion: c.ts + 1, LockTtl: 3000}
	op := rapid.SampledFrom([]kvrpcpb.Op{kvrpcpb.Op_Put, kvrpcpb.Op_Del, kvrpcpb.Op_Lock}).Draw(t, "op")
	for id := at; id < at+rapid.Int64Range(1, 3).Draw(t, "count"); id++ {
		var enc row.Encoder
		enc.AppendInt64(2, rapid.Int64Range(-10, 10*rows).Draw(t, "v"))
		enc.AppendBytes(3, fmt.Appendf(nil, "at %d", c.ts))
		val, err := enc.Encode(nil)
		require.NoError(t, err)
		keys = append(keys, key(id))
		req.Mutations = append(req.Mutations, &kvrpcpb.Mutation{Op: op, Key: key(id), Value: val})
	}
	resp, err := c.txn.Prewrite(context.Background(), req)
	require.NoError(t, err)
	require.Empty(t, resp.Errors)
	if rapid.Bool().Draw(t, "commits") {
		_, err = c.txn.Commit(context.Background(), &kvrpcpb.CommitRequest{
			Context: storagetest.Context(), StartVersion: c.ts + 1, CommitVersion: c.ts + 2, Keys: keys,
		})
	} else {
		_, err = c.txn.BatchRollback(context.Background(), &kvrpcpb.BatchRollbackRequest{Context: storagetest.Context(), StartVersion: c.ts + 1, Keys: keys})
	}
	require.NoError(t, err)
	c.ts += 2
}

// compare asks both endpoints.
func (c *columnTable) compare(t *rapid.T, rows int64) {
	ts := c.ts - uint64(rapid.IntRange(0, 6).Draw(t, "age"))
	bound := func(name string) []byte { return key(rapid.Int64Range(-2, rows+2).Draw(t, name)) }
	all := tablekey.RecordRange(tableID)
	ranges := []*copb.KeyRange{{Start: all.Start, End: all.End}}
	if rapid.Bool().Draw(t, "part") {
		ranges[0].Start = bound("from")
	}
	if rapid.Bool().Draw(t, "cut") {
		at := bound("cut at")
		if string(at) > string(ranges[0].Start) {
			ranges = []*copb.KeyRange{{Start: ranges[0].Start, End: at}, {Start: append(at, 0), End: all.End}}
		}
	}
	desc := rapid.Bool().Draw(t, "descending")
	dag := scan(desc)
	if rapid.Bool().Draw(t, "selection") {
		op := rapid.SampledFrom([]tipb.ScalarFuncSig{tipb.ScalarFuncSig_LTInt, tipb.ScalarFuncSig_GTInt, tipb.ScalarFuncSig_EQInt}).Draw(t, "op")
		dag = scan(desc, where(op, 10*rapid.Int64Range(0, rows).Draw(t, "constant")))
	}
	c.isolation = rapid.SampledFrom([]kvrpcpb.IsolationLevel{kvrpcpb.IsolationLevel_SI, kvrpcpb.IsolationLevel_RC}).Draw(t, "isolation")
	want := c.answer(c.rows, dag, ts, ranges...)
	require.True(t, want == c.answer(c.cop, dag, ts, ranges...))
	c.wait()
	require.True(t, want == c.answer(c.cop, dag, ts, ranges...), "with new columns")
}

// Groups and filters of columns that are stored as codes are those of rows, whatever has changed since.
func TestAggregatesOfCodes(t *testing.T) {
	const rows = 2*column.BatchSize + 100
	c := newColumnTable(t, 0, 1)
	texts := []string{"A", "N", "R", "a long entry of a dictionary", "a  "}
	write := func(from, to int64, pick func(id int64) (v int64, text string)) {
		req := &kvrpcpb.PrewriteRequest{Context: storagetest.Context(), PrimaryLock: key(from), StartVersion: c.ts + 1, LockTtl: 3000}
		var keys [][]byte
		for id := from; id < to; id++ {
			var enc row.Encoder
			v, text := pick(id)
			if v == 0 {
				enc.AppendNull(2)
			} else {
				enc.AppendInt64(2, v)
			}
			enc.AppendBytes(3, []byte(text))
			val, err := enc.Encode(nil)
			require.NoError(t, err)
			keys = append(keys, key(id))
			req.Mutations = append(req.Mutations, &kvrpcpb.Mutation{Op: kvrpcpb.Op_Put, Key: key(id), Value: val})
		}
		resp, err := c.txn.Prewrite(context.Background(), req)
		require.NoError(t, err)
		require.Empty(t, resp.Errors)
		_, err = c.txn.Commit(context.Background(), &kvrpcpb.CommitRequest{Context: storagetest.Context(), StartVersion: c.ts + 1, CommitVersion: c.ts + 2, Keys: keys})
		require.NoError(t, err)
		c.ts += 2
	}
	write(0, rows, func(id int64) (int64, string) { return 1 + id*7919%50, texts[id*31%4] })
	c.warm(scan(false))
	fromColumns := c.cop.Columns().RowsFromColumns

	total, text := &tipb.FieldType{Tp: column.TypeDecimal, Flen: 32}, &tipb.Expr{Tp: tipb.ExprType_ColumnRef, Val: columnRef(2).Val, FieldType: textType}
	functions := []*tipb.Expr{
		{Tp: tipb.ExprType_Sum, Children: []*tipb.Expr{columnRef(1)}, FieldType: total}, {Tp: tipb.ExprType_Count, Children: []*tipb.Expr{columnRef(1)}, FieldType: intType},
		{Tp: tipb.ExprType_Count, Children: []*tipb.Expr{intConst(1)}, FieldType: intType}, {Tp: tipb.ExprType_Min, Children: []*tipb.Expr{columnRef(1)}, FieldType: intType},
		{Tp: tipb.ExprType_Max, Children: []*tipb.Expr{text}, FieldType: textType}, {Tp: tipb.ExprType_Avg, Children: []*tipb.Expr{columnRef(1)}, FieldType: total},
	}
	rapid.Check(t, func(rt *rapid.T) {
		if from := rapid.Int64Range(0, 3*rows).Draw(rt, "change"); from < rows {
			v, changed := rapid.Int64Range(0, 60).Draw(rt, "v"), rapid.SampledFrom(texts).Draw(rt, "text")
			write(from, from+rapid.Int64Range(1, 3).Draw(rt, "count"), func(int64) (int64, string) { return v, changed })
		}
		group := &tipb.Aggregation{GroupBy: rapid.SampledFrom([][]*tipb.Expr{nil, {text}, {columnRef(1)}, {text, columnRef(1)}}).Draw(rt, "keys")}
		for range rapid.IntRange(1, 3).Draw(rt, "functions") {
			group.AggFunc = append(group.AggFunc, rapid.SampledFrom(functions).Draw(rt, "function"))
		}
		equal := function(tipb.ScalarFuncSig_EQString, intType, text, &tipb.Expr{Tp: tipb.ExprType_String, Val: []byte(rapid.SampledFrom(texts).Draw(rt, "constant")), FieldType: textType})
		dag := rapid.SampledFrom([]*tipb.DAGRequest{
			scan(false), scan(false, where(tipb.ScalarFuncSig_GTInt, rapid.Int64Range(0, 60).Draw(rt, "bound"))),
			scan(false, &tipb.Executor{Tp: tipb.ExecType_TypeSelection, Selection: &tipb.Selection{Conditions: []*tipb.Expr{equal}}}),
		}).Draw(rt, "scan")
		dag.Executors, dag.OutputOffsets = append(dag.Executors, &tipb.Executor{Tp: tipb.ExecType_TypeAggregation, Aggregation: group}), nil
		for i := range len(group.AggFunc) + len(group.GroupBy) {
			dag.OutputOffsets = append(dag.OutputOffsets, uint32(i))
		}
		fields, err := coprocessor.Fields(dag)
		require.NoError(rt, err)
		ask := func(cop *coprocessor.Endpoint) []string {
			answers := *c.table
			answers.cop = cop
			_, s := answers.handle(answers.request(dag))
			return answers.rows(s, fields...)
		}
		require.ElementsMatch(rt, ask(c.rows), ask(c.cop))
		c.wait()
	})
	require.Greater(t, c.cop.Columns().RowsFromColumns, fromColumns)
}
