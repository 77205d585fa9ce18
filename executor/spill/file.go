package spill

import (
	"errors"
	"io"
	"strconv"
)

// File is a temporary file of raw bytes, for data that must be read several times.
type File struct {
	dir  *Dir
	name string
	size int64
}

// Create makes an empty File. The caller closes the writer before it opens or removes the file.
func (d *Dir) Create() (*File, io.WriteCloser, error) {
	f := &File{dir: d}
	w, err := f.create()
	if err != nil {
		return nil, nil, err
	}
	return f, w, nil
}

// create makes the file, and gives f its name.
func (f *File) create() (*fileWriter, error) {
	name := strconv.FormatUint(f.dir.names.Add(1), 36) + Suffix
	out, err := f.dir.fs.Create(name)
	if err != nil {
		return nil, f.dir.failed(err)
	}
	f.name = name
	return &fileWriter{f, out}, nil
}

// Keep copies all of r to a new File.
func (d *Dir) Keep(r io.Reader) (*File, error) {
	f, out, err := d.Create()
	if err != nil {
		return nil, err
	}
	_, err = io.Copy(out, r)
	if cerr := out.Close(); err == nil {
		err = cerr
	}
	if err != nil {
		return nil, errors.Join(err, f.Remove())
	}
	return f, nil
}

// fileWriter charges the bytes written to a File against its directory's limit.
type fileWriter struct {
	f   *File
	out io.WriteCloser
}

// Write implements io.Writer.
func (w *fileWriter) Write(p []byte) (int, error) {
	if err := w.f.dir.grow(int64(len(p))); err != nil {
		return 0, err
	}
	w.f.size += int64(len(p))
	n, err := w.out.Write(p)
	return n, w.f.dir.failed(err)
}

// Close implements io.Closer.
func (w *fileWriter) Close() error { return w.f.dir.failed(w.out.Close()) }

// Size returns the file's size in bytes.
func (f *File) Size() int64 { return f.size }

// Open returns a reader at the start of the file. If the file system's readers implement io.ReaderAt, it also implements
// io.ReaderAt and io.Seeker.
func (f *File) Open() (io.ReadCloser, error) {
	r, err := f.dir.fs.Open(f.name)
	if err != nil {
		return nil, f.dir.failed(err)
	}
	at, ok := r.(io.ReaderAt)
	if !ok {
		return r, nil
	}
	return struct {
		*io.SectionReader
		io.Closer
	}{io.NewSectionReader(at, 0, f.size), r}, nil
}

// Remove deletes the file. Its readers must have been closed.
func (f *File) Remove() error {
	f.dir.used.Add(-f.size)
	return f.dir.failed(f.dir.fs.Remove(f.name))
}
