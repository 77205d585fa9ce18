package expr

import (
	"cmp"
	"encoding/binary"
	"errors"
	"math"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// castJSON has the casts from and to JSON.
func castJSON() functions {
	return functions{
		tipb.ScalarFuncSig_CastIntAsJson:      {spec: "i:j", row: castIntAsJSON},
		tipb.ScalarFuncSig_CastRealAsJson:     {spec: "r:j", row: func(f *frame, i int) error { return f.put(i, value.JSONFromFloat64(f.a[0].real(i))) }},
		tipb.ScalarFuncSig_CastDecimalAsJson:  {spec: "d:j", row: func(f *frame, i int) error { return f.put(i, value.JSONFromDecimal(f.a[0].dec(i))) }},
		tipb.ScalarFuncSig_CastStringAsJson:   {spec: "s:j", row: castStringAsJSON},
		tipb.ScalarFuncSig_CastTimeAsJson:     {spec: "t:j", row: castTimeAsJSON},
		tipb.ScalarFuncSig_CastDurationAsJson: {spec: "u:j", row: castDurationAsJSON},
		tipb.ScalarFuncSig_CastJsonAsJson:     {spec: "j:j", row: copyString},
		tipb.ScalarFuncSig_CastJsonAsString:   {spec: "j:s", row: castJSONAsString},
		tipb.ScalarFuncSig_CastJsonAsInt:      {spec: "j:i", row: castJSONAsInt},
		tipb.ScalarFuncSig_CastJsonAsReal:     {spec: "j:r", row: castJSONAsReal},
		tipb.ScalarFuncSig_CastJsonAsDecimal:  {spec: "j:d", row: castJSONAsDecimal},
		tipb.ScalarFuncSig_CastJsonAsTime:     {spec: "j:t", row: castJSONAsTemporal},
		tipb.ScalarFuncSig_CastJsonAsDuration: {spec: "j:u", row: castJSONAsTemporal},
	}
}

func castIntAsJSON(f *frame, i int) error {
	switch v := f.a[0]; {
	case f.args[0].Flag&column.FlagIsBoolean != 0:
		return f.put(i, value.JSONFromBool(v.int(i) != 0))
	case f.args[0].Tp == column.TypeBit:
		return f.put(i, value.JSONFromOpaque(column.TypeBit, bitBytes(v.uint(i), f.args[0].Flen)))
	case v.kind == column.Uint64:
		return f.put(i, value.JSONFromUint64(v.uint(i)))
	default:
		return f.put(i, value.JSONFromInt64(v.int(i)))
	}
}

// bitBytes are those of a BIT of some length.
func bitBytes(v uint64, bits int32) []byte {
	n := min(max(int(bits)+7, 8)/8, 8)
	return binary.BigEndian.AppendUint64(nil, v)[8-n:]
}

// castStringAsJSON parses text where the planner asks for that; otherwise text becomes a JSON string and bytes an opaque
// value of their type.
func castStringAsJSON(f *frame, i int) error {
	s := f.a[0].str(i)
	switch {
	case f.expr.FieldType.Flag&column.FlagParseToJSON != 0:
		meter := parsingMeter(f.ctx, s)
		out, err := value.AppendParsedJSON(f.out.data, s, meter.budget())
		if err = cmp.Or(meter.finish(), err); err != nil {
			return f.ctx.invalidArgument(err)
		}
		return f.putAppended(i, out)
	case isBinaryType(f.args[0]) && f.args[0].Tp == column.TypeVarString: // in MySQL's JSON, that type code means text
		return f.put(i, value.JSONFromOpaque(column.TypeVarchar, s))
	case isBinaryType(f.args[0]):
		return f.put(i, value.JSONFromOpaque(byte(f.args[0].Tp), s))
	default:
		return f.put(i, value.JSONFromString(s))
	}
}

func castTimeAsJSON(f *frame, i int) error {
	return f.put(i, value.JSONFromTime(f.a[0].time(i), byte(f.args[0].Tp), value.MaxFsp))
}

func castDurationAsJSON(f *frame, i int) error {
	return f.put(i, value.JSONFromDuration(f.a[0].dur(i), value.MaxFsp))
}

func castJSONAsString(f *frame, i int) error {
	out, err := value.AppendJSONText(f.out.data, f.a[0].str(i))
	if err != nil {
		return err
	}
	f.out.data = out
	return f.endCast(i)
}

// jsonScalar is a scalar as SQL sees it.
type jsonScalar struct {
	kind byte
	word uint64         // of numbers, literals and times
	text []byte         // of strings
	dec  *value.Decimal // of a decimal, whose kind is that of doubles
}

// scalarAt reads the document at row i; containers and opaque values have neither word nor text.
func (f *frame) scalarAt(i int) (jsonScalar, error) {
	doc := f.a[0].str(i)
	if len(doc) == 1+8 && (doc[0] == value.JSONInt64 || doc[0] == value.JSONUint64) { // valid whatever its bits
		return jsonScalar{kind: doc[0], word: binary.LittleEndian.Uint64(doc[1:])}, nil
	}
	if err := value.ValidateJSON(doc); err != nil {
		return jsonScalar{}, err
	}
	s := jsonScalar{kind: doc[0]}
	if d, ok := value.DecimalOfJSON(doc); ok {
		s.dec = new(d) // &d would allocate for every document
	}
	switch body := doc[1:]; s.kind {
	case value.JSONLiteral:
		s.word = uint64(b2i(body[0] == 1))
	case value.JSONString:
		n, k := binary.Uvarint(body)
		s.text = body[k : k+int(n)]
	case value.JSONInt64, value.JSONUint64, value.JSONDouble, value.JSONDate, value.JSONDatetime, value.JSONTimestamp, value.JSONDuration:
		s.word = binary.LittleEndian.Uint64(body)
	}
	return s, nil
}

// badJSON warns that a document has no value of a type.
func (f *frame) badJSON(what string) error {
	return f.ctx.truncated(value.Errorf(3156, "Invalid JSON value for CAST to %s", what))
}

func castJSONAsInt(f *frame, i int) error {
	s, err := f.scalarAt(i)
	if err != nil {
		return err
	}
	if s.dec != nil {
		return f.castDecToInt(i, *s.dec)
	}
	f.out.i64[i] = int64(s.word)
	switch s.kind {
	case value.JSONLiteral, value.JSONInt64, value.JSONUint64:
		return nil
	case value.JSONDouble:
		return f.castReal(i, math.Float64frombits(s.word))
	case value.JSONString:
		return f.textAsInt(i, s.text)
	default:
		f.out.i64[i] = 0
		return f.badJSON("INTEGER")
	}
}

func castJSONAsReal(f *frame, i int) error {
	s, err := f.scalarAt(i)
	if err != nil {
		return err
	}
	switch s.kind {
	case value.JSONInt64:
		f.setReal(i, float64(int64(s.word)))
	case value.JSONLiteral, value.JSONUint64:
		f.setReal(i, float64(s.word))
	case value.JSONDouble:
		f.setReal(i, math.Float64frombits(s.word))
	case value.JSONString:
		return f.textAsReal(i, s.text)
	default:
		f.setReal(i, 0)
		return f.badJSON("DOUBLE")
	}
	return nil
}

func castJSONAsDecimal(f *frame, i int) error {
	s, err := f.scalarAt(i)
	if err != nil {
		return err
	}
	if s.dec != nil {
		return f.castDec(i, *s.dec)
	}
	switch s.kind {
	case value.JSONInt64:
		return f.castDec(i, value.DecimalFromInt64(int64(s.word)))
	case value.JSONLiteral, value.JSONUint64:
		return f.castDec(i, value.DecimalFromUint64(s.word))
	case value.JSONDouble:
		return f.realAsDec(i, math.Float64frombits(s.word))
	case value.JSONString:
		return f.textAsDec(i, s.text)
	default:
		if err := f.badJSON("DECIMAL"); err != nil {
			return err
		}
		return f.castDec(i, value.Decimal{})
	}
}

// castJSONAsTemporal reads strings, and the text of date and time values; the rest is NULL.
func castJSONAsTemporal(f *frame, i int) error {
	doc := f.a[0].str(i)
	switch text, err := value.UnquoteJSON(nil, doc); {
	case err != nil:
		return err
	case !mayBeTime(doc) && f.ctx.has(mysqlJSONErrors):
		return f.nullTime(i, value.Errorf(3156, "Invalid JSON value for CAST to DATE/TIME/DATETIME/TIMESTAMP"))
	case !mayBeTime(doc):
		return f.notTemporal(i, text) // TiKV's warning
	case f.castsToDuration():
		return f.textAsDur(i, text)
	default:
		return f.textAsTime(i, text)
	}
}

// mayBeTime reports whether a document is a string, a date or a time.
func mayBeTime(doc []byte) bool {
	switch doc[0] {
	case value.JSONString, value.JSONDate, value.JSONDatetime, value.JSONTimestamp, value.JSONDuration:
		return true
	}
	return false
}

// invalidArgument turns the error of a text that is not JSON into MySQL's error for an argument of a function.
func (c *Context) invalidArgument(err error) error {
	var invalid *value.Error
	if c.has(mysqlJSONErrors) && errors.As(err, &invalid) && invalid.Code == value.CodeInvalidJSONText {
		return &value.Error{Code: 3141, Message: invalid.Message}
	}
	return err
}
