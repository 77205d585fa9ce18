package pd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"

	"github.com/scree-db/scree/internal/clock"
)

// etcd ends the process when a write fails, so a member must not meet a full disk. It has three kinds of file:
//
//	database    grows into space that the member allocates ahead
//	log         etcd allocates the next segment when it begins one. If that has failed, the end of the segment is fatal
//	snapshots   a small new file each snapshotEntries entries
//
// A member therefore runs on a full disk for hours. Shortly before it would need space that it lacks, it asks to be closed.
const (
	// databaseAhead is how much is allocated beyond the end of the database.
	databaseAhead = 8 << 20
	// segmentBytes is the size of a segment of the log. etcd's own 64 MB could not be found again after a stop on a full disk.
	segmentBytes    = 8 << 20
	snapshotEntries = 10_000
	// marginBytes and marginEntries are more than a member writes between two checks.
	marginBytes, marginEntries = 1 << 20, 1000
	// roomToRestart is the free space with which a member can run again.
	roomToRestart = segmentBytes + 3*marginBytes
)

func init() {
	wal.SegmentSizeBytes = segmentBytes
	if testing.Testing() { // test binaries start hundreds of clusters
		wal.SegmentSizeBytes /= 4
	}
}

// OutOfRoom delivers an error when this member is about to write to a full disk. The caller must then call CloseUntilRoom.
func (s *Server) OutOfRoom() <-chan error { return s.outOfRoom }

// CloseUntilRoom stops the member, and returns when the disk has room for a Restart, or with an error when ctx is done.
func (s *Server) CloseUntilRoom(ctx context.Context) error {
	s.closing.Do(s.close) // Restart and Close report its error
	for {
		if err := clock.Sleep(ctx, spacePoll); err != nil {
			return err
		}
		if disk, err := vfs.Default.GetDiskUsage(s.o.Dir); err != nil || disk.AvailBytes >= roomToRestart {
			return err
		}
	}
}

// watchDisk checks the room on the disk until it is used up or ctx is done.
func (s *Server) watchDisk(ctx context.Context) {
	for {
		err := checkRoom(vfs.Default, s.o.Dir, s.etcd.Server.Backend().Size(), s.etcd.Server.AppliedIndex())
		if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
			s.outOfRoom <- err
			return
		}
		if err != nil {
			s.o.Logger.Warn("cannot check the placement driver's disk space", "err", err)
		}
		if clock.Sleep(ctx, spacePoll) != nil {
			return
		}
	}
}

// checkRoom allocates space for the member in dir. It fails with the error of a full disk if the member must stop.
func checkRoom(fs vfs.FS, dir string, databaseBytes int64, applied uint64) error {
	if err := allocateAhead(fs, datadir.ToBackendFileName(dir), databaseBytes); err != nil {
		return fmt.Errorf("etcd's database: %w", err)
	}
	if err := checkLogRoom(datadir.ToWALDir(dir)); err != nil {
		return fmt.Errorf("etcd's log: %w", err)
	}
	if err := checkSnapshotRoom(fs, datadir.ToSnapDir(dir), applied); err != nil {
		return fmt.Errorf("etcd's next snapshot: %w", err)
	}
	return nil
}

// allocateAhead allocates databaseAhead bytes beyond those of a file that are used, or at least marginBytes. The size stays.
// It also fills the hole at the end of the file, for which a start would otherwise take space from a file system in memory.
func allocateAhead(fs vfs.FS, path string, used int64) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	const blockBytes = 512
	allocated := info.Sys().(*syscall.Stat_t).Blocks * blockBytes
	ahead := allocated - used
	if ahead >= databaseAhead/2 && allocated >= info.Size() {
		return nil
	}
	f, err := fs.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	defer f.Close()
	err = f.Preallocate(0, max(used+databaseAhead, info.Size()))
	if err == nil || ahead >= marginBytes || errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return f.Preallocate(0, used+2*marginBytes)
}

// checkLogRoom fails if the last segment in dir is nearly used up, and there is no next one. etcd allocates none again before a
// restart.
func checkLogRoom(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	last := ""
	for _, e := range entries { // sorted by name, and so by age
		switch filepath.Ext(e.Name()) {
		case ".wal":
			last = e.Name()
		case ".tmp":
			// One that is gone has just become the last segment.
			if info, err := e.Info(); errors.Is(err, os.ErrNotExist) || err == nil && info.Size() >= wal.SegmentSizeBytes {
				return nil
			}
		}
	}
	f, err := os.Open(filepath.Join(dir, last))
	if err != nil {
		return err
	}
	defer f.Close()
	end := make([]byte, 64<<10)
	if _, err := f.ReadAt(end, wal.SegmentSizeBytes-marginBytes); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if slices.Max(end) != 0 {
		return syscall.ENOSPC
	}
	return nil
}

// checkSnapshotRoom fails if the disk is full, and the next snapshot in dir is nearly due.
func checkSnapshotRoom(fs vfs.FS, dir string, applied uint64) error {
	disk, err := fs.GetDiskUsage(dir)
	if err != nil || disk.AvailBytes >= marginBytes {
		return err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	var last uint64
	for _, e := range entries {
		var term, index uint64
		if _, err := fmt.Sscanf(e.Name(), "%016x-%016x.snap", &term, &index); err == nil {
			last = max(last, index)
		}
	}
	if applied+marginEntries > last+snapshotEntries {
		return syscall.ENOSPC
	}
	return nil
}
