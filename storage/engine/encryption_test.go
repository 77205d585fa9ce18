package engine_test

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/engine"
	"github.com/scree-db/scree/storage/engine/encryption"
)

// openEncrypted opens an encrypted engine whose key dictionary is on the same file system.
func openEncrypted(t *testing.T, disk vfs.FS, master *encryption.MasterKey) *engine.Engine {
	t.Helper()
	keys, err := encryption.Open(encryption.Options{FS: disk, Method: "aes128-gcm", Rotation: time.Hour, Master: master})
	require.NoError(t, err)
	require.NoError(t, keys.Begin())
	e, err := engine.Open("db", engine.Options{FS: keys.FS(disk), MemTableBytes: 64 << 10, Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	return e
}

// All synced batches survive a power failure, whichever part of the unsynced data is lost.
func TestEncryptedEngineSurvivesPowerFailures(t *testing.T) {
	for seed := range uint64(20) {
		rng := rand.New(rand.NewPCG(seed, 0))
		disk, master := vfs.NewCrashableMem(), encryption.NewMasterKey()
		next, synced := 0, 0
		for range 4 {
			e := openEncrypted(t, disk, master)
			for i := range synced {
				v, err := e.Get(storage.CFRaw, fmt.Append(nil, i))
				require.NoError(t, err)
				require.Equal(t, fmt.Sprint("value", i), string(v[:min(len(v), len(fmt.Sprint("value", i)))]), "seed %d", seed)
			}
			for range 50 + rng.IntN(200) {
				b := e.NewBatch()
				b.Put(storage.CFRaw, fmt.Append(nil, next), append(fmt.Append(nil, "value", next), make([]byte, rng.IntN(2000))...))
				next++
				sync := rng.IntN(3) == 0
				require.NoError(t, b.Commit(sync))
				require.NoError(t, b.Close())
				if sync {
					synced = next
				}
			}
			after := disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: rng.IntN(101), RNG: rng})
			require.NoError(t, e.Close())
			disk, next = after, synced
		}
	}
}

// A flipped bit in an encrypted table is handled like other corruption: the read fails, and the engine reports the table as
// damaged.
func TestEncryptedEngineDetectsCorruption(t *testing.T) {
	disk, master := vfs.NewMem(), encryption.NewMasterKey()
	e := openEncrypted(t, disk, master)
	b := e.NewBatch()
	for i := range 1000 {
		b.Put(storage.CFRaw, fmt.Appendf(nil, "%05d", i), fmt.Append(nil, i))
	}
	require.NoError(t, b.Commit(true))
	require.NoError(t, b.Close())
	require.NoError(t, e.Flush())
	require.NoError(t, e.Close())
	names, err := disk.List("db")
	require.NoError(t, err)
	for _, name := range names {
		if !strings.HasSuffix(name, ".sst.enc") {
			continue
		}
		f, err := disk.OpenReadWrite(disk.PathJoin("db", name), vfs.WriteCategoryUnspecified)
		require.NoError(t, err)
		p := make([]byte, 1)
		_, err = f.ReadAt(p, 200)
		require.NoError(t, err)
		p[0] ^= 4
		_, err = f.WriteAt(p, 200)
		require.NoError(t, err)
		require.NoError(t, f.Close())
	}
	e = openEncrypted(t, disk, master)
	defer func() { require.NoError(t, e.Close()) }()
	_, err = e.Get(storage.CFRaw, []byte("00001"))
	require.True(t, engine.IsDamaged(err), "%v", err)
	require.ErrorContains(t, err, ".sst.enc is damaged")
	require.Len(t, e.DamagedTables(), 1)
}
