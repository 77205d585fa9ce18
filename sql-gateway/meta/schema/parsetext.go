package schema

import (
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/charset"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// ParseText reads the text of a DEFAULT as a value of a column type; errors say only that it is none.
func ParseText(ft *tipb.FieldType, text string) (datum.Datum, error) {
	switch column.KindOf(ft) {
	case column.Int64, column.Uint64:
		return parseWhole(ft, text)
	case column.Float64:
		return parseFloat(ft, text)
	case column.Decimal64, column.Decimal128, column.Decimal256:
		return parseDecimal(ft, text)
	}
	if ft.Tp == column.TypeJSON {
		b, err := value.ParseJSON([]byte(text))
		return datum.NewJSON(b), err
	}
	if column.IsVector(ft) {
		return parseVector(ft, text)
	}
	return parseString(ft, text)
}

func parseString(ft *tipb.FieldType, text string) (datum.Datum, error) {
	length := len(text)
	if ft.Charset != charset.CharsetBin {
		if !utf8.ValidString(text) {
			return datum.Datum{}, fmt.Errorf("%q is not in %s", text, ft.Charset)
		}
		if ft.Tp == column.TypeString {
			text = strings.TrimRight(text, " ")
		}
		length = utf8.RuneCountInString(text)
	}
	if ft.Flen >= 0 && length > int(ft.Flen) {
		return datum.Datum{}, fmt.Errorf("text is longer than %d characters", ft.Flen)
	}
	if ft.Tp == column.TypeString && ft.Charset == charset.CharsetBin {
		text += strings.Repeat("\x00", int(ft.Flen)-length)
	}
	return datum.NewString(text), nil
}

func parseFloat(ft *tipb.FieldType, text string) (datum.Datum, error) {
	if strings.Trim(text, "0123456789.eE+-") != "" { // ParseFloat reads more than SQL has: infinity, hexadecimal digits
		return datum.Datum{}, fmt.Errorf("%q is not a number", text)
	}
	bits := 64
	if ft.Tp == column.TypeFloat {
		bits = 32
	}
	v, err := strconv.ParseFloat(text, bits)
	if err == nil && v < 0 && column.IsUnsigned(ft) {
		err = fmt.Errorf("%q has a sign", text)
	}
	return datum.NewFloat64(v), err
}

func parseDecimal(ft *tipb.FieldType, text string) (datum.Datum, error) {
	d, err := parseNumber(text)
	if err != nil {
		return datum.Datum{}, err
	}
	d = d.Rescale(column.Scale(ft))
	if !d.FitsIn(column.Precision(ft), column.Scale(ft)) || d.Sign() < 0 && column.IsUnsigned(ft) {
		return datum.Datum{}, fmt.Errorf("%q does not fit", text)
	}
	return datum.NewDecimal(d), nil
}

func parseNumber(text string) (value.Decimal, error) {
	d, whole, err := value.ParseDecimal([]byte(text))
	if err == nil && !whole {
		err = fmt.Errorf("%q is not a number", text)
	}
	return d, err
}

// parseWhole reads the types that are whole numbers inside.
func parseWhole(ft *tipb.FieldType, text string) (datum.Datum, error) {
	switch ft.Tp {
	case column.TypeDate, column.TypeDatetime, column.TypeTimestamp:
		t, err := value.ParseTime([]byte(text), byte(ft.Tp), int(ft.Decimal), time.UTC, value.TimeMode{})
		return datum.NewTime(t), err
	case column.TypeDuration:
		d, err := value.ParseDuration([]byte(text), int(ft.Decimal))
		return datum.NewDuration(d), err
	case column.TypeEnum, column.TypeSet:
		return parseElems(ft, text)
	}
	d, err := parseNumber(text)
	if err != nil {
		return datum.Datum{}, err
	}
	return parseInteger(ft, d.Round(0).String())
}

func parseInteger(ft *tipb.FieldType, digits string) (datum.Datum, error) {
	bits := map[int32]int{column.TypeTiny: 8, column.TypeShort: 16, column.TypeInt24: 24, column.TypeLong: 32}[ft.Tp]
	switch {
	case ft.Tp == column.TypeYear:
		return parseYear(digits)
	case ft.Tp == column.TypeBit:
		bits = int(min(max(ft.Flen, 1), 64))
	case bits == 0:
		bits = 64
	}
	if column.IsUnsigned(ft) || ft.Tp == column.TypeBit {
		v, err := strconv.ParseUint(digits, 10, bits)
		return datum.NewUint64(v), err
	}
	v, err := strconv.ParseInt(digits, 10, bits)
	return datum.NewInt64(v), err
}

// parseYear takes two digits as a year from 1970 to 2069.
func parseYear(digits string) (datum.Datum, error) {
	v, err := strconv.ParseInt(digits, 10, 16)
	switch {
	case v >= 1 && v < 100:
		v = value.FullYear(v)
	case v != 0 && (v < 1901 || v > 2155):
		err = fmt.Errorf("year %s is out of range", digits)
	}
	return datum.NewInt64(v), err
}

// parseElems reads an element of an ENUM, or those of a SET.
func parseElems(ft *tipb.FieldType, text string) (datum.Datum, error) {
	collator, err := value.CollatorByID(ft.Collate)
	if err != nil {
		return datum.Datum{}, err
	}
	if ft.Tp == column.TypeEnum {
		n, err := parseElem(ft.Elems, text, collator)
		return datum.NewUint64(n), err
	}
	var mask uint64
	if text == "" {
		return datum.NewUint64(0), nil
	}
	for _, part := range strings.Split(text, ",") {
		n, err := parseElem(ft.Elems, part, collator)
		if err != nil {
			return datum.Datum{}, err
		}
		mask |= 1 << (n - 1)
	}
	return datum.NewUint64(mask), nil
}

// parseElem finds an element by its name; numbers, which values may be, are no defaults.
func parseElem(elems []string, text string, c value.Collator) (uint64, error) {
	n, ok := value.ParseEnum(elems, []byte(text), c)
	if !ok || n == 0 || c.Compare([]byte(elems[n-1]), value.TrimSpaces([]byte(text))) != 0 {
		return 0, fmt.Errorf("%q is not an element", text)
	}
	return n, nil
}
