package session_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/storage/kvclient"
)

// selectedRows is enough rows for CREATE TABLE ... SELECT to ingest them.
const selectedRows = 12_000

// withSource returns a client whose database has the table src, in which the order of n is not that of id.
func withSource(t *testing.T) *client {
	c := inDatabase(t)
	c.exec(t, "set time_zone = '+05:30'")
	c.exec(t, "set cte_max_recursion_depth = 100000")
	c.exec(t, "create table src (id int primary key, n int, mail varchar(20) collate utf8mb4_general_ci, "+
		"d decimal(9, 2), at timestamp null)")
	c.exec(t, fmt.Sprintf(`insert into src with recursive r (i) as (select 1 union all select i + 1 from r where i < %d)
		select i, i * 7919 %% %[1]d, concat('M', i), if(i %% 5, i / 4, null), from_unixtime(1e9 + i) from r`, selectedRows))
	return c
}

func requireCopy(t *testing.T, c *client, table string) {
	t.Helper()
	require.Equal(t, int64(selectedRows), c.ask(t, "select count(*) from "+table))
	require.Equal(t, int64(selectedRows), c.ask(t, "select count(*) from "+table+
		" a join src b on a.id = b.id and a.n = b.n and binary a.mail = b.mail and a.d <=> b.d and a.at = b.at"))
	c.exec(t, "admin check table "+table)
}

// CREATE TABLE ... SELECT ingests many rows, whatever the table's keys, unless it has to look for duplicates or to route the rows.
func TestCreateSelectIngests(t *testing.T) {
	parallel(t)
	c := withSource(t)
	for i, test := range []struct {
		setting, definition string
		keys                int64 // ingested for each row
	}{
		{"autocommit = 1", "", 1},
		{"autocommit = 1", "(primary key (n), unique (mail), index (at))", 3},
		{"autocommit = 1", "(seq int auto_increment primary key, twice int as (2 * n) stored, index (twice))", 2},
		{"autocommit = 1", "(primary key (id)) ignore", 0},
		{"autocommit = 1", "partition by hash (id) partitions 2", 0},
		{"autocommit = 0", "(primary key (mail))", 1},
		{"autocommit = 1, tidb_mem_quota_query = 1000000", "", 1},
	} {
		c.exec(t, "set "+test.setting)
		table, before := fmt.Sprint("t", i), flushesOf(t).ingested.Load()
		res, err := c.ExecContext(t.Context(), "create table "+table+" "+test.definition+" select * from src")
		require.NoError(t, err, test)
		affected, err := res.RowsAffected()
		require.NoError(t, err)
		require.Equal(t, int64(selectedRows), affected, test)
		require.Equal(t, test.keys*selectedRows, flushesOf(t).ingested.Load()-before, test)
		c.exec(t, "set tidb_mem_quota_query = default")
		requireCopy(t, c, table)
	}
	require.Equal(t, int64(selectedRows),
		c.ask(t, "select table_rows from information_schema.tables where table_schema = database() and table_name = 't0'"))
	c.exec(t, "insert into t2 (id) values (0)")
	require.Greater(t, c.ask(t, "select seq from t2 where id = 0"), int64(selectedRows))
}

// Each partition of a table that is created from a query has its own keys.
func TestCreateSelectPartitions(t *testing.T) {
	parallel(t)
	c := inDatabase(t)
	for _, table := range []string{"a", "b"} {
		c.exec(t, "create table "+table+" (primary key (id)) partition by hash (id) partitions 2 "+
			"select id, '"+table+"' name from (select 1 id union all select 2 union all select 3) v")
	}
	require.Equal(t, int64(4), c.ask(t, "select count(distinct nullif(tidb_partition_id, 0)) from information_schema.partitions "+
		"where table_schema = database()"))
	c.exec(t, "alter table b truncate partition p1")
	require.Equal(t, int64(3), c.ask(t, "select count(*) from a where name = 'a'"))
	require.Equal(t, int64(2), c.ask(t, "select count(*) from a partition (p1)"))
	require.Equal(t, int64(2), c.ask(t, "select sum(id) from b"))
}

// A CREATE TABLE ... SELECT that fails after it has ingested rows leaves neither the table nor its keys.
func TestFailedCreateSelectLeavesNothing(t *testing.T) {
	parallel(t)
	c := withSource(t)
	var table int64
	var failure error
	hook := func(pairs *kvbatch.Pairs) error {
		key, err := tablekey.Decode(pairs.Keys.At(0))
		if err != nil {
			return err
		}
		table = key.TableID
		return failure // unwrapped, or the client would retry it
	}
	flushesOf(t).afterIngest.Store(&hook)
	defer flushesOf(t).afterIngest.Store(nil)
	requireFails := func(definition, want string) {
		table = 0
		_, err := c.ExecContext(t.Context(), "create table t "+definition+
			" select if(id = 11000, 7, id) id, if(id = 11000, 'M7', mail) mail from src order by src.id")
		require.ErrorContains(t, err, want)
		_, err = c.ExecContext(t.Context(), "select * from t")
		requireCode(t, mysql.ErrNoSuchTable, err)
		require.NotZero(t, table)
		ts, err := serverOf(t).client.TS(t.Context())
		require.NoError(t, err)
		keys := serverOf(t).client.Snapshot(ts).Scan(t.Context(), kvclient.KeyRange(tablekey.TableRange(table)), false)
		defer keys.Close()
		_, _, some, err := keys.Next()
		require.NoError(t, err)
		require.False(t, some)
	}
	// The entries of an index are ingested before the duplicate among the records is found.
	requireFails("(primary key (id), key (mail))", "Duplicate entry '7' for key 't.PRIMARY'")
	requireFails("(primary key (mail), key (id))", "Duplicate entry 'M7' for key 't.PRIMARY'")
	requireFails("(unique (mail))", "Duplicate entry 'M7' for key 't.mail'")
	failure = kvclient.Permanent(errors.New("disk on fire"))
	requireFails("", "disk on fire")
}

// An autocommit INSERT ... SELECT whose rows exceed its memory becomes a bulk write. It is still atomic, and does not read
// its own rows.
func TestLargeInsertSelectFlushes(t *testing.T) {
	parallel(t)
	c := withSource(t)
	c.exec(t, "create table t like src")
	flushes := func(statement string) (int64, error) {
		c.exec(t, "set tidb_mem_quota_query = 1000000")
		defer c.exec(t, "set tidb_mem_quota_query = default")
		before := flushesOf(t).n.Load()
		_, err := c.ExecContext(t.Context(), statement)
		return flushesOf(t).n.Load() - before, err
	}
	n, err := flushes("insert into t select if(id = 11000, 7, id), n, mail, d, at from src")
	require.ErrorContains(t, err, "Duplicate entry '7' for key 't.PRIMARY'")
	require.Positive(t, n)
	require.Zero(t, c.ask(t, "select count(*) from t"))

	n, err = flushes("insert into t select * from src where id < 100")
	require.NoError(t, err)
	require.Zero(t, n)

	n, err = flushes("insert ignore into t select * from src where not exists (select 1 from t where id = 200)")
	require.NoError(t, err)
	require.Positive(t, n)
	requireCopy(t, c, "t")

	c.exec(t, "begin")
	n, err = flushes("insert into t select -id, n, '', d, at from src where id < 3000")
	require.NoError(t, err)
	require.Zero(t, n)
	c.exec(t, "rollback")
}
