package session_test

import (
	"context"
	"database/sql"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// A session that prepares the same text as another one reuses the description without planning, and still gets its own rows.
// Different table columns, a different SQL mode or a different user prevent the reuse.
func TestSharedDescription(t *testing.T) {
	parallel(t)
	ctx := context.Background()
	db := open(t, "")
	mustExec(t, db, "CREATE TABLE d (id BIGINT PRIMARY KEY, a INT)")
	mustExec(t, db, "INSERT INTO d VALUES (1, 10), (2, 20)")
	prepare := func(db *sql.DB, mode, text string) (*sql.Conn, *sql.Stmt, error) {
		conn, err := db.Conn(ctx)
		require.NoError(t, err)
		cleanup(t, func() { _ = conn.Close() })
		_, err = conn.ExecContext(ctx, "SET sql_mode = ?", mode)
		require.NoError(t, err)
		stmt, err := conn.PrepareContext(ctx, text)
		return conn, stmt, err
	}

	const text = `SELECT *, "a" FROM d WHERE id = ? LIMIT ?`
	_, one, err := prepare(db, "", text)
	require.NoError(t, err)
	shared := serverOf(t).gw.Descriptions(text)
	require.Len(t, shared, 1)
	conn, other, err := prepare(db, "", text)
	require.NoError(t, err)
	require.Equal(t, "[id a a]\n[{1 true} {10 true} {a true}]\n<nil>", formatResult(one.Query(1, 5)))
	// The tree is parsed later, but with the earlier mode.
	_, err = conn.ExecContext(ctx, "SET sql_mode = 'ANSI'")
	require.NoError(t, err)
	require.Equal(t, "[id a a]\n[{2 true} {20 true} {a true}]\n<nil>", formatResult(other.Query(2, 5)))
	require.Same(t, shared[0], serverOf(t).gw.Descriptions(text)[0], "the second session planned the statement")

	_, ansi, err := prepare(db, "ANSI", text)
	require.NoError(t, err)
	require.Equal(t, "[id a a]\n[{1 true} {10 true} {10 true}]\n<nil>", formatResult(ansi.Query(1, 5)))

	mustExec(t, db, "ALTER TABLE d ADD COLUMN b INT DEFAULT 7")
	_, later, err := prepare(db, "", text)
	require.NoError(t, err)
	require.Equal(t, "[id a b a]\n[{1 true} {10 true} {7 true} {a true}]\n<nil>", formatResult(later.Query(1, 5)))

	const change = "UPDATE d SET a = a + ? WHERE id = ?"
	for range 2 {
		_, stmt, err := prepare(db, "", change)
		require.NoError(t, err)
		_, err = stmt.Exec(1, 1)
		require.NoError(t, err)
	}
	require.Equal(t, "[a]\n[{12 true}]\n<nil>", formatResult(db.Query("SELECT a FROM d WHERE id = 1")))
	mustExec(t, db, "CREATE USER describer")
	mustExec(t, db, "GRANT SELECT ON db_testshareddescription.* TO describer")
	limited, err := sql.Open("mysql", fmt.Sprintf("describer@tcp(%s)/db_testshareddescription", serverOf(t).Addr()))
	require.NoError(t, err)
	cleanup(t, func() { require.NoError(t, limited.Close()) })
	_, _, err = prepare(limited, "", change)
	requireCode(t, 1142, err)
	_, _, err = prepare(limited, "", text)
	require.NoError(t, err)
}
