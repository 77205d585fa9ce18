package certificate

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// CreateSecret creates a new file that only its owner can read. If root creates it in a directory that belongs to a service's user
// or group, that user or group can read it too.
func CreateSecret(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil || os.Geteuid() != 0 {
		return f, err
	}
	if err := shareWithOwner(f, filepath.Dir(path)); err != nil {
		return nil, errors.Join(fmt.Errorf("grant the directory owner read access to %s: %w", path, err), f.Close(), os.Remove(path))
	}
	return f, nil
}

// shareWithOwner transfers f, which root owns, to the owner of dir. If root also owns dir, it makes f readable by the group of dir
// instead, unless that group is root.
func shareWithOwner(f *os.File, dir string) error {
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	owner, ok := info.Sys().(*syscall.Stat_t)
	switch {
	case !ok || owner.Uid == 0 && owner.Gid == 0:
		return nil
	case owner.Uid != 0:
		return f.Chown(int(owner.Uid), int(owner.Gid))
	}
	return errors.Join(f.Chown(0, int(owner.Gid)), f.Chmod(0o640))
}
