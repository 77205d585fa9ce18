package distsql

import (
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor"
)

func TestStatsCountRowsBySource(t *testing.T) {
	task := func(rows, columns, deltas, skipped uint64) *tipb.SelectResponse {
		scan := &tipb.TiFlashScanContext{DmfileDataScannedRows: &columns, DmfileDataSkippedRows: &skipped, DeltaRows: &deltas}
		return &tipb.SelectResponse{ExecutionSummaries: []*tipb.ExecutorExecutionSummary{{
			NumProducedRows: &rows, DetailInfo: &tipb.ExecutorExecutionSummary_TiflashScanContext{TiflashScanContext: scan},
		}}}
	}
	var stats, joinedHere Stats
	stats.add(task(100, 90, 7, 1000), nil)
	stats.add(task(10, 64, 0, 0), nil) // ended early
	stats.add(task(20, 0, 0, 0), nil)
	want := []executor.Summary{{Rows: 130, FromColumns: 154, FromDeltas: 7, FromRows: 23, Skipped: 1000}}
	require.Equal(t, want, stats.Executors)
	joinedHere.addBelow(&stats, 1)
	require.Equal(t, want, joinedHere.Executors)
}
