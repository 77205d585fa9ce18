package export

import (
	"bytes"
	"errors"
	"fmt"
	"math/big"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/schema"

	"github.com/scree-db/scree/codec/arrowtype"
)

const (
	// narrowDigits is the highest precision that Polars, DuckDB and Spark read as a decimal.
	narrowDigits = 38
	// wideDigits is the highest precision that Arrow's libraries read. No value has more digits, but the type of an expression may.
	wideDigits = 76
)

// decimalColumn stores decimals as big-endian two's-complement integers. Its precision is final once declare has returned.
type decimalColumn struct {
	typedColumn[parquet.FixedLenByteArray]
	precision, scale int
	length           int // of each value
	computed         bool
	narrowing        arrowtype.Narrowing
	digits           int  // of the longest value so far
	narrowed         bool // by default, not by the user's choice
}

func newDecimalColumn(c Column, n arrowtype.Narrowing) *decimalColumn {
	d := &decimalColumn{scale: int(c.Scale), computed: c.Computed, narrowing: n}
	d.read = d.encode
	if n == arrowtype.NarrowAll {
		d.setPrecision(min(int(c.Precision), narrowDigits))
	} else {
		d.setPrecision(min(int(c.Precision), wideDigits))
	}
	return d
}

// setPrecision must not increase the precision once there are values. These must fit.
func (d *decimalColumn) setPrecision(digits int) {
	d.precision = max(digits, d.scale, 1)
	d.length = decimalLength(d.precision)
	if d.precision > narrowDigits { // DuckDB 1.5 reads wrong values unless their length is a multiple of 8
		d.length = (d.length + 7) &^ 7
	}
	for i, v := range d.list {
		d.list[i] = v[len(v)-d.length:]
	}
}

// decimalLength returns the number of bytes that hold every number of so many digits, with its sign.
func decimalLength(digits int) int {
	return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(digits)), nil).BitLen()/8 + 1
}

// declare returns the type of the column, given the values of the first row group. It narrows what Flight SQL does, unless one of
// those values is too long. If they are the complete result, no later value can fail, so it narrows wider expressions too.
func (d *decimalColumn) declare(complete bool) storageType {
	selected := d.narrowing.Selects(d.precision, d.computed) || d.narrowing == arrowtype.NarrowSums && d.computed && complete
	if selected && d.precision > narrowDigits && d.digits <= narrowDigits {
		d.setPrecision(narrowDigits)
		d.narrowed = true
	}
	return storageType{parquet.Types.FixedLenByteArray, schema.NewDecimalLogicalType(int32(d.precision), int32(d.scale)), d.length}
}

func (d *decimalColumn) encode(cell []byte) (parquet.FixedLenByteArray, error) {
	n, err := unscaled(cell, d.scale)
	if err != nil {
		return nil, err
	}
	switch d.digits = max(d.digits, len(new(big.Int).Abs(n).String())); {
	case d.digits > d.precision && d.narrowed:
		return nil, fmt.Errorf("more than %d digits: set the option decimal128 to false", d.precision)
	case d.digits > d.precision:
		return nil, fmt.Errorf("more than %d digits: select it with CAST AS DECIMAL(p,s) or AS CHAR", d.precision)
	case n.Sign() < 0:
		n.Add(n, new(big.Int).Lsh(big.NewInt(1), uint(d.length)*8))
	}
	return n.FillBytes(make([]byte, d.length)), nil
}

// unscaled parses a decimal number and returns it multiplied by 10^scale.
func unscaled(text []byte, scale int) (*big.Int, error) {
	whole, fraction, _ := bytes.Cut(text, []byte{'.'})
	if len(fraction) > scale {
		return nil, fmt.Errorf("more than %d digits after the decimal point", scale)
	}
	digits := append(bytes.Clone(whole), fraction...)
	digits = append(digits, bytes.Repeat([]byte{'0'}, scale-len(fraction))...)
	n, ok := new(big.Int).SetString(string(digits), 10)
	if !ok {
		return nil, errors.New("not a number")
	}
	return n, nil
}
