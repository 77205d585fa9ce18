package sim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	copb "github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/chunk"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/storage/kvclient"
)

var (
	tableColumns = []*tipb.ColumnInfo{
		{ColumnId: 1, Tp: column.TypeLongLong, Flag: 3, PkHandle: true},
		{ColumnId: 2, Tp: column.TypeLongLong},
		{ColumnId: 3, Tp: column.TypeVarchar, ColumnLen: 400, Collation: 46},
		{ColumnId: 4, Tp: column.TypeLongLong, DefaultVal: memcmp.AppendInt64([]byte{3}, addedDefault)},
	}
	indexColumns = []*tipb.ColumnInfo{tableColumns[1], tableColumns[0]}
)

// tableScan is a scan of one replica of a region.
type tableScan struct {
	store   uint64
	context kvrpcpb.Context
	ts      uint64
	index   bool
	keys    kvclient.KeyRange
	columns []int
	desc    bool
	lowered bool  // size thresholds
	least   int64 // if positive, only rows whose first column is at least that are returned
	writes  []dag.Write
}

// newTableScan returns a follower read of all columns and all keys that a region has of the table or index; nil if it has none.
func newTableScan(region *metapb.Region, peer *metapb.Peer, index bool) *tableScan {
	all, columns := tablekey.RecordRange(tableID), []int{0, 1, 2, 3}
	if index {
		all, columns = tablekey.IndexRange(tableID, indexID), columns[:2]
	}
	s := &tableScan{
		store: peer.StoreId, index: index, columns: columns, keys: kvclient.KeyRange{Start: all.Start, End: all.End},
		context: kvrpcpb.Context{RegionId: region.Id, RegionEpoch: region.RegionEpoch, Peer: peer, ReplicaRead: true},
	}
	end := all.End
	if len(region.EndKey) > 0 {
		end = memcmp.Ceil(region.EndKey)
	}
	if !s.narrow(memcmp.Ceil(region.StartKey), end) {
		return nil
	}
	return s
}

// narrow intersects the range with another, unless nothing would be left.
func (s *tableScan) narrow(start, end []byte) bool {
	start, end = slices.MaxFunc([][]byte{start, s.keys.Start}, bytes.Compare), slices.MinFunc([][]byte{end, s.keys.End}, bytes.Compare)
	if bytes.Compare(start, end) >= 0 {
		return false
	}
	s.keys = kvclient.KeyRange{Start: start, End: end}
	return true
}

func (s *tableScan) plan() *tipb.DAGRequest {
	plan := &tipb.DAGRequest{EncodeType: tipb.EncodeType_TypeChunk}
	var infos []*tipb.ColumnInfo
	for i, c := range s.columns {
		infos, plan.OutputOffsets = append(infos, tableColumns[c]), append(plan.OutputOffsets, uint32(i))
	}
	ordered := true
	leaf := &tipb.Executor{
		Tp: tipb.ExecType_TypeTableScan, TblScan: &tipb.TableScan{TableId: tableID, Columns: infos, Desc: s.desc, KeepOrder: &ordered},
	}
	if s.index {
		leaf = &tipb.Executor{
			Tp:      tipb.ExecType_TypeIndexScan,
			IdxScan: &tipb.IndexScan{TableId: tableID, IndexId: indexID, Columns: indexColumns, Desc: s.desc},
		}
	}
	plan.Executors = []*tipb.Executor{leaf}
	if s.least > 0 {
		number := &tipb.FieldType{Tp: column.TypeLongLong}
		condition := &tipb.Expr{Tp: tipb.ExprType_ScalarFunc, Sig: tipb.ScalarFuncSig_GEInt, FieldType: number, Children: []*tipb.Expr{
			{Tp: tipb.ExprType_ColumnRef, Val: memcmp.AppendInt64(nil, 0), FieldType: number},
			{Tp: tipb.ExprType_Int64, Val: memcmp.AppendInt64(nil, s.least), FieldType: number},
		}}
		selection := &tipb.Selection{Conditions: []*tipb.Expr{condition}}
		plan.Executors = append(plan.Executors, &tipb.Executor{Tp: tipb.ExecType_TypeSelection, Selection: selection})
	}
	if s.lowered {
		plan.Flags = optimization.Set{}.With(optimization.SizeThresholds).Flags
	}
	return plan
}

var errLocked = errors.New("the scan has met a lock")

