package encryption

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/scree-db/scree/tests/lib/seeded"
)

// newKeyring creates a keyring in the root of a file system.
func newKeyring(t require.TestingT, fs vfs.FS, o Options) *Keyring {
	if o.Master == nil {
		o.Master = NewMasterKey()
	}
	if o.Method == "" {
		o.Method = "aes256-gcm"
	}
	o.FS, o.Rotation = fs, time.Hour
	k, err := Open(o)
	require.NoError(t, err)
	require.NoError(t, k.Begin())
	return k
}

func write(t require.TestingT, fs vfs.FS, name string, pieces ...[]byte) {
	f, err := fs.Create(name, vfs.WriteCategoryUnspecified)
	require.NoError(t, err)
	for _, p := range pieces {
		n, err := f.Write(bytes.Clone(p))
		require.NoError(t, err)
		require.Equal(t, len(p), n)
	}
	require.NoError(t, errors.Join(f.Sync(), f.Close()))
}

func read(t require.TestingT, fs vfs.FS, name string) ([]byte, error) {
	f, err := fs.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { require.NoError(t, f.Close()) }()
	return io.ReadAll(f)
}

func randomBytes(rng *rand.Rand, n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(rng.Uint32())
	}
	return b
}

// Writes of any size, with or without syncs, can be read back in one read, in small reads and at random offsets. No plaintext
// reaches the disk.
func TestRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		disk := vfs.NewMem()
		fs := newKeyring(t, disk, Options{}).FS(disk)
		rng := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		name := rapid.SampledFrom([]string{"000001.sst", "000002.log", "MANIFEST-000003"}).Draw(t, "name")
		f, err := fs.Create(name, vfs.WriteCategoryUnspecified)
		require.NoError(t, err)
		var want []byte
		for range rapid.IntRange(0, 12).Draw(t, "writes") {
			sizes := []int{0, 1, 100, blockPayload - 1, blockPayload, blockPayload + 1, framePayload + 5, 70 * blockPayload}
			size := rapid.SampledFrom(sizes).Draw(t, "size")
			p := randomBytes(rng, size)
			want = append(want, p...)
			_, err := f.Write(p)
			require.NoError(t, err)
			if rapid.Bool().Draw(t, "sync") {
				require.NoError(t, f.Sync())
			}
		}
		require.NoError(t, f.Close())

		got, err := read(t, fs, name)
		require.NoError(t, err)
		require.True(t, bytes.Equal(want, got))
		onDisk, err := read(t, disk, name+Suffix)
		require.NoError(t, err)
		for at := 0; at+64 <= len(want); at += 1000 {
			require.False(t, bytes.Contains(onDisk, want[at:at+16]))
		}
		checkReads(t, fs, name, want)
	})
}

// checkReads verifies small sequential reads and, for the block layout, reads at random offsets.
func checkReads(t *rapid.T, fs vfs.FS, name string, want []byte) {
	f, err := fs.Open(name)
	require.NoError(t, err)
	defer func() { require.NoError(t, f.Close()) }()
	small := make([]byte, 777)
	for rest := want; len(rest) > 0; {
		n, err := f.Read(small)
		require.NoError(t, err)
		require.True(t, bytes.Equal(rest[:n], small[:n]))
		rest = rest[n:]
	}
	_, err = f.Read(small)
	require.ErrorIs(t, err, io.EOF)
	if name != "000001.sst" {
		return
	}
	info, err := fs.Stat(name)
	require.NoError(t, err)
	require.EqualValues(t, len(want), info.Size())
	for range 10 {
		from := rapid.IntRange(0, len(want)).Draw(t, "from")
		p := make([]byte, rapid.IntRange(1, 3*blockPayload).Draw(t, "length"))
		n, err := f.ReadAt(p, int64(from))
		if from+len(p) > len(want) {
			require.ErrorIs(t, err, io.EOF)
		} else {
			require.NoError(t, err)
		}
		require.True(t, bytes.Equal(want[from:min(from+len(p), len(want))], p[:n]))
	}
}

// flip flips one bit of a file.
func flip(t *testing.T, disk vfs.FS, name string, at int64, bit int) {
	f, err := disk.OpenReadWrite(name, vfs.WriteCategoryUnspecified)
	require.NoError(t, err)
	var b [1]byte
	_, err = f.ReadAt(b[:], at)
	require.NoError(t, err)
	b[0] ^= 1 << bit
	_, err = f.WriteAt(b[:], at)
	require.NoError(t, errors.Join(err, f.Close()))
}

