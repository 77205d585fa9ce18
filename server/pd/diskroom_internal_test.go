package pd

import (
	"bytes"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/server/v3/storage/wal"
)

// fullFS has no space left.
type fullFS struct{ vfs.FS }

func (fullFS) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{TotalBytes: 1 << 30}, nil
}

func (fs fullFS) OpenReadWrite(name string, c vfs.DiskWriteCategory, _ ...vfs.OpenOption) (vfs.File, error) {
	f, err := fs.FS.OpenReadWrite(name, c)
	return fullFile{f}, err
}

type fullFile struct{ vfs.File }

func (fullFile) Preallocate(_, _ int64) error { return syscall.ENOSPC }

// A member goes on with a full disk until one of its files is about to need space.
func TestRoomOnFullDisk(t *testing.T) {
	dir, full := t.TempDir(), fullFS{vfs.Default}
	write := func(name string, size int) {
		path := filepath.Join(dir, "member", name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, bytes.Repeat([]byte{1}, size), 0o600))
	}
	const used, segment = 64 << 10, "wal/0000000000000001-0000000000000100.wal"
	size := int(wal.SegmentSizeBytes)
	write("snap/db", used)
	write("wal/0000000000000000-0000000000000000.wal", size)
	write(segment, size/4)
	require.ErrorIs(t, checkRoom(full, dir, used, 1), syscall.ENOSPC, "nothing is allocated ahead")
	require.NoError(t, checkRoom(vfs.Default, dir, used, 1))
	require.NoError(t, checkRoom(full, dir, used+databaseAhead-2*marginBytes, 1))
	require.ErrorContains(t, checkRoom(full, dir, used+databaseAhead, 1), "database")

	require.ErrorContains(t, checkRoom(full, dir, used, snapshotEntries-1), "snapshot")
	write("snap/0000000000000002-0000000000002000.snap", 1)
	require.NoError(t, checkRoom(full, dir, used, snapshotEntries-1))

	write(segment, size-marginBytes/2)
	write("wal/1.tmp", 0)
	require.ErrorContains(t, checkRoom(vfs.Default, dir, used, 1), "etcd's log")
	write("wal/1.tmp", size)
	require.NoError(t, checkRoom(full, dir, used, 1))
}
