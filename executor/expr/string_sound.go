package expr

import (
	"unicode"
	"unicode/utf8"

	"github.com/scree-db/scree/codec/value"
)

// soundCodes holds the Soundex digit of each letter from A to Z. 0 means that the letter has none.
const soundCodes = "01230120022455012623010202"

func soundCode(r rune) byte {
	if r = unicode.ToUpper(r); r < 'A' || r > 'Z' {
		return '0'
	}
	return soundCodes[r-'A']
}

// soundexRow implements SOUNDEX: the first letter, then one digit for each change of Soundex class, padded to at least three
// digits.
func soundexRow(f *frame, i int) error {
	start := len(f.out.data)
	last, digits, binary := byte(0), 0, isBinaryType(f.args[0])
	for _, r := range string(f.a[0].str(i)) {
		if lower := r | 0x20; (binary || r < 'À') && (lower < 'a' || lower > 'z') { // in text, MySQL takes all from À on for letters
			continue
		}
		code := soundCode(r)
		switch {
		case last == 0:
			if r < utf8.RuneSelf {
				r = unicode.ToUpper(r)
			}
			f.out.data = utf8.AppendRune(f.out.data, r)
			last = code
		case code != '0' && code != last:
			f.out.data = append(f.out.data, code)
			last = code
			digits++
		}
	}
	for ; digits < 3 && len(f.out.data) > start; digits++ {
		f.out.data = append(f.out.data, '0')
	}
	f.out.end(i)
	return nil
}

// bindWeightString binds WEIGHT_STRING: the sort key of a string, optionally truncated or padded with spaces to a number of
// characters. Trailing spaces have weights even in PAD SPACE collations.
func bindWeightString(f *frame) (kernel, error) {
	c, err := value.CollatorByID(f.args[0].Collate)
	if err != nil {
		return nil, err
	}
	binary := abs32(f.args[0].Collate) == collationBinary
	weights := c.AppendKey
	if !binary && !c.CaseInsensitive() { // a _bin collation: each code point in three bytes
		weights = appendCodePoints
	}
	space := weights(nil, []byte(" !"))
	space = space[:len(space)-len(weights(nil, []byte("!")))]
	return eachRow(func(f *frame, i int) error {
		s := f.a[0].str(i)
		missing := 0
		if len(f.a) > 1 {
			n := f.count(1, i)
			if n > f.ctx.packet()/4 {
				return f.tooLong(i, "weight_string")
			}
			s = s[:cutAt(s, n, binary)]
			missing = n - runes(s, binary)
		}
		if c.PadSpace() && c.CaseInsensitive() { // AppendKey drops trailing spaces
			missing += trailingSpaces(s)
		}
		if err := f.reserve(len(space) * (len(s) + missing)); err != nil {
			return err
		}
		return f.putAppended(i, appendRepeated(weights(f.out.data, s), space, missing))
	}), nil
}

func appendCodePoints(dst, s []byte) []byte {
	for _, r := range string(s) {
		dst = append(dst, byte(r>>16), byte(r>>8), byte(r))
	}
	return dst
}

// likePatternRow rewrites a LIKE pattern with a custom escape character to one that escapes with the backslash.
func likePatternRow(f *frame, i int) error {
	escape := []rune(string(f.a[1].str(i)))
	if len(escape) > 1 {
		return value.Errorf(value.CodeWrongArguments, "Incorrect arguments to ESCAPE")
	}
	escaped := false
	for _, r := range string(f.a[0].str(i)) {
		if !escaped && len(escape) == 1 && r == escape[0] {
			escaped = true
			continue
		}
		if escaped || r == '\\' {
			f.out.data = append(f.out.data, '\\')
		}
		f.out.data = utf8.AppendRune(f.out.data, r)
		escaped = false
	}
	if escaped { // a trailing escape character is a literal
		f.out.data = utf8.AppendRune(append(f.out.data, '\\'), escape[0])
	}
	f.out.end(i)
	return nil
}
