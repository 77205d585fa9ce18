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

// TestPlanCacheWithVaryingExecutors checks that requests which differ only in such executors share a plan, but have their own.
func TestPlanCacheWithVaryingExecutors(t *testing.T) {
	var c planCache
	get := func(table int64, above *tipb.Executor) dagPlan {
		list := []*tipb.Executor{{TblScan: &tipb.TableScan{TableId: table}}, above}
		data, err := (&tipb.DAGRequest{Executors: list, Flags: executor.FlagRepeated}).Marshal()
		require.NoError(t, err)
		p, err := c.get(&coprocessor.Request{Tp: dag.RequestSelect, Data: data})
		require.NoError(t, err)
		return p
	}
	limit := func(id string, n uint64) *tipb.Executor {
		return &tipb.Executor{Tp: tipb.ExecType_TypeLimit, ExecutorId: &id, Limit: &tipb.Limit{Limit: n}}
	}
	first, second := get(1, limit(executor.VaryingID, 1)), get(1, limit(executor.VaryingID, 200))
	require.Same(t, first.pool, second.pool)
	require.Same(t, first.root.Limit.Child, second.root.Limit.Child)
	require.Equal(t, []uint64{1, 200}, []uint64{first.root.Limit.Limit, second.root.Limit.Limit})

	require.NotSame(t, first.pool, get(2, limit(executor.VaryingID, 1)).pool, "another table")
	require.NotSame(t, first.pool, get(1, limit("fixed", 1)).pool, "no varying executor")
	selection := &tipb.Executor{Tp: tipb.ExecType_TypeSelection, ExecutorId: new(executor.VaryingID), Selection: &tipb.Selection{}}
	require.NotSame(t, first.pool, get(1, selection).pool, "another kind of executor")
	require.EqualValues(t, 3, get(1, limit(executor.VaryingID, 3)).root.Limit.Limit)
}

// FuzzPlanCache checks that the cache gives each request the DAG that it has sent, whatever another has left there.
func FuzzPlanCache(f *testing.F) {
	encode := func(n uint64) []byte {
		limit := &tipb.Executor{Tp: tipb.ExecType_TypeLimit, ExecutorId: new(executor.VaryingID), Limit: &tipb.Limit{Limit: n}}
		list := []*tipb.Executor{{TblScan: &tipb.TableScan{TableId: 1}}, limit}
		data, err := (&tipb.DAGRequest{Executors: list, Flags: executor.FlagRepeated}).Marshal()
		require.NoError(f, err)
		return data
	}
	key, _ := cacheKey(encode(1))
	f.Add(encode(1), encode(2))
	f.Add(encode(1), key)
	f.Fuzz(func(t *testing.T, first, second []byte) {
		var c planCache
		for _, data := range [][]byte{first, second} {
			if p, err := c.get(&coprocessor.Request{Tp: dag.RequestSelect, Data: data}); err == nil {
				want, err := DecodeDAG(data)
				require.NoError(t, err)
				require.Equal(t, want.String(), p.dag.String())
			}
		}
	})
}
