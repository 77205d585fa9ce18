package session

import (
	"errors"
	"io"
	"path"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/internal/files/tabular"
)

// findFiles returns the files that match a path or URL. The caller must call done after it has read them.
func (c change) findFiles(path string) (files []tabular.File, done func() error, err error) {
	local, ok := objectstore.LocalPath(path)
	if !ok {
		return c.fetchObjects(path)
	}
	if c.s.srv.cfg.Files == nil {
		return nil, nil, errNoServerFiles
	}
	files, err = c.s.srv.cfg.Files.Find(local)
	return files, func() error { return nil }, err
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
func (s *Server) openLocation(location string) (objectstore.Store, error) {
	store, err := s.cfg.S3.Open(location)
	if errors.Is(err, objectstore.ErrEndpoint) {
		return nil, sqlError(mysql.ErrOptionPreventsStatement,
			"S3 %s; to allow it, add it to security.s3-endpoints in the gateway's configuration", err)
	}
	if err != nil {
		return nil, sqlError(mysql.ErrWrongArguments, "%s", err)
	}
	return store, nil
}

// fetchObjects downloads the objects that match a URL to temporary files. Local copies are needed because each file is read more
// than once, and Parquet needs random access.
func (c change) fetchObjects(url string) (files []tabular.File, done func() error, err error) {
	dir := c.s.srv.cfg.Spill
	if dir == nil {
		return nil, nil, errNotSupported("reading objects without a directory for temporary files")
	}
	location, name := objectstore.Split(url)
	directory, _, _ := strings.Cut(objectstore.Redact(location), "?")
	store, err := c.s.srv.openLocation(location)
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
	objects, err := objectstore.Match(c.ctx, store, name)
	if err != nil {
		return nil, nil, err
	}
	for _, o := range objects {
		in, err := store.Get(c.ctx, o.Name)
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
