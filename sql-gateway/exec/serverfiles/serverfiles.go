// Package serverfiles opens the files and object store locations that statements name. It is where secure-file-priv and the policy
// for S3 endpoints are enforced.
package serverfiles

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Directory provides the files on the gateway's machine that statements may read.
type Directory interface {
	// Find returns, in order, the files that match path. The last element of path may contain wildcards.
	Find(path string) ([]tabular.File, error)
	// Dir returns the directory that contains the files, or "" if no files may be read.
	Dir() string
	// FS returns the directory. It follows no link that leads out of it.
	FS() fs.FS
}

// Access says which files statements may use.
type Access struct {
	// Local is the secure-file-priv directory. If it is nil, no local file may be used.
	Local Directory
	// S3 restricts the endpoints of s3:// URLs.
	S3 objectstore.Policy
	// Spill holds the copies of objects. If it is nil, Find refuses objects.
	Spill *spill.Dir
}

// Find returns the files that match a path or URL. The caller must call done after it has read them.
func (a Access) Find(ctx context.Context, path string) (files []tabular.File, done func() error, err error) {
	switch local, ok := objectstore.LocalPath(path); {
	case !ok:
		files, done, err = a.fetchObjects(ctx, path)
	case a.Local == nil:
		err = ErrNoServerFiles
	default:
		files, err = a.Local.Find(local)
		done = func() error { return nil }
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = NotFound(path)
	}
	return files, done, err
}

// NotFound returns the error for a path or URL that names no file.
func NotFound(path string) error {
	return sqlerr.Errorf(mysql.ErrFileNotFound, "File '%s' not found", redactedPath(path))
}

// ErrNoServerFiles refuses a local file if there is no directory for them.
var ErrNoServerFiles = sqlerr.Errorf(mysql.ErrOptionPreventsStatement,
	"Reading server files is disabled because secure-file-priv is not set: "+
		"use LOAD DATA LOCAL or `scree import` to read client files")

// Location opens the directory or URL of a backup.
func (a Access) Location(storage string) (objectstore.Store, error) {
	if !objectstore.IsURL(storage) {
		storage = a.resolve(storage)
	}
	location, err := a.openLocation(storage)
	if err != nil || objectstore.IsURL(location.String()) {
		return location, err
	}
	return location, a.checkPath(location.String())
}

// Bucket opens an s3:// URL.
func (a Access) Bucket(location string) (objectstore.Store, error) {
	if _, local := objectstore.LocalPath(location); local {
		return nil, sqlerr.Errorf(mysql.ErrWrongArguments, "%s is not the URL of a bucket", redactedPath(location))
	}
	return a.openLocation(location)
}

// Path returns the full path of a local file, or an error if statements may not use it.
func (a Access) Path(path string) (string, error) {
	path = a.resolve(path)
	return path, a.checkPath(path)
}

// resolve resolves a path on the gateway's machine. A relative path is relative to the secure-file-priv directory.
func (a Access) resolve(path string) string {
	if files := a.Local; files != nil && !filepath.IsAbs(path) {
		return filepath.Join(files.Dir(), path)
	}
	return path
}

// checkPath returns an error if path is outside the secure-file-priv directory.
func (a Access) checkPath(path string) error {
	if files := a.Local; files != nil {
		if inside, err := filepath.Rel(files.Dir(), path); err == nil && filepath.IsLocal(inside) {
			return nil
		}
	}
	return sqlerr.Errorf(mysql.ErrOptionPreventsStatement, "%s is not below the directory that the gateway's secure-file-priv names: "+
		"use that or s3://, or `scree backup` and `scree restore`", path)
}

// redactedPath returns a path or URL for use in messages. It removes a URL's query parameters, which may contain credentials.
func redactedPath(path string) string {
	if !objectstore.IsURL(path) {
		return path
	}
	location, name := objectstore.Split(path)
	location, _, _ = strings.Cut(location, "?")
	return objectstore.Redact(strings.TrimSuffix(location, "/") + "/" + name)
}

// openLocation opens a location that a statement names, subject to the gateway's policy for S3 endpoints.
func (a Access) openLocation(location string) (objectstore.Store, error) {
	store, err := a.S3.Open(location)
	if errors.Is(err, objectstore.ErrEndpoint) {
		return nil, sqlerr.Errorf(mysql.ErrOptionPreventsStatement,
			"S3 %s; to allow it, add it to security.s3-endpoints in the gateway's configuration", err)
	}
	if err != nil {
		return nil, sqlerr.Errorf(mysql.ErrWrongArguments, "%s", err)
	}
	return store, nil
}

// fetchObjects downloads the objects that match a URL to temporary files. Local copies are needed because each file is read more
// than once, and Parquet needs random access.
func (a Access) fetchObjects(ctx context.Context, url string) (files []tabular.File, done func() error, err error) {
	dir := a.Spill
	if dir == nil {
		return nil, nil, sqlerr.NotSupported("reading objects without a directory for temporary files")
	}
	location, name := objectstore.Split(url)
	directory, _, _ := strings.Cut(objectstore.Redact(location), "?")
	store, err := a.openLocation(location)
	if err != nil {
		return nil, nil, err
	}
	var copies []*spill.File
	remove := func() (err error) {
		for _, f := range copies {
			err = errors.Join(err, f.Remove())
		}
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, remove())
		}
	}()
	objects, err := objectstore.Match(ctx, store, name)
	if err != nil {
		return nil, nil, err
	}
	for _, o := range objects {
		in, err := store.Get(ctx, o.Name)
		if err != nil {
			return nil, nil, err
		}
		file, err := copyToTemp(dir, in)
		if err != nil {
			return nil, nil, err
		}
		copies = append(copies, file)
		files = append(files, tabular.File{Name: o.Name, Dir: directory + "/" + path.Dir(o.Name), Open: file.Open})
	}
	return files, remove, nil
}

// copyToTemp copies in to a temporary file and closes in.
func copyToTemp(dir *spill.Dir, in io.ReadCloser) (*spill.File, error) {
	file, err := dir.Keep(in)
	if cerr := in.Close(); cerr != nil && err == nil {
		return nil, errors.Join(cerr, file.Remove())
	}
	return file, err
}
