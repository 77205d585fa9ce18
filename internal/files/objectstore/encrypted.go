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

// KeyBytes is the length of the keys of Encrypted.
const KeyBytes = 32

// ErrKey says that an object is not encrypted, or with another key, or damaged.
var ErrKey = errors.New("not encrypted with this key, or damaged")

// Encrypted is a Store whose objects are encrypted here, before they get to their place. Names and sizes are not. An object is
//
//	sealedMagic, salt
//	blocks of up to 64 KiB, encrypted with AES-256-GCM
//
// The key of an object is derived from the given one and the salt (HKDF with SHA-256), and the nonce is the number of the block with a last byte of 1 for the
// last one: blocks can neither be left out nor change their places.
func Encrypted(s Store, key []byte) (Store, error) {
	if len(key) != KeyBytes {
		return nil, fmt.Errorf("a key has %d bytes, not %d", KeyBytes, len(key))
	}
	return &encrypted{s, key}, nil
}

// EncryptedWith is Encrypted with the key of a file, which has it in hexadecimal digits as `scree encrypt key` writes them.
func EncryptedWith(s Store, keyFile string) (Store, error) {
	text, err := os.ReadFile(keyFile)
	if err != nil {
		return nil, err
	}
	key, err := hex.DecodeString(string(bytes.TrimSpace(text)))
	if err != nil || len(key) != KeyBytes { // the error would show the key
		return nil, fmt.Errorf("%s has no key: want %d hexadecimal digits", keyFile, 2*KeyBytes)
	}
	return Encrypted(s, key)
}

const (
	sealedMagic = "scree encrypted 1\n"
	saltBytes   = 32
	blockBytes  = 64 << 10
)

type encrypted struct {
	Store
	key []byte
}

var _ Store = (*encrypted)(nil)

// blocks has what is the same for reading and writing an object.
type blocks struct {
	aead cipher.AEAD
	n    uint64
	buf  []byte
}

func (e *encrypted) blocks(salt []byte) (*blocks, error) {
	key, err := hkdf.Key(sha256.New, e.key, salt, sealedMagic, KeyBytes)
	if err != nil {
		return nil, err
	}
	c, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	aead, err := cipher.NewGCM(c)
	return &blocks{aead: aead, buf: make([]byte, 0, blockBytes+aead.Overhead())}, err
}

// nonce is that of the next block.
func (b *blocks) nonce(last bool) []byte {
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
		salt := make([]byte, saltBytes)
		if _, err := rand.Read(salt); err != nil {
			return err
		}
		b, err := e.blocks(salt)
		if err != nil {
			return err
		}
		s := &sealer{blocks: b, out: out, head: append([]byte(sealedMagic), salt...)}
		if err := write(s); err != nil {
			return err
		}
		return s.flush(true)
	})
}

type sealer struct {
	*blocks
	out  io.Writer
	head []byte // written with the first block
}

// Write implements io.Writer.
func (s *sealer) Write(p []byte) (written int, err error) {
	for len(p) > 0 {
		if len(s.buf) == blockBytes { // more follows: it is not the last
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

func (s *sealer) flush(last bool) error {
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
	from, err := e.Store.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	o := &opener{from: from, in: bufio.NewReaderSize(from, blockBytes), name: name}
	head := make([]byte, len(sealedMagic)+saltBytes)
	if _, err := io.ReadFull(o.in, head); err != nil || string(head[:len(sealedMagic)]) != sealedMagic {
		return nil, errors.Join(o.refuse(err), from.Close())
	}
	if o.blocks, err = e.blocks(head[len(sealedMagic):]); err != nil {
		return nil, errors.Join(err, from.Close())
	}
	return o, nil
}

type opener struct {
	*blocks
	from io.ReadCloser
	in   *bufio.Reader
	name string
	rest []byte // of the block at hand
	last bool
}

func (o *opener) refuse(err error) error {
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		return err
	}
	return fmt.Errorf("%s: %w", o.name, ErrKey)
}

// Read implements io.Reader.
func (o *opener) Read(p []byte) (int, error) {
	for len(o.rest) == 0 {
		if o.last {
			return 0, io.EOF
		}
		if err := o.next(); err != nil {
			return 0, err
		}
	}
	n := copy(p, o.rest)
	o.rest = o.rest[n:]
	return n, nil
}

func (o *opener) next() error {
	n, err := io.ReadFull(o.in, o.buf[:cap(o.buf)])
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
		return o.refuse(err)
	}
	_, err = o.in.Peek(1)
	if o.last = errors.Is(err, io.EOF); err != nil && !o.last {
		return err
	}
	if o.rest, err = o.aead.Open(o.buf[:0], o.nonce(o.last), o.buf[:n], nil); err != nil {
		return o.refuse(nil)
	}
	return nil
}

// Close implements io.Closer.
func (o *opener) Close() error { return o.from.Close() }
