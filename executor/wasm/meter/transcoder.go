package meter

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
)

var errTruncated = errors.New("unexpected end")

// transcoder reads a part of a module and writes its instrumented form. It records the first error and then moves to the end of
// the input, so that every loop terminates.
type transcoder struct {
	in, out []byte
	err     error
}

func (t *transcoder) fail(err error) {
	if t.err == nil {
		t.err = err
	}
	t.in = nil
}

func (t *transcoder) failf(format string, args ...any) { t.fail(fmt.Errorf(format, args...)) }

func (t *transcoder) readBytes(n uint32) []byte {
	if uint64(n) > uint64(len(t.in)) {
		t.fail(errTruncated)
		return nil
	}
	b := t.in[:n]
	t.in = t.in[n:]
	return b
}

func (t *transcoder) readByte() byte {
	if b := t.readBytes(1); len(b) == 1 {
		return b[0]
	}
	return 0
}

// readLEB returns the bytes of a LEB128 number of at most size bytes.
func (t *transcoder) readLEB(size int) []byte {
	last := slices.IndexFunc(t.in[:min(size, len(t.in))], func(b byte) bool { return b < 0x80 })
	if last < 0 {
		t.failf("malformed number")
		return nil
	}
	return t.readBytes(uint32(last + 1))
}

func (t *transcoder) readU32() uint32 {
	n, _ := binary.Uvarint(t.readLEB(binary.MaxVarintLen32))
	if n > math.MaxUint32 {
		t.failf("malformed number")
		return 0
	}
	return uint32(n)
}

// readCount reads the length of a vector. Each element takes at least a byte, which bounds what a later decoder allocates.
func (t *transcoder) readCount(what string, limit uint32) uint32 {
	switch n := t.readU32(); {
	case n > limit:
		t.failf("%d %s exceed the limit of %d", n, what, limit)
	case int(n) > len(t.in):
		t.fail(errTruncated)
	default:
		return n
	}
	return 0
}

func (t *transcoder) readIndex(what string, count uint32) uint32 {
	n := t.readU32()
	if n >= count && t.err == nil {
		t.failf("%s %d does not exist", what, n)
	}
	return n
}

func (t *transcoder) readName() []byte { return t.readBytes(t.readU32()) }

func (t *transcoder) write(b ...byte) { t.out = append(t.out, b...) }

func (t *transcoder) writeU32(n uint32) { t.out = binary.AppendUvarint(t.out, uint64(n)) }

// writeSigned writes a non-negative number as a signed LEB128.
func (t *transcoder) writeSigned(n uint32) {
	for ; n >= 0x40; n >>= 7 {
		t.write(byte(n) | 0x80)
	}
	t.write(byte(n))
}

func (t *transcoder) writeName(name []byte) {
	t.writeU32(uint32(len(name)))
	t.write(name...)
}

// writeOp writes an instruction with an index.
func (t *transcoder) writeOp(op byte, index uint32) {
	t.write(op)
	t.writeU32(index)
}

func (t *transcoder) writeConst(n uint32) {
	t.write(opI32Const)
	t.writeSigned(n)
}

func (t *transcoder) copyU32() { t.writeU32(t.readU32()) }

func (t *transcoder) copyCount(what string, limit uint32) uint32 {
	n := t.readCount(what, limit)
	t.writeU32(n)
	return n
}

// Value types.
const (
	typeI32       = 0x7f
	typeF64       = 0x7c
	typeV128      = 0x7b
	typeFuncRef   = 0x70
	typeExternRef = 0x6f
)

func isValueType(b byte) bool {
	return typeF64 <= b && b <= typeI32 || b == typeFuncRef || b == typeExternRef
}

var errSIMD = errors.New("SIMD instructions are not supported")

func (t *transcoder) copyValueType() {
	switch b := t.readByte(); {
	case b == typeV128:
		t.fail(errSIMD)
	case !isValueType(b):
		t.failf("value type %#x is not supported", b)
	default:
		t.write(b)
	}
}
