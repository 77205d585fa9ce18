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

// encryptionConfig configures encryption at rest for the data directory. The key names are TiKV's.
type encryptionConfig struct {
	// Method is the cipher for new files: plaintext, or AES-GCM with a given key length.
	Method string `toml:"data-encryption-method"`
	// RotationPeriod is the age at which the data key for new files is rotated.
	RotationPeriod Duration `toml:"data-key-rotation-period"`
	// MasterKey encrypts the data keys. PreviousMasterKey is a fallback at startup, for master key rotation.
	MasterKey         masterKeyConfig `toml:"master-key"`
	PreviousMasterKey masterKeyConfig `toml:"previous-master-key"`
}

// masterKeyConfig specifies the source of a master key.
type masterKeyConfig struct {
	// Type is plaintext (no master key), file or command.
	Type string `toml:"type"`
	Path string `toml:"path"`
	// Command is the program and arguments that print the key to standard output.
	Command []string `toml:"command"`
}

// Types of master keys.
const (
	noMasterKey      = "plaintext"
	masterKeyFile    = "file"
	masterKeyCommand = "command"
)

// masterKeyTimeout limits the run time of a master key command.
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
		return fmt.Errorf("%s.path must be set if and only if type = \"file\"", key)
	case (c.Type == masterKeyCommand) != (len(c.Command) > 0):
		return fmt.Errorf("%s.command must be set if and only if type = \"command\"", key)
	}
	return nil
}

// load reads the master key. It returns nil for type plaintext.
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
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %s", command[0], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return out, nil
}

// open reads the keyring of a data directory without writing to it. It returns nil if the directory is not encrypted and encryption
// is disabled.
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

// DecryptFile writes the plaintext of an encrypted file to out. It uses the master key of c and the key dictionary of the nearest
// enclosing directory that has one.
func DecryptFile(ctx context.Context, c *Config, path string, out io.Writer) error {
	path, err := filepath.Abs(strings.TrimSuffix(path, encryption.Suffix))
	if err != nil {
		return err
	}
	dir := filepath.Dir(path)
	for !hasKeyDictionary(dir) {
		if dir == filepath.Dir(dir) {
			return fmt.Errorf("%s is not inside a data directory that contains %s", path, encryption.DictionaryName)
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

func hasKeyDictionary(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, encryption.DictionaryName))
	return err == nil
}
