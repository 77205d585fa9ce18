package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// evictData removes the data files of processes from the operating system's page cache.
func evictData(members []member) error {
	for _, m := range members {
		err := filepath.WalkDir(m.data, func(path string, entry fs.DirEntry, err error) error {
			if err == nil && entry.Type().IsRegular() {
				err = evictFile(path)
			}
			if errors.Is(err, fs.ErrNotExist) { // a compaction has removed it
				return nil
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func evictFile(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED), f.Close())
}
