package history

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// Dir is the directory of a history. It may encrypt the files.
type Dir interface {
	// List returns the sizes of the files by name.
	List() (map[string]int64, error)
	// Append opens or creates a file. Readers see each write at once.
	Append(name string) (io.WriteCloser, error)
	// Read returns the contents of a file. With an error, it returns the part that was readable.
	Read(name string) ([]byte, error)
	Remove(name string) error
}

// segment is a file. It has the frames from its begin up to that of the next one. The first file of a new history begins at 0.
type segment struct{ begin, bytes int64 }

// segmentsPerTier is the number of files into which the size and the retention of a tier are divided.
const segmentsPerTier = 16

// segments are the files of a tier. One goroutine writes, and any may read. No file is appended to after a restart or a failed
// write, so only the last record of a file can be incomplete.
type segments struct {
	resolution
	dir Dir

	out     io.WriteCloser // the last file, or nil; belongs to the writer
	written Period         // of the frames in out

	mu   sync.Mutex // not held during I/O
	list []segment  // ascending
}

func (s *segments) prefix() string { return fmt.Sprintf("v1-%ds-", s.step) }

func (s *segments) name(of segment) string { return s.prefix() + strconv.FormatInt(of.begin, 10) }

// load finds the tier's files among those of the directory.
func (s *segments) load(sizes map[string]int64) {
	for name, size := range sizes {
		begin, err := strconv.ParseInt(strings.TrimPrefix(name, s.prefix()), 10, 64)
		if found := (segment{begin, size}); err == nil && s.name(found) == name {
			s.list = append(s.list, found)
		}
	}
	slices.SortFunc(s.list, func(a, b segment) int { return cmp.Compare(a.begin, b.begin) })
}

func (s *segments) snapshot() []segment {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.list)
}

// write appends a frame, after it has made room for it. gapEnd is the end of the last frame that was not written. Files
// expire as of now.
func (s *segments) write(f *Frame, gapEnd, now int64) error {
	record, err := encodeRecord(f)
	if err != nil {
		return err
	}
	if err := s.trim(now, int64(len(record))); err != nil {
		return err
	}
	if s.out == nil || s.list[len(s.list)-1].bytes >= s.bytes/segmentsPerTier ||
		f.Begin < s.written.End || s.written.Begin < gapEnd || s.written.Seconds() >= s.keep/segmentsPerTier {
		if err := s.startFile(f.Begin, gapEnd == 0); err != nil {
			return err
		}
	}
	n, err := s.out.Write(record)
	s.mu.Lock()
	s.list[len(s.list)-1].bytes += int64(n)
	s.mu.Unlock()
	if err != nil {
		return errors.Join(err, s.close())
	}
	s.written.Extend(f.Period)
	return nil
}

// startFile begins a file. It replaces those that do not begin earlier: their first write failed, or the clock was set back.
func (s *segments) startFile(begin int64, complete bool) error {
	if err := s.close(); err != nil {
		return err
	}
	for last := len(s.list) - 1; last >= 0 && (s.list[last].begin >= begin || s.list[last].bytes == 0); last-- {
		if err := s.remove(last); err != nil {
			return err
		}
	}
	if len(s.list) == 0 && complete {
		begin = 0
	}
	out, err := s.dir.Append(s.name(segment{begin: begin}))
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.out, s.written, s.list = out, Period{}, append(s.list, segment{begin: begin})
	return nil
}

// trim removes the oldest files while they have expired, or leave no room for more bytes.
func (s *segments) trim(now, more int64) error {
	for _, file := range s.list {
		more += file.bytes
	}
	for len(s.list) > 1 && (more > s.bytes || s.list[1].begin <= now-s.keep) {
		more -= s.list[0].bytes
		if err := s.remove(0); err != nil {
			return err
		}
	}
	return nil
}

// removeBefore removes the files that begin before an instant, except the current one.
func (s *segments) removeBefore(at int64) (err error) {
	for err == nil && len(s.list) > 1 && s.list[0].begin < at {
		err = s.remove(0)
	}
	return err
}

func (s *segments) remove(i int) error {
	if err := s.dir.Remove(s.name(s.list[i])); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.list = slices.Delete(s.list, i, i+1)
	return nil
}

func (s *segments) close() error {
	out := s.out
	if s.out = nil; out == nil {
		return nil
	}
	return out.Close()
}

// read visits the frames that overlap p, in order, until visit returns false. It continues after a file that it cannot read.
func (s *segments) read(p Period, visit func(*Frame) bool) (problems []error) {
	list := s.snapshot()
	for i, file := range list {
		part := Period{max(p.Begin, file.begin), p.End}
		if i+1 < len(list) {
			part.End = min(p.End, list[i+1].begin)
		}
		if part.Seconds() <= 0 {
			continue
		}
		more := true
		err := s.eachRecord(file, func(begin int64, body []byte) error {
			if !more || !windowAt(begin, s.step).overlaps(part) {
				return nil
			}
			f, err := decodeBody(body)
			more = err != nil || visit(f)
			return err
		})
		if err != nil {
			problems = append(problems, err)
		}
		if !more {
			break
		}
	}
	return problems
}

// eachRecord ignores an incomplete last record, and a file that has just been removed.
func (s *segments) eachRecord(file segment, visit func(begin int64, body []byte) error) error {
	data, err := s.dir.Read(s.name(file))
	for len(data) > 0 {
		begin, body, rest, bad := cutRecord(data)
		if bad == nil {
			bad = visit(begin, body)
		}
		if data = rest; bad != nil {
			err = cmp.Or(err, bad)
			break
		}
	}
	if err == nil || errors.Is(err, errTorn) || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return fmt.Errorf("the rest of the history file %s is skipped: %w", s.name(file), err)
}

// end returns the end of the last readable frame, or 0.
func (s *segments) end() (end int64, err error) {
	for i := len(s.list) - 1; i >= 0 && end == 0; i-- {
		err = errors.Join(err, s.eachRecord(s.list[i], func(begin int64, _ []byte) error {
			end = begin + s.step
			return nil
		}))
	}
	return end, err
}

func since(begin int64) Period { return Period{begin, math.MaxInt64} }
