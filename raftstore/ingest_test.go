package raftstore

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/engine"
)

func TestIngestRoundTrip(t *testing.T) {
	want := Tables{tables: []engine.Table{[]byte("one"), {}, []byte("three")}, bytes: 1 << 40}
	change := storage.Modify{Op: storage.OpPut, CF: storage.CFWrite, Key: []byte("k"), Value: []byte("v")}
	h, body, err := decodeHeader(encodeIngest(&want, []storage.Modify{change}, 9))
	require.NoError(t, err)
	require.Equal(t, header{kind: kindIngest, version: 9}, h)
	in, err := decodeIngest(body)
	require.NoError(t, err)
	require.Equal(t, want.tables, in.tables)
	require.Equal(t, uint64(want.bytes), in.size)
	m, rest, err := nextModify(in.changes)
	require.NoError(t, err)
	require.Empty(t, rest)
	require.Equal(t, change, m)
	_, err = decodeIngest(body[:10])
	require.ErrorIs(t, err, errBadCommand)
}

// startLeading starts a store and waits until it serves its region.
func startLeading(t *testing.T, s *Store) {
	require.NoError(t, s.Start())
	mods := []storage.Modify{{Op: storage.OpPut, CF: storage.CFRaw, Key: []byte("0")}}
	require.Eventually(t, func() bool {
		return s.Write(t.Context(), storage.Region{ID: testRegion().Id}, mods, storage.WriteOptions{}) == nil
	}, time.Minute, time.Millisecond)
}

// buildTables returns SSTables that map each key to value.
func buildTables(t *testing.T, s *Store, value string, keys ...string) *Tables {
	w := s.NewTableWriter()
	for _, k := range keys {
		require.NoError(t, w.Put(storage.CFRaw, []byte(k), []byte(value)))
	}
	tables, err := w.Finish()
	require.NoError(t, err)
	return tables
}

// Ingestion is ordered with other writes, including after a crash that loses the unflushed writes but keeps the SSTables.
func TestIngestIsOrderedWithWrites(t *testing.T) {
	fs := vfs.NewCrashableMem()
	d := openDisk(t, fs)
	s := d.open(t)
	region := testRegion()
	require.NoError(t, s.Bootstrap(region))
	startLeading(t, s)
	at := storage.Region{ID: region.Id}
	put := func(key, value string) {
		mods := []storage.Modify{{Op: storage.OpPut, CF: storage.CFRaw, Key: []byte(key), Value: []byte(value)}}
		require.NoError(t, s.Write(t.Context(), at, mods, storage.WriteOptions{}))
	}
	put("a", "before")
	put("b", "before")
	require.NoError(t, s.Ingest(t.Context(), at, buildTables(t, s, "table", "a", "b", "c"), storage.WriteOptions{}))
	put("b", "after")
	check := func(d disk) {
		for key, want := range map[string]string{"a": "table", "b": "after", "c": "table"} {
			require.Equal(t, want, d.get(t, storage.CFRaw, key), key)
		}
	}
	check(d)
	crashed := openDisk(t, fs.CrashClone(vfs.CrashCloneCfg{}))
	require.NoError(t, s.Stop())
	d.close(t)

	s = crashed.open(t)
	inLog := map[string]string{}
	require.NoError(t, s.Unapplied(func(m storage.Modify) error { inLog[string(m.Key)] = string(m.Value); return nil }))
	require.Equal(t, map[string]string{"a": "table", "b": "after", "c": "table"}, inLog)
	startLeading(t, s) // all acknowledged entries are applied when this returns
	check(crashed)
	require.NoError(t, s.Stop())
	crashed.close(t)
}

// Ingest rejects keys outside the region, and a stale epoch.
func TestIngestChecksRegion(t *testing.T) {
	d := openDisk(t, vfs.NewMem())
	s := d.open(t)
	region := testRegion()
	region.EndKey = []byte("m")
	require.NoError(t, s.Bootstrap(region))
	startLeading(t, s)
	var refused *storage.RegionError
	err := s.Ingest(t.Context(), storage.Region{ID: region.Id}, buildTables(t, s, "x", "a", "z"), storage.WriteOptions{})
	require.ErrorAs(t, err, &refused)
	require.NotNil(t, refused.Pb.KeyNotInRegion)
	former := cloneRegion(region).RegionEpoch
	former.Version--
	err = s.Ingest(t.Context(), storage.Region{ID: region.Id, Epoch: former}, buildTables(t, s, "x", "a"), storage.WriteOptions{})
	require.ErrorAs(t, err, &refused)
	require.NotNil(t, refused.Pb.EpochNotMatch)
	require.Empty(t, d.get(t, storage.CFRaw, "a"))
	require.NoError(t, s.Stop())
	d.close(t)
}

// The dense or appended puts of a large write are ingested as SSTables and the rest is applied normally, with the same result.
func TestLargeWriteIsIngested(t *testing.T) {
	d := openDisk(t, vfs.NewMem())
	s, err := Open(Config{StoreID: 1, TableBytesMin: 12}, Deps{Data: d.data, Log: d.log, Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	require.NoError(t, s.Bootstrap(testRegion()))
	startLeading(t, s)
	puts := func(value string, keys ...string) (mods []storage.Modify) {
		for _, k := range keys {
			mods = append(mods, storage.Modify{Op: storage.OpPut, CF: storage.CFWrite, Key: []byte(k), Value: []byte(value)})
		}
		return mods
	}
	locks := func(value string, keys ...string) []storage.Modify {
		mods := puts(value, keys...)
		for i := range mods {
			mods[i].CF = storage.CFLock
		}
		return mods
	}
	for _, test := range []struct {
		mods  []storage.Modify
		table bool
	}{
		{puts("first", "c1", "c3", "c5"), true},
		{puts("behind", "c6", "c7"), true},
		{puts("partly", "c2", "c4", "d1", "d2"), true},
		{puts("between", "c0", "c8"), false},
		{puts(strings.Repeat("dense", 100), "c0", "c8"), true},
		{locks("locked", "g1", "g2"), true},
		{append(locks("relocked", "i1", "i2"), storage.Modify{Op: storage.OpDelete, CF: storage.CFLock, Key: []byte("g2")}), false},
		{puts("unsorted", "f2", "f1", "f3"), false},
		{append(puts("unlocked", "g1", "g2"), storage.Modify{Op: storage.OpDelete, CF: storage.CFLock, Key: []byte("g1")}), true},
		{append(puts("replaced", "h1", "h2"), storage.Modify{Op: storage.OpDelete, CF: storage.CFWrite, Key: []byte("g1")}), false},
	} {
		tables, _ := s.extractTables(test.mods, writeBytes(test.mods))
		require.Equal(t, test.table, tables != nil, "%s", test.mods[0].Value)
		require.NoError(t, s.Write(t.Context(), storage.Region{ID: 1}, test.mods, storage.WriteOptions{}))
		for _, m := range test.mods {
			if m.Op == storage.OpPut {
				require.Equal(t, string(m.Value), d.get(t, m.CF, string(m.Key)))
			} else {
				require.Empty(t, d.get(t, m.CF, string(m.Key)))
			}
		}
	}
	require.NoError(t, s.Stop())
	d.close(t)
}
