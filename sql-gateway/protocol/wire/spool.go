package wire

import (
	"bytes"
	"errors"
	"io"
	"sync"
	"sync/atomic"

	"github.com/scree-db/scree/executor/spill"
)

// Spooler keeps what clients have sent until their commands run. It is safe for concurrent use, and never waits.
//
// Only bytes that have arrived take memory, and all connections together have a fixed amount. The rest goes to temporary files.
// So a slow or idle client holds nothing that another one needs. The zero value keeps everything in memory.
type Spooler struct {
	Dir *spill.Dir
	// Limit returns the memory of all connections, in bytes. 0 is unbounded. It is not called without Dir.
	Limit func() int64

	used atomic.Int64
}

func (s *Spooler) reserve(n int) bool {
	if used := s.used.Add(int64(n)); s.Dir != nil {
		if limit := s.Limit(); limit > 0 && used > limit {
			s.used.Add(int64(-n))
			return false
		}
	}
	return true
}

// spool is written once, read at most once, and then closed. Its first bytes are in chunks, and the others in a file.
type spool struct {
	of     *Spooler
	size   int
	chunks [][]byte
	taken  int // the capacity of chunks

	file *spill.File // or nil
	open io.Closer   // its writer, and then its reader
	out  io.Writer
}

// Write implements io.Writer.
func (s *spool) Write(p []byte) (int, error) {
	const chunkMax = 1 << 20
	rest := p
	if last := len(s.chunks) - 1; last >= 0 {
		chunk := s.chunks[last]
		n := min(cap(chunk)-len(chunk), len(p))
		s.chunks[last], rest = append(chunk, p[:n]...), p[n:]
	}
	if s.size += len(p); len(rest) == 0 {
		return len(p), nil
	}
	if n := max(len(rest), min(s.taken, chunkMax)); s.file == nil && s.of.reserve(n) {
		s.chunks, s.taken = append(s.chunks, append(make([]byte, 0, n), rest...)), s.taken+n
		return len(p), nil
	}
	if s.file == nil {
		file, w, err := s.of.Dir.Create()
		if err != nil {
			return 0, err
		}
		s.file, s.open, s.out = file, w, w
	}
	n, err := s.out.Write(rest)
	return len(p) - len(rest) + n, err
}

// reader ends the writing. The result is valid until Close.
func (s *spool) reader() (io.Reader, error) {
	parts := make([]io.Reader, 0, len(s.chunks)+1)
	for _, chunk := range s.chunks {
		parts = append(parts, bytes.NewReader(chunk))
	}
	if s.file != nil {
		written := s.open
		s.open, s.out = nil, nil
		if err := written.Close(); err != nil {
			return nil, err
		}
		r, err := s.file.Open()
		if err != nil {
			return nil, err
		}
		s.open, parts = r, append(parts, r)
	}
	return io.MultiReader(parts...), nil
}

// load returns all bytes.
func (s *spool) load() ([]byte, error) {
	if s.file == nil && len(s.chunks) == 1 {
		return s.chunks[0], nil
	}
	r, err := s.reader()
	if err != nil {
		return nil, err
	}
	b := make([]byte, s.size)
	_, err = io.ReadFull(r, b)
	return b, err
}

// Close makes the spool empty.
func (s *spool) Close() (err error) {
	if s.open != nil {
		err = s.open.Close()
	}
	if s.file != nil {
		err = errors.Join(err, s.file.Remove())
	}
	if s.taken > 0 {
		s.of.used.Add(int64(-s.taken))
	}
	*s = spool{of: s.of}
	return err
}

var copyBuffers = sync.Pool{New: func() any { return new([readChunk]byte) }}

// eachChunk calls fn with the bytes of r, up to its end.
func eachChunk(r io.Reader, fn func(p []byte)) error {
	buffer := copyBuffers.Get().(*[readChunk]byte)
	defer copyBuffers.Put(buffer)
	for {
		n := 0
		var err error
		for n < len(buffer) && err == nil {
			var k int
			k, err = r.Read(buffer[n:])
			n += k
		}
		if fn(buffer[:n]); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}
