package objectstore

import (
	"bufio"
	"bytes"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
)

// KeyBytes is the key length that Encrypted requires.
const KeyBytes = 32

// ErrKey means that an object is not encrypted, is encrypted with another key, or is corrupt.
var ErrKey = errors.New("not encrypted with this key, or damaged")

// Encrypted returns a Store that encrypts objects on the client before it writes them to s. Names and sizes are not hidden. The
// format of an object is:
//
//	sealedMagic, salt
//	blocks of up to 64 KiB, encrypted with AES-256-GCM
//
// Each object's key is derived from key and the salt by HKDF-SHA256. The nonce is the block number followed by a byte that is 1 for
// the final block, so missing and reordered blocks are detected.
func Encrypted(s Store, key []byte) (Store, error) {
	if len(key) != KeyBytes {
		return nil, fmt.Errorf("the key must be %d bytes long, not %d", KeyBytes, len(key))
	}
	return &encrypted{s, masterKey(key)}, nil
}

// EncryptedWith is like Encrypted but reads the key from a file. The file holds it in hexadecimal, as written by `scree encrypt
// key`.
func EncryptedWith(s Store, keyFile string) (Store, error) {
	text, err := os.ReadFile(keyFile)
	if err != nil {
		return nil, err
	}
	key, err := hex.DecodeString(string(bytes.TrimSpace(text)))
	if err != nil || len(key) != KeyBytes { // the decoding error would reveal part of the key
		return nil, fmt.Errorf("%s does not contain a valid key: want %d hexadecimal digits", keyFile, 2*KeyBytes)
	}
	return Encrypted(s, key)
}

const (
	sealedMagic = "scree encrypted 1\n"
	saltBytes   = 32
	blockBytes  = 64 << 10
)

// IsEncrypted reports whether object was written through Encrypted.
func IsEncrypted(object []byte) bool { return bytes.HasPrefix(object, []byte(sealedMagic)) }

type encrypted struct {
	Store
	keys keySource
}

// keySource provides the keys of objects.
type keySource interface {
	// forWriting returns the key of a new object.
	forWriting() (*ObjectKey, error)
	// forReading returns the key of an object that has the given salt.
	forReading(salt []byte) (*ObjectKey, error)
}

// ObjectKey is the key of a single encrypted object. It reveals neither the key of the location nor those of other objects.
type ObjectKey struct{ Salt, Key []byte }

func (k *ObjectKey) forWriting() (*ObjectKey, error)       { return k, nil }
func (k *ObjectKey) forReading([]byte) (*ObjectKey, error) { return k, nil }

// WithObjectKey returns a Store that reads or writes the one object that key belongs to. The caller must not write with it twice,
// because that would repeat nonces.
func WithObjectKey(s Store, key *ObjectKey) (Store, error) {
	if len(key.Salt) != saltBytes || len(key.Key) != KeyBytes {
		return nil, errors.New("invalid object key")
	}
	return &encrypted{s, key}, nil
}

// masterKey is the key of a location.
type masterKey []byte

func (m masterKey) forWriting() (*ObjectKey, error) {
	salt := make([]byte, saltBytes)
	if _, err := rand.Read(salt); err != nil {
		return nil, err
	}
	return m.forReading(salt)
}

func (m masterKey) forReading(salt []byte) (*ObjectKey, error) {
	key, err := hkdf.Key(sha256.New, m, salt, sealedMagic, KeyBytes)
	return &ObjectKey{Salt: salt, Key: key}, err
}

var _ Store = (*encrypted)(nil)

// blockCipher is the cipher state of one object, used for both reading and writing.
type blockCipher struct {
	aead cipher.AEAD
	n    uint64
	buf  []byte
}

func (k *ObjectKey) newBlockCipher() (*blockCipher, error) {
	c, err := aes.NewCipher(k.Key)
	if err != nil {
		return nil, err
	}
	aead, err := cipher.NewGCM(c)
	return &blockCipher{aead: aead, buf: make([]byte, 0, blockBytes+aead.Overhead())}, err
}

