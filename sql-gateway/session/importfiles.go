package session

import (
	"errors"
	"io"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/internal/files/tabular"
)

// findFiles finds the files that a path or URL names. done is called when they have been read.
func (c change) findFiles(path string) (files []tabular.File, done func() error, err error) {
	if objectstore.IsURL(path) {
		return c.fetchObjects(path)
	}
	if c.s.srv.cfg.Files == nil {
		return nil, nil, errNoServerFiles
	}
	files, err = c.s.srv.cfg.Files.Find(path)
	return files, func() error { return nil }, err
}

// shownPath is a path or URL for messages: without parameters, which may be secrets.
func shownPath(path string) string {
	if !objectstore.IsURL(path) {
		return path
	}
	place, name := objectstore.Split(path)
	place, _, _ = strings.Cut(place, "?")
	return strings.TrimSuffix(place, "/") + "/" + name
}

// fetchObjects copies the objects that a URL names to temporary files: a file is read more than once, and Parquet not from front to back.
func (c change) fetchObjects(url string) (files []tabular.File, done func() error, err error) {
	dir := c.s.srv.cfg.Spill
	if dir == nil {
		return nil, nil, errNotSupported("reading objects without a directory for temporary files")
	}
	place, name := objectstore.Split(url)
	store, err := objectstore.Open(place)
	if err != nil {
		return nil, nil, sqlError(mysql.ErrWrongArguments, "%s", err)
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
		file, err := keep(dir, in)
		if err != nil {
			return nil, nil, err
		}
		copies = append(copies, file)
		files = append(files, tabular.File{Name: o.Name, Open: file.Open})
	}
	return files, remove, nil
}

// keep copies all of in to a file, and closes it.
func keep(dir *spill.Dir, in io.ReadCloser) (*spill.File, error) {
	file, err := dir.Keep(in)
	if cerr := in.Close(); cerr != nil && err == nil {
		return nil, errors.Join(cerr, file.Remove())
	}
	return file, err
}
