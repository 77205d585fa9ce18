package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/debug"
	"syscall"

	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/storage/engine/encryption"
)

// dataDir is the locked data directory of a process, with its encryption keys.
type dataDir struct {
	path string
	lock *node.DirLock
	keys *encryption.Keyring // nil if the directory is not encrypted
}

// restrictUmask keeps other users out of all files that the process creates, also outside of its data directory. The group may
// still read exports and logs.
func restrictUmask() {
	const mask = 0o027
	syscall.Umask(syscall.Umask(mask) | mask)
}

// openDataDir loads the encryption keys and locks the directory. If it is encrypted, it sets c.Log to encrypt the log files too. It
// writes nothing if the master key is missing or wrong.
func openDataDir(ctx context.Context, c *Config) (*dataDir, error) {
	if info, err := os.Stat(c.DataDir); err == nil && !info.IsDir() {
		return nil, fmt.Errorf("data directory %s is a file; choose another path with --data-dir", c.DataDir)
	}
	keys, err := c.Security.Encryption.open(ctx, c.DataDir)
	if err != nil {
		return nil, err
	}
	lock, err := node.LockDir(c.DataDir)
	if err != nil {
		return nil, err
	}
	if err := node.AwaitRoom(ctx, c.DataDir, slog.Default()); err != nil {
		return nil, errors.Join(err, lock.Unlock())
	}
	if err := keys.Begin(); err != nil {
		return nil, errors.Join(err, lock.Unlock())
	}
	if keys != nil {
		c.Log.files = encryptedLogFiles{keys.Files()}
	}
	return &dataDir{path: c.DataDir, lock: lock, keys: keys}, nil
}

// openLog opens scree.log and redirects the Go runtime's crash output to it. The runtime cannot encrypt, so in an encrypted
// directory the crash output goes to the plaintext file scree-crash.log instead.
func (d *dataDir) openLog(maxBytes int64) (io.WriteCloser, error) {
	file := insight.LogFile{Path: filepath.Join(d.path, "scree.log"), MaxBytes: maxBytes, Files: crashFiles{}}
	if d.keys != nil {
		crash, err := openCrashOutput(filepath.Join(d.path, "scree-crash.log"))
		if err == nil {
			err = crash.Close() // the runtime has duplicated the descriptor
		}
		if err != nil {
			return nil, err
		}
		file.Files = encryptedLogFiles{d.keys.Files()}
	}
	return insight.OpenLog(file)
}

// encryptedLogFiles implements insight.Files with the encryption of the data directory.
type encryptedLogFiles struct{ files *encryption.FS }

func (l encryptedLogFiles) Append(path string) (io.WriteCloser, int64, error) {
	return l.files.Append(path)
}

func (l encryptedLogFiles) Open(path string) (io.ReadCloser, int64, error) {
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

func (l encryptedLogFiles) Rename(from, to string) error { return l.files.Rename(from, to) }

// crashFiles implements insight.Files with plaintext files. It redirects the runtime's crash output to each file that it opens, so
// that the output follows log rotation.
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
	return nil, 0, fmt.Errorf("%s is write-only", path)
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
