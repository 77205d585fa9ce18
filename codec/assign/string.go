package assign

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"strconv"
	"unicode/utf8"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// str converts to CHAR, VARCHAR, TEXT and their binary kin.
func (c *Converter) str(f *Target, d datum.Datum, src *tipb.FieldType) (datum.Datum, error) {
	s := c.text(d, src)
	switch padded := src != nil && datum.ZerofillWidth(src) > 0 && src.Tp != column.TypeYear; {
	case padded && !hasCharLength(f.ft): // as in MySQL, only TEXT and BLOB get the zeros
		s = d.AppendZerofilled(nil, src)
	case padded && d.Kind() == datum.Uint64, isBitNumber(f, d, src):
		s = strconv.AppendUint(s[:0], d.Uint64(), 10)
	}
	if d.Kind() != datum.Bytes {
		s = bytes.Clone(s)
	}
	s, err := c.recode(f, s, src)
	if err == nil {
		s, err = c.checkText(f, s)
	}
	if err == nil {
		s, err = c.checkLength(f, s)
	}
	if err != nil {
		return datum.Datum{}, err
	}
	if f.ft.Tp == column.TypeString && !f.IsBinary() {
		s = value.TrimSpaces(s)
	}
	return datum.NewBytes(f.padded(s)), nil
}

// isBitNumber reports a BIT that becomes a string of limited length: CHAR, VARCHAR and their binary kin get its number, TEXT and BLOB its bytes.
func isBitNumber(f *Target, d datum.Datum, src *tipb.FieldType) bool {
	if src == nil || src.Tp != column.TypeBit || d.Kind() != datum.Uint64 {
		return false
	}
	return hasCharLength(f.ft)
}

// padded fills a BINARY(n) with zero bytes.
func (f *Target) padded(s []byte) []byte {
	if f.ft.Tp != column.TypeString || !f.IsBinary() || len(s) >= int(f.ft.Flen) {
		return s
	}
	out := make([]byte, f.ft.Flen)
	copy(out, s)
	return out
}

// checkText cuts text at the first bytes that are not UTF-8.
func (c *Converter) checkText(f *Target, s []byte) ([]byte, error) {
	if f.IsBinary() || IsASCII(s) || utf8.Valid(s) {
		return s, nil
	}
	at := 0
	for at < len(s) {
		r, size := utf8.DecodeRune(s[at:])
		if r == utf8.RuneError && size == 1 {
			break
		}
		at += size
	}
	return s[:at], c.ReportInvalidString(f, s[at:])
}

