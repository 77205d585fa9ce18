package session_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
)

// ingestedRows exceeds the first backfill batch, so that the remaining rows are ingested.
const ingestedRows = 20000

// inDatabase returns a connection that uses a database specific to the test.
func inDatabase(t *testing.T) *client {
	c := connect(t, serverOf(t))
	db := databaseOf(t)
	c.exec(t, "create database if not exists "+db)
	c.exec(t, "use "+db)
	return c
}

func databaseOf(t *testing.T) string {
	return "ingest_" + strings.ToLower(strings.ReplaceAll(t.Name(), "/", "_"))
}

func fillIngested(t *testing.T, c *client) {
	c.exec(t, "set cte_max_recursion_depth = 100000")
	c.exec(t, "create table t (id int primary key, a int, b varchar(400))")
	c.exec(t, fmt.Sprintf("insert into t with recursive n (i) as (select 1 union all select i + 1 from n where i < %d) "+
		"select i, %d - i, repeat(i, i %% 70) from n", ingestedRows, ingestedRows))
}

func requireTableConsistent(t *testing.T, c *client) {
	var name, op, kind, text string
	require.NoError(t, c.QueryRowContext(t.Context(), "check table t").Scan(&name, &op, &kind, &text))
	require.Equal(t, "OK", text)
}

// New indexes match the table's rows, including rows that are written concurrently.
func TestAlterIngestsDuringWrites(t *testing.T) {
	if testing.Short() {
		t.Skip("fills large tables")
	}
	parallel(t)
	for name, clause := range map[string]string{
		"indexes": "add index (a), add unique index (b(300), id)",
		"rewrite": "drop primary key, add primary key (a, id), add index (b(30))",
	} {
		t.Run(name, func(t *testing.T) {
			c := inDatabase(t)
			fillIngested(t, c)
			before := flushesOf(t).ingested.Load()
			altered := c.start(t, "alter table t "+clause)
			writer := inDatabase(t)
			n := 0
			for done := false; !done; n++ {
				writer.exec(t, fmt.Sprintf("update t set a = a + 100000, b = 'new' where id = %d", n*7919%ingestedRows+1))
				writer.exec(t, fmt.Sprintf("delete from t where id = %d", n*104729%ingestedRows+1))
				writer.exec(t, fmt.Sprintf("insert into t values (%d, %d, 'x')", ingestedRows+n+1, -n))
				select {
				case err := <-altered:
					require.NoError(t, err)
					done = true
				default:
				}
			}
			require.Greater(t, flushesOf(t).ingested.Load(), before)
			requireTableConsistent(t, writer)
			require.Equal(t, int64(n), writer.ask(t, fmt.Sprintf("select count(*) from t where id > %d", ingestedRows)))
		})
	}
}

// Duplicate unique keys are detected within one part of the backfill and across parts. The failed ALTER leaves the table unchanged.
func TestAlterIngestDetectsDuplicates(t *testing.T) {
	if testing.Short() {
		t.Skip("fills large tables")
	}
	parallel(t)
	c := inDatabase(t)
	fillIngested(t, c)
	for _, ids := range [][2]int{{19000, 19001}, {5, 19500}} {
		c.exec(t, fmt.Sprintf("update t set a = 7000000 where id in (%d, %d)", ids[0], ids[1]))
		for _, clause := range []string{"add unique index u (a)", "drop primary key, add primary key (a)"} {
			_, err := c.ExecContext(t.Context(), "alter table t "+clause)
			requireCode(t, mysql.ErrDupEntry, err)
			require.ErrorContains(t, err, "'7000000'")
		}
		requireTableConsistent(t, c)
		c.exec(t, "update t set a = -id where a = 7000000")
	}
	c.exec(t, "alter table t add unique index u (a)")
	requireTableConsistent(t, c)
}

// If a gateway stops after it has ingested some of the keys, another gateway completes the job.
func TestIngestionSurvivesGatewayShutdown(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for another gateway to take over")
	}
	parallel(t)
	cfg := serverOf(t).cfg
	cfg.GatewayID, cfg.SlowLog.Path = t.Name(), ""
	other := newServer(t, cfg)
	served := make(chan error, 1)
	go func() { served <- other.Serve(t.Context()) }()
	c := inDatabase(t)
	fillIngested(t, c)
	db := databaseOf(t)
	table, err := serverOf(t).catalog.Current().Table(db, "t")
	require.NoError(t, err)

	arrived := make(chan struct{})
	lost := func(pairs *kvbatch.Pairs) error {
		if !bytes.HasPrefix(pairs.Keys.At(0), tablekey.TableRange(table.ID).Start) {
			return nil
		}
		flushesOf(t).afterIngest.Store(nil)
		close(arrived)
		<-other.gw.Tasks.Context().Done()
		return errors.New("response lost")
	}
	flushesOf(t).afterIngest.Store(&lost)
	d := connect(t, other)
	d.exec(t, "use "+db)
	failed := d.start(t, "alter table t add index (a), add index (b(30))")
	<-arrived
	require.NotNil(t, latestJob(t, db).Ingest)
	require.NoError(t, other.Close())
	require.NoError(t, <-served)
	require.Error(t, <-failed)
	require.Eventually(t, func() bool { return latestJob(t, db).State == catalog.JobSynced }, 5*time.Minute, 10*time.Millisecond)
	requireTableConsistent(t, c)
	require.Equal(t, int64(2),
		c.ask(t, "select count(*) from information_schema.statistics where table_schema = database() and index_name <> 'PRIMARY'"))
}
