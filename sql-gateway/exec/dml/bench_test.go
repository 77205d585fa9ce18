package dml

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/exec/dml/dmltest"
)

func BenchmarkInsertLineitem(b *testing.B) {
	for _, rows := range []int{1, 1000} {
		b.Run(fmt.Sprint(rows), func(b *testing.B) { benchmarkInsert(b, rows) })
	}
}

func BenchmarkInsertBulk(b *testing.B) {
	const rows = 1000
	w := newFixture(b)
	w.Create(dmltest.Lineitem)
	list := strings.TrimSuffix(strings.ReplaceAll(dmltest.Lineitems(",", "'", rows), "\n", "),("), ",(")
	for b.Loop() {
		stmt, ok := cutAndParse(b, "INSERT INTO lineitem VALUES ("+list, 0)
		require.True(b, ok)
		_, err := InsertBulk(context.Background(), w.env(context.Background()), stmt)
		require.NoError(b, err)
	}
	b.ReportMetric(float64(rows*b.N)/b.Elapsed().Seconds(), "rows/s")
}

func benchmarkInsert(b *testing.B, rows int) {
	w := newFixture(b)
	w.Create(dmltest.Lineitem)
	list := strings.TrimSuffix(strings.ReplaceAll(dmltest.Lineitems(",", "'", rows), "\n", "),("), ",(")
	stmt := dmltest.Parse(b, "INSERT INTO lineitem VALUES ("+list).(*ast.InsertStmt)
	for b.Loop() {
		_, err := Insert(context.Background(), w.env(context.Background()), stmt, nil)
		require.NoError(b, err)
	}
	b.ReportMetric(float64(rows*b.N)/b.Elapsed().Seconds(), "rows/s")
}
