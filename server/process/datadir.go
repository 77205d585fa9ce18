package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"

	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/storage/engine/encryption"
)

// dataDir is the data directory of a process: locked, and with its keys ready.
type dataDir struct {
	path string
	lock *node.DirLock
	keys *encryption.Keyring // nil: it is not encrypted
}

// openDataDir takes the directory. If the master key is missing or wrong, nothing is written.
func openDataDir(ctx context.Context, c *Config) (*dataDir, error) {
	if info, err := os.Stat(c.DataDir); err == nil && !info.IsDir() {
		return nil, fmt.Errorf("data directory %s is a file; --data-dir names another place", c.DataDir)
	}
	keys, err := c.Security.Encryption.open(ctx, c.DataDir)
	if err != nil {
		return nil, err
	}
	lock, err := node.LockDir(c.DataDir)
	if err != nil {
		return nil, err
	}
	if err := keys.Begin(); err != nil {
		return nil, errors.Join(err, lock.Unlock())
	}
	if keys != nil {
		c.Log.files = logFiles{keys.Files()}
	}
	return &dataDir{path: c.DataDir, lock: lock, keys: keys}, nil
}

// openLog opens the process's log. What the Go runtime says when the process dies goes there, too, or to a plain file beside it: the
// runtime writes that itself, and cannot encrypt it.
func (d *dataDir) openLog(maxBytes int64) (io.WriteCloser, error) {
	file := insight.LogFile{Path: filepath.Join(d.path, "scree.log"), MaxBytes: maxBytes, Files: crashFiles{}}
	if d.keys != nil {
		crash, err := openCrashOutput(filepath.Join(d.path, "scree-crash.log"))
		if err == nil {
			err = crash.Close() // the runtime has a descriptor of its own
		}
		if err != nil {
			return nil, err
		}
		file.Files = logFiles{d.keys.Files()}
	}
	return insight.OpenLog(file)
}

// logFiles has the process's logs encrypted like everything else.
type logFiles struct{ files *encryption.FS }

func (l logFiles) Append(path string) (io.WriteCloser, int64, error) { return l.files.Append(path) }

func (l logFiles) Open(path string) (io.ReadCloser, int64, error) {
	f, err := l.files.Open(path)
	if err != nil {
		return nil, 0, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, 0, errors.Join(err, f.Close())
	}
	return f, info.Size(), nil
}

func (l logFiles) Rename(from, to string) error { return l.files.Rename(from, to) }

// crashFiles have the Go runtime write to the file that was opened last.
type crashFiles struct{}

func (crashFiles) Append(path string) (io.WriteCloser, int64, error) {
	f, err := openCrashOutput(path)
	if err != nil {
		return nil, 0, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, 0, errors.Join(err, f.Close())
	}
	return f, info.Size(), nil
}

func (crashFiles) Open(path string) (io.ReadCloser, int64, error) {
	return nil, 0, fmt.Errorf("%s is only written", path)
}

func (crashFiles) Rename(from, to string) error { return os.Rename(from, to) }

func openCrashOutput(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	if err := debug.SetCrashOutput(f, debug.CrashOptions{}); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}
