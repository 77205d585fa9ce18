package session_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	driver "github.com/go-sql-driver/mysql"
	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/jobs"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/storage/kvclient"
)

// scanRecorder records the table scans in the coprocessor requests of a gateway. It answers announcements as stores of the last
// release do.
type scanRecorder struct {
	kvclient.Dialer
	mu    sync.Mutex
	scans []recordedScan
}

type recordedScan struct {
	*tipb.TableScan
	tp     int64
	ranges []*coprocessor.KeyRange
}

type scanRecordingStore struct {
	countedStore
	r *scanRecorder
}

func (r *scanRecorder) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	st, err := r.Dialer.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return scanRecordingStore{st.(countedStore), r}, nil
}

func (r *scanRecorder) record(req *coprocessor.Request) {
	var plan tipb.DAGRequest
	if req.Tp == dag.RequestAnalyze || plan.Unmarshal(req.Data) != nil || len(plan.Executors) == 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.scans = append(r.scans, recordedScan{plan.Executors[0].TblScan, req.Tp, req.Ranges})
}

// find returns the scans of a physical table in requests of one type.
func (r *scanRecorder) find(tp, table int64) []recordedScan {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(r.scans), func(s recordedScan) bool { return s.tp != tp || s.GetTableId() != table })
}

func (s scanRecordingStore) Coprocessor(ctx context.Context, req *coprocessor.Request) (*coprocessor.Response, error) {
	resp, err := s.countedStore.Coprocessor(ctx, req)
	if resp.GetRegionError() == nil {
		s.r.record(req)
	}
	if req.Tp == dag.RequestColumns && err == nil && resp.RegionError == nil {
		resp = new(coprocessor.Response)
	}
	return resp, err
}

func (s scanRecordingStore) Query(
	ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast, sink func(executor.Batch) error,
) (*coprocessor.Response, error) {
	s.r.record(req)
	return s.countedStore.Query(ctx, req, given, sink)
}

// ingestedSegments is the recordedScan.tp of the segments that an ingestion asks for.
const ingestedSegments = -1

func (s scanRecordingStore) ImportRows(
	ctx context.Context, at *kvrpcpb.Context, ts uint64, pairs *kvbatch.Pairs, segments kvclient.Segments,
) (*errorpb.Error, error) {
	keys := &coprocessor.KeyRange{Start: segments.Range.Start, End: segments.Range.End}
	scan := recordedScan{new(tipb.TableScan), ingestedSegments, []*coprocessor.KeyRange{keys}}
	if err := scan.Unmarshal(segments.Scan); err != nil {
		return nil, err
	}
	s.r.mu.Lock()
	s.r.scans = append(s.r.scans, scan)
	s.r.mu.Unlock()
	return s.countedStore.ImportRows(ctx, at, ts, pairs, segments)
}

// announceFixture is a gateway of its own whose requests are recorded.
type announceFixture struct {
	*scanRecorder
	t       *testing.T
	gateway *Server
	conn    *client
	db      string
}

func startAnnounceFixture(t *testing.T) *announceFixture {
	if testing.Short() {
		t.Skip("waits for timers")
	}
	f := &announceFixture{scanRecorder: &scanRecorder{Dialer: flushesOf(t)}, t: t}
	require.NoError(t, open(t, "").QueryRow("select database()").Scan(&f.db))
	kv := kvclient.New(placementOf(t), f.scanRecorder, kvclient.Options{Logger: slog.New(slog.DiscardHandler)})
	cleanup(t, func() { require.NoError(t, kv.Close()) })
	cfg := serverOf(t).cfg
	cfg.Client, cfg.GatewayID, cfg.SlowLog = kv, t.Name(), insight.LogFile{}
	f.gateway = startGateway(t, cfg)
	f.conn = connect(t, f.gateway)
	f.exec("use "+f.db, "create table n (i int primary key)",
		"insert into n with recursive s(i) as (select 0 union all select i + 1 from s where i < 199) select i from s",
		"create view ids as select a.i * 200 + b.i id from n a, n b")
	return f
}

func (f *announceFixture) exec(statements ...string) {
	f.t.Helper()
	for _, text := range statements {
		f.conn.exec(f.t, text)
	}
}

func (f *announceFixture) table(name string) *schema.Table {
	t, err := f.gateway.catalog.Current().Table(f.db, name)
	require.NoError(f.t, err)
	return t
}

// await waits until each physical table of a table has had n announcements.
func (f *announceFixture) await(name string, n int) {
	f.t.Helper()
	for _, id := range f.table(name).PhysicalIDs() {
		require.Eventually(f.t, func() bool { return len(f.find(dag.RequestColumns, id)) >= n }, time.Minute, 10*time.Millisecond, name)
	}
}

func (f *announceFixture) last(tp int64, name string) recordedScan {
	scans := f.find(tp, f.table(name).ID)
	require.NotEmpty(f.t, scans)
	return scans[len(scans)-1]
}

