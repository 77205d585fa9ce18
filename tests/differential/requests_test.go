package differential

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc64"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/pingcap/kvproto/pkg/cdcpb"
	copb "github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/chunk"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/dagjson"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/directplan"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/sqlgen"
)

// compareRequests sends the DAG requests of a query in each way that clients have, and compares their rows with those of the query.
func (h *history) compareRequests(t *testing.T) {
	h.split(t)
	h.local.mustExec(t, "SET time_zone = '+00:00'") // responses differ in the zone of a TIMESTAMP
	defer h.local.mustExec(t, "SET time_zone = 'Europe/Berlin'")
	_, err := h.cluster.Client.ResolveBelow(t.Context(), h.now(t)) // a batch of tasks is not repeated after a lock
	require.NoError(t, err)
	remote, err := kvclient.Open(t.Context(), h.cluster.Nodes.PDAddr(), kvclient.Options{})
	require.NoError(t, err)
	defer func() { require.NoError(t, remote.Close()) }()
	for _, order := range []string{"", " ORDER BY id DESC"} {
		if order != "" && h.Tables()[0].PrimaryKey != "id" {
			break // the gateway would sort
		}
		query := fmt.Sprintf("SELECT * FROM %s USE INDEX () WHERE id %% 5 > %d AND id NOT IN (7, 70)%s", h.table, h.random.IntN(3), order)
		want := h.rows(t, query)
		got := map[string][]string{}
		for _, r := range h.explain(t, query) {
			ways := map[string][]string{
				"whole":         r.open(t, h.cluster.Client, tipb.EncodeType_TypeChunk),
				"stream":        r.open(t, remote, tipb.EncodeType_TypeDefault),
				"stream/chunks": r.open(t, remote, tipb.EncodeType_TypeChunk),
				"pages":         r.pages(t, remote, oneOf[uint64](h.random, 10, 100)),
				"tasks":         r.tasks(t, remote),
				"broadcast":     r.semiJoin(r.receiver(t, h.cluster.Client)).open(t, remote, tipb.EncodeType_TypeChunk),
			}
			if len(h.schema(t).PhysicalIDs()) == 1 { // each of several scans reads one physical table
				ways["self join"] = r.semiJoin(r.DAG.Executors[0]).open(t, remote, tipb.EncodeType_TypeChunk)
			}
			for way, rows := range ways {
				got[way] = append(got[way], rows...)
			}
		}
		require.NotEmpty(t, got)
		for way, rows := range got {
			slices.Sort(rows)
			require.Empty(t, result{rows: rows}.diff(result{rows: want}), "%s: %s", way, query)
		}
	}
	h.compareFailure(t, remote)
	h.compareCachedResponses(t)
}

// explain returns the requests of a query.
func (h *history) explain(t *testing.T, query string) (list []request) {
	h.apply(t, oneOf(h.random, h.lowered(h.local), settings{on: h.local}))
	explained := h.local.run(t, sqlgen.Statement{Query: "EXPLAIN FORMAT='dag' " + query})
	require.NoError(t, explained.err)
	for _, text := range explained.rows {
		doc, err := dagjson.Unmarshal([]byte(text))
		require.NoError(t, err)
		require.NoError(t, doc.Runnable())
		list = append(list, request{doc, h.now(t)})
	}
	return list
}

// compareFailure expects the error of a query from its requests, whether they are streamed or not.
func (h *history) compareFailure(t *testing.T, remote *kvclient.Client) {
	query := "SELECT id FROM " + h.table + " USE INDEX () WHERE id * 1000000000000000000 <> 1"
	h.apply(t, h.plain())
	want := h.local.run(t, sqlgen.Statement{Query: query}).code()
	for _, client := range []*kvclient.Client{h.cluster.Client, remote} {
		var got uint16
		for _, r := range h.explain(t, query) {
			for _, err := range client.Snapshot(r.ts).Select(t.Context(), r.DAG, r.ranges()...) {
				if err != nil {
					failure := new(value.Error)
					require.ErrorAs(t, err, &failure)
					got = failure.Code
				}
			}
		}
		require.Equal(t, want, got, query)
	}
}

