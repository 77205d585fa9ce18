package sql

import (
	"context"
	"database/sql"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/internal/tpch"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

var (
	keysSeed   = flag.Uint64("seed", 1, "of the first random table")
	keysTables = flag.Int("tables", 4, "how many random tables TestKeys makes")
)

// TestKeys makes tables with random keys, spread over several regions, and compares what statements find there with what they
// find in a table of the same rows without keys: whichever key leads to the rows, they are the same. With -judge, the table
// without keys is another server's.
func TestKeys(t *testing.T) {
	parallelSlow(t)
	cluster := testcluster.Start(t, testcluster.Options{})
	for i := range *keysTables {
		seed := *keysSeed + uint64(i)
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			k := &keysTest{T: t, keyedTable: newKeyedTable(rand.New(rand.NewPCG(seed, 0)))}
			k.ours = connectKeyed(t, cluster.DB)
			k.reference = k.ours
			if *judge != "" {
				k.reference = connectKeyed(t, server(t))
			}
			k.run(cluster)
		})
	}
}

func connectKeyed(t *testing.T, db *sql.DB) *sql.Conn {
	conn := connect(t, db, "CREATE DATABASE IF NOT EXISTS script")
	sqltest.Exec(t, conn, "DROP DATABASE IF EXISTS keyed",
		"CREATE DATABASE keyed DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin", "USE keyed")
	return conn
}

// keysTest has table keyed, and table plain for the reference: the same rows without keys.
type keysTest struct {
	*testing.T
	*keyedTable
	ours, reference *sql.Conn
	expected        map[string][]string // sorted results of reference queries since the last exec
}

func (k *keysTest) run(cluster *testcluster.Cluster) {
	k.both(k.create("keyed", true), k.create("plain", false), k.insert(keyedRows))
	k.copyRows()
	k.split(cluster)
	for range 12 {
		k.selects(k.where())
		k.executes(k.where())
		k.joins(k.where())
		k.both("BEGIN")
		k.changes(k.where())
		k.both("ROLLBACK")
	}
	k.both("BEGIN", k.insert(20), "UPDATE keyed SET n = 1 WHERE id % 3 = 0", "DELETE FROM keyed WHERE id % 7 = 2")
	k.copyRows()
	for range 6 {
		k.selects(k.where())
		k.executes(k.where())
		k.joins(k.where())
		k.both("SAVEPOINT s")
		k.changes(k.where())
		k.both("ROLLBACK TO s")
	}
	k.both("ROLLBACK")
}

// copyRows makes plain the same as keyed.
func (k *keysTest) copyRows() {
	k.both("DELETE FROM plain", "INSERT INTO plain SELECT * FROM keyed IGNORE INDEX ("+strings.Join(k.indexes, ", ")+")")
	k.compare("SELECT * FROM keyed", "SELECT * FROM plain")
}

// split puts the table's records and index entries into several regions.
func (k *keysTest) split(cluster *testcluster.Cluster) {
	ctx := context.Background()
	var id int64
	require.NoError(k, k.ours.QueryRowContext(ctx,
		"SELECT tidb_table_id FROM information_schema.tables WHERE table_schema = 'keyed' AND table_name = 'keyed'").Scan(&id))
	ts, err := cluster.Client.TS(ctx)
	require.NoError(k, err)
	all := tablekey.TableRange(id)
	it := cluster.Client.Snapshot(ts).Scan(ctx, kvclient.KeyRange{Start: all.Start, End: all.End}, false)
	defer it.Close()
	var keys [][]byte
	for {
		key, _, ok, err := it.Next()
		require.NoError(k, err)
		if !ok {
			break
		}
		if k.r.IntN(100) == 0 {
			keys = append(keys, slices.Clone(key))
		}
	}
	require.NoError(k, cluster.Client.Split(ctx, keys))
}

func (k *keysTest) both(statements ...string) {
	k.Helper()
	for _, stmt := range statements {
		k.exec(k.ours, stmt)
		if k.reference != k.ours {
			k.exec(k.reference, stmt)
		}
	}
}

func (k *keysTest) exec(conn *sql.Conn, stmt string) int64 {
	k.Helper()
	k.expected = map[string][]string{}
	res, err := conn.ExecContext(context.Background(), stmt)
	require.NoError(k, err, "%s\n%s", k.create("keyed", true), stmt)
	n, err := res.RowsAffected()
	require.NoError(k, err)
	return n
}

func (k *keysTest) rows(conn *sql.Conn, query string) []string {
	k.Helper()
	rows, err := tpch.Rows(context.Background(), conn, query)
	require.NoError(k, err, "%s\n%s", k.create("keyed", true), query)
	return rows
}

// compare has a query of ours give the rows of one of the reference, in any order.
func (k *keysTest) compare(query, reference string) {
	k.Helper()
	got := k.rows(k.ours, query)
	slices.Sort(got)
	want, cached := k.expected[reference]
	if !cached {
		want = k.rows(k.reference, reference)
		slices.Sort(want)
		k.expected[reference] = want
	}
	require.Equal(k, want, got, "%s\n%s", k.create("keyed", true), query)
}

// hints are all ways to tell a SELECT which key to use.
func (k *keysTest) hints() []string {
	out := []string{"", " IGNORE INDEX (" + strings.Join(k.indexes, ", ") + ")"}
	for _, ix := range k.indexes {
		out = append(out, " FORCE INDEX ("+ix+")")
	}
	return out
}

