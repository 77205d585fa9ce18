package insight

import (
	"errors"
	"io"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
)

// LogFile says where a log is, and how much of it is kept.
type LogFile struct {
	Path string
	// MaxBytes is the size at which the file is renamed to Path.1, that one to Path.2 and so on; default 64 MiB. Backups is how
	// many of those stay; default 4.
	MaxBytes int64
	Backups  int
	// Files is where the file is; nil: the operating system's file system.
	Files Files
}

// Files is a file system that logs are kept on, which may encrypt them.
type Files interface {
	// Append opens a file at its end, or makes one, and returns its size.
	Append(path string) (f io.WriteCloser, size int64, err error)
	// Open opens a file for reading, and returns its size.
	Open(path string) (f io.ReadCloser, size int64, err error)
	Rename(from, to string) error
}

// reopened counts the calls of ReopenLogs.
var reopened atomic.Int64

// ReopenLogs has all logs of the process open their files again before the next entry: somebody may have moved them.
func ReopenLogs() { reopened.Add(1) }

// Log is an open LogFile. Safe for concurrent use.
type Log struct {
	file LogFile

	mu    sync.Mutex
	out   io.WriteCloser // nil: there is no log, or it is to be opened again
	bytes int64
	count int64 // of reopened when the file was opened
}

// OpenLog opens a log to append to it. Without a path there is none, and what is appended is lost.
func OpenLog(file LogFile) (*Log, error) {
	if file.MaxBytes <= 0 {
		file.MaxBytes = 64 << 20
	}
	if file.Backups <= 0 {
		file.Backups = 4
	}
	if file.Files == nil {
		file.Files = osFiles{}
	}
	l := &Log{file: file}
	if file.Path == "" {
		return l, nil
	}
	return l, l.open()
}

func (l *Log) open() (err error) {
	l.count = reopened.Load()
	l.out, l.bytes, err = l.file.Files.Append(l.file.Path)
	if err != nil {
		l.out = nil
	}
	return err
}

// Close closes the file.
func (l *Log) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.close()
}

func (l *Log) close() error {
	if l.out == nil {
		return nil
	}
	err := l.out.Close()
	l.out = nil
	return err
}

// Append writes an entry. After an error the file is opened again with the next one.
func (l *Log) Append(entry []byte) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.rotate(int64(len(entry))); err != nil || l.out == nil {
		return err
	}
	n, err := l.out.Write(entry)
	l.bytes += int64(n)
	return err
}

// Write implements io.Writer for an entry at a time.
func (l *Log) Write(entry []byte) (int, error) {
	if err := l.Append(entry); err != nil {
		return 0, err
	}
	return len(entry), nil
}

// rotate makes room for an entry of so many bytes.
func (l *Log) rotate(more int64) error {
	if l.out != nil && l.count != reopened.Load() {
		if err := l.close(); err != nil {
			return err
		}
	}
	if l.out != nil && l.bytes > 0 && l.bytes+more > l.file.MaxBytes {
		if err := errors.Join(l.close(), l.shift()); err != nil {
			return err
		}
	}
	if l.out == nil && l.file.Path != "" {
		return l.open()
	}
	return nil
}

// shift renames the files, the oldest first.
func (l *Log) shift() error {
	name := func(i int) string {
		if i == 0 {
			return l.file.Path
		}
		return l.file.Path + "." + strconv.Itoa(i)
	}
	for i := l.file.Backups - 1; i >= 0; i-- {
		if err := l.file.Files.Rename(name(i), name(i+1)); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	return nil
}

// tail opens the file for reading, at most about maxBytes before its end; nil if there is none.
func (l *Log) tail(maxBytes int64) (io.ReadCloser, error) {
	if l.file.Path == "" {
		return nil, nil
	}
	f, size, err := l.file.Files.Open(l.file.Path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	skip := max(size-maxBytes, 0)
	if s, ok := f.(io.Seeker); ok {
		_, err = s.Seek(skip, io.SeekStart)
	} else if _, err = io.CopyN(io.Discard, f, skip); errors.Is(err, io.EOF) {
		err = nil
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// osFiles are plain files.
type osFiles struct{}

func (osFiles) Append(path string) (io.WriteCloser, int64, error) {
	return sized(os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o640))
}

func (osFiles) Open(path string) (io.ReadCloser, int64, error) { return sized(os.Open(path)) }

func sized(f *os.File, err error) (*os.File, int64, error) {
	if err != nil {
		return nil, 0, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, 0, errors.Join(err, f.Close())
	}
	return f, info.Size(), nil
}

func (osFiles) Rename(from, to string) error { return os.Rename(from, to) }
