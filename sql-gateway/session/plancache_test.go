package session_test

import (
	"context"
	"database/sql"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// cacheSteps is a script that runs once with the plan cache and once without. A string that begins with | prepares a statement, and
// each slice that follows it holds the parameters of one execution.
var cacheSteps = []any{
	"CREATE TABLE pc (id BIGINT PRIMARY KEY, k INT, c VARCHAR(20), d DECIMAL(8,2), u INT UNIQUE, KEY (k))",
	"INSERT INTO pc VALUES (1, 10, 'a', 1.5, 1), (2, 20, 'b', 2.5, 2), (3, 20, 'c', 3.5, 3), " +
		"(4, NULL, NULL, NULL, NULL), (500, 7, 'B', 0, 500)",
	"|SELECT c FROM pc WHERE id = ?",
	[]any{1}, []any{2}, []any{"3"}, []any{nil}, []any{"x"}, []any{4.0}, []any{uint64(1 << 63)}, []any{500},
	"|SELECT * FROM pc WHERE k = ? AND id < ? ORDER BY id",
	[]any{20, 100}, []any{10, 2}, []any{nil, 5}, []any{"20", "100"}, []any{20, 3},
	"|SELECT c, COUNT(*) FROM pc WHERE id BETWEEN ? AND ? GROUP BY c ORDER BY c",
	[]any{1, 3}, []any{3, 1}, []any{0, 1000}, []any{-5, "2"},
	"|SELECT id FROM pc WHERE d > ? ORDER BY id", []any{"1.5"}, []any{2}, []any{"1.505"}, []any{1.5}, []any{1e300},
	// The plans depend on these values, and each arrives at the same place of the connection's buffer.
	"|SELECT id FROM pc WHERE d = ?", []any{"1.50"}, []any{"2.50"}, []any{"0.00"},
	"|SELECT id FROM pc WHERE c LIKE ?", []any{"a%"}, []any{"c%"},
	"|SELECT id FROM pc WHERE c = ? ORDER BY id", []any{"b"}, []any{"B"}, []any{"b "}, []any{1},
	"|SELECT id FROM pc WHERE k IN (SELECT k FROM pc WHERE id = ?) AND id <> ? ORDER BY id", []any{1, 2}, []any{2, 2}, []any{4, 1},
	"|SELECT id FROM pc WHERE id = (SELECT MAX(id) FROM pc WHERE k = ?)", []any{10}, []any{20}, []any{30},
	"|SELECT COUNT(*), MAX(c) FROM pc", []any{},
	"|UPDATE pc SET k = k + ?, c = ? WHERE id = ?", []any{1, "z", 1}, []any{100, nil, 2}, []any{2, "y", "1"}, []any{1, "w", 99},
	"|UPDATE pc SET u = ? WHERE u = ?", []any{10, 1}, []any{3, 10}, []any{11, 10},
	"|DELETE FROM pc WHERE id = ?", []any{3}, []any{3}, []any{"4"},
	"|SELECT * FROM pc WHERE id IN (?, ?, ?) ORDER BY id", []any{1, 2, 500}, []any{1, 1, nil},
	"ALTER TABLE pc ADD COLUMN extra INT DEFAULT 5",
	"|SELECT * FROM pc WHERE id = ?", []any{1}, []any{2},
	"again", // repeats all previous executions of prepared statements
	"ALTER TABLE pc DROP INDEX k",
	"again",
	"SET sql_mode = 'ANSI,NO_UNSIGNED_SUBTRACTION'",
	"again",
	"SET collation_connection = 'utf8mb4_general_ci'",
	"again",
	"SET time_zone = '+05:00'",
	"DROP TABLE pc",
	"again",
	"CREATE TABLE pc (id VARCHAR(10) PRIMARY KEY, k INT, c INT, d INT, u INT)",
	"INSERT INTO pc VALUES ('1', 10, 1, 1, 1), ('01', 20, 2, 2, 2)",
	"again",
}

type preparedStep struct {
	stmt   *sql.Stmt
	query  bool
	values [][]any
}

// cacheRun runs cacheSteps with the prepared plan cache set to cache. It returns the results and the number of cache hits.
func cacheRun(t *testing.T, db *sql.DB, cache string) (out []string, hits int) {
	ctx := context.Background()
	conn, err := db.Conn(ctx)
	require.NoError(t, err)
	defer conn.Close()
	exec := func(text string) { sqltest.Exec(t, conn, text) }
	exec("SET tidb_enable_prepared_plan_cache = " + cache)
	var all []*preparedStep
	run := func(p *preparedStep, values []any) {
		out = append(out, runPrepared(p, values))
		hits += sqltest.Value[int](t, conn, "SELECT @@last_plan_from_cache")
	}
	for _, step := range cacheSteps {
		switch step := step.(type) {
		case []any:
			p := all[len(all)-1]
			p.values = append(p.values, step)
			run(p, step)
		case string:
			text, prepare := strings.CutPrefix(step, "|")
			switch {
			case prepare:
				stmt, err := conn.PrepareContext(ctx, text)
				require.NoError(t, err)
				all = append(all, &preparedStep{stmt: stmt, query: strings.HasPrefix(text, "SELECT")})
			case text == "again":
				for _, p := range all {
					for _, v := range p.values {
						run(p, v)
					}
				}
			default:
				exec(text)
			}
		}
	}
	return out, hits
}

func runPrepared(p *preparedStep, values []any) string {
	if !p.query {
		res, err := p.stmt.Exec(values...)
		if err != nil {
			return err.Error()
		}
		n, _ := res.RowsAffected()
		return fmt.Sprint(n)
	}
	return formatResult(p.stmt.Query(values...))
}

func formatResult(rows *sql.Rows, err error) string {
	if err != nil {
		return err.Error()
	}
	r, err := sqltest.Read(rows, nil)
	out := fmt.Sprintln(r.Names)
	for _, row := range r.Rows {
		out += fmt.Sprintln(row)
	}
	return out + fmt.Sprint(err)
}

// A prepared statement returns the same results with and without the plan cache, for parameters of all types and after changes to
// the schema and the session.
func TestPlanCache(t *testing.T) {
	parallel(t)
	db := open(t, "")
	planned, none := cacheRun(t, db, "OFF")
	mustExec(t, db, "DROP TABLE pc")
	cached, hits := cacheRun(t, db, "ON")
	require.Equal(t, planned, cached)
	require.Zero(t, none)
	require.Greater(t, hits, len(cached)/3)
}

// withLiterals returns text with its parameter markers replaced by literals.
func withLiterals(text string, values []any) string {
	for _, v := range values {
		lit := fmt.Sprint(v)
		switch v := v.(type) {
		case nil:
			lit = "NULL"
		case string:
			lit = "'" + strings.ReplaceAll(v, "'", "''") + "'"
		}
		text = strings.Replace(text, "?", lit, 1)
	}
	return text
}

// textRun is like cacheRun for the non-prepared plan cache. It inlines the parameters as literals and runs each text three times,
// because a form is cached only when it recurs.
func textRun(t *testing.T, db *sql.DB, cache string) (out []string, hits int) {
	ctx := context.Background()
	conn, err := db.Conn(ctx)
	require.NoError(t, err)
	defer conn.Close()
	sqltest.Exec(t, conn, "SET tidb_enable_non_prepared_plan_cache = "+cache)
	var texts []string
	run := func(text string) {
		rows, err := conn.QueryContext(ctx, text)
		out = append(out, text+" -> "+formatResult(rows, err))
		hits += sqltest.Value[int](t, conn, "SELECT @@last_plan_from_cache")
	}
	last := ""
	for _, step := range cacheSteps {
		if values, ok := step.([]any); ok {
			text := withLiterals(last, values)
			texts = append(texts, text)
			run(text)
			run(text)
			run(text)
			continue
		}
		text, prepare := strings.CutPrefix(step.(string), "|")
		switch {
		case prepare:
			last = text
		case text == "again":
			for _, text := range texts {
				run(text)
			}
		default:
			sqltest.Exec(t, conn, text)
		}
	}
	return out, hits
}

// A text query returns the same results whether or not its literals are parameterized.
func TestTextPlanCache(t *testing.T) {
	parallel(t)
	db := open(t, "")
	planned, none := textRun(t, db, "OFF")
	mustExec(t, db, "DROP TABLE pc")
	cached, hits := textRun(t, db, "ON")
	require.Equal(t, planned, cached)
	require.Zero(t, none)
	require.Greater(t, hits, len(cached)/4)
}

// Sessions that execute the same statements concurrently share pooled syntax trees and expressions without interfering.
func TestSharedStatements(t *testing.T) {
	parallel(t)
	ctx := context.Background()
	db := open(t, "")
	sqltest.Exec(t, db, "CREATE TABLE t (id INT PRIMARY KEY, n INT, s VARCHAR(2000))")
	const sessions, each = 6, 40
	var all errgroup.Group
	for i := range sessions {
		all.Go(func() error {
			conn, err := db.Conn(ctx)
			if err != nil {
				return err
			}
			defer conn.Close()
			insert, err := conn.PrepareContext(ctx,
				"INSERT INTO t VALUES (?, ? + 1, CONCAT('a', ?)) ON DUPLICATE KEY UPDATE n = n + VALUES(n), s = CONCAT(s, ?)")
			if err != nil {
				return err
			}
			update, err := conn.PrepareContext(ctx, "UPDATE t SET s = CONCAT(s, ?), n = GREATEST(n, ?) WHERE id = ?")
			if err != nil {
				return err
			}
			for range each {
				if _, err := insert.ExecContext(ctx, 1, i, "b", "c"); err != nil {
					return err
				}
				if _, err := update.ExecContext(ctx, "d", 0, 1); err != nil {
					return err
				}
			}
			return nil
		})
	}
	require.NoError(t, all.Wait())
	var n, cs, ds int
	require.NoError(t, db.QueryRowContext(ctx, "SELECT n, CHAR_LENGTH(s) - CHAR_LENGTH(REPLACE(s, 'c', '')), "+
		"CHAR_LENGTH(s) - CHAR_LENGTH(REPLACE(s, 'd', '')) FROM t").Scan(&n, &cs, &ds))
	require.Equal(t, each*(sessions*(sessions+1)/2), n)
	require.Equal(t, sessions*each-1, cs)
	require.Equal(t, sessions*each, ds)
}

// A cached plan serves only sessions with the same values of the variables that the planner reads.
func TestCachedPlanDependsOnVariables(t *testing.T) {
	parallel(t)
	for _, change := range []string{
		"sql_mode = 'ONLY_FULL_GROUP_BY'", "collation_connection = 'utf8mb4_unicode_ci'", "default_week_format = 3",
		"optimizer_switch = 'use_invisible_indexes=on'", "tidb_opt_use_invisible_indexes = ON",
	} {
		d := newDDLTest(t)
		d.run(d.txn, "set @id = 1; prepare s from 'select a, week(b) from t where id = ?'; execute s using @id; execute s using @id")
		d.want("1", "select @@last_plan_from_cache")
		d.run(d.txn, "set "+change+"; execute s using @id")
		d.want("0", "select @@last_plan_from_cache /* "+change+" */")
	}
}
