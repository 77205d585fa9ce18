package planner

import (
	"context"
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/tpch"
)

func benchmarkPlan(b *testing.B, w *world, sql string) {
	stmt := w.parse(sql)
	b.ReportAllocs()
	for b.Loop() {
		_, err := Optimize(w.context(), stmt)
		require.NoError(b, err)
	}
}

func BenchmarkPlanPoint(b *testing.B) {
	w := newWorld(b)
	w.ddl("CREATE TABLE t (id BIGINT PRIMARY KEY, a INT, b VARCHAR(20), c VARCHAR(120), KEY ia (a))")
	benchmarkPlan(b, w, "SELECT c FROM t WHERE id = 42")
}

func BenchmarkOpenPoint(b *testing.B) {
	w := newWorld(b)
	w.ddl("CREATE TABLE t (id BIGINT PRIMARY KEY, a INT, b VARCHAR(20), c VARCHAR(120), KEY ia (a))")
	w.insert("t", "42|1|b|c")
	q, err := w.plan("SELECT c FROM t WHERE id = 42")
	require.NoError(b, err)
	b.ReportAllocs()
	for b.Loop() {
		op, err := q.Open(context.Background(), w)
		require.NoError(b, err)
		_, err = op.Next(context.Background())
		require.NoError(b, err)
		require.NoError(b, op.Close())
	}
}

func BenchmarkPlanTPCH(b *testing.B) {
	w := newTPCH(b)
	for _, q := range tpch.Queries() {
		b.Run(q.Name, func(b *testing.B) { benchmarkPlan(b, w, q.Text) })
	}
}

// BenchmarkRecursiveCTE runs 50,000 rounds of one row each.
func BenchmarkRecursiveCTE(b *testing.B) {
	const rounds = 50_000
	w := newWorld(b)
	w.vars["cte_max_recursion_depth"] = strconv.Itoa(rounds)
	w.ddl("CREATE TABLE chain (id INT PRIMARY KEY, parent INT)")
	rows := make([]string, rounds)
	for i := range rows {
		rows[i] = fmt.Sprintf("%d|%d", i+1, i)
	}
	w.insert("chain", rows...)
	for _, c := range []struct{ name, columns, query string }{
		{"counter", "n", "SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < 50000"},
		{"calendar", "n, day, label",
			"SELECT 1, DATE '2000-01-01', 'a' UNION ALL SELECT n + 1, day + INTERVAL 1 DAY, CONCAT('b', n) FROM r WHERE n < 50000"},
		{"join", "n", "SELECT 1 UNION ALL SELECT id FROM r JOIN chain ON parent = n"},
	} {
		b.Run(c.name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				got, err := w.query("WITH RECURSIVE r(" + c.columns + ") AS (" + c.query + ") SELECT COUNT(*) FROM r")
				require.NoError(b, err)
				require.Equal(b, []string{strconv.Itoa(rounds)}, got)
			}
		})
	}
}
