package node

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/storage/engine"
	"github.com/scree-db/scree/storage/engine/encryption"
)

// spillFS is a directory for what queries cannot hold in memory.
type spillFS string

// OpenSpill makes the directory and removes what a process before has left there. reserve is storage.reserve-space, or 0
// for its default.
func OpenSpill(path string, keys *encryption.Keyring, reserve uint64) (*spill.Dir, error) {
	if err := os.MkdirAll(path, privateMode); err != nil {
		return nil, fmt.Errorf("directory of temporary files: %w", err)
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, fmt.Errorf("directory of temporary files: %w", err)
	}
	for _, e := range entries {
		if !strings.HasSuffix(strings.TrimSuffix(e.Name(), encryption.Suffix), spill.Suffix) {
			continue
		}
		if err := os.Remove(filepath.Join(path, e.Name())); err != nil {
			return nil, fmt.Errorf("empty the directory of temporary files: %w", err)
		}
	}
	var files spill.FS = spillFS(path)
	if keys != nil {
		files = encryptedSpillFS{keys.FS(nil), path}
	}
	dir := spill.NewDir(files, path, 0)
	dir.Share(func() (int64, error) { return spillRoom(hostFS(), path, reserve) })
	return dir, nil
}

// spillRoom returns the free space of a disk beyond the reserve, below which stores refuse writes.
func spillRoom(fs vfs.FS, path string, reserve uint64) (int64, error) {
	usage, err := fs.GetDiskUsage(path)
	if err != nil {
		return 0, fmt.Errorf("determine the free space: %w", err)
	}
	reserve = engine.Space{Total: usage.TotalBytes}.Reserve(cmp.Or(reserve, engine.DefaultReserveBytes))
	return int64(usage.AvailBytes) - int64(reserve), nil
}

func (s spillFS) Create(name string) (io.WriteCloser, error) {
	return os.OpenFile(filepath.Join(string(s), name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
}

func (s spillFS) Open(name string) (io.ReadCloser, error) {
	return os.Open(filepath.Join(string(s), name))
}

func (s spillFS) Remove(name string) error { return os.Remove(filepath.Join(string(s), name)) }

// encryptedSpillFS is the same with encrypted files.
type encryptedSpillFS struct {
	files vfs.FS
	dir   string
}

func (s encryptedSpillFS) Create(name string) (io.WriteCloser, error) {
	return s.files.Create(s.files.PathJoin(s.dir, name), vfs.WriteCategoryUnspecified)
}

func (s encryptedSpillFS) Open(name string) (io.ReadCloser, error) {
	return s.files.Open(s.files.PathJoin(s.dir, name))
}

func (s encryptedSpillFS) Remove(name string) error {
	return s.files.Remove(s.files.PathJoin(s.dir, name))
}
