package differential

import (
	"bytes"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/internal/net/checkrpc"
	"github.com/scree-db/scree/server/pd/schedule"
	"github.com/scree-db/scree/sql-gateway/exec/maintenance"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/columnar/replicas"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/sqlgen"
)

// events are what happens in a history. Changes of the workload precede each, and compared queries follow it.
var events = []struct {
	name   string
	happen func(*history, *testing.T)
}{
	{"idle", (*history).maintain},
	{"no scans", (*history).writeWithoutScans},
	{"split", (*history).split},
	{"merge of regions", (*history).mergeRegions},
	{"past", (*history).readThePast},
	{"writer", (*history).readBesideWriter},
	{"large transaction", (*history).rewrite},
	{"ingestion", (*history).truncateAndIngest},
	{"erasure", (*history).eraseAndRestore},
	{"index", (*history).addIndex},
	{"verification", (*history).verify},
	{"requests", (*history).compareRequests},
	{"summaries", (*history).compareSummaries},
}

func (h *history) schema(t *testing.T) *schema.Table {
	table, err := h.cluster.Gateway.Catalog().Current().Table("differential", h.table)
	require.NoError(t, err)
	return table
}

func (h *history) now(t *testing.T) uint64 {
	ts, err := h.cluster.Client.TS(t.Context())
	require.NoError(t, err)
	return ts
}

// ranges returns the key ranges of the table's records and index entries.
func (h *history) ranges(t *testing.T) []kvclient.KeyRange {
	ranges, err := maintenance.StoredRanges(h.schema(t))
	require.NoError(t, err)
	return ranges
}

func isRecordRange(r kvclient.KeyRange) bool {
	return bytes.Equal(r.Start, tablekey.RecordPrefix(tablekey.TableID(r.Start)))
}

// pairs maps keys to values.
type pairs map[string][]byte

func (p pairs) keys() []string { return slices.Sorted(maps.Keys(p)) }

// read returns the pairs in some ranges. It does not use the coprocessor.
func (h *history) read(t *testing.T, ts uint64, ranges ...kvclient.KeyRange) pairs {
	all := pairs{}
	for _, r := range ranges {
		it := h.cluster.Client.Snapshot(ts).Scan(t.Context(), r, false)
		for {
			key, value, ok, err := it.Next()
			require.NoError(t, err)
			if !ok {
				break
			}
			all[string(key)] = bytes.Clone(value)
		}
		it.Close()
	}
	return all
}

// collectGarbage removes all versions that are not current.
func (h *history) collectGarbage(t *testing.T) {
	ts, pd := h.now(t), h.cluster.Nodes.PD()
	_, err := h.cluster.Client.ResolveBelow(t.Context(), ts)
	require.NoError(t, err)
	ts, _, err = pd.AdvanceTxnSafePoint(t.Context(), ts)
	require.NoError(t, err)
	require.NoError(t, pd.AdvanceGCSafePoint(t.Context(), ts))
	collected := func() bool { return h.cluster.Nodes.Stores()[0].Status().GC.SafePoint >= ts }
	require.Eventually(t, collected, patience, poll)
}

// writeWithoutScans changes a table that has not been scanned for long. The store may detach its segments.
func (h *history) writeWithoutScans(t *testing.T) {
	h.skew.Add(int64(replicas.ScannedFor))
	for range 3 {
		h.change(t)
	}
	h.maintain(t)
	h.change(t)
	h.collectGarbage(t)
}

// split puts region boundaries among the table's records and index entries, on a key or inside of one.
func (h *history) split(t *testing.T) {
	keys := h.read(t, h.now(t), h.ranges(t)...).keys()
	for range min(len(keys), 1+h.random.IntN(3)) {
		key := []byte(oneOf(h.random, keys...))
		require.NoError(t, h.cluster.Client.Split(t.Context(), [][]byte{append(key, oneOf(h.random, "", "", "\x00")...)}))
	}
	h.scan(t)
	h.change(t)
	h.maintain(t)
}

// mergeRegions has the placement driver merge regions, after their segments have been cut.
func (h *history) mergeRegions(t *testing.T) {
	h.split(t)
	pd := h.cluster.Nodes.PD()
	before, err := pd.ScanRegions(t.Context(), nil, nil, 0)
	require.NoError(t, err)
	require.NoError(t, pd.PauseScheduler(t.Context(), schedule.MergeChecker, 0))
	require.Eventually(t, func() bool {
		regions, err := pd.ScanRegions(t.Context(), nil, nil, 0)
		return err == nil && len(regions) < max(len(before), 2)
	}, patience, poll, "no regions were merged")
	h.pauseMerges(t)
	h.maintain(t)
}

