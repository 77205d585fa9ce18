package node

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/scree-db/scree/storage/engine"
)

// AmpleDiskVariable names an environment variable for tests. If it is 1, the process takes its disk to be mostly empty, so that
// scheduling, reserves and the refusal of writes do not depend on the free space of the host. Test binaries always do.
const AmpleDiskVariable = "SCREE_TEST_AMPLE_DISK"

// hostFS returns the operating system's file system.
func hostFS() vfs.FS {
	if testing.Testing() || os.Getenv(AmpleDiskVariable) == "1" {
		return ampleFS{vfs.Default}
	}
	return vfs.Default
}

// ampleFS reports a constant usage, with so much free space that stores hold no reserve.
type ampleFS struct{ vfs.FS }

// GetDiskUsage implements vfs.FS.
func (ampleFS) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{TotalBytes: 100 << 30, AvailBytes: 80 << 30, UsedBytes: 20 << 30}, nil
}

// Unwrap implements vfs.FS.
func (fs ampleFS) Unwrap() vfs.FS { return fs.FS }

// diskUsage returns the usage of the disk of dir. For a file system in memory, which has none, it is that of the host.
func diskUsage(fs vfs.FS, dir string) (vfs.DiskUsage, error) {
	usage, err := fs.GetDiskUsage(dir)
	if errors.Is(err, vfs.ErrUnsupported) {
		return hostFS().GetDiskUsage(dir)
	}
	return usage, err
}

// AwaitRoom makes room for the start of a process in a data directory that it has locked; see engine.AwaitRoom.
func AwaitRoom(ctx context.Context, dir string, log *slog.Logger) error {
	return awaitRoom(ctx, hostFS(), dir, log)
}

func awaitRoom(ctx context.Context, fs vfs.FS, dir string, log *slog.Logger) error {
	dirs := []string{dir}
	for o := (ClusterOptions{Dir: dir}); ; {
		store := o.storeDir(len(dirs) - 1)
		if _, err := fs.Stat(store); err != nil {
			return engine.AwaitRoom(ctx, fs, log, dirs...)
		}
		dirs = append(dirs, store)
	}
}

// stopPatience is how long the stop of a store waits for disk space.
const stopPatience = 3 * time.Second

var errStoppedFull = errors.New("the disk is full: the store has stopped without a flush, and will replay its raft log")

// closeUnlessFull returns the result of closeAll, but does not wait for it once writes to the disk have waited for stopPatience.
// The raft log has all that was acknowledged. disk may be nil.
func closeUnlessFull(disk *engine.Disk, closeAll func() error) error {
	if disk == nil {
		return closeAll()
	}
	done := make(chan error, 1)
	go func() { done <- closeAll() }()
	for {
		select {
		case err := <-done:
			return err
		case <-time.After(stopPatience):
			if disk.WaitingFor() >= stopPatience {
				return errStoppedFull
			}
		}
	}
}