func TestAnnouncementsFollowAllWaysOfAddingRows(t *testing.T) {
	parallel(t)
	f := startAnnounceFixture(t)
	var file, values strings.Builder
	for i := range distsql.AnnounceRows {
		fmt.Fprintf(&file, "%d\n", i)
		fmt.Fprintf(&values, ",(%d)", i)
	}
	driver.RegisterReaderHandler("announce", func() io.Reader { return strings.NewReader(file.String()) })
	defer driver.DeregisterReaderHandler("announce")
	f.exec(
		"create table small (id int primary key)",
		fmt.Sprintf("insert into small select id from ids where id < %d", distsql.AnnounceRows-1),
		"create temporary table temp (id int primary key)", "insert into temp select id from ids",
		"create table undone (id int primary key)", "begin", "insert into undone select id from ids", "rollback",
		"create table inserted (id int primary key)", "insert into inserted values "+values.String()[1:],
		"create table parts (id int primary key) partition by hash (id) partitions 3", "insert into parts select id from ids",
		"create table created as select id from ids",
		"create table loaded (id int primary key)", "load data local infile 'Reader::announce' into table loaded",
		"create table imported (id int primary key)", "import into imported from select id from ids",
	)
	large := map[int64]bool{}
	for _, name := range []string{"inserted", "parts", "created", "loaded", "imported"} {
		f.await(name, 2) // the second time because its growth has stopped
		for _, id := range f.table(name).PhysicalIDs() {
			large[id] = true
		}
	}
	f.mu.Lock()
	scans := slices.Clone(f.scans)
	f.mu.Unlock()
	for _, s := range scans {
		require.True(t, s.tp != dag.RequestColumns || large[s.TableId], "table %d is small or temporary", s.GetTableId())
	}
	f.exec("insert into small values (-1)")
	f.await("small", 1)
}

func TestAnnouncementsMatchQueriesAndFollowDDL(t *testing.T) {
	parallel(t)
	f := startAnnounceFixture(t)
	f.exec(`create table t (k varchar(9), id int, e enum('a', 'b') default 'b', v int as (id + 1), j json, at timestamp null,
		primary key (k, id) clustered)`, "insert into t (k, id) select 'k', id from ids")
	f.await("t", 2)
	requireSameAsQuery := func(columns string) {
		t.Helper()
		f.exec("select " + columns + " from t limit 1")
		want, got := f.last(dag.RequestSelect, "t"), f.last(dag.RequestColumns, "t")
		require.Equal(t, want.Columns, got.Columns)
		require.Equal(t, want.PrimaryColumnIds, got.PrimaryColumnIds)
		require.Len(t, got.PrimaryColumnIds, 2)
	}
	requireSameAsQuery("k, id, e, j, at")

	// None of these is announced by the time that a later table has been announced twice.
	before := len(f.find(dag.RequestColumns, f.table("t").ID))
	f.exec("update t set e = 'a' where k = 'k' and id = 7", "insert into t (k, id) values ('l', 1)", "alter table t comment 'x'",
		"create table later (id int primary key)", "split table later by (10000), (20000)", "insert into later select id from ids")
	f.await("later", 2*3)
	require.Len(t, f.find(dag.RequestColumns, f.table("t").ID), before)

	id := f.table("later").ID
	all, bounds := tablekey.RecordRange(id), map[string]string{}
	for _, s := range f.find(dag.RequestColumns, id) {
		require.Len(t, s.ranges, 1)
		bounds[string(s.ranges[0].Start)] = string(s.ranges[0].End)
	}
	require.Equal(t, string(all.End), bounds[bounds[bounds[string(all.Start)]]], "three regions cover the records")

	f.exec("alter table t add column extra int default 5")
	f.await("t", before+2)
	requireSameAsQuery("k, id, e, j, at, extra")
	f.exec("alter table later modify id varchar(9)")
	require.NotEqual(t, id, f.table("later").ID, "the table is rewritten")
	f.await("later", 1)
	require.NoError(t, distsql.Announce(t.Context(), f.gateway.client, f.table("t").StoredScans()), "old stores are no error")
}

// The ingestions of a staged load ask for the segments of adjacent ranges, which cover the table.
func TestLoadBuildsColumnsFromItsBatches(t *testing.T) {
	parallel(t)
	const rows = 100_000
	f := startAnnounceFixture(t)
	f.exec("create table t (id int primary key, note text, doc json, photo blob)")
	file := make([]string, rows)
	for i := range file {
		file[i] = fmt.Sprintf("%d\t%0200d\t1\tx\n", i, i)
	}
	loadRows(t, f.conn, "t", file)
	id := f.table("t").ID
	next := map[string]string{} // a retried ingestion repeats its range
	for _, s := range f.find(ingestedSegments, id) {
		require.Len(t, s.Columns, 3, "only the BLOB is built on demand")
		next[string(s.ranges[0].Start)] = string(s.ranges[0].End)
	}
	require.Greater(t, len(next), 1)
	at := string(tablekey.RecordRange(id).Start)
	for range next {
		at = next[at]
	}
	require.Equal(t, string(tablekey.RecordRange(id).End), at)
	var count, sum int
	require.NoError(t, f.conn.QueryRowContext(t.Context(), "select count(*), sum(note) + 0 = sum(id) from t").Scan(&count, &sum))
	require.Equal(t, []int{rows, 1}, []int{count, sum})
}

// A gateway announces vector indexes that were created and filled before it started, and repeats that.
func TestVectorIndexesAreAnnouncedRegularly(t *testing.T) {
	parallel(t)
	f := startAnnounceFixture(t)
	f.exec("create table t (id int primary key, e vector(2), vector index (e))")
	g, id, now := f.gateway, f.table("t").ID, time.Now()
	a := jobs.NewAnnouncer(g.gw)
	for n := 1; n <= 2; n, now = n+1, now.Add(jobs.AnnounceRetry) {
		a.AnnounceIndexed(t.Context(), now)
		require.GreaterOrEqual(t, len(f.find(dag.RequestColumns, id)), n)
	}
	require.Len(t, f.last(dag.RequestColumns, "t").UsedColumnarIndexes, 1)
}
