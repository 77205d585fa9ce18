package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strings"
	"time"

	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/storage/engine/encryption"
)

// encryptionConfig is of the files in the data directory. It has TiKV's names.
type encryptionConfig struct {
	// Method is for new files: plaintext, or AES-GCM with keys of a length.
	Method string `toml:"data-encryption-method"`
	// RotationPeriod is the age at which a data key is replaced for new files.
	RotationPeriod duration `toml:"data-key-rotation-period"`
	// MasterKey encrypts the data keys. PreviousMasterKey is tried, too, at the start.
	MasterKey         masterKeyConfig `toml:"master-key"`
	PreviousMasterKey masterKeyConfig `toml:"previous-master-key"`
}

// masterKeyConfig says where a master key comes from.
type masterKeyConfig struct {
	// Type is plaintext (there is none), file or command.
	Type string `toml:"type"`
	Path string `toml:"path"`
	// Command is a program with its arguments, which prints the key.
	Command []string `toml:"command"`
}

// Types of master keys.
const (
	noMasterKey      = "plaintext"
	masterKeyFile    = "file"
	masterKeyCommand = "command"
)

// masterKeyTimeout bounds how long the command of a master key runs.
const masterKeyTimeout = 30 * time.Second

func defaultEncryption() encryptionConfig {
	none := masterKeyConfig{Type: noMasterKey, Command: []string{}}
	return encryptionConfig{
		Method: string(encryption.MethodPlaintext), RotationPeriod: 7 * day, MasterKey: none, PreviousMasterKey: none,
	}
}

func (c *encryptionConfig) check() error {
	const section = "security.encryption."
	var errs []error
	if err := encryption.Method(c.Method).Check(); err != nil {
		errs = append(errs, fmt.Errorf(section+"data-encryption-method: %w", err))
	}
	within(&errs, section+"data-key-rotation-period", c.RotationPeriod, duration(time.Minute), 3650*day)
	errs = append(errs, c.MasterKey.check(section+"master-key"), c.PreviousMasterKey.check(section+"previous-master-key"))
	if c.Method != string(encryption.MethodPlaintext) && c.MasterKey.Type == noMasterKey {
		errs = append(errs, fmt.Errorf(section+"data-encryption-method = %q needs "+section+"master-key", c.Method))
	}
	return errors.Join(errs...)
}

func (c *masterKeyConfig) check(key string) error {
	switch {
	case c.Type != noMasterKey && c.Type != masterKeyFile && c.Type != masterKeyCommand:
		return fmt.Errorf("unknown %s.type %q: want plaintext, file or command", key, c.Type)
	case (c.Type == masterKeyFile) != (c.Path != ""):
		return fmt.Errorf("%s.path is for type = \"file\", which needs it", key)
	case (c.Type == masterKeyCommand) != (len(c.Command) > 0):
		return fmt.Errorf("%s.command is for type = \"command\", which needs it", key)
	}
	return nil
}

// load reads the key; nil if there is none.
func (c *masterKeyConfig) load(ctx context.Context) (*encryption.MasterKey, error) {
	var text []byte
	var err error
	source := c.Path
	switch c.Type {
	case masterKeyFile:
		text, err = os.ReadFile(c.Path)
	case masterKeyCommand:
		source = strings.Join(c.Command, " ")
		text, err = runMasterKeyCommand(ctx, c.Command)
	default:
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("master key: %w", err)
	}
	key, err := encryption.ParseMasterKey(text)
	if err != nil {
		return nil, fmt.Errorf("master key of %s: %w", source, err)
	}
	return key, nil
}

func runMasterKeyCommand(ctx context.Context, command []string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, masterKeyTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Env = startEnvironment
	var complaint bytes.Buffer
	cmd.Stderr = &complaint
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %s", command[0], err, bytes.TrimSpace(complaint.Bytes()))
	}
	return out, nil
}

// open reads the keys of a data directory; nil if it is not encrypted and is not to be. Nothing is written.
func (c *encryptionConfig) open(ctx context.Context, dataDir string) (*encryption.Keyring, error) {
	master, err := c.MasterKey.load(ctx)
	if err != nil {
		return nil, err
	}
	previous, err := c.PreviousMasterKey.load(ctx)
	if err != nil {
		return nil, err
	}
	dir, err := filepath.Abs(dataDir)
	if err != nil {
		return nil, fmt.Errorf("data directory: %w", err)
	}
	return encryption.Open(encryption.Options{
		Dir: dir, Method: encryption.Method(c.Method), Rotation: time.Duration(c.RotationPeriod), Master: master, Previous: previous,
	})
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

// dataDir is the data directory of a process: locked, and with its keys ready.
type dataDir struct {
	path string
	lock *node.DirLock
	keys *encryption.Keyring // nil: it is not encrypted
}

// openDataDir takes the directory. If the master key is missing or wrong, nothing is written.
func openDataDir(ctx context.Context, c *config) (*dataDir, error) {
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
