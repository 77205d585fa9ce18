package node

import (
	"fmt"
	"io/fs"
	"os"
	"slices"
	"syscall"
)

const (
	privateMode fs.FileMode = 0o700
	othersMode  fs.FileMode = 0o007
)

// makePrivateDir creates a directory that only its owner can enter, or corrects an existing one. That protects all files below it,
// whatever their modes. A directory of another owner, such as a mounted volume, may stay open to the group that this owner chose.
func makePrivateDir(dir string) error {
	if err := os.MkdirAll(dir, privateMode); err != nil {
		return err
	}
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	mode := info.Mode()
	switch {
	case mode.Perm()&^privateMode == 0:
		return nil
	case mode&fs.ModeSticky != 0 && isShared(dir, info):
		return fmt.Errorf("%s is shared by all users: want a directory of its own, such as one below it", dir)
	}
	if err := os.Chmod(dir, mode&^fs.ModePerm|mode&privateMode); err != nil && mode&othersMode != 0 {
		return fmt.Errorf("all users can enter %s (%w): make this user its owner, or use a directory below it", dir, err)
	}
	return nil
}

// isShared reports whether other programs need a sticky directory. The root of a new tmpfs has that mode too.
func isShared(dir string, info fs.FileInfo) bool {
	for _, system := range []string{os.TempDir(), "/tmp", "/var/tmp", "/dev/shm"} {
		if other, err := os.Stat(system); err == nil && os.SameFile(info, other) {
			return true
		}
	}
	entries, err := os.ReadDir(dir)
	return err != nil || slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		entry, err := e.Info()
		return err != nil || int(entry.Sys().(*syscall.Stat_t).Uid) != os.Geteuid()
	})
}
