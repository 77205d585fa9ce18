package encryption

import (
	"bytes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
)

// An encrypted value starts with valuePrefix, followed by the ID of its data key.
const valuePrefix = "scree\x00V"

// valueHeader is the length of the prefix and the ID.
const valueHeader = len(valuePrefix) + 8

// Value encrypts a value that is stored outside the file system, and binds it to name. It returns value unchanged if the method is
// MethodPlaintext.
func (k *Keyring) Value(name string, value []byte) ([]byte, error) {
	key := k.currentKey()
	if key == nil {
		return value, nil
	}
	aead, err := key.valueCipher()
	if err != nil {
		return nil, err
	}
	sealed := binary.BigEndian.AppendUint64([]byte(valuePrefix), uint64(key.id))
	return aead.Seal(sealed, nil, value, []byte(name)), nil
}

// OpenValue decrypts the result of Value. It returns an unencrypted value unchanged.
func (k *Keyring) OpenValue(name string, value []byte) ([]byte, error) {
	if !IsValue(value) {
		return value, nil
	}
	key, err := k.key(keyID(binary.BigEndian.Uint64(value[len(valuePrefix):])), name)
	if err != nil {
		return nil, err
	}
	aead, err := key.valueCipher()
	if err != nil {
		return nil, err
	}
	plain, err := aead.Open(nil, nil, value[valueHeader:], []byte(name))
	if err != nil {
		return nil, fmt.Errorf("encrypted value %s is damaged", name)
	}
	return plain, nil
}

// IsValue reports whether a value is encrypted.
func IsValue(value []byte) bool {
	return len(value) >= valueHeader && bytes.HasPrefix(value, []byte(valuePrefix))
}

// valueCipher returns the cipher for values.
func (k *dataKey) valueCipher() (cipher.AEAD, error) {
	secret, err := hkdf.Key(sha256.New, k.secret, nil, "scree values", len(k.secret))
	if err != nil {
		return nil, fmt.Errorf("derive value key: %w", err)
	}
	return newAEAD(secret)
}