// send sends the scan as a request of the given type. An error of the store that chaos does not explain fails the run.
func (s *tableScan) send(ctx context.Context, cl *client, tp int64) (*copb.Response, error) {
	data, err := s.plan().Marshal()
	cl.c.w.Fail(err)
	if len(s.writes) > 0 {
		tp, data = dag.RequestSelectWithWrites, dag.EncodeWithWrites(data, s.writes)
	}
	resp, err := (&remote{cl: cl, store: s.store}).Coprocessor(ctx, &copb.Request{
		Context: &s.context, Tp: tp, Data: data, StartTs: s.ts, Ranges: []*copb.KeyRange{{Start: s.keys.Start, End: s.keys.End}},
	})
	switch {
	case err != nil:
		return nil, err
	case resp.RegionError != nil:
		return nil, errors.New(resp.RegionError.String())
	case resp.Locked != nil:
		return nil, fmt.Errorf("%w: %v", errLocked, resp.Locked)
	case resp.OtherError != "":
		if err = errors.New(resp.OtherError); s.ts >= cl.c.columns.safePoint {
			cl.c.w.Fail(fmt.Errorf("scan %+v: %w", s, err))
		}
	}
	return resp, err
}

// fromColumns returns the rows that the coprocessor finds.
func (s *tableScan) fromColumns(ctx context.Context, cl *client) (rows []string, err error) {
	resp, err := s.send(ctx, cl, dag.RequestSelect)
	if err != nil {
		return nil, err
	}
	var result tipb.SelectResponse
	fields, err := coprocessor.Fields(s.plan())
	cl.c.w.Fail(errors.Join(err, result.Unmarshal(resp.Data)))
	if result.Error != nil {
		cl.c.w.Fail(errors.New(result.Error.String()))
	}
	for _, c := range result.Chunks {
		b, err := chunk.DecodeChunk(c.RowsData, fields)
		cl.c.w.Fail(err)
		for i := range b.Len() {
			cells := make([]string, len(fields))
			for col, ft := range fields {
				if cells[col] = "NULL"; !b.Cols[col].IsNull(b.Row(i)) {
					cells[col] = string(datum.FromColumn(b.Cols[col], b.Row(i), ft).AppendText(nil, ft))
				}
			}
			rows = append(rows, strings.Join(cells, "|"))
		}
	}
	return rows, nil
}

// fromRows computes the result of a scan from the key-value pairs at the leaders. It shares no code with the coprocessor.
func (wl *tableWorkload) fromRows(ctx context.Context, cl *client, s *tableScan) (rows []string, err error) {
	pairs := map[string][]byte{}
	it := cl.Snapshot(s.ts).Scan(ctx, s.keys, false)
	defer it.Close()
	for {
		key, value, ok, err := it.Next()
		if err != nil {
			return nil, err
		}
		if !ok {
			break
		}
		pairs[string(key)] = bytes.Clone(value)
	}
	for _, w := range s.writes {
		if pairs[string(w.Key)] = w.Value; w.Value == nil {
			delete(pairs, string(w.Key))
		}
	}
	for _, key := range slices.Sorted(maps.Keys(pairs)) {
		var cells []string
		for _, c := range s.columns {
			cells = append(cells, wl.cells[[2]string{key, string(pairs[key])}][c])
		}
		if first, err := strconv.ParseInt(cells[0], 10, 64); s.least == 0 || err == nil && first >= s.least {
			rows = append(rows, strings.Join(cells, "|"))
		}
	}
	if s.desc {
		slices.Reverse(rows)
	}
	return rows, nil
}

// compare runs a scan both ways, and fails the run if the results differ. It returns their length, or why they were not compared.
// After a lock it repeats the columnar scan with what the row scan has learned about the locks.
func (wl *tableWorkload) compare(cl *client, s *tableScan) (rows int, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	got, err := s.fromColumns(ctx, cl)
	locked := errors.Is(err, errLocked)
	if err != nil && !locked {
		return 0, err
	}
	want, err := wl.fromRows(ctx, cl, s)
	if err == nil && locked {
		wl.counts.locked++
		s.context.ResolvedLocks, s.context.CommittedLocks = cl.scanned.ResolvedLocks, cl.scanned.CommittedLocks
		got, err = s.fromColumns(ctx, cl)
	}
	if err == nil && !slices.Equal(got, want) {
		at := 0
		for at < min(len(got), len(want)) && got[at] == want[at] {
			at++
		}
		wl.c.w.Fail(fmt.Errorf("%s: scan %+v: from row %d on, columns have %q and rows %q",
			cl.name, s, at, got[at:min(at+3, len(got))], want[at:min(at+3, len(want))]))
	}
	return len(want), err
}

