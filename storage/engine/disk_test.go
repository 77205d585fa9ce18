package engine

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

// smallFS is a file system in memory with a limited number of bytes. What is deleted is free again.
type smallFS struct {
	*vfs.MemFS
	total int64
	other atomic.Int64 // bytes that others have written
}

func newSmallFS(total int64) *smallFS { return &smallFS{MemFS: vfs.NewMem(), total: total} }

func (fs *smallFS) used(dir string) (n int64) {
	names, _ := fs.List(dir)
	for _, name := range names {
		path := fs.PathJoin(dir, name)
		if info, err := fs.Stat(path); err == nil && info.IsDir() {
			n += fs.used(path)
		} else if err == nil {
			n += info.Size()
		}
	}
	return n
}

func (fs *smallFS) free() int64 { return max(0, fs.total-fs.other.Load()-fs.used("")) }

func (fs *smallFS) GetDiskUsage(string) (vfs.DiskUsage, error) {
	free := uint64(fs.free())
	return vfs.DiskUsage{AvailBytes: free, TotalBytes: uint64(fs.total), UsedBytes: uint64(fs.total) - free}, nil
}

func (fs *smallFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := fs.MemFS.Create(name, c)
	return smallFile{f, fs, name}, err
}

type smallFile struct {
	vfs.File
	fs   *smallFS
	name string
}

func (f smallFile) Write(p []byte) (int, error) {
	if free := f.fs.free(); int64(len(p)) > free {
		n, err := f.File.Write(p[:free])
		return n, errors.Join(err, syscall.ENOSPC)
	}
	return f.File.Write(p)
}

// Preallocate takes space for placeholders only.
func (f smallFile) Preallocate(_, length int64) error {
	if !strings.HasPrefix(f.fs.PathBase(f.name), workingFile) {
		return nil
	}
	_, err := f.Write(make([]byte, length))
	return err
}

var quiet = slog.New(slog.DiscardHandler)

// Writes to a full disk wait, and go on when there is space; nothing that was written is lost.
func TestWritesWaitForSpace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fs := newSmallFS(64 << 20)
		d, err := NewDisk(fs, "", 1<<30, quiet)
		require.NoError(t, err)
		e, err := Open("db", Options{FS: d, Logger: quiet})
		require.NoError(t, err)
		fs.other.Store(64 << 20)
		done := make(chan error, 1)
		go func() {
			b := e.NewBatch()
			b.Put(storage.CFDefault, []byte("k"), make([]byte, 100<<10))
			done <- errors.Join(b.Commit(true), b.Close())
		}()
		time.Sleep(time.Minute)
		require.Empty(t, done)
		fs.other.Store(0)
		require.NoError(t, <-done)
		require.NoError(t, e.Close())
		e, err = Open("db", Options{FS: d, Logger: quiet})
		require.NoError(t, err)
		val, err := e.Get(storage.CFDefault, []byte("k"))
		require.NoError(t, err)
		require.Len(t, val, 100<<10)
		require.NoError(t, errors.Join(e.Close(), d.Close()))
	})
}

// reserved returns a disk of 96 MiB with its placeholders: 6 MiB for a restart, and half of the reserve of 16 MiB.
func reserved(t *testing.T) (*smallFS, *Disk) {
	fs := newSmallFS(96 << 20)
	d, err := NewDisk(fs, "", 1<<30, quiet)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, d.Close()) })
	require.NoError(t, errors.Join(d.MaintainReserve(), d.MaintainReserve()))
	require.EqualValues(t, 82, fs.free()>>20)
	return fs, d
}

// The working placeholder counts as free, is given back in parts to writes that need it, and taken again when there is space. No
// write gets the space for a restart.
func TestReserve(t *testing.T) {
	fs, d := reserved(t)
	free := func() uint64 {
		s, known, err := spaceOf(d, "")
		require.True(t, known)
		require.NoError(t, err)
		return s.Free >> 20
	}
	require.EqualValues(t, 90, free())
	fs.other.Store(82 << 20)
	f, err := d.Create("file", vfs.WriteCategoryUnspecified)
	require.NoError(t, err)
	n, err := f.Write(make([]byte, 2<<20))
	require.NoError(t, err)
	require.Equal(t, 2<<20, n)
	require.EqualValues(t, 6, free())
	require.EqualValues(t, 2, fs.free()>>20, "a part is still held")
	fs.other.Store(0)
	require.NoError(t, d.MaintainReserve())
	require.EqualValues(t, 80, fs.free()>>20)
	require.EqualValues(t, 88, free())
	for range 10 {
		fs.other.Add(fs.free())
		require.NoError(t, d.MaintainReserve())
	}
	require.Zero(t, free(), "others need it, too")
	require.EqualValues(t, 6, d.restart.bytes.Load()>>20)
}

// A start gives back the placeholders that it needs, and waits if they are not enough.
func TestRoomToStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fs, _ := reserved(t)
		fs.other.Store(70 << 20)
		require.NoError(t, AwaitRoom(t.Context(), fs, quiet, ""))
		require.EqualValues(t, 20, fs.free()>>20, "the space for a restart is still held")
		fs.other.Add(fs.free())
		require.NoError(t, AwaitRoom(t.Context(), fs, quiet, ""))
		require.EqualValues(t, 6, fs.free()>>20)

		fs.other.Add(fs.free())
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		require.ErrorContains(t, AwaitRoom(ctx, fs, quiet, ""), "is full")
		time.AfterFunc(time.Hour, func() { fs.other.Store(0) })
		require.NoError(t, AwaitRoom(t.Context(), fs, quiet, ""))
	})
}

// A compaction that does not fit gives its space back instead of waiting, and succeeds once there is room.
func TestCompactionLeavesRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fs := newSmallFS(96 << 20)
		d, err := NewDisk(fs, "", 1<<30, quiet)
		require.NoError(t, err)
		e, err := Open("db", Options{FS: d, Logger: quiet, DisableWAL: true, LateCompactions: true})
		require.NoError(t, err)
		for table := range 16 { // all overlap
			b := e.NewBatch()
			for i := range 16 {
				value := make([]byte, 32<<10)
				rand.Read(value)
				b.Put(storage.CFDefault, fmt.Appendf(nil, "%02d/%02d", i, table), value)
			}
			require.NoError(t, errors.Join(b.Commit(false), b.Close(), e.Flush()))
		}
		fs.other.Store(fs.free() - 6<<20)
		e.StartCompactions()
		time.Sleep(2*retryAfter + retryAfter/2)
		require.Zero(t, d.WaitingFor())
		require.Greater(t, fs.free(), int64(5<<20))
		require.Equal(t, 16, e.Pressure().Sublevels)
		fs.other.Store(0)
		time.Sleep(2 * retryAfter)
		require.Zero(t, e.Pressure().Sublevels)
		require.NoError(t, errors.Join(e.Close(), d.Close()))
	})
}
