package certificate

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// CreateSecret makes a file that only its owner can read. Where root makes it for a service, in a directory of the service's user or group, that may
// read it, too.
func CreateSecret(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil || os.Geteuid() != 0 {
		return f, err
	}
	if err := shareWithOwner(f, filepath.Dir(path)); err != nil {
		return nil, errors.Join(fmt.Errorf("let the owner of the directory read %s: %w", path, err), f.Close(), os.Remove(path))
	}
	return f, nil
}

// shareWithOwner gives a file of root to the user of a directory, or lets its group read it if the directory is root's as well.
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