// compareCachedResponses asks whether earlier responses are still valid, as TiDB does. One that is must have the current rows.
func (h *history) compareCachedResponses(t *testing.T) {
	client, r := h.cluster.Client, h.explain(t, "SELECT * FROM "+h.table+" USE INDEX () WHERE id % 13 < 2")[0]
	tasks := r.regions(t, client)
	cache := make([]*copb.Response, len(tasks))
	for round := range 3 {
		for i, task := range tasks {
			req := r.encode(t)
			if req.IsCacheEnabled = true; cache[i].GetCanBeCached() {
				req.CacheIfMatchVersion = cache[i].CacheLastVersion
			}
			if resp := send(t, client, r.ts, task, req); !resp.IsCacheHit {
				cache[i] = resp
			}
			require.Equal(t, r.decode(t, send(t, client, r.ts, task, r.encode(t)).Data), r.decode(t, cache[i].Data))
		}
		if round == 0 { // the next round does not see this change, so its responses must not outlive it
			h.exec(t, "DELETE FROM "+h.table+" WHERE id % 13 = 0 ORDER BY id LIMIT 1")
		} else {
			r.ts = h.now(t)
		}
	}
}

// request is a DAG request at a timestamp.
type request struct {
	*dagjson.Document
	ts uint64
}

func (r request) fields(t *testing.T) []*tipb.FieldType {
	fields, err := coprocessor.Fields(r.DAG)
	require.NoError(t, err)
	return fields
}

func (r request) ranges() (ranges []kvclient.KeyRange) {
	for _, kr := range r.Ranges {
		ranges = append(ranges, kvclient.KeyRange(kr))
	}
	return ranges
}

// semiJoin returns a request for those rows whose first column is among the first column of a leaf.
func (r request) semiJoin(leaf *tipb.Executor) request {
	doc, plan := *r.Document, *r.DAG
	last, join := *plan.Executors[len(plan.Executors)-1], uint32(len(plan.Executors)+1)
	id := &tipb.FieldType{Tp: column.TypeLong}
	key := []*tipb.Expr{{Tp: tipb.ExprType_ColumnRef, Val: memcmp.AppendInt64(nil, 0), FieldType: id}}
	last.ParentIdx, plan.Flags = &join, plan.Flags|executor.FlagWholePlans
	plan.Executors = append(slices.Clone(plan.Executors[:len(plan.Executors)-1]), &last, leaf, &tipb.Executor{
		Tp:   tipb.ExecType_TypeJoin,
		Join: &tipb.Join{JoinType: tipb.JoinType_TypeSemiJoin, InnerIdx: 1, LeftJoinKeys: key, RightJoinKeys: key},
	})
	doc.DAG = &plan
	return request{&doc, r.ts}
}

// receiver returns a leaf that carries the rows of the request.
func (r request) receiver(t *testing.T, client *kvclient.Client) *tipb.Executor {
	plan := *r.DAG
	plan.EncodeType, plan.OutputOffsets = tipb.EncodeType_TypeChunk, plan.OutputOffsets[:1]
	rows := &tipb.ExchangeReceiver{FieldTypes: r.fields(t)[:1]}
	for c, err := range client.Snapshot(r.ts).SelectChunks(t.Context(), &plan, r.ranges()...) {
		require.NoError(t, err)
		rows.EncodedTaskMeta = append(rows.EncodedTaskMeta, c.Data)
	}
	return &tipb.Executor{Tp: tipb.ExecType_TypeExchangeReceiver, ExchangeReceiver: rows}
}

// open returns the rows of one response for each region, or of a stream if the client is in another process.
func (r request) open(t *testing.T, client *kvclient.Client, encoding tipb.EncodeType) []string {
	r.DAG.EncodeType = encoding
	op, err := directplan.OpenDocument(t.Context(), client, r.ts, r.Document, r.fields(t), new(expr.Warnings))
	require.NoError(t, err)
	return drain(t, op)
}

func drain(t *testing.T, op executor.Operator) (rows []string) {
	defer func() { require.NoError(t, op.Close()) }()
	for {
		b, err := op.Next(t.Context())
		if errors.Is(err, io.EOF) {
			return rows
		}
		require.NoError(t, err)
		rows = appendRows(rows, b, op.Fields())
	}
}

