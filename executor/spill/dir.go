// Package spill keeps batches in temporary files, for operators whose rows outgrow their memory.
//
// A Dir is a directory of such files, one for a process. An operator writes batches with a Writer and gets a Run, which
// it reads, in the order written, as often as it likes, and removes:
//
//	w := dir.NewWriter(types); w.Write(batch) ...; run, err := w.Finish()
//	r, err := run.Open(); batch, err := r.Next() ... io.EOF
//
// A file is a sequence of frames, one for each batch:
//
//	4 bytes  length of the body, little-endian
//	8 bytes  xxh3 of the body
//	body     validity bitmaps and strings as an s2 block, then the packed numbers (see frame.go), or bytes (see bytes.go)
//
// Files mean nothing to another process: a process empties its directory before it makes a Dir of it.
package spill

import (
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/scree-db/scree/codec/value"
)

// FS is where files are. Names have no directories in them. Safe for concurrent use.
type FS interface {
	Create(name string) (io.WriteCloser, error)
	Open(name string) (io.ReadCloser, error)
	Remove(name string) error
}

// Dir hands out files. Safe for concurrent use.
type Dir struct {
	*files
	written *atomic.Int64 // nil unless the Dir is a result of Counting
}

// files is the state that a Dir shares with the results of Counting.
type files struct {
	fs    FS
	path  string
	limit int64
	// room returns the space that further files may take; nil if the file system has no bound.
	room  func() (int64, error)
	names atomic.Uint64
	used  atomic.Int64
	// buffers has *frameBuffers.
	buffers sync.Pool
}

// NewDir uses fs, which is empty. path is what errors call it; limit bounds the bytes of all files together, 0 does not.
func NewDir(fs FS, path string, limit int64) *Dir {
	return &Dir{files: &files{fs: fs, path: path, limit: limit, buffers: sync.Pool{New: func() any { return new(frameBuffers) }}}}
}

// Counting returns a view of d that adds the bytes written through it to written, and to no other counter. The view has the same
// files and limits. It is nil if d is.
func (d *Dir) Counting(written *atomic.Int64) *Dir {
	if d == nil {
		return nil
	}
	return &Dir{d.files, written}
}

// Share bounds the files by the space of a disk that others need too. room returns how many more bytes may be written to it. The
// files take at most half of what that would be without them. Share must be called before the first file is made.
func (d *Dir) Share(room func() (int64, error)) { d.room = room }

// roomInterval is after how many bytes the room is checked again.
const roomInterval = 1 << 20

// Used is the size of all files together in bytes.
func (d *Dir) Used() int64 { return d.used.Load() }

// Suffix ends the name of every file.
const Suffix = ".run"

// grow counts n bytes more.
func (d *Dir) grow(n int64) error {
	err := d.admit(d.used.Add(n), n)
	if err != nil {
		d.used.Add(-n)
	} else if d.written != nil {
		d.written.Add(n)
	}
	return err
}

// admit returns an error unless the files may have used bytes, of which n are yet to be written.
func (d *Dir) admit(used, n int64) error {
	if d.limit > 0 && used > d.limit {
		return value.Errorf(value.CodeMemoryQuota, "Your query has been cancelled due to exceeding the allowed memory limit "+
			"for a single SQL query, and the limit of %d bytes for temporary files in %s", d.limit, d.path)
	}
	if d.room == nil || used/roomInterval == (used-n)/roomInterval {
		return nil
	}
	room, err := d.room()
	if err == nil && used > room-n {
		err = fmt.Errorf("they have reached their limit of %d MiB, which is half of the disk's spare space", max(room+used-n, 0)/2>>20)
	}
	return d.failed(err)
}

// failed says which directory cannot take what memory cannot hold either. It returns nil for nil.
func (d *Dir) failed(err error) error {
	if err == nil {
		return nil
	}
	return &Error{Dir: d.path, err: err}
}

// Error is a temporary file that could not be written or read back.
type Error struct {
	Dir string
	err error
}

func (e *Error) Error() string { return fmt.Sprintf("temporary files in %s: %v", e.Dir, e.err) }

// Unwrap gives MySQL error 8175, for clients, and the cause.
func (e *Error) Unwrap() []error {
	return []error{value.Errorf(value.CodeMemoryQuota, "Your query has been cancelled due to exceeding the allowed memory "+
		"limit for a single SQL query, and %s", e.Error()), e.err}
}