// pauseMerges returns when no regions are being merged.
func (h *history) pauseMerges(t *testing.T) {
	pd := h.cluster.Nodes.PD()
	require.NoError(t, pd.PauseScheduler(t.Context(), schedule.MergeChecker, time.Hour))
	require.Eventually(t, func() bool {
		running, err := pd.Operators(t.Context())
		return err == nil && len(running) == 0
	}, patience, poll)
}

// readThePast reads a snapshot that is older than the merged segments.
func (h *history) readThePast(t *testing.T) {
	h.scan(t)
	ts, queries := h.now(t), []sqlgen.Statement{h.Statement(), h.Statement()}
	h.change(t)
	h.deleteEvery(t, 19)
	h.scan(t)
	h.maintain(t)
	h.setSnapshot(t, strconv.FormatUint(ts, 10))
	defer h.setSnapshot(t, "''")
	h.scan(t)
	for _, s := range queries {
		h.checkReadOnly(t, s)
	}
}

func (h *history) setSnapshot(t *testing.T, literal string) {
	h.local.mustExec(t, "SET tidb_snapshot = "+literal)
	h.remote.mustExec(t, "SET tidb_snapshot = "+literal)
}

// readBesideWriter reads recent snapshots and merges segments while another session changes the table.
func (h *history) readBesideWriter(t *testing.T) {
	writer, changes := newSession(t, h.cluster.DB), slices.Concat(h.Changes(), h.Changes(), h.Changes())
	writer.mustExec(t, "USE differential")
	defer h.setSnapshot(t, "''")
	for part := range slices.Chunk(changes, (len(changes)+2)/3) {
		var writing errgroup.Group
		writing.Go(func() error {
			_, err := writer.conn.ExecContext(t.Context(), strings.Join(part, "; "))
			return err
		})
		h.setSnapshot(t, strconv.FormatUint(h.now(t), 10))
		h.maintain(t)
		h.scan(t)
		require.NoError(t, writing.Wait())
	}
}

func (h *history) checkReadOnly(t *testing.T, s sqlgen.Statement) {
	s.Change = ""
	h.check(t, s)
}

// rewrite deletes a part of the table, and has a large transaction write it again. That is pending during scans and a merge.
func (h *history) rewrite(t *testing.T) {
	before := h.read(t, h.now(t), h.ranges(t)...)
	h.deleteEvery(t, 11)
	h.scan(t)
	prepared := h.random.IntN(3) > 0
	txn, err := h.cluster.Client.BeginWith(t.Context(), kvclient.TxnOptions{WritePrepared: prepared, AlwaysLarge: prepared})
	require.NoError(t, err)
	defer txn.Rollback()
	require.True(t, txn.Internal().SwitchToBulk())
	for _, key := range before.keys() {
		require.NoError(t, txn.Set([]byte(key), before[key]))
	}
	require.NoError(t, txn.Flush(t.Context()))
	h.scan(t)
	h.maintain(t)
	h.scan(t)
	h.checkReadOnly(t, h.Statement())
	if h.random.IntN(4) > 0 {
		require.NoError(t, txn.Commit(t.Context()))
		h.scan(t)
		h.collectGarbage(t)
	}
}

// ingest writes pairs as SSTables. The store makes segments of the records if their range is empty.
func (h *history) ingest(t *testing.T, p pairs) {
	table, keys := h.schema(t), p.keys()
	for _, r := range h.ranges(t) {
		in := h.cluster.Client.NewIngestion(t.Context(), h.now(t))
		if isRecordRange(r) {
			scan, err := table.LoadedScan(tablekey.TableID(r.Start)).Marshal()
			require.NoError(t, err)
			in.BuildSegments(kvclient.Segments{Scan: scan, Range: r})
		}
		for _, key := range keys {
			if string(r.Start) <= key && key < string(r.End) {
				require.NoError(t, in.Add([]byte(key), p[key]))
			}
		}
		require.NoError(t, in.End(nil))
	}
	h.announce(t)
}

// announce sends the table's columns and vector indexes to the store, as a gateway does for a large table after a while.
func (h *history) announce(t *testing.T) {
	require.NoError(t, distsql.Announce(t.Context(), h.cluster.Client, h.schema(t).StoredScans()))
}

