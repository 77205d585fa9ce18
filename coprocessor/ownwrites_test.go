package coprocessor_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	copb "github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/row"
)

func withWrites(req *copb.Request, writes ...dag.Write) *copb.Request {
	wrapped := *req
	wrapped.Tp, wrapped.Data = dag.RequestSelectWithWrites, dag.EncodeWithWrites(req.Data, writes)
	return &wrapped
}

// A scan returns the snapshot with the request's writes applied, over any ranges, in both directions, and in pages.
func TestScanWithWrites(t *testing.T) {
	const stored = 150
	tb := newTable(t, stored)
	var enc row.Encoder
	enc.AppendInt64(2, -1)
	enc.AppendBytes(3, []byte("own"))
	written, err := enc.Encode(nil)
	require.NoError(t, err)
	ids := rapid.Int64Range(-10, stored+10)

	rapid.Check(t, func(t *rapid.T) {
		bounds := rapid.SliceOfNDistinct(ids, 2, 12, rapid.ID).Draw(t, "bounds")
		slices.Sort(bounds)
		puts := rapid.MapOf(ids, rapid.Bool()).Draw(t, "puts")
		if rapid.Bool().Draw(t, "first range is a written point") {
			bounds[1], puts[bounds[0]] = bounds[0]+1, rapid.Bool().Draw(t, "put")
		}
		var ranges []*copb.KeyRange
		var want []string
		for i := 1; i < len(bounds); i += 2 {
			ranges = append(ranges, &copb.KeyRange{Start: key(bounds[i-1]), End: key(bounds[i])})
			for id := bounds[i-1]; id < bounds[i]; id++ {
				if put, ok := puts[id]; put {
					want = append(want, fmt.Sprintf("%d -1 own", id))
				} else if !ok && id >= 0 && id < stored {
					want = append(want, fmt.Sprintf("%d %d row %d", id, id*10, id))
				}
			}
		}
		desc := rapid.Bool().Draw(t, "desc")
		if desc {
			slices.Reverse(want)
		}
		req := tb.request(scan(desc))
		req.PagingSize = rapid.SampledFrom([]uint64{0, 1}).Draw(t, "page rows")
		req.MaxKeysRead = rapid.SampledFrom([]uint64{0, 0, 1, 7}).Draw(t, "page keys")
		var got []string
		for req.Ranges = ranges; len(req.Ranges) > 0; {
			var writes []dag.Write
			for _, id := range slices.Sorted(maps.Keys(puts)) {
				w := dag.Write{Key: key(id)}
				if puts[id] {
					w.Value = written
				}
				if slices.ContainsFunc(req.Ranges, func(kr *copb.KeyRange) bool {
					return string(kr.Start) <= string(w.Key) && string(w.Key) < string(kr.End)
				}) {
					writes = append(writes, w)
				}
			}
			resp, page := tb.handle(withWrites(req, writes...))
			got = append(got, tb.rows(page, keyType, intType, textType)...)
			req.Ranges = rangesAfterPage(req.Ranges, resp.Range, desc)
		}
		require.Equal(t, want, got)
	})
}

// rangesAfterPage returns what remains of ranges after a page. page is nil for the last one.
func rangesAfterPage(ranges []*copb.KeyRange, page *copb.KeyRange, desc bool) (rest []*copb.KeyRange) {
	if page == nil {
		return nil
	}
	for _, kr := range ranges {
		start, end := max(string(kr.Start), string(page.End)), string(kr.End)
		if desc {
			start, end = string(kr.Start), min(string(kr.End), string(page.Start))
		}
		if start < end {
			rest = append(rest, &copb.KeyRange{Start: []byte(start), End: []byte(end)})
		}
	}
	return rest
}

func TestResultsWithWritesAreNotCached(t *testing.T) {
	tb := newTable(t, 3)
	req := tb.request(scan(false))
	req.IsCacheEnabled = true
	resp, _ := tb.handle(req)
	require.True(t, resp.CanBeCached)

	req.CacheIfMatchVersion = resp.CacheLastVersion
	resp, rows := tb.handle(withWrites(req, dag.Write{Key: key(1)}))
	require.False(t, resp.CanBeCached)
	require.Equal(t, []string{"0 0 row 0", "2 20 row 2"}, tb.rows(rows, keyType, intType, textType))
}

func TestInvalidRequestsWithWrites(t *testing.T) {
	tb := newTable(t, 3)
	req := tb.request(scan(false))
	unwrapped := *req
	unwrapped.Tp = dag.RequestSelectWithWrites
	lookUp := scan(false)
	lookUp.Executors = []*tipb.Executor{
		{Tp: tipb.ExecType_TypeIndexScan, IdxScan: &tipb.IndexScan{}, ParentIdx: new(uint32)}, lookUp.Executors[0],
		{Tp: tipb.ExecType_TypeIndexLookUp, IndexLookup: &tipb.IndexLookUp{}},
	}
	*lookUp.Executors[0].ParentIdx = 2
	for want, req := range map[string]*copb.Request{
		"outside the request's key ranges": withWrites(req, dag.Write{Key: []byte("z")}),
		"out of order":                     withWrites(req, dag.Write{Key: key(2)}, dag.Write{Key: key(1)}),
		"malformed":                        &unwrapped,
		"IndexLookUp is not supported":     withWrites(tb.request(lookUp)),
	} {
		require.Contains(t, tb.cop.Handle(t.Context(), req).OtherError, want)
	}
}

// A scan of nothing but handles reads no values, and still sees points and the request's writes.
func TestScanOfHandlesReadsOnlyKeys(t *testing.T) {
	tb := newTable(t, 6)
	for _, desc := range []bool{false, true} {
		plan := scan(desc)
		plan.Executors[0].TblScan.Columns, plan.OutputOffsets = plan.Executors[0].TblScan.Columns[:1], []uint32{0}
		req := tb.request(plan)
		resp, _ := tb.handle(req)
		require.EqualValues(t, 6*len(key(0)), resp.ExecDetailsV2.ScanDetailV2.ProcessedVersionsSize)

		req.Ranges = []*copb.KeyRange{{Start: key(0), End: key(1)}, {Start: key(2), End: key(9)}}
		_, rows := tb.handle(withWrites(req, dag.Write{Key: key(3)}, dag.Write{Key: key(7), Value: []byte{0x80, 0, 0, 0, 0, 0}}))
		want := []string{"0", "2", "4", "5", "7"}
		if desc {
			slices.Reverse(want)
		}
		require.Equal(t, want, tb.rows(rows, keyType))
	}
}
