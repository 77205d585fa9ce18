package expr

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"strconv"
	"unicode/utf8"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/value"
)

const upperHex = "0123456789ABCDEF"

func appendHex(dst, s []byte) []byte {
	for _, b := range s {
		dst = append(dst, upperHex[b>>4], upperHex[b&15])
	}
	return dst
}

func hexRow(f *frame, i int) error {
	if err := f.reserve(2 * len(f.a[0].str(i))); err != nil {
		return err
	}
	return f.putAppended(i, appendHex(f.out.data, f.a[0].str(i)))
}

// radixRow writes the 64 bits of an integer as an unsigned number.
func radixRow(base int) rowFn {
	return func(f *frame, i int) error { return f.putAppended(i, appendRadix(f.out.data, f.a[0].uint(i), base)) }
}

// appendRadix is strconv.AppendUint with upper-case digits.
func appendRadix(dst []byte, n uint64, base int) []byte {
	out := strconv.AppendUint(dst, n, base)
	for k := len(dst); k < len(out); k++ {
		if out[k] >= 'a' {
			out[k] -= 'a' - 'A'
		}
	}
	return out
}

// unhexRow takes an odd number of digits as if a zero stood before them; other characters make NULL.
func unhexRow(f *frame, i int) error {
	s := f.a[0].str(i)
	if len(s)%2 != 0 {
		s = append([]byte{'0'}, s...)
	}
	out, err := hex.AppendDecode(f.out.data, s)
	if err != nil {
		return f.wrongValue(i, "string", f.a[0].str(i), "unhex")
	}
	return f.putAppended(i, out)
}

// base64Line is the length after which TO_BASE64 breaks lines.
const base64Line = 76

func toBase64Row(f *frame, i int) error {
	s := f.a[0].str(i)
	size := base64.StdEncoding.EncodedLen(len(s))
	if size += size / base64Line; size > f.ctx.packet() {
		return f.tooLong(i, "to_base64")
	}
	if err := f.reserve(size); err != nil {
		return err
	}
	for from := 0; from < len(s); from += base64Line / 4 * 3 {
		if from > 0 {
			f.out.data = append(f.out.data, '\n')
		}
		f.out.data = base64.StdEncoding.AppendEncode(f.out.data, s[from:min(from+base64Line/4*3, len(s))])
	}
	f.out.end(i)
	return nil
}

func fromBase64Row(f *frame, i int) error {
	s := bytes.Map(func(r rune) rune {
		if r == ' ' || r == '\t' || r == '\n' || r == '\r' {
			return -1
		}
		return r
	}, f.a[0].str(i))
	if base64.StdEncoding.DecodedLen(len(s)) > f.ctx.packet() {
		return f.tooLong(i, "from_base64")
	}
	out, err := base64.StdEncoding.AppendDecode(f.out.data, s)
	return f.putFound(i, out, err == nil, nil)
}

// cannotConvertBinary is the error for bytes that are not valid as text. Like MySQL's, it shows the first six.
func cannotConvertBinary(s []byte) error {
	const shownMax = 6
	shown := assign.Printable(s[:min(len(s), shownMax)])
	if len(s) > shownMax {
		shown = append(shown, "..."...)
	}
	return value.Errorf(value.CodeCannotConvert, "Cannot convert string '%s' from binary to utf8mb4", shown)
}

// quoteRow makes a literal that reads back as the string. A binary string must be valid UTF-8 if the result is text.
func quoteRow(f *frame, i int) error {
	if f.a[0].null(i) {
		return f.put(i, []byte("NULL"))
	}
	s := f.a[0].str(i)
	if !utf8.Valid(s) && isBinaryType(f.args[0]) && !isBinaryType(f.expr.FieldType) {
		return cannotConvertBinary(s)
	}
	out := append(f.out.data, '\'')
	for _, c := range s {
		switch c {
		case '\\', '\'':
			out = append(out, '\\', c)
		case 0:
			out = append(out, '\\', '0')
		case 26:
			out = append(out, '\\', 'Z')
		default:
			out = append(out, c)
		}
	}
	return f.putAppended(i, append(out, '\''))
}