// nonce returns the nonce of the next block and advances the block number.
func (b *blockCipher) nonce(last bool) []byte {
	nonce := make([]byte, b.aead.NonceSize())
	binary.BigEndian.PutUint64(nonce[len(nonce)-9:], b.n)
	if last {
		nonce[len(nonce)-1] = 1
	}
	b.n++
	return nonce
}

// Put implements Store.
func (e *encrypted) Put(ctx context.Context, name string, write func(w io.Writer) error) error {
	return e.Store.Put(ctx, name, func(out io.Writer) error {
		key, err := e.keys.forWriting()
		if err != nil {
			return err
		}
		b, err := key.newBlockCipher()
		if err != nil {
			return err
		}
		s := &encryptWriter{blockCipher: b, out: out, head: append([]byte(sealedMagic), key.Salt...)}
		if err := write(s); err != nil {
			return err
		}
		return s.flush(true)
	})
}

type encryptWriter struct {
	*blockCipher
	out  io.Writer
	head []byte // written with the first block
}

// Write implements io.Writer.
func (s *encryptWriter) Write(p []byte) (written int, err error) {
	for len(p) > 0 {
		if len(s.buf) == blockBytes { // more data follows, so this is not the final block
			if err := s.flush(false); err != nil {
				return written, err
			}
		}
		n := min(len(p), blockBytes-len(s.buf))
		s.buf = append(s.buf, p[:n]...)
		p, written = p[n:], written+n
	}
	return written, nil
}

func (s *encryptWriter) flush(last bool) error {
	if s.head != nil {
		if _, err := s.out.Write(s.head); err != nil {
			return err
		}
		s.head = nil
	}
	_, err := s.out.Write(s.aead.Seal(s.buf[:0], s.nonce(last), s.buf, nil))
	s.buf = s.buf[:0]
	return err
}

// Get implements Store.
func (e *encrypted) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	o, err := e.open(ctx, name)
	if err != nil {
		return nil, err
	}
	return o, nil
}

func (e *encrypted) open(ctx context.Context, name string) (*decryptReader, error) {
	from, err := e.Store.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	o := &decryptReader{from: from, in: bufio.NewReaderSize(from, blockBytes), name: name}
	head := make([]byte, len(sealedMagic)+saltBytes)
	if _, err := io.ReadFull(o.in, head); err != nil || string(head[:len(sealedMagic)]) != sealedMagic {
		return nil, errors.Join(o.readError(err), from.Close())
	}
	if o.key, err = e.keys.forReading(head[len(sealedMagic):]); err == nil {
		o.blockCipher, err = o.key.newBlockCipher()
	}
	if err != nil {
		return nil, errors.Join(err, from.Close())
	}
	return o, nil
}

type decryptReader struct {
	*blockCipher
	key  *ObjectKey
	from io.ReadCloser
	in   *bufio.Reader
	name string
	rest []byte // unread plaintext of the current block
	last bool
}

// readError returns err if it is an I/O error, and ErrKey if err is nil or the object is truncated.
func (o *decryptReader) readError(err error) error {
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		return err
	}
	return fmt.Errorf("%s: %w", o.name, ErrKey)
}

// Read implements io.Reader.
func (o *decryptReader) Read(p []byte) (int, error) {
	for len(o.rest) == 0 {
		if o.last {
			return 0, io.EOF
		}
		if err := o.readBlock(); err != nil {
			return 0, err
		}
	}
	n := copy(p, o.rest)
	o.rest = o.rest[n:]
	return n, nil
}

func (o *decryptReader) readBlock() error {
	n, err := io.ReadFull(o.in, o.buf[:cap(o.buf)])
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
		return o.readError(err)
	}
	_, err = o.in.Peek(1)
	if o.last = errors.Is(err, io.EOF); err != nil && !o.last {
		return err
	}
	if o.rest, err = o.aead.Open(o.buf[:0], o.nonce(o.last), o.buf[:n], nil); err != nil {
		return o.readError(nil)
	}
	return nil
}

// Close implements io.Closer.
func (o *decryptReader) Close() error { return o.from.Close() }
