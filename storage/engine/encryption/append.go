package encryption

import (
	"errors"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Append opens or creates a log for appending, and returns its size on disk. If the log is plaintext and should be encrypted, or
// the reverse, it is rewritten first. Only one process may write to a log at a time. Others may truncate it, as log rotation tools
// do.
func (f *FS) Append(name string) (file vfs.File, size int64, err error) {
	stale, err := f.Stale(name)
	if err == nil && stale {
		err = f.Rewrite(name, func(int) error { return nil })
	}
	if err != nil {
		return nil, 0, err
	}
	path, encrypt := name, f.keys.currentKey() != nil
	if encrypt {
		path += Suffix
	}
	opened, err := f.FS.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, 0, err
	}
	w := &appender{File: opened}
	if size, err = w.size(); err == nil && encrypt {
		w.log, err = f.keys.resume(opened, path, size)
	}
	if err != nil {
		return nil, 0, errors.Join(err, opened.Close())
	}
	return w, size, nil
}

// resume returns a writer that continues an encrypted log, whose tail may be torn.
func (k *Keyring) resume(f vfs.File, path string, size int64) (*logWriter, error) {
	c, l, err := k.readHeader(f, path, size)
	if err != nil {
		return nil, err
	}
	if c != nil && l == layoutLog {
		return &logWriter{File: f, cipher: c, at: size, flags: flagResumed}, nil
	}
	if c, err = newFileCipher(k.currentKey(), layoutLog); err != nil {
		return nil, err
	}
	return &logWriter{File: f, cipher: c}, nil
}

// appender writes at the current end of a file.
type appender struct {
	vfs.File
	log *logWriter // nil if the file is plaintext
}

func (a *appender) size() (int64, error) {
	info, err := a.File.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

// Write implements io.Writer.
func (a *appender) Write(p []byte) (int, error) {
	end, err := a.size()
	switch {
	case err != nil:
		return 0, err
	case a.log == nil:
		return a.File.WriteAt(p, end)
	case end < headerSize:
		a.log.at = 0
	case end != a.log.at:
		a.log.at, a.log.flags = end, a.log.flags|flagResumed
	}
	return a.log.Write(p)
}
