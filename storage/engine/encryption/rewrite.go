package encryption

import (
	"errors"
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// RewriteSuffix is the suffix of the temporary file of Rewrite. A crash may leave that file behind.
const RewriteSuffix = ".rewrite"

// Stale reports whether a file exists as plaintext while new files are encrypted, or the reverse. After a crash both forms may
// exist. It returns false for directories and missing files.
func (f *FS) Stale(name string) (bool, error) {
	if f.keys.currentKey() == nil {
		return exists(f.FS, name+Suffix)
	}
	return exists(f.FS, name)
}

func exists(fs vfs.FS, name string) (bool, error) {
	info, err := fs.Stat(name)
	return err == nil && !info.IsDir(), ignoreMissing(err)
}

// Rewrite rewrites a file with the current encryption settings. The file may be read or removed meanwhile, but not written. wait is
// called before each chunk is written, for rate limiting.
func (f *FS) Rewrite(name string, wait func(bytes int) error) error {
	tmp := name + RewriteSuffix
	err := f.copyTo(name, tmp, wait)
	if err == nil {
		err = f.replace(tmp, name)
	}
	if err != nil {
		return errors.Join(err, ignoreMissing(f.Remove(tmp)))
	}
	return syncDir(f.FS, f.PathDir(name)) // makes the removal of the old form durable
}

// replace renames tmp to name, unless name has been removed.
func (f *FS) replace(tmp, name string) error {
	f.renameMu.Lock()
	defer f.renameMu.Unlock()
	if _, err := f.Stat(name); err != nil {
		return err
	}
	return f.rename(tmp, name)
}

func (f *FS) copyTo(from, to string, wait func(bytes int) error) (err error) {
	in, err := f.Open(from)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, in.Close()) }()
	out, err := f.create(to, f.layoutOf(from), vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	buf := make([]byte, chunkBlocks*blockPayload)
	for err == nil {
		var n int
		if n, err = in.Read(buf); n > 0 {
			if err = wait(n); err == nil {
				_, err = out.Write(buf[:n])
			}
		}
	}
	if errors.Is(err, io.EOF) {
		err = out.Sync()
	}
	return errors.Join(err, out.Close())
}