// appendRows formats rows like a result.
func appendRows(rows []string, b column.Batch, fields []*tipb.FieldType) []string {
	for i := range b.Len() {
		line := make([]string, len(fields))
		for col, ft := range fields {
			line[col] = "NULL"
			if d := datum.FromColumn(b.Cols[col], b.Row(i), ft); !d.IsNull() {
				line[col] = string(d.AppendText(nil, ft))
			}
		}
		rows = append(rows, strings.Join(line, "|"))
	}
	return rows
}

// regions returns the request's part of each region.
func (r request) regions(t *testing.T, client *kvclient.Client) []kvclient.Task {
	tasks, err := client.Tasks(t.Context(), client.NewBackoff(), r.ranges())
	require.NoError(t, err)
	return tasks
}

// send sends a request to a region that does not change meanwhile.
func send(t *testing.T, client *kvclient.Client, ts uint64, task kvclient.Task, req *copb.Request) *copb.Response {
	call := func(ctx context.Context, store kvclient.Store, req *copb.Request) (*copb.Response, bool, error) {
		resp, err := store.Coprocessor(ctx, req)
		return resp, false, err
	}
	for snapshot, backoff := client.Snapshot(ts), client.NewBackoff(); ; {
		resp, rest, err := snapshot.Query(t.Context(), backoff, task, req, call)
		require.NoError(t, err)
		if len(rest) == 0 { // otherwise it has resolved a lock
			return resp
		}
	}
}

func (r request) encode(t *testing.T) *copb.Request {
	r.DAG.EncodeType = tipb.EncodeType_TypeDefault
	data, err := r.DAG.Marshal()
	require.NoError(t, err)
	return &copb.Request{Tp: dag.RequestSelect, Data: data}
}

func (r request) decode(t *testing.T, data []byte) (rows []string) {
	var resp tipb.SelectResponse
	require.NoError(t, resp.Unmarshal(data))
	require.Nil(t, resp.Error)
	fields := r.fields(t)
	for _, c := range resp.Chunks {
		b, err := chunk.DecodeDefault(c.RowsData, fields)
		require.NoError(t, err)
		rows = appendRows(rows, b, fields)
	}
	return rows
}

// pages continues after the range of each response, as TiDB does.
func (r request) pages(t *testing.T, client *kvclient.Client, size uint64) (rows []string) {
	for _, task := range r.regions(t, client) {
		for len(task.Ranges) > 0 {
			req := r.encode(t)
			req.PagingSize = size
			resp := send(t, client, r.ts, task, req)
			if rows = append(rows, r.decode(t, resp.Data)...); resp.Range == nil {
				break
			}
			var rest []kvclient.KeyRange
			for _, kr := range task.Ranges {
				if kvclient.IsDescending(r.DAG) {
					kr.End = []byte(min(string(kr.End), string(resp.Range.Start)))
				} else {
					kr.Start = []byte(max(string(kr.Start), string(resp.Range.End)))
				}
				if string(kr.Start) < string(kr.End) {
					rest = append(rest, kr)
				}
			}
			task.Ranges = rest
		}
	}
	return rows
}

// tasks reads all regions with one request.
func (r request) tasks(t *testing.T, client *kvclient.Client) []string {
	regions, req := r.regions(t, client), r.encode(t)
	for i, task := range regions[1:] {
		other := &copb.StoreBatchTask{
			TaskId: uint64(i), RegionId: task.Region.Meta.Id, RegionEpoch: task.Region.Meta.RegionEpoch, Peer: task.Region.Leader,
		}
		for _, kr := range task.Ranges {
			other.Ranges = append(other.Ranges, &copb.KeyRange{Start: kr.Start, End: kr.End})
		}
		req.Tasks = append(req.Tasks, other)
	}
	resp := send(t, client, r.ts, regions[0], req)
	rows := r.decode(t, resp.Data)
	for _, other := range resp.BatchResponses {
		require.Nil(t, other.RegionError)
		require.Nil(t, other.Locked)
		rows = append(rows, r.decode(t, other.Data)...)
	}
	return rows
}

// compareSummaries compares the changes, the checksum and the statistics that the store computes with those of the table's pairs.
func (h *history) compareSummaries(t *testing.T) {
	h.compareChanges(t, func() {
		h.change(t)
		h.deleteEvery(t, 17)
	})
	h.compareChecksum(t)
	h.compareSample(t, 0)
}

