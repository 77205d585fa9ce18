package encryption

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// A directory opens only with its master key. The error names the required key, and no file is modified.
func TestOpenRejectsWrongMasterKey(t *testing.T) {
	disk := vfs.NewMem()
	master := NewMasterKey()
	write(t, newKeyring(t, disk, Options{Master: master}).FS(disk), "f", []byte("secret"))
	before := disk.String()
	for _, o := range []Options{
		{Method: MethodPlaintext},
		{Method: "aes128-gcm"},
		{Method: "aes128-gcm", Master: NewMasterKey()},
		{Method: "aes128-gcm", Master: NewMasterKey(), Previous: NewMasterKey()},
	} {
		o.FS = disk
		_, err := Open(o)
		require.ErrorIs(t, err, ErrMasterKey)
		require.ErrorContains(t, err, master.ID())
	}
	require.Equal(t, before, disk.String())

	require.NoError(t, disk.Remove(DictionaryName))
	_, err := Open(Options{FS: disk, Method: "aes128-gcm", Master: master})
	require.ErrorContains(t, err, "key.dict is missing: 1 files")
}

// Data keys are rotated by age, and the master key at any time. All files stay usable, including open ones.
func TestRotationKeepsFilesReadable(t *testing.T) {
	disk := vfs.NewMem()
	now := time.Unix(1e9, 0)
	first, second := NewMasterKey(), NewMasterKey()
	k := newKeyring(t, disk, Options{Master: first, Now: func() time.Time { return now }})
	fs := k.FS(disk)
	write(t, fs, "a", []byte("a"))
	open, err := fs.Create("b.log", vfs.WriteCategoryUnspecified)
	require.NoError(t, err)
	before := k.Status()

	now = now.Add(time.Hour)
	require.NoError(t, k.Renew(nil))
	require.Equal(t, 2, k.Status().DataKeys)
	require.NotEqual(t, before.DataKey, k.Status().DataKey)
	require.NoError(t, k.Renew(second))
	require.Equal(t, Status{Method: "aes256-gcm", MasterKey: second.ID(), DataKey: k.Status().DataKey, DataKeys: 2}, k.Status())
	_, err = open.Write([]byte("b"))
	require.NoError(t, err)
	require.NoError(t, open.Close())
	write(t, fs, "c", []byte("c"))

	_, err = Open(Options{FS: disk, Method: "aes256-gcm", Master: first})
	require.ErrorIs(t, err, ErrMasterKey)
	third := NewMasterKey() // changed while the process was down
	newKeyring(t, disk, Options{Master: third, Previous: second})
	fs = newKeyring(t, disk, Options{Master: third}).FS(disk)
	for _, name := range []string{"a", "b.log", "c"} {
		got, err := read(t, fs, name)
		require.NoError(t, err)
		require.Equal(t, name[:1], string(got))
	}
}

// Two processes may open the keys concurrently. The one that gets the lock second sees the keys that the first has written.
func TestBeginReloadsDictionary(t *testing.T) {
	disk, master := vfs.NewMem(), NewMasterKey()
	late, err := Open(Options{FS: disk, Method: "aes128-gcm", Rotation: time.Hour, Master: master})
	require.NoError(t, err)
	write(t, newKeyring(t, disk, Options{Master: master}).FS(disk), "f", []byte("secret"))
	require.NoError(t, late.Begin())
	got, err := read(t, late.FS(disk), "f")
	require.NoError(t, err)
	require.Equal(t, "secret", string(got))
}

// After a power failure, the dictionary can decrypt all synced files.
func TestKeysSurvivePowerFailures(t *testing.T) {
	master := NewMasterKey()
	disk := vfs.NewCrashableMem()
	now := time.Unix(1e9, 0)
	for seed := range uint64(50) {
		now = now.Add(time.Hour) // a new data key each time
		k := newKeyring(t, disk, Options{Master: master, Now: func() time.Time { return now }})
		require.NoError(t, k.Renew(nil))
		fs := k.FS(disk)
		write(t, fs, "f", []byte{byte(seed)})
		root, err := fs.OpenDir("")
		require.NoError(t, err)
		require.NoError(t, root.Sync())
		now = now.Add(time.Hour)
		require.NoError(t, k.Renew(nil))
		disk = disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: rand.New(rand.NewPCG(seed, 1))})
		fs = newKeyring(t, disk, Options{Master: master, Now: func() time.Time { return now }}).FS(disk)
		got, err := read(t, fs, "f")
		require.NoError(t, err)
		require.Equal(t, []byte{byte(seed)}, got)
	}
}

func TestParseMasterKey(t *testing.T) {
	k := NewMasterKey()
	parsed, err := ParseMasterKey([]byte(k.Text()))
	require.NoError(t, err)
	require.True(t, k.equal(parsed))
	require.Equal(t, k.ID(), parsed.ID())
	for _, bad := range []string{"", "abc", k.Text()[:63], k.Text() + k.Text(), k.Text()[:63] + "x"} {
		_, err := ParseMasterKey([]byte(bad))
		require.ErrorIs(t, err, errMasterKey)
	}
}