// selects finds rows by a condition along every key.
func (k *keysTest) selects(c condition) {
	k.Helper()
	where := " WHERE " + c.literal("")
	for _, hint := range k.hints() {
		covered := names(pickOf(k.r, k.keys...))
		for _, list := range []string{"*", covered, "COUNT(*), COUNT(c1), SUM(id), MIN(id), MAX(id)"} {
			k.compare("SELECT "+list+" FROM keyed"+hint+where, "SELECT "+list+" FROM plain"+where)
		}
		by := " GROUP BY " + covered
		k.compare("SELECT COUNT(*), MIN(id) FROM keyed"+hint+where+by, "SELECT COUNT(*), MIN(id) FROM plain"+where+by)
		k.ordered(hint, where)
	}
}

func names(columns []*keyedColumn) string {
	out := make([]string, len(columns))
	for i, c := range columns {
		out[i] = c.name
	}
	return strings.Join(out, ", ")
}

// ordered reads the first rows in some order. Which of several equal rows come is open, but not the ranks.
func (k *keysTest) ordered(hint, where string) {
	k.Helper()
	by := k.order()
	ranks := map[string]string{}
	want := []string{}
	for _, row := range k.rows(k.reference, "SELECT id, RANK() OVER (ORDER BY "+by+") FROM plain"+where+" ORDER BY "+by) {
		id, rank, _ := strings.Cut(row, "\t")
		ranks[id] = rank
		want = append(want, rank)
	}
	offset, count := k.r.IntN(3), 1+k.r.IntN(8)
	want = want[min(offset, len(want)):min(offset+count, len(want))]
	query := fmt.Sprintf("SELECT id FROM keyed%s%s ORDER BY %s LIMIT %d, %d", hint, where, by, offset, count)
	got := []string{}
	for _, id := range k.rows(k.ours, query) {
		got = append(got, ranks[id])
		delete(ranks, id)
	}
	require.Equal(k, want, got, "%s\n%s", k.create("keyed", true), query)
}

// executes runs a prepared statement with several values.
func (k *keysTest) executes(c condition) {
	k.Helper()
	k.exec(k.ours, `PREPARE q FROM "SELECT * FROM keyed WHERE `+c.marked()+`"`)
	for range 3 {
		var set, using []string
		for i, v := range c.values {
			using = append(using, fmt.Sprintf("@v%d", i))
			set = append(set, using[i]+" = "+v)
		}
		execute := "EXECUTE q"
		if len(set) > 0 {
			k.exec(k.ours, "SET "+strings.Join(set, ", "))
			execute += " USING " + strings.Join(using, ", ")
		}
		got, want := k.rows(k.ours, execute), k.rows(k.reference, "SELECT * FROM plain WHERE "+c.literal(""))
		slices.Sort(got)
		slices.Sort(want)
		require.Equal(k, want, got, "%s\n%s\nprepared", k.create("keyed", true), c.literal(""))
		c = c.redraw(k.r)
	}
}

// joins finds rows by the values of a few others.
func (k *keysTest) joins(c condition) {
	k.Helper()
	key := pickOf(k.r, k.keys...)
	var on []string
	for _, col := range key[:1+k.r.IntN(len(key))] {
		on = append(on, "a."+col.name+" = b."+col.name)
	}
	from := fmt.Sprintf("(SELECT * FROM plain WHERE id > %d ORDER BY id LIMIT 6) a", k.r.IntN(keyedRows))
	equal := strings.Join(on, " AND ")
	for _, hint := range k.hints() {
		for _, format := range []string{
			"SELECT a.id, b.* FROM " + from + " JOIN %s b%s ON " + equal,
			"SELECT a.id, b.id FROM " + from + " LEFT JOIN %s b%s ON " + equal + " AND " + strings.ReplaceAll(c.literal("b."), "%", "%%"),
			"SELECT a.id FROM " + from + " WHERE EXISTS (SELECT 1 FROM %s b%s WHERE " + equal + ")",
			"SELECT a.id, (SELECT COUNT(*) FROM %s b%s WHERE " + equal + " AND b.id >= a.id) FROM " + from,
		} {
			k.compare(fmt.Sprintf(format, "keyed", hint), fmt.Sprintf(format, "plain", ""))
		}
	}
}

// changes updates, locks and deletes rows by a condition.
func (k *keysTest) changes(c condition) {
	k.Helper()
	where := " WHERE " + c.literal("")
	set := " SET n = n + 1"
	if free := k.free(); free != nil {
		set += ", " + free.name + " = " + free.value(k.r)
	}
	limit := ""
	if k.r.IntN(3) == 0 {
		limit = fmt.Sprintf(" ORDER BY %s, id LIMIT %d", k.order(), 1+k.r.IntN(8))
	}
	hint := pickOf(k.r, k.hints()...)
	k.same("UPDATE keyed"+hint+set+where+limit, "UPDATE plain"+set+where+limit)
	k.compare("SELECT * FROM keyed"+hint+where+" FOR UPDATE", "SELECT * FROM plain"+where)
	k.same("DELETE FROM keyed"+where+limit, "DELETE FROM plain"+where+limit)
}

// same runs a change on both tables, which are the same again, along every key.
func (k *keysTest) same(ours, reference string) {
	k.Helper()
	require.Equal(k, k.exec(k.reference, reference), k.exec(k.ours, ours), "%s\n%s", k.create("keyed", true), ours)
	for _, hint := range k.hints() {
		k.compare("SELECT * FROM keyed"+hint, "SELECT * FROM plain")
	}
}