// A flipped bit at any offset causes an error that names the file and that Pebble treats as corruption.
func TestFlippedBitsAreDetected(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for _, name := range []string{"000001.sst", "000002.log"} {
		disk := vfs.NewMem()
		fs := newKeyring(t, disk, Options{}).FS(disk)
		f, err := fs.Create(name, vfs.WriteCategoryUnspecified)
		require.NoError(t, err)
		last := 0 // corruption in a log's last frame looks like a torn tail, and is not an error
		for range 5 {
			info, err := disk.Stat(name + Suffix)
			require.NoError(t, err)
			last = int(info.Size())
			_, err = f.Write(randomBytes(rng, 50+rng.IntN(100)))
			require.NoError(t, errors.Join(err, f.Sync()))
		}
		require.NoError(t, f.Close())
		info, err := disk.Stat(name + Suffix)
		require.NoError(t, err)
		if name == "000001.sst" {
			last = int(info.Size())
		}
		for at := range last {
			bit := rng.IntN(8)
			flip(t, disk, name+Suffix, int64(at), bit)
			_, err := read(t, fs, name)
			var damaged *DamagedError
			require.ErrorAs(t, err, &damaged, "%s at %d", name, at)
			require.ErrorContains(t, err, name)
			require.True(t, pebble.IsCorruptionError(err))
			flip(t, disk, name+Suffix, int64(at), bit)
		}
		_, err = read(t, fs, name)
		require.NoError(t, err)
	}
}

// After a power failure a log contains all synced data and a prefix of the rest.
func TestLogSurvivesPowerFailure(t *testing.T) {
	for seed := range uint64(300) {
		rng := rand.New(rand.NewPCG(seed, 0))
		disk := vfs.NewCrashableMem()
		master := NewMasterKey()
		fs := newKeyring(t, disk, Options{Master: master}).FS(disk)
		f, err := fs.Create("000001.log", vfs.WriteCategoryUnspecified)
		require.NoError(t, err)
		root, err := fs.OpenDir("")
		require.NoError(t, errors.Join(err, root.Sync(), root.Close()))
		var written []byte
		synced := 0
		for range 1 + rng.IntN(20) {
			p := randomBytes(rng, 1+rng.IntN(6000))
			written = append(written, p...)
			_, err := f.Write(p)
			require.NoError(t, err)
			if rng.IntN(3) == 0 {
				require.NoError(t, f.Sync())
				synced = len(written)
			}
		}
		after := disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: rng.IntN(101), RNG: rand.New(rand.NewPCG(seed, 1))})
		require.NoError(t, f.Close())

		fs = newKeyring(t, after, Options{Master: master}).FS(after)
		got, err := read(t, fs, "000001.log")
		require.NoError(t, err, "seed %d", seed)
		require.GreaterOrEqual(t, len(got), synced, "seed %d", seed)
		require.True(t, bytes.HasPrefix(written, got), "seed %d", seed)
	}
}

// Renames, links and removals behave as on a plain file system, with any mix of plaintext and encrypted files.
func TestNamespaceMatchesPlainFS(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		disk, model := vfs.NewMem(), vfs.NewMem()
		master := NewMasterKey()
		names := rapid.SampledFrom([]string{"a", "b", "c", "d.log"})
		fs := newKeyring(t, disk, Options{Master: master}).FS(disk)
		same := func(a, b error) {
			require.Equal(t, a == nil, b == nil, "%v, %v", a, b)
			require.Equal(t, isNotExist(a), isNotExist(b), "%v, %v", a, b)
		}
		for i := range 30 {
			from, to := names.Draw(t, "from"), names.Draw(t, "to")
			switch rapid.IntRange(0, 5).Draw(t, "operation") {
			case 0:
				method := rapid.SampledFrom([]Method{MethodPlaintext, "aes128-gcm"}).Draw(t, "method")
				fs = newKeyring(t, disk, Options{Master: master, Method: method}).FS(disk)
			case 1:
				same(model.Remove(from), fs.Remove(from))
			case 2:
				if from != to {
					same(model.Rename(from, to), fs.Rename(from, to))
				}
			case 3:
				if _, err := model.Stat(to); isNotExist(err) {
					same(model.Link(from, to), fs.Link(from, to))
				}
			default:
				write(t, model, from, fmt.Append(nil, i))
				write(t, fs, from, fmt.Append(nil, i))
			}
			for _, name := range []string{"a", "b", "c", "d.log"} {
				want, err := read(t, model, name)
				got, err2 := read(t, fs, name)
				same(err, err2)
				require.Equal(t, want, got)
			}
			want, err := model.List("")
			require.NoError(t, err)
			got, err := fs.List("")
			require.NoError(t, err)
			require.ElementsMatch(t, append(want, DictionaryName), got)
		}
	})
}
