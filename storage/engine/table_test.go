package engine

import (
	"fmt"
	"io"
	"log/slog"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

func openTables(t *testing.T, fs vfs.FS) *Engine {
	e, err := Open("data", Options{FS: fs, DisableWAL: true, Logger: slog.New(slog.NewTextHandler(io.Discard, nil))})
	require.NoError(t, err)
	return e
}

// makeTables builds tables for two column families.
func makeTables(t *testing.T, e *Engine, value string) []Table {
	w := e.NewTableWriter()
	for i := range 100 {
		for _, cf := range []storage.CF{storage.CFWrite, storage.CFDefault} {
			require.NoError(t, w.Put(cf, tableKey(i), []byte(value)))
		}
	}
	tables, err := w.Finish()
	require.NoError(t, err)
	require.Len(t, tables, 2)
	return tables
}

func tableKey(i int) []byte { return versionKey(fmt.Sprintf("key%05d", i), 9) }

func requireTables(t *testing.T, e *Engine, value string) {
	for _, cf := range []storage.CF{storage.CFWrite, storage.CFDefault} {
		for i := range 100 {
			got, err := e.Get(cf, tableKey(i))
			require.NoError(t, err)
			require.Equal(t, value, string(got))
		}
	}
}

// Ingested tables are newer than earlier commits and older than later ones, and survive a crash.
func TestIngestTables(t *testing.T) {
	fs := vfs.NewCrashableMem()
	e := openTables(t, fs)
	put := func(value string) {
		b := e.NewBatch()
		b.Put(storage.CFWrite, tableKey(7), []byte(value))
		require.NoError(t, b.Commit(false))
		require.NoError(t, b.Close())
	}
	put("older")
	tables := makeTables(t, e, "x")
	before := string(tables[0])
	require.NoError(t, e.IngestTables(tables))
	require.Equal(t, before, string(tables[0]), "ingestion does not modify the caller's table")
	requireTables(t, e, "x")
	put("newer")
	got, err := e.Get(storage.CFWrite, tableKey(7))
	require.NoError(t, err)
	require.Equal(t, "newer", string(got))

	crashed := openTables(t, fs.CrashClone(vfs.CrashCloneCfg{}))
	requireTables(t, crashed, "x")
	require.NoError(t, crashed.Close())
	require.NoError(t, e.Close())
}

// Tables that all overlap each other do not each add a sublevel, even while no compaction runs.
func TestOverlappingIngestionsKeepLevel0Shallow(t *testing.T) {
	e := open(t, vfs.NewMem(), Options{DisableWAL: true, LateCompactions: true})
	const ingestions = 2 * overlapDiversions
	for i := range ingestions {
		require.NoError(t, e.IngestTables(makeTables(t, e, fmt.Sprint(i))))
		requireTables(t, e, fmt.Sprint(i))
	}
	require.Less(t, e.Pressure().Sublevels, ingestions/4)
	require.NoError(t, e.Close())
}

// The fallback through the memtable writes the same data as an ingestion.
func TestPutTablesMatchesIngestion(t *testing.T) {
	e := openTables(t, vfs.NewMem())
	require.NoError(t, e.putTables(makeTables(t, e, "x")))
	requireTables(t, e, "x")
	require.NoError(t, e.Close())
}

func TestIngestedLocksAreNotTakenForAbsent(t *testing.T) {
	e, key := openTables(t, vfs.NewMem()), []byte("k")
	require.NoError(t, e.Survey())
	require.True(t, e.Absent(storage.CFLock, key))
	w := e.NewTableWriter()
	require.NoError(t, w.Put(storage.CFLock, key, []byte("lock")))
	tables, err := w.Finish()
	require.NoError(t, err)
	require.NoError(t, e.IngestTables(tables))
	require.False(t, e.Absent(storage.CFLock, key))
	require.NoError(t, e.Survey())
	require.False(t, e.Absent(storage.CFLock, key))
	require.True(t, e.Absent(storage.CFLock, []byte("other")))
	require.NoError(t, e.Close())
}

// Beside a writer of the same keys, most ingestions do not flush its memtable.
func TestOverlappingIngestionsBackOff(t *testing.T) {
	e := openTables(t, vfs.NewMem())
	const rounds = 40
	for i := range rounds {
		b := e.NewBatch()
		b.Put(storage.CFWrite, tableKey(7), []byte("older"))
		require.NoError(t, b.Commit(false))
		require.NoError(t, b.Close())
		require.NoError(t, e.IngestTables(makeTables(t, e, fmt.Sprint(i))))
		requireTables(t, e, fmt.Sprint(i))
	}
	require.Less(t, e.db.Metrics().Flush.Count, int64(rounds/4))
	require.NoError(t, e.Close())
}
