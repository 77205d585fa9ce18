package coprocessor

import (
	"strings"
	"testing"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor"
)

// TestPlanCache checks that only repeated DAGs are shared, and that the cache stays within its size.
func TestPlanCache(t *testing.T) {
	var c planCache
	get := func(table int64, flags uint64) *tipb.DAGRequest {
		scan := &tipb.Executor{ExecutorId: new(strings.Repeat("x", 1000)), TblScan: &tipb.TableScan{TableId: table}}
		data, err := (&tipb.DAGRequest{Executors: []*tipb.Executor{scan}, Flags: flags}).Marshal()
		require.NoError(t, err)
		p, err := c.get(&coprocessor.Request{Tp: dag.RequestSelect, Data: data})
		require.NoError(t, err)
		require.Equal(t, table, p.dag.Executors[0].TblScan.TableId)
		return p.dag
	}
	single := get(1, 0)
	require.NotSame(t, single, get(1, 0))
	for table := range int64(2 * planCacheBytes / 1000) {
		first := get(table, executor.FlagRepeated)
		require.Same(t, first, get(table, executor.FlagRepeated))
	}
	require.LessOrEqual(t, len(c.plans), planCacheBytes/1000)
}
