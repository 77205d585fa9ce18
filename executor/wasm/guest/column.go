package guest

import (
	"strconv"
	"unsafe"
)

// Type is the type of a parameter or result.
type Type struct{ id, scale uint32 }

// The types of the ABI, with the SQL types that map to them.
var (
	Int64     = Type{id: 1} // TINYINT to BIGINT
	Uint64    = Type{id: 2} // the same, UNSIGNED
	Float64   = Type{id: 3} // DOUBLE
	String    = Type{id: 4} // VARCHAR and TEXT
	Bytes     = Type{id: 5} // VARBINARY and BLOB
	Timestamp = Type{id: 7} // DATE and DATETIME, as int64 microseconds since 1970-01-01 00:00
)

const decimalID = 6

// Decimal is the type of DECIMAL(p, scale). A value is an int64, the number times 10^scale.
func Decimal(scale int) Type { return Type{decimalID, uint32(scale)} }

// String returns a SQL name of the type.
func (t Type) String() string {
	names := [...]string{1: "BIGINT", 2: "BIGINT UNSIGNED", 3: "DOUBLE", 4: "TEXT", 5: "BLOB", 7: "DATETIME"}
	switch {
	case t.id == decimalID:
		return "DECIMAL(18," + strconv.Itoa(int(t.scale)) + ")"
	case t.id == 0 || int(t.id) >= len(names):
		return "type " + strconv.Itoa(int(t.id))
	}
	return names[t.id]
}

func (t Type) hasOffsets() bool { return t == String || t == Bytes }

// Column is an argument for all rows of a call. Its memory is valid until the function returns. A NULL row holds zero, or the
// empty string.
type Column struct {
	typ      Type
	rows     int
	validity []byte // nil: no NULLs
	offsets  []uint32
	data     []byte
}

// Len returns the number of rows.
func (c *Column) Len() int { return c.rows }

// IsNull reports whether a row is NULL.
func (c *Column) IsNull(row int) bool { return c.validity != nil && c.validity[row>>3]>>(row&7)&1 == 0 }

// Int64s returns the values of an Int64, Decimal or Timestamp column.
func (c *Column) Int64s() []int64 { return view[int64](c.data) }

// Uint64s returns the values of a Uint64 column.
func (c *Column) Uint64s() []uint64 { return view[uint64](c.data) }

// Float64s returns the values of a Float64 column.
func (c *Column) Float64s() []float64 { return view[float64](c.data) }

// Bytes returns a row of a String or Bytes column.
func (c *Column) Bytes(row int) []byte {
	end := c.offsets[row+1]
	return c.data[c.offsets[row]:end:end]
}

func view[T int64 | uint64 | float64](data []byte) []T {
	return unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(data))), len(data)/8)
}

// Result collects the results of a call. Numbers are assigned to the slice that Int64s, Uint64s or Float64s returns. A row that
// is not set is zero, or the empty string.
type Result struct {
	Column
	bitmap []byte // the memory of validity
}

func (r *Result) reset(typ Type, rows int) {
	r.typ, r.rows, r.validity, r.offsets, r.data = typ, rows, nil, append(r.offsets[:0], 0), r.data[:0]
	if !typ.hasOffsets() {
		r.data = append(r.data, make([]byte, 8*rows)...)
	}
}

// SetNull makes a row NULL.
func (r *Result) SetNull(row int) { r.ownValidity()[row>>3] &^= 1 << (row & 7) }

func (r *Result) ownValidity() []byte {
	if r.validity == nil {
		r.bitmap = r.bitmap[:0]
		for range (r.rows + 7) / 8 {
			r.bitmap = append(r.bitmap, 0xff)
		}
		r.validity = r.bitmap
	}
	return r.validity
}

// SetBytes sets a row of a String or Bytes result to a copy of value. Rows must be set in ascending order.
func (r *Result) SetBytes(row int, value []byte) {
	if row < len(r.offsets)-1 || row >= r.rows {
		panic("guest: SetBytes of row " + strconv.Itoa(row) + " is out of order")
	}
	r.skipTo(row)
	r.data = append(r.data, value...)
	r.skipTo(row + 1)
}

func (r *Result) skipTo(row int) {
	for len(r.offsets) <= row {
		r.offsets = append(r.offsets, uint32(len(r.data)))
	}
}
