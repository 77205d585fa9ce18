package session_test

import (
	"context"
	"database/sql"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// benchTable makes a table of n rows.
func benchTable(b *testing.B, n int) *sql.Conn {
	db, err := sql.Open("mysql", fmt.Sprintf("root@tcp(%s)/test", serverOf(b).Addr()))
	require.NoError(b, err)
	ctx := context.Background()
	conn, err := db.Conn(ctx)
	require.NoError(b, err)
	b.Cleanup(func() {
		conn.Close()
		db.Close()
	})
	for _, text := range []string{"drop table if exists bench", "create table bench (id int primary key, k int, c char(120), key (k))"} {
		_, err = conn.ExecContext(ctx, text)
		require.NoError(b, err)
	}
	const each = 1000
	for from := 0; from < n; from += each {
		rows := make([]string, each)
		for i := range rows {
			rows[i] = fmt.Sprintf("(%d,%d,'%0100d')", from+i, i, from+i)
		}
		_, err = conn.ExecContext(ctx, "insert into bench values "+strings.Join(rows, ","))
		require.NoError(b, err)
	}
	return conn
}

func BenchmarkPointSelect(b *testing.B) {
	startCluster(b)
	conn := benchTable(b, 10_000)
	ctx := context.Background()
	st, err := conn.PrepareContext(ctx, "select c from bench where id = ?")
	require.NoError(b, err)
	var c string
	i := 0
	for b.Loop() {
		require.NoError(b, st.QueryRowContext(ctx, i%10_000).Scan(&c))
		i++
	}
}

func BenchmarkUpdateByKey(b *testing.B) {
	startCluster(b)
	conn := benchTable(b, 1000)
	ctx := context.Background()
	st, err := conn.PrepareContext(ctx, "update bench set k = k + 1 where id = ?")
	require.NoError(b, err)
	i := 0
	for b.Loop() {
		_, err := st.ExecContext(ctx, i%1000)
		require.NoError(b, err)
		i++
	}
}

// BenchmarkLockByUniqueKey locks a row that a unique key finds, in a transaction of its own.
func BenchmarkLockByUniqueKey(b *testing.B) {
	startCluster(b)
	conn := benchTable(b, 1000)
	ctx := context.Background()
	_, err := conn.ExecContext(ctx, "alter table bench add unique key (c)")
	require.NoError(b, err)
	st, err := conn.PrepareContext(ctx, "select id, k from bench where c = ? for update")
	require.NoError(b, err)
	i := 0
	for b.Loop() {
		_, err := conn.ExecContext(ctx, "begin")
		require.NoError(b, err)
		var id, k int
		require.NoError(b, st.QueryRowContext(ctx, fmt.Sprintf("%0100d", i%1000)).Scan(&id, &k))
		require.Equal(b, i%1000, id)
		_, err = conn.ExecContext(ctx, "rollback")
		require.NoError(b, err)
		i++
	}
}

// BenchmarkSelectAll streams a table to the client.
func BenchmarkSelectAll(b *testing.B) {
	startCluster(b)
	const n = 50_000
	conn := benchTable(b, n)
	ctx := context.Background()
	for b.Loop() {
		rows, err := conn.QueryContext(ctx, "select * from bench")
		require.NoError(b, err)
		count := 0
		for rows.Next() {
			count++
		}
		require.NoError(b, rows.Err())
		require.Equal(b, n, count)
	}
	b.SetBytes(n * 130)
}

// BenchmarkUpsert runs an INSERT with computed values, and an UPDATE with computed assignments, in one transaction: without the cost of commits.
func BenchmarkUpsert(b *testing.B) {
	startCluster(b)
	conn := benchTable(b, 1000)
	ctx := context.Background()
	insert, err := conn.PrepareContext(ctx, "insert into bench values (?, ? + 1, concat(?, now())) on duplicate key update k = k + values(k), c = concat(left(c, 50), ?)")
	require.NoError(b, err)
	update, err := conn.PrepareContext(ctx, "update bench set k = greatest(k, ?) % 1000, c = concat(left(c, 50), ?) where id = ?")
	require.NoError(b, err)
	_, err = conn.ExecContext(ctx, "begin")
	require.NoError(b, err)
	i := 0
	for b.Loop() {
		_, err := insert.ExecContext(ctx, i%1000, i, "x", "y")
		require.NoError(b, err)
		_, err = update.ExecContext(ctx, i, "z", i%1000)
		require.NoError(b, err)
		i++
	}
	_, err = conn.ExecContext(ctx, "rollback")
	require.NoError(b, err)
}

// BenchmarkUpdateAll changes all rows of a table, in transactions that are rolled back.
func BenchmarkUpdateAll(b *testing.B) {
	startCluster(b)
	conn := benchTable(b, 10_000)
	ctx := context.Background()
	for b.Loop() {
		for _, text := range []string{"begin", "update bench set k = k * 2 + 1, c = concat(left(c, 50), id)", "rollback"} {
			_, err := conn.ExecContext(ctx, text)
			require.NoError(b, err)
		}
	}
}

// BenchmarkPointSelectIn reads five records by their keys.
func BenchmarkPointSelectIn(b *testing.B) {
	startCluster(b)
	conn := benchTable(b, 1000)
	ctx := context.Background()
	st, err := conn.PrepareContext(ctx, "select id, c from bench where id in (?, ?, ?, ?, ?)")
	require.NoError(b, err)
	i := 0
	for b.Loop() {
		rows, err := st.QueryContext(ctx, i%100, 200, 300, 400, 500)
		require.NoError(b, err)
		n := 0
		for rows.Next() {
			n++
		}
		require.NoError(b, rows.Err())
		require.Equal(b, 5, n)
		i++
	}
}

// BenchmarkByKeyInTransaction has one transaction lock, change and delete records by their keys, and add children to others: without the cost of commits.
func BenchmarkByKeyInTransaction(b *testing.B) {
	startCluster(b)
	conn := benchTable(b, 1000)
	ctx := context.Background()
	_, err := conn.ExecContext(ctx, "create table if not exists benchchild (id int primary key, parent int, foreign key (parent) references bench (id))")
	require.NoError(b, err)
	defer func() {
		_, err := conn.ExecContext(ctx, "drop table benchchild")
		require.NoError(b, err)
	}()
	for _, c := range []struct{ name, text string }{
		{"lock", "select c from bench where id = ? for update"},
		{"update", "update bench set k = k + 1 where id = ?"},
		{"delete", "delete from bench where id = ? and id > 1000000"},
		{"child", "replace into benchchild values (?, 7)"},
	} {
		b.Run(c.name, func(b *testing.B) {
			st, err := conn.PrepareContext(ctx, c.text)
			require.NoError(b, err)
			_, err = conn.ExecContext(ctx, "begin")
			require.NoError(b, err)
			i := 0
			for b.Loop() {
				if c.name == "lock" {
					var text string
					require.NoError(b, st.QueryRowContext(ctx, i%1000).Scan(&text))
				} else {
					_, err = st.ExecContext(ctx, i%1000)
					require.NoError(b, err)
				}
				i++
			}
			_, err = conn.ExecContext(ctx, "rollback")
			require.NoError(b, err)
		})
	}
}

// BenchmarkHotUpserts has eight transactions at a time insert or change the same rows, which two unique keys find.
func BenchmarkHotUpserts(b *testing.B) {
	startCluster(b)
	benchTable(b, 0)
	db, err := sql.Open("mysql", fmt.Sprintf("root@tcp(%s)/test", serverOf(b).Addr()))
	require.NoError(b, err)
	defer db.Close()
	ctx := context.Background()
	_, err = db.ExecContext(ctx, "alter table bench add unique key (c)")
	require.NoError(b, err)
	b.SetParallelism(4)
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			tx, err := db.BeginTx(ctx, nil)
			require.NoError(b, err)
			_, err = tx.ExecContext(ctx, "insert into bench values (1, 1, 'a'), (2, 1, 'b') on duplicate key update k = k + 1")
			require.NoError(b, err)
			require.NoError(b, tx.Commit())
		}
	})
}
