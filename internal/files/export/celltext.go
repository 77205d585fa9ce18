package export

import (
	"encoding/hex"
	"strconv"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// Printer appends the text of a value that is not NULL.
type Printer func(dst []byte, row int) []byte

// IsBinary reports whether the values are strings of bytes rather than of characters. Geometries are, but not vectors.
func (f Field) IsBinary() bool {
	switch f.Type.Tp {
	case column.TypeJSON, column.TypeMySQLVector:
		return false
	case column.TypeGeometry:
		return true
	}
	return f.isString() && (f.Type.Charset == "binary" || value.CharsetOf(f.Type.Collate) == "binary")
}

// isString reports whether the text of a value can have any characters.
func (f Field) isString() bool {
	return column.KindOf(f.Type) == column.Bytes || f.Type.Tp == column.TypeEnum || f.Type.Tp == column.TypeSet
}

// NewPrinter returns the Printer for a column. It prints exact values without padding, binary strings in hexadecimal, and a
// TIMESTAMP with its offset. It stores the error of a damaged value in failure.
func (f Field) NewPrinter(a arrow.Array, failure *error) Printer {
	plain := f.rawPrinter(a, failure)
	if !f.IsBinary() {
		return plain
	}
	var raw []byte
	return func(dst []byte, row int) []byte {
		if raw = plain(raw[:0], row); len(raw) == 0 {
			return dst
		}
		return hex.AppendEncode(append(dst, "0x"...), raw)
	}
}

// rawPrinter is NewPrinter with the bytes of binary strings.
func (f Field) rawPrinter(a arrow.Array, failure *error) Printer {
	ft, scale := f.Type, column.Scale(f.Type)
	switch a := a.(type) {
	case *array.Int64:
		values := a.Int64Values()
		switch ft.Tp {
		case column.TypeDuration:
			return func(dst []byte, row int) []byte { return value.Duration(values[row]).Append(dst, f.fractionDigits()) }
		case column.TypeDecimal:
			return func(dst []byte, row int) []byte { return appendScaled(dst, values[row], scale) }
		}
		return func(dst []byte, row int) []byte { return strconv.AppendInt(dst, values[row], 10) }
	case *array.Uint64:
		return f.unsignedPrinter(a.Uint64Values())
	case *array.Float64:
		bits := 64
		if ft.Tp == column.TypeFloat {
			bits = 32
		}
		return func(dst []byte, row int) []byte { return appendFloat(dst, a.Value(row), bits) }
	case *array.Binary:
		switch ft.Tp {
		case column.TypeMySQLVector:
			return func(dst []byte, row int) []byte { return value.AppendVectorText(dst, a.Value(row), value.VectorExact) }
		case column.TypeJSON:
			return func(dst []byte, row int) []byte {
				text, err := value.AppendJSONText(dst, a.Value(row))
				if err != nil {
					*failure = err
					return dst
				}
				return text
			}
		}
		return func(dst []byte, row int) []byte { return append(dst, a.Value(row)...) }
	}
	return func(dst []byte, row int) []byte {
		return value.Decimal{Coef: column.CoefAt(a, row), Scale: int32(scale)}.Append(dst)
	}
}

func (f Field) fractionDigits() int { return min(max(int(f.Type.Decimal), 0), value.MaxFsp) }

func (f Field) unsignedPrinter(values []uint64) Printer {
	switch ft, digits := f.Type, f.fractionDigits(); ft.Tp {
	case column.TypeDate, column.TypeNewDate:
		return func(dst []byte, row int) []byte { return value.Time(values[row]).Append(dst, column.TypeDate, 0) }
	case column.TypeDatetime, column.TypeTimestamp:
		return func(dst []byte, row int) []byte {
			if dst = value.Time(values[row]).Append(dst, column.TypeDatetime, digits); ft.Tp == column.TypeTimestamp && values[row] != 0 {
				dst = append(dst, "+00:00"...)
			}
			return dst
		}
	case column.TypeEnum:
		return func(dst []byte, row int) []byte { return append(dst, value.EnumName(ft.Elems, values[row])...) }
	case column.TypeSet:
		return func(dst []byte, row int) []byte { return value.AppendSetNames(dst, ft.Elems, values[row]) }
	}
	return func(dst []byte, row int) []byte { return strconv.AppendUint(dst, values[row], 10) }
}

// appendScaled appends n / 10^scale.
func appendScaled(dst []byte, n int64, scale int) []byte {
	var digits [column.MaxScale + 22]byte
	magnitude, at := uint64(n), len(digits)
	if n < 0 {
		dst, magnitude = append(dst, '-'), -magnitude
	}
	for i := 0; magnitude > 0 || i <= scale; i++ {
		if i == scale && i > 0 {
			at--
			digits[at] = '.'
		}
		at--
		digits[at], magnitude = byte('0'+magnitude%10), magnitude/10
	}
	return append(dst, digits[at:]...)
}

// appendFloat appends the shortest text that identifies a float of the given size.
func appendFloat(dst []byte, f float64, bits int) []byte {
	notation := byte('f')
	if magnitude := max(f, -f); magnitude >= 1e15 || magnitude < 1e-5 && f != 0 {
		notation = 'e'
	}
	return strconv.AppendFloat(dst, f, notation, -1, bits)
}
