package catalog

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// set commits raw key-value pairs.
func set(t *testing.T, s *memStore, pairs ...string) {
	t.Helper()
	txn, err := s.Begin(context.Background())
	require.NoError(t, err)
	for i := 0; i < len(pairs); i += 2 {
		require.NoError(t, txn.Set([]byte(pairs[i]), []byte(pairs[i+1])))
	}
	require.NoError(t, txn.Commit(context.Background()))
}

func get(t *testing.T, s *memStore, key string) string {
	t.Helper()
	txn, err := s.Begin(context.Background())
	require.NoError(t, err)
	val, err := txn.Get(context.Background(), []byte(key))
	require.NoError(t, err)
	return string(val)
}

// During a restore, a gateway writes nothing and fails with ErrRestoring. A cluster that already has a schema rejects a restore.
func TestGatewaysWaitForRestore(t *testing.T) {
	ctx, store := context.Background(), newMemStore()
	for range 2 { // the second round retries an interrupted restore
		opened, err := CloseSchema(ctx, store, nil)
		require.NoError(t, err)
		require.False(t, opened)
	}
	_, err := Open(ctx, store, Options{ID: "a", Now: time.Now})
	require.ErrorIs(t, err, coordination.ErrRestoring)
	require.Len(t, store.data, 1, "only the schema version is written")

	ts, err := store.TS(ctx)
	require.NoError(t, err)
	for key, val := range map[string]string{
		string(metaKey(jobPrefix, 120)): `{"id":120,"state":"running","table":{"id":121},` +
			`"as_of":5,"position":"AA==","rows":9,"resumable":true}`,
		"m_id":                               "7",
		string(metaKey(databasePrefix, 100)): `{"id":100,"name":"d"}`,
		string(metaKey(tablePrefix, 101)):    `{"id":101,"db_id":100,"name":"t"}`,
		string(tablekey.AppendRecordKey(nil, 450, tablekey.IntHandle(1))):                   "row",
		string(tablekey.AppendRecordKey(nil, schema.TemporaryFirst, tablekey.IntHandle(1))): "row",
	} {
		store.data[key] = []memValue{{[]byte(val), ts}}
	}
	require.NoError(t, OpenSchema(ctx, store, ts, []byte("41")))
	require.Equal(t, "41", get(t, store, "m_v"))
	require.Equal(t, "450", get(t, store, "m_id"), "the largest id in use")
	txn, err := store.Begin(ctx)
	require.NoError(t, err)
	job, err := readJob(ctx, txn, 120)
	require.NoError(t, err)
	require.Equal(t, Progress{}, job.Progress, "the job's snapshot predates the restore")
	opened, err := CloseSchema(ctx, store, &coordination.Restore{Closes: true})
	require.NoError(t, err)
	require.True(t, opened)
	_, err = CloseSchema(ctx, store, nil)
	require.ErrorIs(t, err, ErrNotEmpty)
}

// A write by another process during a restore is detected.
func TestRestoreDetectsConcurrentWrites(t *testing.T) {
	ctx, store := context.Background(), newMemStore()
	_, err := CloseSchema(ctx, store, nil)
	require.NoError(t, err)
	ts, err := store.TS(ctx)
	require.NoError(t, err)
	set(t, store, "m_id", "101")
	require.ErrorContains(t, OpenSchema(ctx, store, ts, []byte("41")), `"m_id"`)
	_, err = Open(ctx, store, Options{ID: "a", Now: time.Now})
	require.ErrorIs(t, err, coordination.ErrRestoring)
}

// A bootstrap that races with the start of a restore detects it.
func TestBootstrapDetectsConcurrentRestore(t *testing.T) {
	ctx, store := context.Background(), newMemStore()
	c := newCatalog(store, Options{Now: time.Now})
	require.NoError(t, c.load(ctx))
	_, err := CloseSchema(ctx, store, nil)
	require.NoError(t, err)
	require.ErrorIs(t, c.bootstrap(ctx), coordination.ErrRestoring)
	require.Len(t, store.data, 1)
}

// Gateways of earlier releases could make a restored cluster allocate ids twice. Open repairs the id counter and logs the tables
// that may contain another table's rows. Purging a dropped table with the same id does not delete their rows.
func TestOpenRepairsReusedIDs(t *testing.T) {
	ctx, f := context.Background(), newFixture(t)
	now := time.Unix(1_700_000_000, 0)
	f.opts.Now = func() time.Time { return now }
	f.run(t, "create table first (id int)", "create table last (id int) partition by hash (id) partitions 3")
	first, err := f.Current().Table("test", "first")
	require.NoError(t, err)
	last, err := f.Current().Table("test", "last")
	require.NoError(t, err)
	store := f.store
	greatest := get(t, store, "m_id")
	set(t, store, "m_id", "101", "m_uv", "900")
	now = now.Add(time.Hour)
	f.run(t, "create table reused (id int)")
	reused, err := f.Current().Table("test", "reused")
	require.NoError(t, err)
	require.Equal(t, first.ID, reused.ID)
	dropped := droppedTable{DB: "test", Table: schema.TableRecord{Table: first}}
	require.NoError(t, f.inTxn(ctx, func(txn Txn) error {
		return errors.Join(kvutil.SetJSON(txn, metaKey(droppedPrefix, first.ID), dropped),
			kvutil.SetJSON(txn, metaKey(reservationPrefix, first.ID), reservation{"gone", 1}))
	}))

	var log strings.Builder
	c, err := Open(ctx, store, Options{Now: f.opts.Now, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	require.NoError(t, err)
	require.Equal(t, greatest, get(t, store, "m_id"))
	require.Greater(t, c.Current().Version, int64(900))
	require.Contains(t, log.String(), "tables=[test.reused]")
	require.Contains(t, log.String(), "test.reused and test.first (dropped)")
	require.NotContains(t, log.String(), "test.last")
	deleted := len(store.deleted)
	require.NoError(t, c.reserved.sweepAbandoned(ctx))
	require.NoError(t, c.Purge(ctx, 1<<60))
	require.Len(t, store.deleted, deleted)
	require.Nil(t, c.Current().ByID(last.ID+100))

	log.Reset()
	_, err = Open(ctx, store, Options{Now: f.opts.Now, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	require.NoError(t, err)
	require.Empty(t, log.String())
}

func TestReplaceDatabaseRedirectsFunctions(t *testing.T) {
	text, err := replaceDatabases("SELECT `s`.`f`(),`other`.`f`() FROM `s`.`t`", map[string]string{"s": "r"})
	require.NoError(t, err)
	require.Equal(t, "SELECT `r`.`f`(),`other`.`f`() FROM `r`.`t`", text)
}

func TestReplaceDatabaseKeepsExtendedSyntax(t *testing.T) {
	for _, rest := range []string{
		"FULL OUTER JOIN `x`.`u` USING (`a`)", "JOIN JSON_TABLE(`a`, '$' COLUMNS (i int path '$')) AS `j`",
	} {
		text, err := replaceDatabases("SELECT 1 FROM `old`.`t` "+rest, map[string]string{"old": "now"})
		require.NoError(t, err)
		require.Equal(t, "SELECT 1 FROM `now`.`t` "+rest, text)
	}
}
