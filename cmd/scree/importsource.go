package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

// importSource is a file to import.
type importSource struct {
	tabular.File
	size int64 // for the progress bar; 0 if unknown
}

// importSources holds the input files of one import.
type importSources struct {
	files []importSource
	dir   string // temporary directory for local copies; empty until one is made
}

// openSources resolves paths and URLs to local files. It copies remote objects, pipes and standard input (-) to a temporary
// directory, because an import reads its input more than once and Parquet needs random access.
func openSources(ctx context.Context, names []string) (_ *importSources, err error) {
	s := new(importSources)
	defer func() {
		if err != nil {
			err = errors.Join(err, s.close())
		}
	}()
	for _, name := range names {
		switch {
		case name == "-":
			err = s.copy("stdin", os.Stdin, 0)
		case objectstore.IsURL(name):
			err = s.fetch(ctx, name)
		case isPipe(name):
			err = s.copyPipe(name)
		default:
			s.add(name, name)
		}
		if err != nil {
			return nil, err
		}
	}
	return s, nil
}

// close removes the temporary copies.
func (s *importSources) close() error {
	if s.dir == "" {
		return nil
	}
	return os.RemoveAll(s.dir)
}

// add adds a local file. name identifies it in messages.
func (s *importSources) add(name, file string) {
	f := importSource{File: tabular.OnDisk(file)}
	f.Name = name
	if info, err := os.Stat(file); err == nil { // a missing file is reported when it is opened
		f.size = info.Size()
	}
	s.files = append(s.files, f)
}

func (s *importSources) size() (total int64) {
	for _, f := range s.files {
		total += f.size
	}
	return total
}

// fetch downloads the objects that match a URL.
func (s *importSources) fetch(ctx context.Context, url string) error {
	location, name := objectstore.Split(url)
	store, err := objectstore.Open(location)
	if err != nil {
		return err
	}
	shown := strings.TrimSuffix(store.String(), "/") + "/"
	objects, err := objectstore.Match(ctx, store, name)
	if err != nil {
		return fmt.Errorf("%s%s: %w", shown, name, err)
	}
	for _, o := range objects {
		in, err := store.Get(ctx, o.Name)
		if err == nil {
			err = errors.Join(s.copy(shown+o.Name, in, o.Size), in.Close())
		}
		if err != nil {
			return fmt.Errorf("%s%s: %w", shown, o.Name, err)
		}
	}
	return nil
}

func isPipe(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode()&(os.ModeNamedPipe|os.ModeCharDevice) != 0
}

func (s *importSources) copyPipe(path string) error {
	in, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(s.copy(path, in, 0), in.Close())
}

// copy saves in to a temporary file and adds that file, showing progress. size is 0 if it is unknown.
func (s *importSources) copy(name string, in io.Reader, size int64) (err error) {
	if s.dir == "" {
		if s.dir, err = os.MkdirTemp("", "scree-import-"); err != nil {
			return err
		}
	}
	file := filepath.Join(s.dir, strconv.Itoa(len(s.files)))
	out, err := os.Create(file)
	if err != nil {
		return err
	}
	p, read := newBar("fetched", size)
	_, err = io.Copy(io.MultiWriter(out, counter(read)), in)
	p.end()
	if err = errors.Join(err, out.Close()); err == nil {
		s.add(name, file)
	}
	return err
}

// counter is an io.Writer that passes the length of each write to a function.
type counter func(n int)

// Write implements io.Writer.
func (c counter) Write(p []byte) (int, error) {
	c(len(p))
	return len(p), nil
}
