package objectstore

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strconv"
)

// The modes of MySQL's INTO OUTFILE, so that the group of the server can read an export.
const (
	outputFileMode = 0o640
	outputDirMode  = 0o750
)

// dirOutput is an Output on the local file system.
//
// Its files are written to a hidden staging directory, under names that no pattern for data matches. One link or rename then
// publishes all of them, and fails if the target is taken. A crash leaves the old target or the new one, and the staging directory.
type dirOutput struct {
	OutputOptions
	root          *os.Root
	name, staging string
	files         []*stagedFile
	// keepStaging is set while the staging directory has the only copy of the old files.
	keepStaging bool
}

// stagedFile is a file of a dirOutput.
type stagedFile struct {
	file         *os.File // nil once it is closed
	staged, name string
}

// OpenDirOutput returns the Output for a relative path below the directory root. Symbolic links cannot lead out of root.
func OpenDirOutput(root, name string, o OutputOptions) (_ Output, err error) {
	d := &dirOutput{OutputOptions: o, name: filepath.ToSlash(name)}
	if err := validName("create", d.name); err != nil {
		return nil, err
	}
	if d.root, err = os.OpenRoot(root); err != nil {
		return nil, err
	}
	if _, err = d.checkTarget(); err == nil {
		parent := path.Dir(d.name) // the nearest that exists is on the target's file system
		for ; parent != "." && !d.exists(parent); parent = path.Dir(parent) {
		}
		d.staging = path.Join(parent, ".export-"+rand.Text()+partSuffix)
		err = d.root.Mkdir(d.staging, outputDirMode)
	}
	if err != nil {
		return nil, errors.Join(err, d.root.Close())
	}
	return d, nil
}

func (d *dirOutput) exists(name string) bool {
	_, err := d.root.Lstat(name)
	return err == nil
}

// checkTarget returns an error if the export may not take the place of what is at the target.
func (d *dirOutput) checkTarget() (exists bool, err error) {
	switch info, err := d.root.Lstat(d.name); {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, err
	case d.Divided && !info.IsDir():
		return true, &ExistsError{d.name, "it is not a directory"}
	case !d.Divided && !info.Mode().IsRegular():
		return true, &ExistsError{d.name, "it is not a regular file"}
	case !d.Divided && !d.Overwrite:
		return true, &ExistsError{Target: d.name}
	case !d.Divided:
		return true, nil
	}
	old := previous{OutputOptions: d.OutputOptions, target: d.name}
	return true, fs.WalkDir(d.root.FS(), d.name, func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case name == d.name, e.IsDir() && d.Overwrite:
			return nil
		case e.IsDir():
			return &ExistsError{Target: d.name}
		}
		return old.add(name[len(d.name)+1:])
	})
}

// Buffer implements Output.
func (*dirOutput) Buffer() int64 { return 0 }

// Create implements Output.
func (d *dirOutput) Create(_ context.Context, dir string) (_ io.WriteCloser, err error) {
	f := &stagedFile{staged: path.Join(d.staging, strconv.Itoa(len(d.files))+partSuffix)}
	if d.Divided {
		if f.name, err = d.fileName(dir, 0); err != nil {
			return nil, err
		}
	}
	if f.file, err = d.root.OpenFile(f.staged, os.O_WRONLY|os.O_CREATE|os.O_EXCL, outputFileMode); err != nil {
		return nil, err
	}
	d.files = append(d.files, f)
	return f, nil
}

// Write implements io.Writer.
func (f *stagedFile) Write(p []byte) (int, error) { return f.file.Write(p) }

// Close implements io.Closer.
func (f *stagedFile) Close() error {
	file := f.file
	f.file = nil
	return errors.Join(file.Sync(), file.Close())
}

// Publish implements Output.
func (d *dirOutput) Publish(ctx context.Context) (err error) {
	for _, f := range d.files {
		if f.file != nil {
			return errOpenFile
		}
	}
	source := path.Join(d.staging, "new")
	if !d.Divided {
		source = d.files[0].staged
	} else if err := d.arrange(ctx, source); err != nil {
		return err
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if err := d.root.MkdirAll(path.Dir(d.name), outputDirMode); err != nil {
		return err
	}
	if err := d.move(source); errors.Is(err, fs.ErrExist) && !errors.As(err, new(*ExistsError)) {
		return &ExistsError{Target: d.name}
	} else if err != nil {
		return err
	}
	for parent := path.Dir(d.name); ; parent = path.Dir(parent) {
		if err := d.sync(parent); err != nil || parent == path.Dir(d.staging) {
			return err
		}
	}
}

// arrange gives the files their names below a directory.
func (d *dirOutput) arrange(ctx context.Context, top string) error {
	if err := d.root.Mkdir(top, outputDirMode); err != nil {
		return err
	}
	for _, f := range d.files {
		name := path.Join(top, f.name)
		if err := errors.Join(context.Cause(ctx), d.root.MkdirAll(path.Dir(name), outputDirMode)); err != nil {
			return err
		}
		if d.exists(name) {
			return errors.New("the file system does not distinguish " + path.Dir(f.name) + " from another directory of the export")
		}
		if err := d.root.Rename(f.staged, name); err != nil {
			return err
		}
	}
	return fs.WalkDir(d.root.FS(), top, func(name string, e fs.DirEntry, err error) error {
		if err != nil || !e.IsDir() {
			return err
		}
		return errors.Join(context.Cause(ctx), d.sync(name))
	})
}

// move puts a file or directory at the target.
func (d *dirOutput) move(source string) error {
	exists, err := d.checkTarget()
	switch {
	case err != nil:
		return err
	case !d.Divided && !d.Overwrite:
		return d.root.Link(source, d.name)
	case !d.Divided, !exists: // a directory does not replace one that has entries
		return d.root.Rename(source, d.name)
	case !d.Overwrite:
		if err := d.root.Remove(d.name); err != nil { // it was empty
			return err
		}
		return d.root.Rename(source, d.name)
	}
	if err := exchange(d.root, source, d.name); !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	old := path.Join(d.staging, "old")
	if err := d.root.Rename(d.name, old); err != nil {
		return err
	}
	if err := d.root.Rename(source, d.name); err != nil {
		if failure := d.root.Rename(old, d.name); failure != nil {
			d.keepStaging = true
			return errors.New(err.Error() + "; the old files are in " + old)
		}
		return err
	}
	return nil
}

func (d *dirOutput) sync(dir string) error {
	f, err := d.root.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// Close implements Output.
func (d *dirOutput) Close(context.Context) (err error) {
	for _, f := range d.files {
		if f.file != nil {
			err = errors.Join(err, f.file.Close())
		}
	}
	if !d.keepStaging {
		err = errors.Join(err, d.root.RemoveAll(d.staging))
	}
	return errors.Join(err, d.root.Close())
}