// IsASCII reports whether s has only 7-bit characters.
func IsASCII(s []byte) bool {
	for len(s) >= 8 {
		if binary.LittleEndian.Uint64(s)&0x8080808080808080 != 0 {
			return false
		}
		s = s[8:]
	}
	for _, ch := range s {
		if ch >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// checkLength cuts what is too long: characters of CHAR and VARCHAR, bytes of all others. Spaces beyond the end of text go
// with a warning only.
func (c *Converter) checkLength(f *Target, s []byte) ([]byte, error) {
	limit := int(f.ft.Flen)
	if limit < 0 || len(s) <= limit && !f.mayGrowBeyondLimit(s) {
		return s, nil
	}
	cut := s[:min(limit, len(s))]
	switch isChars := f.ft.Tp == column.TypeString || f.ft.Tp == column.TypeVarchar || f.ft.Tp == column.TypeVarString; {
	case f.IsBinary():
	case isChars:
		cut = Prefix(f.ft, s, limit)
	case nonUTF8Charset(f.ft) != nil:
		cut = encodedPrefix(nonUTF8Charset(f.ft), s, limit)
	default:
		for limit > 0 && !utf8.RuneStart(s[limit]) {
			limit--
		}
		cut = s[:limit]
	}
	if len(cut) == len(s) {
		return s, nil
	}
	if !f.IsBinary() && len(value.TrimSpaces(s[len(cut):])) == 0 {
		if f.ft.Tp != column.TypeString {
			c.warn(columnError(value.CodeDataTruncatedCol, f, c.Row))
		}
		return cut, nil
	}
	if c.Strict {
		return cut, columnError(value.CodeDataTooLong, f, c.Row)
	}
	return cut, c.Report(columnError(value.CodeDataTruncatedCol, f, c.Row))
}

// mayGrowBeyondLimit reports whether s may have more bytes than a TEXT column allows once it is in the column's character set.
func (f *Target) mayGrowBeyondLimit(s []byte) bool {
	const longestChar = 4
	if len(s) <= int(f.ft.Flen)/longestChar || f.ft.Tp < column.TypeTinyBlob || f.ft.Tp > column.TypeBlob {
		return false
	}
	set := nonUTF8Charset(f.ft)
	return set != nil && len(s)*set.MaxLen > int(f.ft.Flen)
}

// encodedPrefix returns the longest prefix of text that has at most limit bytes in the character set.
func encodedPrefix(set *charset.Charset, text []byte, limit int) []byte {
	var code []byte
	for at := 0; at < len(text); {
		_, size := utf8.DecodeRune(text[at:])
		code, _ = set.AppendEncoded(code[:0], text[at:at+size])
		if limit -= len(code); limit < 0 {
			return text[:at]
		}
		at += size
	}
	return text
}

func (c *Converter) enumSet(f *Target, d datum.Datum, src *tipb.FieldType) (datum.Datum, error) {
	isSet := f.ft.Tp == column.TypeSet
	var n uint64
	var ok bool
	switch named, number := src != nil && (src.Tp == column.TypeEnum || src.Tp == column.TypeSet), isNumber(d); {
	case number && !named:
		n = elementNumber(d)
		ok = !isSet && n >= 1 && n <= uint64(len(f.ft.Elems)) || isSet && n&^value.SetMask(f.ft.Elems) == 0
	case !isSet && number && src.Tp == column.TypeEnum && d.Uint64() == 0:
		ok = true // the error value of an ENUM, which differs from an element that is the empty string
	default:
		n, ok = f.parseElements(c.text(d, src), src)
		ok = ok || !isSet && named && src.Tp == column.TypeEnum && len(c.text(d, src)) == 0
	}
	if ok {
		return datum.NewUint64(n), nil
	}
	if isSet {
		n &= value.SetMask(f.ft.Elems)
	} else {
		n = 0
	}
	return datum.NewUint64(n), c.Report(columnError(value.CodeDataTruncatedCol, f, c.Row))
}

// parseElements returns the number of an ENUM or SET for its text, which has the type src. A binary string is read in the column's
// character set, as in MySQL, and otherwise as UTF-8, which the binary dumps of earlier releases may have.
func (f *Target) parseElements(text []byte, src *tipb.FieldType) (n uint64, ok bool) {
	if set := nonUTF8Charset(f.ft); set != nil && isBinaryString(src) {
		if decoded, valid := set.AppendDecoded(nil, text); valid {
			if n, ok = f.parseElements(decoded, nil); ok {
				return n, true
			}
		}
	}
	if f.ft.Tp == column.TypeSet {
		return value.ParseSet(f.ft.Elems, text, f.Collator)
	}
	return value.ParseEnum(f.ft.Elems, text, f.Collator)
}

func isNumber(d datum.Datum) bool {
	switch d.Kind() {
	case datum.Int64, datum.Uint64, datum.Float64, datum.Decimal:
		return true
	}
	return false
}

// elementNumber is a number without its fraction, as ENUM and SET take it.
func elementNumber(d datum.Datum) uint64 {
	switch d.Kind() {
	case datum.Float64:
		dec, err := value.DecimalFromFloat64(d.Float64())
		if err != nil {
			return math.MaxUint64
		}
		d = datum.NewDecimal(dec)
		fallthrough
	case datum.Decimal:
		n, _ := d.Decimal().Truncate(0).Int64()
		return uint64(n)
	}
	return d.Uint64()
}

// bit takes numbers, and strings as big-endian bytes.
func (c *Converter) bit(f *Target, d datum.Datum, src *tipb.FieldType) (datum.Datum, error) {
	most := uint64(1)<<max(f.ft.Flen, 1) - 1
	if f.ft.Flen >= 64 {
		most = 1<<64 - 1
	}
	var v uint64
	ok := true
	switch d.Kind() {
	case datum.Int64, datum.Uint64:
		v = d.Uint64()
	case datum.Float64:
		v = math.MaxInt64
		if x := d.Float64(); x < math.MaxInt64 {
			v = uint64(int64(max(x, math.MinInt64)))
		}
	case datum.Decimal:
		dec, flaw := c.number(f, d, src, "bit")
		if v, ok = dec.Uint64(); !ok || flaw != nil || dec.Sign() < 0 {
			return datum.NewUint64(min(v, most)), c.Report(columnError(value.CodeDataOutOfRangeCol, f, c.Row))
		}
	default:
		v, ok = BigEndian(c.text(d, src))
	}
	if ok && v <= most {
		return datum.NewUint64(v), nil
	}
	if c.Strict {
		return datum.Datum{}, columnError(value.CodeDataTooLong, f, c.Row)
	}
	return datum.NewUint64(most), c.Report(columnError(value.CodeDataOutOfRangeCol, f, c.Row))
}

// BigEndian is the number in up to eight bytes.
func BigEndian(s []byte) (v uint64, ok bool) {
	for len(s) > 8 && s[0] == 0 {
		s = s[1:]
	}
	for _, ch := range s {
		v = v<<8 | uint64(ch)
	}
	return v, len(s) <= 8
}

// json parses text; numbers, dates and binary strings become scalars. Text that is no JSON is an error in any mode.
func (c *Converter) json(f *Target, d datum.Datum, src *tipb.FieldType) (datum.Datum, error) {
	switch d.Kind() {
	case datum.JSON:
		return d, nil
	case datum.Int64:
		if src != nil && src.Flag&column.FlagIsBoolean != 0 {
			return datum.NewJSON(value.JSONFromBool(d.Int64() != 0)), nil
		}
		return datum.NewJSON(value.JSONFromInt64(d.Int64())), nil
	case datum.Uint64:
		if src == nil || column.KindOf(src) == column.Uint64 && src.Tp != column.TypeEnum && src.Tp != column.TypeSet {
			return datum.NewJSON(value.JSONFromUint64(d.Uint64())), nil
		}
	case datum.Float64:
		return datum.NewJSON(value.JSONFromFloat64(d.Float64())), nil
	case datum.Decimal:
		return datum.NewJSON(value.JSONFromDecimal(d.Decimal())), nil
	case datum.Time:
		return datum.NewJSON(value.JSONFromTime(d.Time(), byte(typeOf(d, src).Tp), fspOf(src))), nil
	case datum.Duration:
		return datum.NewJSON(value.JSONFromDuration(d.Duration(), fspOf(src))), nil
	}
	if src != nil && (src.Collate == 63 || src.Collate == -63) {
		return datum.Datum{}, value.Errorf(codeJSONCharset, "Cannot create a JSON value from a string with CHARACTER SET 'binary'.")
	}
	b, err := value.ParseJSON(c.text(d, src))
	var bad *value.Error
	if errors.As(err, &bad) {
		return datum.Datum{}, value.Errorf(bad.Code, "%s (column '%s')", bad.Message, f.name)
	}
	return datum.NewJSON(b), err
}

// codeJSONCharset is MySQL's ER_INVALID_JSON_CHARSET.
const codeJSONCharset = 3144
