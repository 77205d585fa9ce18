package flightsql

import (
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
)

// valueKind is a class of Arrow types, or a set of such classes.
type valueKind uint8

const (
	boolKind  valueKind = 1 << iota
	exactKind           // integers and decimals
	floatKind           // finite
	textKind
	bytesKind
	dateKind // dates and timestamps
	timeKind // times of day and durations
	listKind // of floats

	stringKinds = textKind | bytesKind
	numberKinds = boolKind | exactKind | floatKind | stringKinds
	allKinds    = numberKinds | dateKind | timeKind
)

// sourceValue is a value of an ingestion that is not NULL.
type sourceValue struct {
	kind  valueKind // 0 if no column holds the value
	value any       // a result of valueOf; a float is a float64
}

// newSourceValue classifies v, a result of valueOf for the type from.
func newSourceValue(v any, from arrow.Type) sourceValue {
	switch v := v.(type) {
	case bool:
		return sourceValue{boolKind, v}
	case []byte:
		return sourceValue{bytesKind, v}
	case floatList:
		return sourceValue{listKind, v}
	case float32:
		return newSourceValue(float64(v), from)
	case float64:
		if math.IsNaN(v) || math.IsInf(v, 0) {
			return sourceValue{value: v}
		}
		return sourceValue{floatKind, v}
	}
	switch from {
	case arrow.STRING, arrow.LARGE_STRING, arrow.STRING_VIEW:
		return sourceValue{textKind, v}
	case arrow.DATE32, arrow.DATE64, arrow.TIMESTAMP:
		return sourceValue{dateKind, v}
	case arrow.TIME32, arrow.TIME64, arrow.DURATION:
		return sourceValue{timeKind, v}
	}
	if arrow.IsInteger(from) || arrow.IsDecimal(from) {
		return sourceValue{exactKind, v}
	}
	return sourceValue{value: v}
}

// text formats the value. A float has the shortest digits that identify it as a DOUBLE, but an integer is never padded with zeros.
func (v sourceValue) text() string {
	switch v := v.value.(type) {
	case string:
		return v
	case []byte:
		return string(v)
	case float64:
		switch magnitude := math.Abs(v); {
		case magnitude >= 1e21, magnitude < 1e-4:
			return strconv.FormatFloat(v, 'g', -1, 64)
		case v == math.Trunc(v):
			return strconv.FormatFloat(v, 'f', 0, 64)
		}
		return strconv.FormatFloat(v, 'f', -1, 64)
	}
	return fmt.Sprint(v.value)
}

// number returns the exact numeric value, if there is one.
func (v sourceValue) number() (_ *big.Rat, ok bool) {
	switch v := v.value.(type) {
	case bool:
		if v {
			return big.NewRat(1, 1), true
		}
		return new(big.Rat), true
	case int64:
		return new(big.Rat).SetInt64(v), true
	case int32:
		return new(big.Rat).SetInt64(int64(v)), true
	case float64:
		n := new(big.Rat).SetFloat64(v)
		return n, n != nil
	}
	return parseNumber(v.text())
}

// unsigned returns the value if it is exactly an unsigned integer of the given size.
func (v sourceValue) unsigned(bits int) (_ uint64, ok bool) {
	n, ok := v.number()
	if !ok || !n.IsInt() || n.Sign() < 0 || n.Num().BitLen() > bits {
		return 0, false
	}
	return n.Num().Uint64(), true
}

// shortDecimal returns the decimal number of up to 15 significant digits that f stands for, if there is one. Such a number survives
// the conversion to a float64 and back.
func shortDecimal(f float64) (_ *big.Rat, ok bool) {
	const digits = 15
	text := strconv.FormatFloat(f, 'e', digits-1, 64)
	if back, err := strconv.ParseFloat(text, 64); err != nil || back != f {
		return nil, false
	}
	return parseNumber(text)
}

// double returns the value if it is exactly a float64, or the shortDecimal of one.
func (v sourceValue) double() (_ float64, ok bool) {
	if f, ok := v.value.(float64); ok {
		return f, true
	}
	n, ok := v.number()
	if !ok {
		return 0, false
	}
	f, exact := n.Float64()
	if exact {
		return f, true
	}
	short, ok := shortDecimal(f)
	return f, ok && short.Cmp(n) == 0
}

// parseNumber parses a decimal number. It bounds the length and the exponent, on which the cost depends.
func parseNumber(text string) (*big.Rat, bool) {
	const lengthMax, exponentMax = 400, len("e-308")
	text = strings.TrimSpace(text)
	at := strings.IndexAny(text, "eE")
	if len(text) > lengthMax || at >= 0 && len(text)-at > exponentMax || strings.Trim(text, "0123456789+-.eE") != "" {
		return nil, false
	}
	return new(big.Rat).SetString(text)
}