// scan compares a random scan of a random replica, or announces the table to it.
func (wl *tableWorkload) scan(cl *client, rng *rand.Rand) {
	ctx, led := context.Background(), wl.c.Led()
	if len(led) == 0 {
		return
	}
	r := led[rng.IntN(len(led))]
	peer := r.Region.Peers[rng.IntN(len(r.Region.Peers))]
	s, n := newTableScan(r.Region, peer, rng.IntN(5) == 0), wl.c.nodes[peer.StoreId]
	if s == nil || n == nil {
		return
	}
	if !s.index && wl.c.w.Now() < addedAfter {
		s.columns = s.columns[:3]
	}
	count := &wl.counts.follower
	if peer.Id == r.PeerID {
		s.context.ReplicaRead, count = false, &wl.counts.leader
	}
	var err error
	if s.ts, err = cl.TS(ctx); err != nil {
		return
	}
	wl.timestamps = append(wl.timestamps, s.ts)
	switch kind := rng.IntN(20); {
	case kind == 0:
		_, err = s.send(ctx, cl, dag.RequestColumns)
		wl.c.w.Note("%s: announced to store %d: %v", cl.name, s.store, err)
		return
	case kind < 6:
		s.ts = wl.oldTimestamp(rng)
	case kind < 10:
		s.ts, count = min(s.ts, n.columns.safe.StoreSafeTS(r.Region.StartKey, r.Region.EndKey)), &wl.counts.stale
		s.context.ReplicaRead, s.context.StaleRead = false, true
	}
	if s.ts == 0 {
		return
	}
	wl.vary(s, rng)
	rows, err := wl.compare(cl, s)
	if err == nil {
		*count++
	}
	wl.c.w.Note("%s: scan of region %d on store %d at %d: %d rows: %v", cl.name, r.Region.Id, s.store, s.ts, rows, err)
}

// vary chooses the range, direction, columns, condition and own writes of a scan.
func (wl *tableWorkload) vary(s *tableScan, rng *rand.Rand) {
	s.desc, s.lowered = rng.IntN(3) == 0, rng.IntN(20) == 0
	if a, b := anyID(rng), anyID(rng); rng.IntN(2) == 0 {
		s.narrow(tableKey(s.index, min(a, b)), tableKey(s.index, max(a, b)))
	}
	if !s.index {
		rng.Shuffle(len(s.columns), func(i, j int) { s.columns[i], s.columns[j] = s.columns[j], s.columns[i] })
		s.columns = s.columns[:1+rng.IntN(len(s.columns))]
		if s.columns[0] == 1 && rng.IntN(2) == 0 {
			s.least = 1 + rng.Int64N(int64(wl.values))
		}
	}
	if rng.IntN(4) > 0 {
		return
	}
	for id := int64(0); id < tableSlots*stride; id += (1 + rng.Int64N(60)) * stride / 2 {
		key, value := wl.newRow(rng, s.index, id)
		if rng.IntN(3) == 0 {
			value = nil
		}
		if bytes.Compare(s.keys.Start, key) <= 0 && bytes.Compare(key, s.keys.End) < 0 {
			s.writes = append(s.writes, dag.Write{Key: key, Value: value})
		}
	}
}

// scanAllReplicas resolves all locks, and scans until each replica has answered from columns alone.
func (wl *tableWorkload) scanAllReplicas() (err error) {
	cl := wl.client("last", nil, -1)
	for attempt := 0; attempt < 60 && !cl.dead; attempt++ {
		wl.tasks.Sleep(context.Background(), time.Second)
		if err = wl.scanEachReplica(cl); err == nil {
			break
		}
	}
	return err
}

func (wl *tableWorkload) scanEachReplica(cl *client) error {
	ts, err := cl.TS(context.Background())
	if err == nil {
		_, err = cl.ResolveBelow(context.Background(), ts)
	}
	if err != nil {
		return err
	}
	for _, r := range wl.c.Led() {
		for _, peer := range r.Region.Peers {
			for _, index := range []bool{false, true} {
				if s := newTableScan(r.Region, peer, index); s != nil {
					s.ts = ts
					err = errors.Join(err, wl.scanColumnsAlone(cl, s))
				}
			}
		}
	}
	return err
}

func (wl *tableWorkload) scanColumnsAlone(cl *client, s *tableScan) error {
	n := wl.c.nodes[s.store]
	if n == nil {
		return fmt.Errorf("store %d is down", s.store)
	}
	before := n.columns.endpoint.Columns().RowsFromRows
	rows, err := wl.compare(cl, s)
	for _, g := range n.columns.store.Segments(s.keys.Start, s.keys.End) {
		if g.Attached && (bytes.Compare(g.Start, s.keys.Start) < 0 || bytes.Compare(g.End, s.keys.End) > 0) {
			return err // a split has left a short piece of the segment in the region, which is read as rows
		}
	}
	if read := n.columns.endpoint.Columns().RowsFromRows - before; err == nil && read >= columnsRowsMin {
		return fmt.Errorf("store %d has read %d of %d rows of region %d from the row store", s.store, read, rows, s.context.RegionId)
	}
	return err
}
