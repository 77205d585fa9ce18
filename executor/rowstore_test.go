package executor

import (
	"fmt"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/spill"
)

func smallEnv(limit int64) (*Env, *spill.MemFS) {
	fs := new(spill.MemFS)
	return &Env{Expr: new(expr.Context), Memory: NewMemory(limit), Spill: spill.NewDir(fs, "/spill", 0)}, fs
}

// Each reader of a store that has spilled gets all rows, even after Clear. The last one removes the file.
func TestRowStoreSpills(t *testing.T) {
	env, fs := smallEnv(64 << 10)
	types := []*tipb.FieldType{{Tp: column.TypeLongLong}}
	s := NewRowStore(types, env)
	for range 50 {
		b := column.NewBuilder(types[0], 0)
		for i := range int64(1000) {
			b.AppendInt64(i)
		}
		require.NoError(t, s.Append(Batch{Cols: []arrow.Array{b.Detach()}, Rows: 1000}))
	}
	require.NoError(t, s.Finish())
	readers := []RowReader{s.Reader(), s.Reader()}
	require.NoError(t, s.Clear())
	for i := range readers {
		require.Equal(t, 1, fs.Len())
		rows := 0
		require.NoError(t, EachBatch(t.Context(), &readers[i], func(b Batch) error { rows += b.Rows; return nil }))
		require.Equal(t, 50_000, rows)
		require.NoError(t, readers[i].Close())
	}
	require.Zero(t, fs.Len())
	require.Zero(t, env.Memory.Used())
}

// Keys that need many times the memory are new exactly once.
func TestSeenKeysSpill(t *testing.T) {
	env, fs := smallEnv(256 << 10)
	s := NewSeenKeys(env)
	for round := range 2 {
		for i := range 20_000 {
			isNew, err := s.Add(fmt.Append(nil, i))
			require.NoError(t, err)
			require.Equal(t, round == 0, isNew, i)
		}
	}
	require.Greater(t, fs.Len(), 1)
	require.NoError(t, s.Close())
	require.Zero(t, fs.Len())
	require.Zero(t, env.Memory.Used())
}

// Rows that a store has read ahead make the operators of the gateway spill, but leave them the whole limit.
func TestQueuedRowsFailNobody(t *testing.T) {
	process := NewMemory(1000)
	scan, query := process.Query(0), process.Query(0)
	require.True(t, scan.Queue(400, false))
	require.False(t, scan.Queue(400, false))
	require.False(t, scan.Queue(1600, true))
	require.EqualValues(t, 2000, process.Used())
	require.NoError(t, query.Grow(1000))
	require.True(t, query.Tight(1000))
	require.Error(t, query.Grow(1))
	scan.Dequeue(2000)
	require.EqualValues(t, 1000, process.Used())
	require.Error(t, query.Grow(1))
}
