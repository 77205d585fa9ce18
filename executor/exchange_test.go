package executor

import (
	"context"
	"errors"
	"io"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// partitionsOf partitions a table by the hash of its first column and returns the partition of each row.
func partitionsOf(t *testing.T, in table, hashed *tipb.FieldType, n int) map[string]int {
	t.Helper()
	sender := &tipb.ExchangeSender{PartitionKeys: exprs(col(0, in.fields[0])), Types: types(hashed)}
	sender.EncodedTaskMeta = make([][]byte, n)
	return partitionsBy(t, in, sender)
}

func partitionsBy(t *testing.T, in table, sender *tipb.ExchangeSender) map[string]int {
	t.Helper()
	out := map[string]int{}
	sender.AllFieldTypes = in.fields
	p, err := NewPartitioner(sender, testEnv(), func(partition int, b Batch) error {
		for i := range b.Rows {
			out[formatRow(b, i, in.fields)] = partition
		}
		return nil
	})
	require.NoError(t, err)
	source := newSource(t, in, shape{3, true})
	for {
		b, err := source.Next(context.Background())
		if errors.Is(err, io.EOF) {
			break
		}
		require.NoError(t, err)
		require.NoError(t, p.Add(b))
	}
	require.NoError(t, p.Flush())
	require.Len(t, out, len(in.rows))
	return out
}

// Keys that a join considers equal reach the same partition, whatever their types and collations.
func TestEqualKeysReachSamePartition(t *testing.T) {
	general := &tipb.FieldType{Tp: column.TypeVarchar, Flen: 9, Collate: -45}
	for _, c := range []struct{ left, right table }{
		{
			tbl(types(bigint), "1", "2", "3", "4", "5", "NULL"),
			tbl(types(decimalType(9, 2)), "1.00", "2.00", "3.00", "4.00", "5.00", "NULL"),
		},
		{tbl(types(general), "a", "b", "cd", "e", "f", "NULL"), tbl(types(general), "A", "B ", "CD", "é", "F", "NULL")},
	} {
		j := &tipb.Join{LeftJoinKeys: exprs(col(0, c.left.fields[0])), RightJoinKeys: exprs(col(0, c.right.fields[0]))}
		hashed, err := ExchangeTypes(j, c.left.fields, c.right.fields, testEnv())
		require.NoError(t, err)
		const n = 5
		left, right := partitionsOf(t, c.left, hashed[0], n), partitionsOf(t, c.right, hashed[0], n)
		used := map[int]bool{}
		for i, row := range c.left.rows {
			require.Equal(t, left[row], right[c.right.rows[i]], "%s and %s", row, c.right.rows[i])
			used[left[row]] = true
		}
		require.Greater(t, len(used), 1)
	}
}

// A bound is the first key of its range. Ranges with the same destination share a partition, and NULL is in the first.
func TestRangePartitions(t *testing.T) {
	sender := NewRangeSender(col(0, bigint), bigint, []int64{-1, 5, 9})
	sender.EncodedTaskMeta = [][]byte{{1}, {2}, {3}, {2}}
	got := partitionsBy(t, tbl(types(bigint), "NULL", "-2", "-1", "4", "5", "8", "9", "100"), sender)
	require.Equal(t, map[string]int{"NULL": 0, "-2": 0, "-1": 1, "4": 1, "5": 2, "8": 2, "9": 1, "100": 1}, got)

	for _, bounds := range [][]int64{{1, 2}, {1, 1, 2}, {3, 2, 1}} {
		bad := NewRangeSender(col(0, bigint), bigint, bounds)
		bad.EncodedTaskMeta, bad.AllFieldTypes = sender.EncodedTaskMeta, types(bigint)
		_, err := NewPartitioner(bad, testEnv(), nil)
		require.Error(t, err, bounds)
	}
}

// Full batches are passed on whole only if all their keys are in one range.
func TestRangePartitionsOfFullBatches(t *testing.T) {
	sender := NewRangeSender(col(0, bigint), bigint, []int64{2*column.BatchSize - 1})
	sender.EncodedTaskMeta, sender.AllFieldTypes = [][]byte{{1}, {2}}, types(bigint)
	var rows [2]int
	p, err := NewPartitioner(sender, testEnv(), func(partition int, b Batch) error {
		rows[partition] += b.Rows
		return nil
	})
	require.NoError(t, err)
	for batch := range 3 {
		keys := column.NewBuilder(bigint, 0)
		for i := range column.BatchSize {
			keys.AppendInt64(int64(batch*column.BatchSize + i))
		}
		require.NoError(t, p.Add(Batch{Cols: []arrow.Array{keys.Detach()}, Rows: column.BatchSize}))
	}
	require.NoError(t, p.Flush())
	require.Equal(t, [2]int{2*column.BatchSize - 1, column.BatchSize + 1}, rows)
}
