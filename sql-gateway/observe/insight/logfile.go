package insight

import (
	"errors"
	"io"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
)

// LogFile configures the path and the rotation of a log.
type LogFile struct {
	Path string
	// MaxBytes is the size at which the log is rotated: Path is renamed to Path.1, Path.1 to Path.2, and so on. The default is 64
	// MiB. Backups is the number of rotated files to keep. The default is 4.
	MaxBytes int64
	Backups  int
	// Files is the file system of the log. Nil means that of the operating system.
	Files Files
}

// Files is a file system for logs. An implementation may encrypt the files.
type Files interface {
	// Append opens or creates a file for appending, and returns its size.
	Append(path string) (f io.WriteCloser, size int64, err error)
	// Open opens a file for reading, and returns its size.
	Open(path string) (f io.ReadCloser, size int64, err error)
	Rename(from, to string) error
}

// reopenEpoch counts the calls of ReopenLogs.
var reopenEpoch atomic.Int64

// ReopenLogs makes every log of the process reopen its file before the next entry. Call it after an external tool, such as
// logrotate, has moved the files.
func ReopenLogs() { reopenEpoch.Add(1) }

// Log is an open, size-rotated log file. It is safe for concurrent use: mu guards the fields below it and serializes writes and
// rotation, so an entry never spans two files. file is immutable.
type Log struct {
	file LogFile

	mu    sync.Mutex
	out   io.WriteCloser // nil if the log is disabled, or if the next entry must reopen the file
	bytes int64
	epoch int64 // reopenEpoch at the time the file was opened
}

// OpenLog opens a log for appending. If the path is empty, the log is disabled and discards its entries.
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
	l.epoch = reopenEpoch.Load()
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

// Append writes an entry. If rotating or opening the file fails, the next call tries to open it again.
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

// Write implements io.Writer. Each call writes one entry.
func (l *Log) Write(entry []byte) (int, error) {
	if err := l.Append(entry); err != nil {
		return 0, err
	}
	return len(entry), nil
}

// rotate prepares the file for an entry of entryBytes bytes. It reopens the file after ReopenLogs, and rotates it if the entry
// would make a non-empty file exceed MaxBytes. The caller holds l.mu.
func (l *Log) rotate(entryBytes int64) error {
	if l.out != nil && l.epoch != reopenEpoch.Load() {
		if err := l.close(); err != nil {
			return err
		}
	}
	if l.out != nil && l.bytes > 0 && l.bytes+entryBytes > l.file.MaxBytes {
		if err := errors.Join(l.close(), l.shiftBackups()); err != nil {
			return err
		}
	}
	if l.out == nil && l.file.Path != "" {
		return l.open()
	}
	return nil
}

// shiftBackups renames each file to the next higher suffix, starting with the oldest.
func (l *Log) shiftBackups() error {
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

// tail opens the current file for reading, positioned at most maxBytes before its end. It returns nil if there is no file.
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

// osFiles implements Files with the operating system's file system, without encryption.
type osFiles struct{}

func (osFiles) Append(path string) (io.WriteCloser, int64, error) {
	return withSize(os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o640))
}

func (osFiles) Open(path string) (io.ReadCloser, int64, error) { return withSize(os.Open(path)) }

func withSize(f *os.File, err error) (*os.File, int64, error) {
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
