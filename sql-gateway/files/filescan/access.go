package filescan

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"strconv"
	"sync"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/files/objectstore"
)

// Access says which files a process may read.
type Access struct {
	// Local is the directory Dir. It must not let symbolic links lead outside. If it is nil, no local file may be read.
	Local fs.FS
	Dir   string
	// Open opens the s3:// URL of a bucket. Its errors are passed on.
	Open func(location string) (objectstore.Store, error)
	// Memory is charged by Describe, and may be nil. A scan charges the memory of its operators.
	Memory *executor.Memory
}

// Causes of errors.
var (
	ErrNoLocalFiles = errors.New("reading server files is disabled because secure-file-priv is not set")
	ErrOutside      = errors.New("the path is not below the directory of secure-file-priv")
	ErrLimit        = errors.New("a limit is exceeded")
)

// File is a version of a file.
type File struct {
	// Path is its path or URL, in the form of the pattern that has matched it. It has no parameters.
	Path string
	Size int64
	// Location is the index of its bucket's URL, or localFile. Name is its path within the bucket or directory.
	Location int
	Name     string
	Version  string
}

const (
	localFile = -1
	// requestsMax bounds the concurrent reads of a scan.
	requestsMax = 32
)

// opener reads files. It is safe for concurrent use.
type opener struct {
	access   Access
	counters *Counters
	memory   *readMemory
	requests chan struct{} // has an element for each read in progress

	mu        sync.Mutex
	locations []string
	buckets   map[int]objectstore.Versioned
}

func newOpener(a Access, locations []string, c *Counters) *opener {
	return &opener{
		access: a, counters: c, requests: make(chan struct{}, requestsMax),
		memory: newReadMemory(a.Memory, splitsWidth), locations: locations, buckets: make(map[int]objectstore.Versioned),
	}
}

func (o *opener) bucket(location int) (objectstore.Versioned, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if b := o.buckets[location]; b != nil {
		return b, nil
	} else if o.access.Open == nil || location < 0 || location >= len(o.locations) {
		return nil, errors.New("reading from S3 is not possible here")
	}
	store, err := o.access.Open(o.locations[location])
	if err != nil {
		return nil, err
	}
	b, ok := store.(objectstore.Versioned)
	if !ok {
		return nil, fmt.Errorf("%s does not support reading ranges", store)
	}
	o.buckets[location] = b
	return b, nil
}

// read fills p with the bytes at an offset, which must be within the file.
func (o *opener) read(ctx context.Context, f *File, p []byte, offset int64) error {
	if err := context.Cause(ctx); err != nil || len(p) == 0 {
		return err
	}
	select {
	case o.requests <- struct{}{}:
		defer func() { <-o.requests }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	o.counters.Add(Counts{Bytes: int64(len(p)), Requests: 1})
	if f.Location == localFile {
		return o.readLocal(f, p, offset)
	}
	b, err := o.bucket(f.Location)
	if err != nil {
		return err
	}
	return b.ReadRange(ctx, objectstore.Version{Object: objectstore.Object{Name: f.Name, Size: f.Size}, Tag: f.Version}, p, offset)
}

func (o *opener) readLocal(f *File, p []byte, offset int64) (err error) {
	if o.access.Local == nil {
		return ErrNoLocalFiles
	}
	changed := fmt.Errorf("%s: %w", f.Path, objectstore.ErrChanged)
	file, err := o.access.Local.Open(f.Name)
	if errors.Is(err, fs.ErrNotExist) {
		return changed
	} else if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	at, ok := file.(io.ReaderAt)
	if !ok {
		return fmt.Errorf("%s does not support reading ranges", f.Path)
	}
	n, readErr := at.ReadAt(p, offset)
	switch info, err := file.Stat(); {
	case err != nil:
		return err
	case info.Size() != f.Size || localVersion(info) != f.Version:
		return changed
	case n < len(p):
		return fmt.Errorf("%s: %w", f.Path, readErr)
	}
	return nil
}

func localVersion(info fs.FileInfo) string { return strconv.FormatInt(info.ModTime().UnixNano(), 10) }

// fileReader reads a file at any offset.
type fileReader struct {
	ctx    context.Context
	opener *opener
	file   *File
	// tail has the last bytes of the file, if they are known.
	tail []byte
}

// ReadAt implements io.ReaderAt.
func (r *fileReader) ReadAt(p []byte, offset int64) (int, error) {
	n := max(min(int64(len(p)), r.file.Size-offset), 0)
	tailAt := r.file.Size - int64(len(r.tail))
	unknown := min(max(tailAt-offset, 0), n)
	if err := r.opener.read(r.ctx, r.file, p[:unknown], offset); err != nil {
		return 0, err
	}
	if unknown < n {
		copy(p[unknown:n], r.tail[offset+unknown-tailAt:])
	}
	if int(n) < len(p) {
		return int(n), io.EOF
	}
	return int(n), nil
}

// counting returns an opener with the same connections and other counters.
func (o *opener) counting(c *Counters) *opener {
	o.mu.Lock()
	defer o.mu.Unlock()
	other := newOpener(o.access, o.locations, c)
	maps.Copy(other.buckets, o.buckets)
	return other
}
