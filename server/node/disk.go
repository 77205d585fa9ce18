package node

import (
	"errors"
	"os"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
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
