package wasm

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"github.com/apache/arrow/go/v17/arrow/bitutil"
)

// operation selects what scree_v1_call computes.
type operation uint32

const (
	opScalar operation = 1 // arguments -> result
	opUpdate operation = 2 // states, groups, arguments -> states
	opMerge  operation = 3 // states, groups, partial states -> states
	opFinal  operation = 4 // states -> result
)

// abiType is the Arrow type of a column.
type abiType uint32

const (
	typeInt64     abiType = 1
	typeUint64    abiType = 2
	typeFloat64   abiType = 3
	typeUTF8      abiType = 4
	typeBinary    abiType = 5
	typeDecimal64 abiType = 6
	typeTimestamp abiType = 7 // microseconds, without a time zone
)

func (t abiType) hasOffsets() bool { return t == typeUTF8 || t == typeBinary }

// Sizes in bytes. All fields of the structures are little-endian uint32.
const (
	valueBytes    = 8
	offsetBytes   = 4
	requestBytes  = 7 * 4 // operation, name, name length, rows, result type, result scale, columns
	columnBytes   = 6 * 4 // type, scale, rows, validity, offsets, data
	responseBytes = 5 * 4 // status, validity, offsets, data, data length

	messageMax = 512
)

// vector is the Arrow buffers of a column.
type vector struct {
	typ      abiType
	scale    int
	rows     int
	validity []byte // nil: no NULLs
	offsets  []byte // int32; nil for a fixed-width type
	data     []byte
}

func (v *vector) isNull(i int) bool { return v.validity != nil && !bitutil.BitIsSet(v.validity, i) }

func (v *vector) word(i int) uint64 { return binary.LittleEndian.Uint64(v.data[i*valueBytes:]) }

func (v *vector) offset(i int) uint32 { return binary.LittleEndian.Uint32(v.offsets[i*offsetBytes:]) }

func (v *vector) bytes(i int) []byte { return v.data[v.offset(i):v.offset(i+1)] }

// request is the input of a call.
type request struct {
	op      operation
	name    string
	columns []vector
	result  vector // its type, scale and rows
}

func aligned(n int) int { return (n + valueBytes - 1) &^ (valueBytes - 1) }

func (r *request) headerSize() int { return aligned(requestBytes + len(r.columns)*columnBytes) }

func (r *request) size() int {
	n := r.headerSize() + aligned(len(r.name))
	for _, c := range r.columns {
		n += aligned(len(c.validity)) + aligned(len(c.offsets)) + aligned(len(c.data))
	}
	return n
}

// encode writes the request into buffer, which the guest sees at address base.
func (r *request) encode(buffer []byte, base uint32) {
	header, next := buffer[:0], r.headerSize()
	fields := func(values ...uint32) {
		for _, v := range values {
			header = binary.LittleEndian.AppendUint32(header, v)
		}
	}
	place := func(b []byte) (address uint32) {
		if len(b) > 0 {
			address = base + uint32(next)
			next += aligned(copy(buffer[next:], b))
		}
		return address
	}
	name := place([]byte(r.name))
	fields(uint32(r.op), name, uint32(len(r.name)), uint32(r.result.rows), uint32(r.result.typ), uint32(r.result.scale))
	fields(uint32(len(r.columns)))
	for _, c := range r.columns {
		fields(uint32(c.typ), uint32(c.scale), uint32(c.rows), place(c.validity), place(c.offsets), place(c.data))
	}
}

// run calls the guest. The result aliases its memory.
func (in *instance) run(r *request) (vector, error) {
	size := r.size()
	base, err := in.invoke(in.alloc, uint32(size))
	if err != nil {
		return vector{}, err
	}
	buffer, ok := slice(in.memory.buffer, base, size)
	if !ok || base == 0 || base%valueBytes != 0 {
		return vector{}, fmt.Errorf("%s(%d) returned the invalid address %#x", exportAlloc, size, base)
	}
	r.encode(buffer, base)
	response, err := in.invoke(in.call, base)
	if err != nil {
		return vector{}, err
	}
	return decodeResponse(in.memory.buffer, response, r.result)
}

func slice(memory []byte, address uint32, size int) (_ []byte, ok bool) {
	if end := uint64(address) + uint64(size); end <= uint64(len(memory)) {
		return memory[address:end:end], true
	}
	return nil, false
}

// decodeResponse fills in the buffers of v from the response at address, and checks their bounds.
func decodeResponse(memory []byte, address uint32, v vector) (vector, error) {
	errBounds := errors.New("invalid result: a buffer is outside the module's memory")
	header, ok := slice(memory, address, responseBytes)
	if !ok {
		return v, errBounds
	}
	field := func(i int) uint32 { return binary.LittleEndian.Uint32(header[4*i:]) }
	status, validity, offsets := field(0), field(1), field(2)
	if v.data, ok = slice(memory, field(3), int(field(4))); !ok {
		return v, errBounds
	}
	if status != 0 {
		return v, errors.New(strings.ToValidUTF8(string(v.data[:min(len(v.data), messageMax)]), "?"))
	}
	if validity != 0 {
		if v.validity, ok = slice(memory, validity, (v.rows+7)/8); !ok {
			return v, errBounds
		}
	}
	if !v.typ.hasOffsets() {
		if len(v.data) != v.rows*valueBytes {
			return v, fmt.Errorf("invalid result: %d bytes for %d values", len(v.data), v.rows)
		}
		return v, nil
	}
	if v.offsets, ok = slice(memory, offsets, (v.rows+1)*offsetBytes); !ok {
		return v, errBounds
	}
	for i := range v.rows {
		if v.offset(i) > v.offset(i+1) || uint64(v.offset(i+1)) > uint64(len(v.data)) {
			return v, errors.New("invalid result: offsets descend or exceed the data")
		}
	}
	return v, nil
}
