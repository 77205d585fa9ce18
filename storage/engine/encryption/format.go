package encryption

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
)

// layout is the structure of an encrypted file: blocks or log frames.
type layout byte

const (
	layoutBlocks layout = 1
	layoutLog    layout = 2
)

// A header consists of magic, layout, data key ID, salt and check value. The check value is derived from the data key and the
// preceding fields.
const (
	magic      = "scree\x00E"
	saltSize   = 32
	checkSize  = 16
	saltAt     = 16
	checkAt    = saltAt + saltSize
	headerSize = checkAt + checkSize

	// sealOverhead is the size of a nonce plus an authentication tag.
	sealOverhead = 12 + 16
)

// DamagedError means that a file's ciphertext is corrupt or was written with another key.
type DamagedError struct {
	File   string
	Offset int64 // offset in the file on disk
}

func (e *DamagedError) Error() string {
	return fmt.Sprintf("encrypted file %s is damaged at offset %d", e.File, e.Offset)
}

// Unwrap returns pebble.ErrCorruption, so that the storage engine handles the error like its own checksum failures.
func (e *DamagedError) Unwrap() error { return pebble.ErrCorruption }

// fileCipher encrypts and decrypts the blocks or frames of one file.
type fileCipher struct {
	header [headerSize]byte
	aead   cipher.AEAD
	mark   [4]byte // marker at the start of each log frame
}

// newFileCipher returns the cipher of a new file.
func newFileCipher(k *dataKey, l layout) (*fileCipher, error) {
	c := &fileCipher{}
	copy(c.header[:], magic)
	c.header[len(magic)] = byte(l)
	binary.BigEndian.PutUint64(c.header[8:], uint64(k.id))
	rand.Read(c.header[saltAt:checkAt])
	check, err := c.derive(k)
	copy(c.header[checkAt:], check)
	return c, err
}

// headerKey returns the ID of the data key in a header, and false if the magic is wrong.
func headerKey(header []byte) (keyID, bool) {
	return keyID(binary.BigEndian.Uint64(header[8:])), bytes.HasPrefix(header, []byte(magic))
}

// openFileCipher returns the cipher of an existing file. ok is false if the header is corrupt.
func openFileCipher(k *dataKey, header []byte) (c *fileCipher, l layout, ok bool, err error) {
	c = &fileCipher{header: [headerSize]byte(header)}
	check, err := c.derive(k)
	return c, layout(header[len(magic)]), bytes.Equal(check, header[checkAt:headerSize]), err
}

// derive derives the file's key, frame marker and check value with HKDF. All header fields before the check value are inputs, so a
// change to any of them is detected.
func (c *fileCipher) derive(k *dataKey) (check []byte, err error) {
	size := len(k.secret)
	derived, err := hkdf.Key(sha256.New, k.secret, c.header[saltAt:checkAt], string(c.header[:saltAt]), size+checkSize+len(c.mark))
	if err != nil {
		return nil, fmt.Errorf("derive file key: %w", err)
	}
	if c.aead, err = newAEAD(derived[:size]); err != nil {
		return nil, err
	}
	copy(c.mark[:], derived[size+checkSize:])
	return derived[size : size+checkSize], nil
}

// newAEAD returns AES-GCM with random nonces, the only variant that FIPS 140 allows here.
func newAEAD(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, fmt.Errorf("encryption: %w", err)
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		return nil, fmt.Errorf("encryption: %w", err)
	}
	return aead, nil
}

// associatedData is the additional authenticated data (AAD) of a block or frame: its file offset and, for a frame, its length and
// flags.
type associatedData [12]byte

func (p *associatedData) set(offset int64, lengthAndFlags uint32) []byte {
	binary.BigEndian.PutUint64(p[:], uint64(offset))
	binary.BigEndian.PutUint32(p[8:], lengthAndFlags)
	return p[:]
}
