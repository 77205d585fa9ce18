package sqlgateway

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

// Files gives statements read access to the local files under the secure-file-priv directory. Symbolic links that point outside it
// are not followed.
type Files struct {
	dir  string
	root *os.Root
}

// OpenFiles returns the Files under dir.
func OpenFiles(dir string) (*Files, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir)
	return &Files{dir, root}, err
}

// Close closes the directory.
func (f *Files) Close() error { return f.root.Close() }

// Dir implements serverfiles.Directory.
func (f *Files) Dir() string { return f.dir }

// FS implements serverfiles.Directory.
func (f *Files) FS() fs.FS { return f.root.FS() }

// Find implements serverfiles.Directory. Relative paths are resolved against the directory.
func (f *Files) Find(path string) ([]tabular.File, error) {
	inside := filepath.Clean(path)
	if filepath.IsAbs(path) {
		var err error
		if inside, err = filepath.Rel(f.dir, path); err != nil {
			return nil, err
		}
	}
	if !filepath.IsLocal(inside) {
		return nil, fmt.Errorf("%s is not below %s, the directory of secure-file-priv", path, f.dir)
	}
	names, err := f.match(filepath.ToSlash(inside))
	if err != nil {
		return nil, err
	}
	var files []tabular.File
	for _, name := range names {
		files = append(files, tabular.File{
			Name: filepath.Base(name), Dir: filepath.Dir(name), Open: func() (io.ReadCloser, error) { return f.root.Open(name) },
		})
	}
	return files, nil
}

// match returns the files that path names. It treats path as a glob pattern only if no file has that literal name.
func (f *Files) match(path string) ([]string, error) {
	info, err := f.root.Stat(path)
	switch {
	case err == nil && info.IsDir():
		return nil, fmt.Errorf("%s is a directory: name its files, or end the path with /*", path)
	case err == nil:
		return []string{path}, nil
	case !errors.Is(err, fs.ErrNotExist) || !strings.ContainsAny(path, "*?["):
		return nil, err
	}
	names, err := fs.Glob(f.root.FS(), path)
	if err != nil {
		return nil, err
	}
	names = slices.DeleteFunc(names, func(name string) bool {
		info, err := f.root.Stat(name)
		return err != nil || !info.Mode().IsRegular() || objectstore.HidesPath(path, name)
	})
	if len(names) == 0 {
		return nil, fmt.Errorf("no file below %s matches %s", f.dir, path)
	}
	return names, nil
}
