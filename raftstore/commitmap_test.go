package raftstore_test

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// spanChange is the write that gives the first region a span of transaction 10, from the key "a" up to "zz".
func spanChange(commitTS uint64) storage.Modify {
	lock := mvcc.Lock{Type: mvcc.LockPut, Primary: []byte("primary"), StartTS: 10}
	span := storage.PreparedSpan{Lower: mce("a"), Upper: mce("zz"), StartTS: 10, CommitTS: commitTS, Lock: lock.Append(nil)}
	return storage.Modify{Op: storage.OpPut, CF: storage.CFCommitMap, Value: mvcc.AppendCommitMap(nil, storage.CommitMap{span})}
}

func preparedVersion(key string) storage.Modify {
	w := mvcc.Write{Type: mvcc.WritePut, StartTS: 10, ShortValue: []byte("v")}
	return storage.Modify{Op: storage.OpPut, CF: storage.CFWrite, Key: mvcc.VersionKey(mce(key), 10), Value: w.Append(nil)}
}

func requireLocked(t *testing.T, s *raftstore.Store, region uint64, key string) {
	t.Helper()
	awaitLeader(t, s, region)
	for _, lazy := range []bool{true, false, true} { // the first one finds no map in memory
		snap, err := s.Snapshot(t.Context(), storage.Region{ID: region}, storage.ReadOptions{Lazy: lazy})
		require.NoError(t, err)
		require.False(t, snap.Absent(storage.CFLock, mce(key)))
		_, _, err = mvcc.Get(snap, []byte(key), mvcc.ReadOptions{TS: 15})
		require.ErrorAs(t, err, new(*mvcc.LockedError))
		require.NoError(t, snap.Close())
	}
}

// Pending versions stay locks in all parts of a split, also when a crash has it applied again.
func TestSplitDividesTheCommitMap(t *testing.T) {
	fs := vfs.NewCrashableMem()
	m, _ := bootDriven(t, fs, raftstore.Config{})
	at, keys := storage.Region{ID: 1}, []string{"a", "m", "z"}
	require.NoError(t, m.store.Write(t.Context(), at, []storage.Modify{spanChange(0)}, storage.WriteOptions{}))
	var regions []uint64
	for _, key := range keys {
		require.NoError(t, m.store.Write(t.Context(), at, []storage.Modify{preparedVersion(key)}, storage.WriteOptions{}))
	}
	for _, key := range keys[1:] {
		parts, err := m.store.SplitRegion(t.Context(), at, [][]byte{mce(key)})
		require.NoError(t, err)
		regions = append(regions, parts[0].Id)
	}
	check := func() {
		defer m.stop()
		for i, region := range append(regions, 1) {
			requireLocked(t, m.store, region, keys[i])
		}
	}
	crashed := fs.CrashClone(vfs.CrashCloneCfg{})
	check()
	m, _ = bootDriven(t, crashed, raftstore.Config{})
	check()
}

func TestSalvageDividesTheCommitMap(t *testing.T) {
	c := replicated(t, raftstore.Config{})
	c.write(1, spanChange(0))
	c.write(1, preparedVersion("m"), put("z", "3"))
	c.peersAgree(1, "z", "3")
	c.halt(1)
	c.halt(2)
	lost, part := []uint64{1, 2}, &metapb.Region{
		Id: 80, StartKey: mce("g"), EndKey: mce("t"), RegionEpoch: &metapb.RegionEpoch{Version: 1, ConfVer: 1},
		Peers: []*metapb.Peer{{Id: 81, StoreId: 3}},
	}
	c.eventually("the part has a leader", func() bool {
		for _, region := range c.live[3].store.SoleSurvivors(lost) {
			if region.Id == 1 {
				c.live[3].store.Salvage(region, []*metapb.Region{part}, lost)
			}
		}
		return c.leader(80) != nil
	})
	requireLocked(t, c.live[3].store, 80, "m")
}

// A pending version that replaces a stored pessimistic lock is the key's last change, also if it comes in an SSTable.
func TestObserverKeepsVersionThatReplacesLock(t *testing.T) {
	for _, ingests := range []bool{false, true} {
		var last storage.Op
		w := newWitness()
		w.onApplied = func(write storage.AppliedWrite) {
			assert.NoError(t, write.Each(func(m storage.Modify) {
				assert.Equal(t, ingests, write.Ingested())
				last = m.Op
			}))
		}
		cfg := raftstore.Config{StoreID: 1}
		if ingests {
			cfg.TableBytesMin = 1
		}
		m := boot(t, vfs.NewMem(), cfg, raftstore.Deps{Observer: w})
		require.NoError(t, m.store.Bootstrap(firstRegion()))
		require.NoError(t, m.store.Start())
		awaitLeader(t, m.store, 1)
		unlock := storage.Modify{Op: storage.OpDelete, CF: storage.CFLock, Key: mce("m")}
		for _, mods := range [][]storage.Modify{{spanChange(0)}, {unlock, preparedVersion("m")}} {
			require.NoError(t, m.store.Write(t.Context(), storage.Region{ID: 1}, mods, storage.WriteOptions{}))
		}
		m.stop()
		require.Equal(t, storage.OpPut, last)
	}
}

// The observer sees locks, their commit, and the expiry, also if a restart applies them all at once.
func TestObserverFollowsTheCommitMap(t *testing.T) {
	var events []string
	w := newWitness()
	w.onExpire = func(storage.CommitMap) { events = append(events, "expire") }
	w.onApplied = func(write storage.AppliedWrite) {
		if len(write.Committed()) > 0 {
			events = append(events, "commit")
		}
		assert.NoError(t, write.Each(func(m storage.Modify) { events = append(events, string(m.CF)) }))
	}
	run := func(fs *vfs.MemFS, writes ...storage.Modify) (crashed *vfs.MemFS) {
		events = nil
		m := boot(t, fs, raftstore.Config{StoreID: 1}, raftstore.Deps{Observer: w})
		defer m.stop()
		if len(m.store.Regions()) == 0 {
			require.NoError(t, m.store.Bootstrap(firstRegion()))
		}
		require.NoError(t, m.store.Start())
		awaitLeader(t, m.store, 1)
		for _, write := range writes {
			require.NoError(t, m.store.Write(t.Context(), storage.Region{ID: 1}, []storage.Modify{write}, storage.WriteOptions{}))
		}
		return fs.CrashClone(vfs.CrashCloneCfg{})
	}
	expiry := storage.Modify{Op: storage.OpDelete, CF: storage.CFCommitMap}
	crashed := run(vfs.NewCrashableMem(), spanChange(0), preparedVersion("m"), spanChange(20), expiry)
	require.Equal(t, []string{"l", "commit", "expire"}, events)
	run(crashed, storage.Modify{Op: storage.OpPut, CF: storage.CFRaw, Key: []byte("k")})
	require.Equal(t, []string{"l", "commit", "expire", "r"}, events)
}