// compareChanges replays the changes that the store reports.
func (h *history) compareChanges(t *testing.T, change func()) {
	from, ranges := h.now(t), h.ranges(t)
	read, delivered := h.cluster.Client.Changes, ranges
	if h.random.IntN(2) == 0 {
		isIndex := func(r kvclient.KeyRange) bool { return !isRecordRange(r) }
		read, delivered = h.cluster.Client.RowChangesIn, slices.DeleteFunc(slices.Clone(ranges), isIndex)
	}
	replayed := h.read(t, from, delivered...)
	change()
	to := h.now(t)
	var changes []*cdcpb.Event_Row
	require.NoError(t, read(t.Context(), ranges, from, to, func(rows []*cdcpb.Event_Row) error {
		changes = append(changes, rows...)
		return nil
	}))
	slices.SortStableFunc(changes, func(a, b *cdcpb.Event_Row) int { return cmp.Compare(a.CommitTs, b.CommitTs) })
	for _, c := range changes {
		require.Equal(t, string(replayed[string(c.Key)]), string(c.OldValue))
		if replayed[string(c.Key)] = c.Value; c.OpType == cdcpb.Event_Row_DELETE {
			delete(replayed, string(c.Key))
		}
	}
	require.Equal(t, h.read(t, to, delivered...), replayed)
}

func (h *history) compareChecksum(t *testing.T) {
	var sum uint64
	size, all, ecma := 0, h.read(t, h.now(t), h.ranges(t)...), crc64.MakeTable(crc64.ECMA)
	for key, data := range all {
		sum, size = sum^crc64.Checksum(append([]byte(key), data...), ecma), size+len(key)+len(data)
	}
	h.requireRows(t, []string{fmt.Sprintf("differential|%s|%d|%d|%d", h.table, sum, len(all), size)}, "ADMIN CHECKSUM TABLE "+h.table)
}

// compareSample analyzes the table, or the given share of it. Each row of the sample must be a row of the table.
func (h *history) compareSample(t *testing.T, share float64) {
	const sampleRows = 8
	table, client, ts := h.schema(t), h.cluster.Client, h.now(t)
	subject := table.AnalyzeSubject(nil)
	in := &tipb.AnalyzeReq{Tp: tipb.AnalyzeType_TypeFullSampling, ColReq: subject.Request(1)}
	in.ColReq.SampleSize, in.ColReq.SampleRate = sampleRows, &share
	data, err := in.Marshal()
	require.NoError(t, err)
	var count, nulls int64
	var ids []string
	for _, id := range table.PhysicalIDs() {
		tasks, err := client.Tasks(t.Context(), client.NewBackoff(), []kvclient.KeyRange{kvclient.TableRange(id)})
		require.NoError(t, err)
		for _, task := range tasks {
			var out tipb.AnalyzeColumnsResp
			require.NoError(t, out.Unmarshal(send(t, client, ts, task, &copb.Request{Tp: dag.RequestAnalyze, Data: data}).Data))
			c := out.RowCollector
			count, nulls = count+c.Count, nulls+c.NullCounts[1]
			require.Len(t, c.Samples, int(min(c.Count, sampleRows)))
			for _, sample := range c.Samples {
				d, _, err := datum.Decode(sample.Row[0])
				require.NoError(t, err)
				ids = append(ids, fmt.Sprint(d.Int64()))
			}
		}
	}
	var wantCount, wantNulls int64
	isSecond := func(c *schema.Column) bool { return c.ID == subject.Columns[1].ColumnId }
	second := table.Columns[slices.IndexFunc(table.Columns, isSecond)].Name
	_, err = fmt.Sscanf(h.rows(t, "SELECT COUNT(*), COUNT(*) - COUNT("+second+") FROM "+h.table)[0], "%d|%d", &wantCount, &wantNulls)
	require.NoError(t, err)
	tolerance := 0.0
	if share > 0 {
		tolerance = 0.1 * float64(wantCount)
	}
	require.InDelta(t, wantCount, count, tolerance)
	require.InDelta(t, wantNulls, nulls, tolerance)
	slices.Sort(ids)
	h.requireRows(t, ids, "SELECT id FROM "+h.table+" WHERE id IN (NULL, "+strings.Join(ids, ", ")+")")
}
