package kvclient_test

import (
	"context"
	"testing"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/storage/kvclient"
)

// A cancelled Select must not look like an empty result, whether or not a task was started.
func TestCancelledSelectReportsError(t *testing.T) {
	client := openCluster(t, kvrpcpb.APIVersion_V1)
	ts, err := client.TS(t.Context())
	require.NoError(t, err)
	scan := &tipb.TableScan{TableId: 1, Columns: []*tipb.ColumnInfo{{ColumnId: 1, Tp: column.TypeLongLong, PkHandle: true}}}
	plan := &tipb.DAGRequest{Executors: []*tipb.Executor{{Tp: tipb.ExecType_TypeTableScan, TblScan: scan}}, OutputOffsets: []uint32{0}}
	run := func(ctx context.Context) (err error) {
		for _, err = range client.Snapshot(ts).Select(ctx, plan, kvclient.TableRange(1)) {
			break
		}
		return err
	}
	require.NoError(t, run(t.Context()))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for range 50 {
		require.Error(t, run(ctx))
	}
}