// truncateAndIngest moves the rows to new table IDs, as a restore does, and removes the old ones.
func (h *history) truncateAndIngest(t *testing.T) {
	if h.Tables()[0].PrimaryKey == "" {
		return // after TRUNCATE, the hidden row IDs would be handed out again
	}
	old, ranges := h.schema(t).PhysicalIDs(), h.ranges(t)
	before, moved := h.read(t, h.now(t), ranges...), pairs{}
	h.exec(t, "TRUNCATE "+h.table)
	ids := h.schema(t).PhysicalIDs()
	for key, value := range before {
		id := ids[slices.Index(old, tablekey.TableID([]byte(key)))]
		moved[string(tablekey.AppendTablePrefix(nil, id))+key[tablekey.TablePrefixLen:]] = value
	}
	h.ingest(t, moved)
	for _, r := range ranges {
		require.NoError(t, h.cluster.Client.DeleteRange(t.Context(), r))
	}
	h.scan(t)
	h.maintain(t)
}

// eraseAndRestore removes a range of records with all their versions, and ingests them into the segments that are left.
func (h *history) eraseAndRestore(t *testing.T) {
	records := h.read(t, h.now(t), kvclient.TableRange(h.schema(t).PhysicalIDs()[0])).keys()
	if len(records) < 2 {
		return
	}
	from := h.random.IntN(len(records) - 1)
	r := kvclient.KeyRange{Start: []byte(records[from]), End: []byte(oneOf(h.random, records[from+1:]...))}
	erased := h.read(t, h.now(t), r)
	h.scan(t)
	require.NoError(t, h.cluster.Client.DeleteRange(t.Context(), r))
	h.scan(t)
	h.ingest(t, erased)
}

// addIndex gives an index a replica, and changes it. It also drops and adds a vector index.
func (h *history) addIndex(t *testing.T) {
	h.exec(t, "ALTER TABLE "+h.table+" ADD INDEX by_id (id DESC)")
	s := sqlgen.Statement{Shape: "index", Query: "SELECT COUNT(*), SUM(id), BIT_XOR(id) FROM " + h.table + " FORCE INDEX (by_id)"}
	for range 2 {
		h.check(t, s)
		h.maintain(t)
		h.change(t)
	}
	h.check(t, s)
	h.exec(t, "ALTER TABLE "+h.table+" DROP INDEX by_id")
	for _, index := range h.Tables()[0].Indexes {
		if strings.HasPrefix(index, "VECTOR INDEX dot ") {
			h.alter(t, "DROP INDEX dot")
			h.alter(t, "ADD "+index)
		}
	}
}

// alter changes the table, and announces it at once.
func (h *history) alter(t *testing.T, clause string) {
	h.exec(t, "ALTER TABLE "+h.table+" "+clause)
	h.announce(t)
	h.maintain(t)
	h.queries(t)
}

func (h *history) verify(t *testing.T) {
	h.scan(t)
	require.Zero(t, h.dropFaultySegments(t), "segments differ from their rows")
	h.requireRows(t, nil, "SELECT * FROM information_schema.columnar_replicas WHERE covered_leader_count > leader_count")
}

// dropFaultySegments has the store compare its segments with its rows, as scree ctl check does.
func (h *history) dropFaultySegments(t *testing.T) (dropped int) {
	conn, err := grpc.NewClient(h.cluster.Nodes.Stores()[0].Addr(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	require.NoError(t, err)
	defer func() { require.NoError(t, conn.Close()) }()
	regions, err := h.cluster.Nodes.PD().ScanRegions(t.Context(), nil, nil, 0)
	require.NoError(t, err)
	for _, r := range regions {
		found, err := checkrpc.NewClient(conn).VerifyColumns(t.Context(), &checkrpc.ReplicaRequest{Region: r.Region, Peer: r.Leader})
		require.NoError(t, err)
		dropped += found.Dropped
	}
	return dropped
}

// rows returns the sorted result of a query without optimizations.
func (h *history) rows(t *testing.T, query string) []string {
	h.apply(t, h.plain())
	r := h.local.run(t, sqlgen.Statement{Query: query})
	require.NoError(t, r.err, query)
	return r.rows
}

func (h *history) requireRows(t *testing.T, want []string, query string) {
	require.Equal(t, want, h.rows(t, query), query)
}
