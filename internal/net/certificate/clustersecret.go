package certificate

import (
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/scree-db/scree/internal/files/durable"
)

const (
	// SecretVariable is the environment variable, and SecretFile the file in a data directory, that has the cluster's secret.
	SecretVariable = "SCREE_SECRET"
	SecretFile     = "cluster-secret"

	secretBytes = 32
	// secretLengthMin keeps out passwords. Whoever sees a certificate can test guesses of the secret offline.
	secretLengthMin = 32
)

// Secret is shared by the processes of a cluster. It has several values while it is being replaced: the first one signs, and all
// are trusted. A nil *Secret means none; any other has at least one value. No error contains a value.
type Secret struct{ values []string }

// NewSecret returns a random secret.
func NewSecret() *Secret {
	value := make([]byte, secretBytes)
	rand.Read(value)
	return &Secret{[]string{hex.EncodeToString(value)}}
}

// parseSecret parses values with white space between them. origin names the text in errors.
func parseSecret(text, origin string) (*Secret, error) {
	values := strings.Fields(strings.TrimPrefix(text, "\ufeff"))
	if len(values) == 0 {
		return nil, fmt.Errorf("%s has no secret", origin)
	}
	for _, v := range values {
		if len(v) < secretLengthMin {
			return nil, fmt.Errorf("%s: a secret has at least %d random characters, and no spaces. This prints one: openssl rand -hex %d",
				origin, secretLengthMin, secretBytes)
		}
	}
	return &Secret{values}, nil
}

// SecretOfEnvironment returns the secret in SecretVariable, or nil if that is empty.
func SecretOfEnvironment() (*Secret, error) {
	if text := os.Getenv(SecretVariable); text != "" {
		return parseSecret(text, SecretVariable)
	}
	return nil, nil
}

// ReadSecret returns the secret in a data directory, or nil if it has none.
func ReadSecret(dir string) (*Secret, error) {
	path := filepath.Join(dir, SecretFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return parseSecret(string(text), path)
}

// Write makes s the secret of a data directory.
func (s *Secret) Write(dir string) error {
	return writeIfChanged(filepath.Join(dir, SecretFile), []byte(strings.Join(s.values, "\n")+"\n"))
}

// writeIfChanged replaces a file atomically, unless it has the contents already: a process must be able to restart on a full disk.
func writeIfChanged(path string, contents []byte) error {
	if old, err := os.ReadFile(path); err == nil && bytes.Equal(old, contents) {
		return nil
	}
	return durable.WriteFile(path, contents)
}
