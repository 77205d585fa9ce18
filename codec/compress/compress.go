// Package compress has lightweight compression for blocks of column values. Decoding costs about as much as copying the values.
//
// An encoder chooses a scheme for each sequence from its statistics. Most schemes turn it into other sequences, which are
// compressed in turn, as in BtrBlocks (Kuschewski et al., SIGMOD 2023):
//
//	integers.go   bit packing, deltas, runs, dictionaries, exceptions
//	floats.go     decimal numbers as integers (ALP)
//	strings.go    dictionaries, strings of one length as integers, symbol tables (FSST, fsst.go)
//	documents.go  Zstandard on top of those, for JSON
//
// A compressed sequence starts with a byte for its scheme. It does not have its length, which the caller stores. Counts and
// parameters are uvarints. The formats are stored on disk, so a change needs a new scheme.
package compress

import (
	"encoding/binary"
	"errors"
	"fmt"
	"unsafe"

	"github.com/scree-db/scree/internal/simd"
)

const (
	// MaxValues is the maximum length of a sequence.
	MaxValues = 4096
	// Slack is the capacity that a destination of strings must have beyond its length. Decoding may overwrite it.
	Slack = simd.SymbolRoom
)

// ErrCorrupt is in the chain of all errors of a Decoder.
var ErrCorrupt = errors.New("corrupt compressed data")

// Integer is the type of the values of an integer sequence. Those of uint64 may also be the bits of signed values.
type Integer interface {
	uint8 | uint16 | uint32 | uint64
}

// Encoder appends compressed sequences to Data. The zero value is ready for use, and reuses its memory.
type Encoder struct {
	Data    []byte
	scratch arena
}

func (e *Encoder) putByte(b byte)      { e.Data = append(e.Data, b) }
func (e *Encoder) putUvarint(n uint64) { e.Data = binary.AppendUvarint(e.Data, n) }
func (e *Encoder) putCount(n int)      { e.putUvarint(uint64(n)) }

// Decoder reads the sequences that an Encoder has written, in the same order and with the same lengths. Corrupt input yields
// arbitrary values or an error, which Finish returns. The zero value has no input. A Decoder reuses its memory.
type Decoder struct {
	rest    []byte
	err     error
	scratch arena
}

// Reset starts reading data.
func (d *Decoder) Reset(data []byte) { d.rest, d.err = data, nil }

// Finish returns the unread input and the first error, and releases the input.
func (d *Decoder) Finish() (rest []byte, err error) {
	rest, d.rest = d.rest, nil
	return rest, d.err
}

func (d *Decoder) fail(what string) {
	if d.rest = nil; d.err == nil {
		d.err = fmt.Errorf("%w: %s", ErrCorrupt, what)
	}
}

// next returns the next n bytes, or nil if it fails.
func (d *Decoder) next(n int) []byte {
	if n > len(d.rest) {
		d.fail("input ends early")
		return nil
	}
	b := d.rest[:n:n]
	d.rest = d.rest[n:]
	return b
}

func (d *Decoder) byte() byte {
	if b := d.next(1); b != nil {
		return b[0]
	}
	return 0
}

func (d *Decoder) uvarint() uint64 {
	v, n := binary.Uvarint(d.rest)
	if n <= 0 {
		d.fail("invalid uvarint")
		return 0
	}
	d.rest = d.rest[n:]
	return v
}

// count reads a number that must not exceed limit. It returns 0 if it fails.
func (d *Decoder) count(limit int) int {
	n := d.uvarint()
	if n > uint64(limit) {
		d.fail("count out of range")
		return 0
	}
	return int(n)
}

// arena is a stack of temporary slices.
type arena struct {
	words []uint64
	used  int
}

// release frees the slices that were allocated since used had the given value.
func (a *arena) release(used int) { a.used = used }

// allocate returns n values of unspecified content.
func allocate[T Integer](a *arena, n int) []T {
	words := n*laneBits[T]()/64 + 1
	if a.used+words > len(a.words) {
		a.words = make([]uint64, 2*(a.used+words)) // earlier slices keep the old memory
	}
	first := &a.words[a.used]
	a.used += words
	return unsafe.Slice((*T)(unsafe.Pointer(first)), n)
}

func laneBits[T Integer]() int { return 8 * int(unsafe.Sizeof(T(0))) }

// bytesOf returns the memory of values, which is little-endian on all supported platforms.
func bytesOf[T Integer](values []T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(values))), len(values)*laneBits[T]()/8)
}
