package expr

import (
	"unicode/utf8"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/value"
)

// Text is held in UTF-8 regardless of its character set. ToBinary encodes it for functions that depend on its bytes, and FromBinary
// decodes bytes to text.

// charsetOf returns the character set of a type, or nil if the type needs no transcoding (UTF-8 and binary).
func charsetOf(ft *tipb.FieldType) *charset.Charset {
	name := ft.Charset
	if name == "" {
		name = value.CharsetOf(ft.Collate)
	}
	if set := charset.Find(name); set != nil && !set.Native() {
		return set
	}
	return nil
}

func bindToBinary(f *frame) (kernel, error) {
	set := charsetOf(f.args[0])
	if set == nil {
		return eachRow(copyString), nil
	}
	return eachRow(func(f *frame, i int) error {
		code, _ := set.AppendEncoded(f.out.data, f.a[0].str(i))
		return f.putAppended(i, code)
	}), nil
}

// bindFromBinary decodes bytes to text. Invalid input yields NULL and a warning. Input is left-padded with zeros to a multiple of
// the minimum character length: CHAR(65 USING utf16) is 'A'.
func bindFromBinary(f *frame) (kernel, error) {
	set := charsetOf(f.expr.FieldType)
	if set == nil {
		return eachRow(fromUTF8), nil
	}
	return eachRow(func(f *frame, i int) error {
		s := f.a[0].str(i)
		if rest := len(s) % set.MinLen(); rest != 0 {
			s = append(make([]byte, set.MinLen()-rest, len(s)+set.MinLen()), s...)
		}
		text, ok := set.AppendDecoded(f.out.data, s)
		if !ok {
			return f.invalidString(i, set.Name, s)
		}
		return f.putAppended(i, text)
	}), nil
}

func fromUTF8(f *frame, i int) error {
	s := f.a[0].str(i)
	if !utf8.Valid(s) {
		return f.invalidString(i, "utf8mb4", s)
	}
	return f.put(i, s)
}

func (f *frame) invalidString(i int, set string, s []byte) error {
	f.out.setNull(i)
	f.ctx.Warnings.Add(value.Errorf(value.CodeInvalidString, "Invalid %s character string: '%X'", set, s[:min(len(s), 6)]))
	return nil
}

// bindCastString casts between string types. A character that the target character set lacks becomes a question mark.
func bindCastString(f *frame) (kernel, error) {
	from, to, toBytes := charsetOf(f.args[0]), charsetOf(f.expr.FieldType), isBinaryType(f.expr.FieldType)
	if toBytes {
		to = from // the result is the bytes of the source character set
	}
	if to == nil || to == from && !toBytes {
		return eachRow(castStringAsString), nil
	}
	var code []byte
	return eachRow(func(f *frame, i int) error {
		code, _ = to.AppendEncoded(code[:0], f.a[0].str(i))
		if toBytes {
			f.out.data = append(f.out.data, code...)
		} else {
			f.out.data, _ = to.AppendDecoded(f.out.data, code)
		}
		return f.endCast(i)
	}), nil
}
