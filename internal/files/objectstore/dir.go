package objectstore

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

const (
	// Only the owner has access, because objects may contain secrets such as password hashes.
	fileMode = 0o600
	dirMode  = 0o700
	// partSuffix marks a file that is being written, or that a crashed process left incomplete.
	partSuffix = ".part"
	// lostAndFound is in the root of many file systems, and usually only the superuser can read it.
	lostAndFound = "lost+found"
)

// dir is a Store in a local directory.
type dir struct{ path string }

var _ Store = (*dir)(nil)

func openDir(path string) (*dir, error) {
	if path == "" {
		return nil, errors.New("the storage location is empty: want a directory or s3://BUCKET/PREFIX")
	}
	path, err := filepath.Abs(path)
	return &dir{path}, err
}

// String implements Store.
func (d *dir) String() string { return d.path }

func (d *dir) file(name string) string { return filepath.Join(d.path, filepath.FromSlash(name)) }

// Get implements Store.
func (d *dir) Get(_ context.Context, name string) (io.ReadCloser, error) {
	if err := validName("open", name); err != nil {
		return nil, err
	}
	return os.Open(d.file(name))
}

// Put implements Store.
func (d *dir) Put(ctx context.Context, name string, write func(w io.Writer) error) error {
	if err := validName("create", name); err != nil {
		return err
	}
	file := d.file(name)
	if err := os.MkdirAll(filepath.Dir(file), dirMode); err != nil {
		return err
	}
	part := file + partSuffix
	f, err := os.OpenFile(part, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, fileMode)
	if err != nil {
		return err
	}
	buf := bufio.NewWriterSize(f, 64<<10)
	if err = write(buf); err == nil {
		err = errors.Join(buf.Flush(), f.Sync())
	}
	if err = errors.Join(err, f.Close(), context.Cause(ctx)); err == nil {
		err = os.Rename(part, file)
	}
	if err != nil {
		return errors.Join(err, os.Remove(part))
	}
	return syncDir(filepath.Dir(file))
}

func syncDir(path string) error {
	d, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// List implements Store.
func (d *dir) List(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		all, err := d.list(ctx, prefix)
		if err != nil {
			yield(Object{}, err)
			return
		}
		for _, o := range all {
			if !yield(o, nil) {
				return
			}
		}
	}
}

func (d *dir) list(ctx context.Context, prefix string) ([]Object, error) {
	w := &walk{dir: d, prefix: prefix}
	err := w.visit(ctx, "", nil)
	slices.SortFunc(w.found, func(a, b Object) int { return strings.Compare(a.Name, b.Name) })
	return w.found, err
}

// walk collects the files whose names start with prefix. It follows symbolic links, as Get and Put do.
type walk struct {
	dir    *dir
	prefix string
	found  []Object
}

// visit adds the file or directory name, which is empty for the root. parents are the directories that lead to it.
func (w *walk) visit(ctx context.Context, name string, parents []fs.FileInfo) error {
	file := w.dir.file(name)
	info, err := os.Stat(file)
	if errors.Is(err, fs.ErrNotExist) {
		if target, err := os.Readlink(file); err == nil { // for example, to a disk that is not mounted
			return fmt.Errorf("%s is a symbolic link to %s, which does not exist", file, target)
		}
		return nil // deleted concurrently, or the root does not exist yet
	}
	if err != nil {
		return err
	}
	if name != "" && !info.IsDir() {
		if strings.HasPrefix(name, w.prefix) && !strings.HasSuffix(name, partSuffix) {
			w.found = append(w.found, Object{Name: name, Size: info.Size()})
		}
		return nil
	}
	if slices.ContainsFunc(parents, func(p fs.FileInfo) bool { return os.SameFile(p, info) }) {
		return nil // a cycle of links
	}
	entries, err := os.ReadDir(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, e := range entries {
		child := path.Join(name, e.Name())
		if e.Name() == lostAndFound || !strings.HasPrefix(child, w.prefix) && !strings.HasPrefix(w.prefix, child+"/") {
			continue
		}
		if err := w.visit(ctx, child, append(parents, info)); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

// Delete implements Store. It also removes what a crashed Put has left of the object, and directories that become empty.
func (d *dir) Delete(_ context.Context, name string) error {
	if err := validName("remove", name); err != nil {
		return err
	}
	for _, file := range []string{d.file(name) + partSuffix, d.file(name)} {
		if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	for parent := filepath.Dir(d.file(name)); len(parent) > len(d.path); parent = filepath.Dir(parent) {
		if info, err := os.Lstat(parent); err != nil || !info.IsDir() || os.Remove(parent) != nil { // a link, or not empty
			break
		}
	}
	return nil
}
