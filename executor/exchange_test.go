package executor

import (
	"context"
	"errors"
	"io"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// partitionsOf partitions a table by its first column and returns the partition of each row.
func partitionsOf(t *testing.T, in table, hashed *tipb.FieldType, n int) map[string]int {
	t.Helper()
	out := map[string]int{}
	sender := &tipb.ExchangeSender{PartitionKeys: exprs(col(0, in.fields[0])), Types: types(hashed)}
	p, err := NewHashPartitioner(sender, in.fields, n, testEnv(), func(partition int, b Batch) error {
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
