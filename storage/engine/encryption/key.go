package encryption

import (
	"bytes"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"fmt"
	"time"
)

// Method is the encryption method of new files, as spelled in the configuration.
type Method string

// MethodPlaintext leaves new files unencrypted.
const MethodPlaintext Method = "plaintext"

// keySizes maps the other methods to their key sizes in bytes.
var keySizes = map[Method]int{"aes128-gcm": 16, "aes192-gcm": 24, "aes256-gcm": 32}

// Check returns an error if the method is unknown.
func (m Method) Check() error {
	if _, ok := keySizes[m]; ok || m == MethodPlaintext {
		return nil
	}
	return fmt.Errorf("unknown method %q: want plaintext, aes128-gcm, aes192-gcm or aes256-gcm", string(m))
}

// keyID identifies a data key.
type keyID uint64

func (id keyID) String() string { return fmt.Sprintf("%016x", uint64(id)) }

// dataKey is a key from which the keys of files are derived.
type dataKey struct {
	id      keyID
	method  Method
	secret  []byte
	created time.Time
}

func newDataKey(m Method, now time.Time) *dataKey {
	var id [8]byte
	rand.Read(id[:])
	k := &dataKey{method: m, secret: make([]byte, keySizes[m]), created: now.UTC().Truncate(time.Second)}
	for _, b := range id {
		k.id = k.id<<8 | keyID(b)
	}
	rand.Read(k.secret)
	return k
}

// masterKeySize is the size of a master key in bytes (256 bits).
const masterKeySize = 32

// MasterKey encrypts the dictionary of data keys.
type MasterKey struct{ secret []byte }

// NewMasterKey generates a random key.
func NewMasterKey() *MasterKey {
	k := &MasterKey{make([]byte, masterKeySize)}
	rand.Read(k.secret)
	return k
}

var errMasterKey = errors.New("master key must be 64 hexadecimal digits on one line")

// ParseMasterKey parses a key in TiKV's format: 256 bits in hexadecimal, followed by a newline.
func ParseMasterKey(text []byte) (*MasterKey, error) {
	secret, err := hex.DecodeString(string(bytes.TrimSpace(text)))
	if err != nil || len(secret) != masterKeySize { // err is not returned because it would reveal part of the key
		return nil, errMasterKey
	}
	return &MasterKey{secret}, nil
}

// Text returns the key in the format of ParseMasterKey.
func (k *MasterKey) Text() string { return hex.EncodeToString(k.secret) + "\n" }

// ID returns a fingerprint that identifies the key without revealing it.
func (k *MasterKey) ID() string {
	id, err := hkdf.Key(sha256.New, k.secret, nil, "scree master key id", 8)
	if err != nil {
		panic(err) // only for lengths that are out of range
	}
	return hex.EncodeToString(id)
}

// equal reports whether two keys are the same. Either may be nil.
func (k *MasterKey) equal(other *MasterKey) bool {
	if k == nil || other == nil {
		return k == other
	}
	return subtle.ConstantTimeCompare(k.secret, other.secret) == 1
}
