package encryption

import (
	"errors"
	"io/fs"
	"slices"
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Suffix is appended to the names of encrypted files on disk.
const Suffix = ".enc"

// FS is a file system that encrypts new files, unless the keyring's method is MethodPlaintext. It reads both encrypted and
// plaintext files. It is safe for concurrent use.
type FS struct {
	vfs.FS
	keys *Keyring
	// renameMu serializes Rename, Remove and the last step of Rewrite, so that Rewrite cannot bring back a removed file.
	renameMu sync.Mutex
}

var _ vfs.FS = (*FS)(nil)

// FS wraps base, or the operating system's file system if base is nil. A nil Keyring returns base unchanged.
func (k *Keyring) FS(base vfs.FS) vfs.FS {
	if k == nil {
		return base
	}
	if base == nil {
		base = vfs.Default
	}
	return &FS{FS: base, keys: k}
}

// Files wraps the operating system's file system. k must not be nil.
func (k *Keyring) Files() *FS { return &FS{FS: vfs.Default, keys: k} }

// Unwrap implements vfs.FS.
func (f *FS) Unwrap() vfs.FS { return f.FS }

// layoutOf chooses the log layout for Pebble's write-ahead logs and manifests, which it syncs while it appends to them. It
// recognizes them by name.
func (f *FS) layoutOf(name string) layout {
	base := f.PathBase(name)
	if strings.HasSuffix(base, ".log") || strings.HasPrefix(base, "MANIFEST-") {
		return layoutLog
	}
	return layoutBlocks
}

func isNotExist(err error) bool { return errors.Is(err, fs.ErrNotExist) }

func ignoreMissing(err error) error {
	if isNotExist(err) {
		return nil
	}
	return err
}

// Create implements vfs.FS.
func (f *FS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return f.create(name, f.layoutOf(name), c)
}

func (f *FS) create(name string, l layout, c vfs.DiskWriteCategory) (vfs.File, error) {
	if f.keys.currentKey() == nil {
		if err := ignoreMissing(f.FS.Remove(name + Suffix)); err != nil {
			return nil, err
		}
		return f.FS.Create(name, c)
	}
	if err := ignoreMissing(f.FS.Remove(name)); err != nil {
		return nil, err
	}
	file, err := f.FS.Create(name+Suffix, c)
	if err != nil {
		return nil, err
	}
	return f.keys.create(file, l)
}

// Open implements vfs.FS.
func (f *FS) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	file, err := f.FS.Open(name+Suffix, opts...)
	if isNotExist(err) {
		return f.FS.Open(name, opts...)
	}
	if err != nil {
		return nil, err
	}
	return f.keys.open(file, name+Suffix)
}

// OpenReadWrite implements vfs.FS. It creates a new file or opens an existing plaintext file. It fails for an existing encrypted
// file, which cannot be modified in place.
func (f *FS) OpenReadWrite(name string, c vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	if _, err := f.FS.Stat(name + Suffix); err == nil {
		return nil, &fs.PathError{Op: "open", Path: name + Suffix, Err: errInPlace}
	} else if !isNotExist(err) {
		return nil, err
	}
	if _, err := f.FS.Stat(name); isNotExist(err) {
		return f.Create(name, c)
	}
	return f.FS.OpenReadWrite(name, c, opts...)
}

// ReuseForWrite implements vfs.FS. It never reuses the file, because each new file needs a new key.
func (f *FS) ReuseForWrite(from, to string, c vfs.DiskWriteCategory) (vfs.File, error) {
	if err := f.Remove(from); err != nil {
		return nil, err
	}
	return f.Create(to, c)
}

// Remove implements vfs.FS. It removes the encrypted file last, so that a crash cannot expose an older plaintext file of the same
// name.
func (f *FS) Remove(name string) error {
	f.renameMu.Lock()
	defer f.renameMu.Unlock()
	plain := f.FS.Remove(name)
	if err := f.FS.Remove(name + Suffix); !isNotExist(err) {
		return errors.Join(ignoreMissing(plain), err)
	}
	return plain
}

// RemoveAll implements vfs.FS.
func (f *FS) RemoveAll(name string) error {
	return errors.Join(f.FS.RemoveAll(name), f.FS.RemoveAll(name+Suffix))
}

// Rename implements vfs.FS.
func (f *FS) Rename(from, to string) error {
	f.renameMu.Lock()
	defer f.renameMu.Unlock()
	return f.rename(from, to)
}

func (f *FS) rename(from, to string) error {
	err := f.FS.Rename(from+Suffix, to+Suffix)
	if err == nil {
		return f.removeReplaced(to)
	}
	if !isNotExist(err) {
		return err
	}
	if err := f.FS.Rename(from, to); err != nil {
		return err
	}
	return f.removeReplaced(to + Suffix)
}

// removeReplaced removes the other form (plaintext or encrypted) of a rename's target. It first makes the rename durable.
func (f *FS) removeReplaced(path string) error {
	if _, err := f.FS.Stat(path); err != nil {
		return ignoreMissing(err)
	}
	if err := syncDir(f.FS, f.PathDir(path)); err != nil {
		return err
	}
	return f.FS.Remove(path)
}

// Link implements vfs.FS. Both names share the ciphertext, and therefore the key.
func (f *FS) Link(from, to string) error {
	err := f.FS.Link(from+Suffix, to+Suffix)
	if isNotExist(err) {
		return f.FS.Link(from, to)
	}
	return err
}

// List implements vfs.FS.
func (f *FS) List(dir string) ([]string, error) {
	names, err := f.FS.List(dir)
	for i, name := range names {
		names[i] = strings.TrimSuffix(name, Suffix)
	}
	slices.Sort(names)
	return slices.Compact(names), err
}

// Stat implements vfs.FS. The size of an encrypted log is an estimate.
func (f *FS) Stat(name string) (vfs.FileInfo, error) {
	info, err := f.FS.Stat(name + Suffix)
	if isNotExist(err) {
		return f.FS.Stat(name)
	}
	if err != nil {
		return nil, err
	}
	return fileInfo{info, plainSize(info.Size())}, nil
}
