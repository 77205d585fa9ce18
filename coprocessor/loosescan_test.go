package coprocessor_test

import (
	"fmt"
	"testing"

	copb "github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/storage/storagetest"
)

// A Limit with PartitionBy opens no scanner for small groups, nor for its seeks. It sees the request's writes.
func TestGroupLimitKeepsItsScanner(t *testing.T) {
	const groups = 500
	entry := func(group, handle int64) []byte {
		key := memcmp.AppendInt64(append(tablekey.IndexPrefix(tableID, 1), datum.FlagInt), group)
		return memcmp.AppendInt64(append(key, datum.FlagInt), handle)
	}
	for _, c := range []struct {
		size int64
		desc bool
	}{{2, true}, {2, false}, {10, false}, {10, true}} {
		tb := newTable(t, 0)
		prewrite := &kvrpcpb.PrewriteRequest{Context: storagetest.Context(), PrimaryLock: entry(0, 0), StartVersion: 1}
		commit := &kvrpcpb.CommitRequest{Context: storagetest.Context(), StartVersion: 1, CommitVersion: 2}
		for i := range groups * c.size {
			key := entry(i/c.size, i%c.size)
			prewrite.Mutations = append(prewrite.Mutations, &kvrpcpb.Mutation{Op: kvrpcpb.Op_Put, Key: key, Value: []byte("0")})
			commit.Keys = append(commit.Keys, key)
		}
		_, err := tb.txn.Prewrite(t.Context(), prewrite)
		require.NoError(t, err)
		_, err = tb.txn.Commit(t.Context(), commit)
		require.NoError(t, err)

		plan := scan(c.desc, &tipb.Executor{
			Tp: tipb.ExecType_TypeLimit, Limit: &tipb.Limit{Limit: 1, PartitionBy: []*tipb.ByItem{{Expr: columnRef(0)}}},
		})
		columns := plan.Executors[0].TblScan.Columns
		plan.Executors[0] = &tipb.Executor{Tp: tipb.ExecType_TypeIndexScan, IdxScan: &tipb.IndexScan{
			TableId: tableID, IndexId: 1, Desc: c.desc, Columns: []*tipb.ColumnInfo{columns[1], columns[0]},
		}}
		plan.OutputOffsets = []uint32{0, 1}
		req, all := tb.request(plan), tablekey.IndexRange(tableID, 1)
		req.Ranges = []*copb.KeyRange{{Start: all.Start, End: all.End}}
		require.Less(t, testing.AllocsPerRun(1, func() { tb.handle(req) }), 2.0*groups, c)

		resp, rows := tb.handle(withWrites(req, dag.Write{Key: entry(7, 0)}, dag.Write{Key: entry(7, c.size-1)},
			dag.Write{Key: entry(7, 50), Value: []byte("0")}))
		var want []string
		for i := range int64(groups) {
			group, handle := i, int64(0)
			if c.desc {
				group, handle = groups-1-i, c.size-1
			}
			if group == 7 {
				if handle = 50; c.size > 2 && !c.desc {
					handle = 1
				}
			}
			want = append(want, fmt.Sprintf("%d %d", group, handle))
		}
		require.Equal(t, want, tb.rows(rows, intType, keyType), c)
		require.LessOrEqual(t, resp.ExecDetailsV2.ScanDetailV2.ProcessedVersions, uint64(6*groups), c)
	}
}
