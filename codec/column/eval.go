package column

import "github.com/pingcap/tipb/go-tipb"

// EvalType is the type in which a function is evaluated. The function signatures of tipb are named after it.
type EvalType uint8

// The evaluation types. The numeric ones come first.
const (
	EvalInt EvalType = iota
	EvalReal
	EvalDecimal
	EvalString
	EvalTime
	EvalDuration
	EvalJSON
	EvalVector
)

// EvalOf returns the evaluation type of a field type. ENUM and SET count as strings, although they also have a numeric value.
func EvalOf(ft *tipb.FieldType) EvalType {
	switch ft.Tp {
	case TypeTiny, TypeShort, TypeInt24, TypeLong, TypeLongLong, TypeYear, TypeBit, TypeNull:
		return EvalInt
	case TypeFloat, TypeDouble:
		return EvalReal
	case TypeDecimal:
		return EvalDecimal
	case TypeDate, TypeNewDate, TypeDatetime, TypeTimestamp:
		return EvalTime
	case TypeDuration:
		return EvalDuration
	case TypeJSON:
		return EvalJSON
	case TypeVector:
		return EvalVector
	}
	return EvalString
}
