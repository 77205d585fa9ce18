package session_test

import (
	"context"
	"database/sql"
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// checkMessages runs a CHECK TABLE statement and returns its messages as "type: text".
func checkMessages(t *testing.T, db *sql.DB, query string) (out []string) {
	for scan := range sqltest.Each(t, db, query) {
		var table, op, kind, text string
		scan(&table, &op, &kind, &text)
		out = append(out, kind+": "+text)
	}
	return out
}

// TestCheckTableFindsDamage deletes one index entry directly in the store. CHECK TABLE must report the index, and pass again after
// the index is rebuilt.
func TestCheckTableFindsDamage(t *testing.T) {
	parallel(t)
	db := open(t, "")
	sqltest.Exec(t, db,
		"create table t (id int primary key, a int, b varchar(9), key ka (a), key kb (b))",
		"insert into t values (1,1,'x'),(2,2,'y'),(3,null,null)")
	require.Equal(t, []string{"status: OK"}, checkMessages(t, db, "check table t"))

	name := sqltest.Value[string](t, db, "select database()")
	tbl, err := serverOf(t).Catalog().Current().Table(name, "t")
	require.NoError(t, err)
	ctx := context.Background()
	txn, err := serverOf(t).client.Begin(ctx)
	require.NoError(t, err)
	entries := txn.Scan(ctx, kvclient.KeyRange(tablekey.IndexRange(tbl.ID, tbl.Indexes[1].ID)), true)
	key, _, ok, err := entries.Next()
	require.NoError(t, err)
	require.True(t, ok)
	require.NoError(t, txn.Delete(key))
	entries.Close()
	require.NoError(t, txn.Commit(ctx))

	mismatch := fmt.Sprintf("error: Index '%s' does not match the table's rows: 2 of 3", tbl.Indexes[1].Name)
	require.Equal(t, []string{mismatch, "error: Corrupt"}, checkMessages(t, db, "check table t"))
	sqltest.Exec(t, db, "alter table t drop key ka, add key ka (a)")
	require.Equal(t, []string{"status: OK"}, checkMessages(t, db, "check table t"))
}

// TestStatusCounts runs statements and compares SHOW STATUS before and after.
func TestStatusCounts(t *testing.T) {
	parallel(t)
	conn, err := open(t, "").Conn(context.Background())
	require.NoError(t, err)
	defer conn.Close()
	ctx := context.Background()
	read := func(scope, name string) int {
		var text string
		require.NoError(t, conn.QueryRowContext(ctx, fmt.Sprintf("show %s status like '%s'", scope, name)).Scan(&name, &text))
		n, err := strconv.Atoi(text)
		require.NoError(t, err)
		return n
	}
	names := []string{"Com_select", "Com_insert", "Com_create_table", "Questions", "Bytes_sent", "Bytes_received"}
	before := make(map[string]int)
	for _, name := range names {
		for _, scope := range []string{"session", "global"} {
			before[scope+name] = read(scope, name)
		}
	}
	sqltest.Exec(t, conn,
		"create table t (a varchar(1000))", "insert into t values (repeat('x', 1000))", "select * from t", "select 1", "select 2")
	for _, c := range []struct {
		name  string
		grown int
		exact bool // the session's counter grows by exactly this amount
	}{
		{"Com_select", 3, true}, {"Com_insert", 1, true}, {"Com_create_table", 1, true},
		{"Questions", 5, false}, {"Bytes_sent", 1000, false}, {"Bytes_received", 100, false},
	} {
		grown := read("session", c.name) - before["session"+c.name]
		if c.exact {
			require.Equal(t, c.grown, grown, c.name)
		}
		require.GreaterOrEqual(t, grown, c.grown, c.name)
		require.GreaterOrEqual(t, read("global", c.name)-before["global"+c.name], c.grown, c.name)
	}
	require.Positive(t, read("global", "Connections"))
	require.Positive(t, read("global", "Max_used_connections"))
}
