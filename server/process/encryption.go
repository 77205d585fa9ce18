package process

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/scree-db/scree/storage/engine/encryption"
)

// encryptionConfig is of the files in the data directory. It has TiKV's names.
type encryptionConfig struct {
	// Method is for new files: plaintext, or AES-GCM with keys of a length.
	Method string `toml:"data-encryption-method"`
	// RotationPeriod is the age at which a data key is replaced for new files.
	RotationPeriod Duration `toml:"data-key-rotation-period"`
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
	within(&errs, section+"data-key-rotation-period", c.RotationPeriod, Duration(time.Minute), 3650*day)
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

// DecryptFile finds the data keys in a directory above the file.
func DecryptFile(ctx context.Context, c *Config, path string, out io.Writer) error {
	path, err := filepath.Abs(strings.TrimSuffix(path, encryption.Suffix))
	if err != nil {
		return err
	}
	dir := filepath.Dir(path)
	for _, err := os.Stat(filepath.Join(dir, encryption.DictionaryName)); err != nil; _, err = os.Stat(filepath.Join(dir, encryption.DictionaryName)) {
		if dir == filepath.Dir(dir) {
			return fmt.Errorf("%s is in no data directory with %s", path, encryption.DictionaryName)
		}
		dir = filepath.Dir(dir)
	}
	keys, err := c.Security.Encryption.open(ctx, dir)
	if err != nil {
		return err
	}
	f, err := keys.Files().Open(path)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, f)
	return errors.Join(err, f.Close())
}
