package arrowtype

import (
	"errors"
	"fmt"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/decimal128"
)

// ErrDecimalTooWide is returned for a value that NarrowDecimals cannot convert.
var ErrDecimalTooWide = errors.New("a value has more than the 38 digits of decimal128")

// Narrowing selects the decimals of more than 38 digits that an export declares with 38, which all programs can read.
type Narrowing uint8

// The values of Narrowing.
const (
	NarrowSums Narrowing = iota // the default
	NarrowAll
	NarrowNone
)

// NarrowingOf returns what a user's option decimal128 asks for. nil means that it is not set.
func NarrowingOf(decimal128 *bool) Narrowing {
	switch {
	case decimal128 == nil:
		return NarrowSums
	case *decimal128:
		return NarrowAll
	}
	return NarrowNone
}

// sumDigits is the precision of the SUM of a BIGINT UNSIGNED. Such a sum needs 10^18 rows to exceed 38 digits.
const sumDigits = 42

// Selects reports whether a wide decimal is narrowed. The width of a table's column is intended, so it stays by default.
func (n Narrowing) Selects(precision int, computed bool) bool {
	return n == NarrowAll || n == NarrowSums && computed && precision <= sumDigits
}

// NarrowDecimals makes the converter return decimal128 of the same scale instead of decimal256, which many programs cannot read,
// for the columns that selects accepts. Values are never rounded: Records fails for one that does not fit.
func (c *Converter) NarrowDecimals(selects func(column int) bool) {
	fields := c.schema.Fields()
	for i, f := range fields {
		if wide, ok := f.Type.(*arrow.Decimal256Type); ok && selects(i) {
			t := &arrow.Decimal128Type{Precision: decimal128.MaxPrecision, Scale: wide.Scale}
			fields[i].Type, c.converts[i] = t, narrowed(f.Name, t)
		}
	}
	c.schema = arrow.NewSchema(fields, nil)
}

func narrowed(name string, t *arrow.Decimal128Type) convert {
	return func(a arrow.Array) (arrow.Array, error) {
		in := a.(*array.Decimal256).Values()
		out := make([]decimal128.Num, len(in))
		for i, v := range in {
			if a.IsNull(i) {
				continue
			}
			if !v.FitsInPrecision(t.Precision) {
				return nil, fmt.Errorf("%s: %w: select it with CAST AS DECIMAL(p,s) or AS CHAR", name, ErrDecimalTooWide)
			}
			words := v.Array() // least significant first
			out[i] = decimal128.New(int64(words[1]), words[0])
		}
		return primitive(t, nullsOf(a), len(in), arrow.Decimal128Traits.CastToBytes(out)), nil
	}
}
