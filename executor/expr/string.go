package expr

import (
	"bytes"
	"math/bits"
	"slices"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/pingcap/tipb/go-tipb"
	"golang.org/x/text/unicode/rangetable"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/charge"
	"github.com/scree-db/scree/internal/chartable"
)

// stringFunctions measure, cut and build strings. Of each pair of signatures the one with UTF8 in its name counts
// characters, the other bytes.
func stringFunctions() functions {
	out := functions{
		tipb.ScalarFuncSig_Length:         {spec: "s:i", total: true, row: lengthRow},
		tipb.ScalarFuncSig_BitLength:      {spec: "s:i", total: true, row: func(f *frame, i int) error { return f.setInt(i, 8*len(f.a[0].str(i))) }},
		tipb.ScalarFuncSig_CharLength:     {spec: "s:i", total: true, row: lengthRow},
		tipb.ScalarFuncSig_CharLengthUTF8: {spec: "s:i", total: true, row: func(f *frame, i int) error { return f.setInt(i, runeCount(f.a[0].str(i))) }},
		tipb.ScalarFuncSig_ASCII:          {spec: "s:i", row: asciiRow},
		tipb.ScalarFuncSig_Ord:            {spec: "s:i", row: ordRow},
		tipb.ScalarFuncSig_Concat:         {spec: "s*:s", row: concatRow},
		tipb.ScalarFuncSig_ConcatWS:       {spec: "ss*:s", nulls: true, row: concatWSRow},
		tipb.ScalarFuncSig_Lower:          {spec: "s:s", row: caseRow(lowerText, false)},
		tipb.ScalarFuncSig_LowerUTF8:      {spec: "s:s", row: caseRow(lowerText, true)},
		tipb.ScalarFuncSig_Upper:          {spec: "s:s", row: caseRow(upperText, false)},
		tipb.ScalarFuncSig_UpperUTF8:      {spec: "s:s", row: caseRow(upperText, true)},
		tipb.ScalarFuncSig_LTrim:          {spec: "s:s", row: func(f *frame, i int) error { return f.put(i, bytes.TrimLeft(f.a[0].str(i), " ")) }},
		tipb.ScalarFuncSig_RTrim:          {spec: "s:s", row: func(f *frame, i int) error { return f.put(i, value.TrimSpaces(f.a[0].str(i))) }},
		tipb.ScalarFuncSig_Trim1Arg:       {spec: "s:s", row: func(f *frame, i int) error { return f.put(i, bytes.Trim(f.a[0].str(i), " ")) }},
		tipb.ScalarFuncSig_Trim2Args:      {spec: "ss:s", row: trimRow},
		tipb.ScalarFuncSig_Trim3Args:      {spec: "ssi:s", row: trimRow},
		tipb.ScalarFuncSig_Replace:        {spec: "sss:s", row: replaceRow},
		tipb.ScalarFuncSig_SubstringIndex: {spec: "ssi:s", row: substringIndexRow},
		tipb.ScalarFuncSig_Repeat:         {spec: "si:s", row: repeatRow},
		tipb.ScalarFuncSig_Space:          {spec: "i:s", row: spaceRow},
		tipb.ScalarFuncSig_HexStrArg:      {spec: "s:s", row: hexRow},
		tipb.ScalarFuncSig_HexIntArg:      {spec: "i:s", row: radixRow(16)},
		tipb.ScalarFuncSig_Bin:            {spec: "i:s", row: radixRow(2)},
		tipb.ScalarFuncSig_OctInt:         {spec: "i:s", row: radixRow(8)},
		tipb.ScalarFuncSig_UnHex:          {spec: "s:s", row: unhexRow},
		tipb.ScalarFuncSig_ToBase64:       {spec: "s:s", row: toBase64Row},
		tipb.ScalarFuncSig_FromBase64:     {spec: "s:s", row: fromBase64Row},
		tipb.ScalarFuncSig_Quote:          {spec: "s:s", nulls: true, row: quoteRow},
		tipb.ScalarFuncSig_Elt:            {spec: "is*:s", nulls: true, row: eltRow},
		tipb.ScalarFuncSig_MakeSet:        {spec: "is*:s", nulls: true, row: makeSetRow},
		tipb.ScalarFuncSig_Char:           {spec: "i*:s", nulls: true, row: charRow},
		tipb.ScalarFuncSig_Strcmp:         {spec: "ss:i", bind: bindStrcmp},
	}
	addPair(out, tipb.ScalarFuncSig_Left, tipb.ScalarFuncSig_LeftUTF8, "si:s", leftRow)
	addPair(out, tipb.ScalarFuncSig_Right, tipb.ScalarFuncSig_RightUTF8, "si:s", rightRow)
	addPair(out, tipb.ScalarFuncSig_Reverse, tipb.ScalarFuncSig_ReverseUTF8, "s:s", reverseRow)
	addPair(out, tipb.ScalarFuncSig_Substring2Args, tipb.ScalarFuncSig_Substring2ArgsUTF8, "si:s", substringRow)
	addPair(out, tipb.ScalarFuncSig_Substring3Args, tipb.ScalarFuncSig_Substring3ArgsUTF8, "sii:s", substringRow)
	addPair(out, tipb.ScalarFuncSig_Insert, tipb.ScalarFuncSig_InsertUTF8, "siis:s", insertRow)
	addPair(out, tipb.ScalarFuncSig_Lpad, tipb.ScalarFuncSig_LpadUTF8, "sis:s", padRow(true))
	addPair(out, tipb.ScalarFuncSig_Rpad, tipb.ScalarFuncSig_RpadUTF8, "sis:s", padRow(false))
	return out
}

// addPair registers the byte and the character form of a function.
func addPair(out functions, plain, utf tipb.ScalarFuncSig, spec string, row func(binary bool) rowFn) {
	out[plain] = function{spec: spec, row: row(true)}
	out[utf] = function{spec: spec, row: row(false)}
}

// put stores a copy of s.
func (f *frame) put(i int, s []byte) error {
	f.out.setStr(i, s)
	return nil
}

// putCopy stores row i of src. A decimal that does not fit is an error.
func (f *frame) putCopy(i int, src *vec) error {
	if !f.out.copyRow(i, src) {
		return outOfRange("DECIMAL", "%s", src.dec(i))
	}
	return nil
}

// putAppended stores what has been appended to f.out.data. data is the result of the appending.
func (f *frame) putAppended(i int, data []byte) error {
	f.out.data = data
	f.out.end(i)
	return nil
}

// putFound is putAppended for an appending that may fail, or find no value, which is NULL.
func (f *frame) putFound(i int, data []byte, found bool, err error) error {
	if err != nil || !found {
		f.out.setNull(i)
		return err
	}
	return f.putAppended(i, data)
}

func (f *frame) setInt(i, n int) error {
	f.out.i64[i] = int64(n)
	return nil
}

func (f *frame) setNull(i int) error {
	f.out.setNull(i)
	return nil
}

// tooLong makes row i NULL because the result would be longer than max_allowed_packet.
func (f *frame) tooLong(i int, name string) error {
	f.out.setNull(i)
	return f.ctx.rejected(packetTooLarge(name, f.ctx.packet()))
}

// wrongValue makes row i NULL because a function has no result for an argument. kind names the type of the argument.
func (f *frame) wrongValue(i int, kind string, arg []byte, function string) error {
	f.out.setNull(i)
	return f.ctx.rejectedByMySQL(value.Errorf(1411, "Incorrect %s value: '%.128s' for function %s", kind, arg, function))
}

// count clamps the integer at row i of argument k to a length: below 0 is 0.
func (f *frame) count(k, i int) int { return int(f.a[k].clamped(i, 0, 1<<31)) }

func lengthRow(f *frame, i int) error { return f.setInt(i, len(f.a[0].str(i))) }

func asciiRow(f *frame, i int) error {
	if s := f.a[0].str(i); len(s) > 0 {
		return f.setInt(i, int(s[0]))
	}
	return f.setInt(i, 0)
}

// ordRow is the code of the leading character's bytes, the first one most significant.
func ordRow(f *frame, i int) error {
	s := f.a[0].str(i)
	size := min(len(s), 1)
	if r, k := utf8.DecodeRune(s); r != utf8.RuneError && !isBinaryType(f.args[0]) {
		size = k
	}
	n, _ := assign.BigEndian(s[:size])
	return f.setInt(i, int(n))
}

func concatRow(f *frame, i int) error {
	size := 0
	for _, a := range f.a {
		size += len(a.str(i))
	}
	if size > f.ctx.packet() {
		return f.tooLong(i, "concat")
	}
	if err := f.reserve(size); err != nil {
		return err
	}
	for _, a := range f.a {
		f.out.data = append(f.out.data, a.str(i)...)
	}
	f.out.end(i)
	return nil
}

// concatWSRow joins what is not NULL; a NULL separator makes NULL.
func concatWSRow(f *frame, i int) error {
	if f.a[0].null(i) {
		return f.setNull(i)
	}
	size, parts := 0, 0
	for _, a := range f.a[1:] {
		if !a.null(i) {
			size, parts = size+len(a.str(i)), parts+1
		}
	}
	if size += max(parts-1, 0) * len(f.a[0].str(i)); size > f.ctx.packet() {
		return f.tooLong(i, "concat_ws")
	}
	if err := f.reserve(size); err != nil {
		return err
	}
	return f.putAppended(i, appendJoined(f.out.data, f.a[0].str(i), f.a[1:], i, 0))
}

// makeSetRow joins the strings whose bit is set; NULL strings are left out.
func makeSetRow(f *frame, i int) error {
	if f.a[0].null(i) {
		return f.setNull(i)
	}
	return f.putAppended(i, appendJoined(f.out.data, []byte(","), f.a[1:min(len(f.a), 1+64)], i, ^f.a[0].uint(i)))
}

// appendJoined appends the strings of row i with sep between them. It leaves out NULLs, and those whose bit is set in omitted.
func appendJoined(dst, sep []byte, strs []*vec, i int, omitted uint64) []byte {
	var before []byte
	for k, a := range strs {
		if omitted>>k&1 == 0 && !a.null(i) {
			dst, before = append(append(dst, before...), a.str(i)...), sep
		}
	}
	return dst
}

// caseRow converts case; strings of bytes stay as they are.
//
//go:noinline
func caseRow(convert func(dst, s []byte) []byte, text bool) rowFn {
	return func(f *frame, i int) error {
		s := f.a[0].str(i)
		if !text && isBinaryType(f.args[0]) {
			return f.put(i, s)
		}
		from := len(f.out.data)
		f.out.data = convert(f.out.data, s)
		if f.args[0].Charset != "utf8mb4" {
			if set := charsetOf(f.args[0]); set != nil && !set.Has(f.out.data[from:]) {
				f.out.data = convertWithin(set, convert, f.out.data[:from], s)
			}
		}
		f.out.end(i)
		return nil
	}
}

// convertWithin appends s in the other case, except for the characters whose counterparts the character set lacks.
func convertWithin(set *charset.Charset, convert func(dst, s []byte) []byte, dst, s []byte) []byte {
	for len(s) > 0 {
		_, size := utf8.DecodeRune(s)
		from := len(dst)
		if dst = convert(dst, s[:size]); !set.Has(dst[from:]) {
			dst = append(dst[:from], s[:size]...)
		}
		s = s[size:]
	}
	return dst
}

var lowerText, upperText = caseMapping(unicode.ToLower), caseMapping(unicode.ToUpper)

// caseMapping returns a function that appends s with each character converted. It omits the pairs that are newer than MySQL's
// collations, which would not equate them, such as the Georgian letters and their capitals.
func caseMapping(convert func(rune) rune) func(dst, s []byte) []byte {
	known := rangetable.Assigned("9.0.0")
	return translation(func(dst []byte, r rune) []byte {
		if !isEastAsian(r) {
			if other := convert(r); other != r && unicode.Is(known, r) && unicode.Is(known, other) {
				r = other
			}
		}
		return utf8.AppendRune(dst, r)
	})
}

// translation returns a function that appends what appendOne makes of each character of s. It builds a table on first use.
func translation(appendOne func(dst []byte, r rune) []byte) func(dst, s []byte) []byte {
	table := sync.OnceValue(func() *chartable.Table {
		return chartable.New(func(dst []byte, r rune) ([]byte, bool) { return appendOne(dst, r), true })
	})
	return func(dst, s []byte) []byte {
		const piece = 4 << 10 // a table makes room for twice what it is given
		if len(s) > charge.Free {
			dst = slices.Grow(dst, len(s)+2*charge.Free)
		}
		for len(s) > charge.Free {
			n := piece
			for n < piece+utf8.UTFMax && !utf8.RuneStart(s[n]) {
				n++
			}
			dst, s = table().Translate(dst, s[:n], appendOne), s[n:]
		}
		return table().Translate(dst, s, appendOne)
	}
}

// Directions of Trim3Args.
const (
	trimBoth     = 1
	trimLeading  = 2
	trimTrailing = 3
)

func trimRow(f *frame, i int) error {
	s, cut, direction := f.a[0].str(i), f.a[1].str(i), f.optional(2, i, trimBoth)
	if len(cut) == 0 {
		return f.put(i, s)
	}
	for direction != trimTrailing && bytes.HasPrefix(s, cut) {
		s = s[len(cut):]
	}
	for direction != trimLeading && bytes.HasSuffix(s, cut) {
		s = s[:len(s)-len(cut)]
	}
	return f.put(i, s)
}

// replaceRow replaces all occurrences, always case-sensitively.
func replaceRow(f *frame, i int) error {
	s, from, to := f.a[0].str(i), f.a[1].str(i), f.a[2].str(i)
	if len(from) == 0 {
		return f.put(i, s)
	}
	size := len(s)
	if len(to) > len(from) {
		if size += countOf(s, from) * (len(to) - len(from)); size > f.ctx.packet() {
			return f.tooLong(i, "replace")
		}
	}
	if err := f.reserve(size); err != nil {
		return err
	}
	out := f.out.data
	for at := indexOf(s, from); at >= 0; at = indexOf(s, from) {
		out = append(append(out, s[:at]...), to...)
		s = s[at+len(from):]
	}
	return f.putAppended(i, append(out, s...))
}

// substringIndexRow is what stands before the count-th delimiter, or after it counting from the right.
func substringIndexRow(f *frame, i int) error {
	s, delim, count := f.a[0].str(i), f.a[1].str(i), f.a[2].int(i)
	if len(delim) == 0 || len(s) == 0 || count == 0 {
		return f.put(i, nil)
	}
	if !f.a[2].negInt(i) {
		at := 0
		for n := uint64(count); n > 0; n-- {
			k := indexOf(s[at:], delim)
			if k < 0 {
				return f.put(i, s)
			}
			at += k + len(delim)
		}
		return f.put(i, s[:at-len(delim)])
	}
	end := len(s)
	for ; count < 0; count++ {
		k := bytes.LastIndex(s[:end], delim)
		if k < 0 {
			return f.put(i, s)
		}
		end = k
	}
	return f.put(i, s[end+len(delim):])
}

func repeatRow(f *frame, i int) error {
	s, n := f.a[0].str(i), f.count(1, i)
	if len(s)*n > f.ctx.packet() {
		return f.tooLong(i, "repeat")
	}
	if len(f.out.data)+len(s)*n > maxBatchBytes {
		return tooLarge()
	}
	if err := f.reserve(len(s) * n); err != nil {
		return err
	}
	return f.putAppended(i, appendRepeated(f.out.data, s, n))
}

// appendRepeated appends s n times.
func appendRepeated(dst, s []byte, n int) []byte {
	from, size := len(dst), len(s)*n
	dst = slices.Grow(dst, size)[:from+size]
	out := dst[from:]
	for done := copy(out, s); done < size; {
		done += copy(out[done:], out[:done])
	}
	return dst
}

func spaceRow(f *frame, i int) error {
	n := f.count(0, i)
	if n > f.ctx.packet() {
		return f.tooLong(i, "space")
	}
	if err := f.reserve(n); err != nil {
		return err
	}
	return f.putAppended(i, appendRepeated(f.out.data, []byte(" "), n))
}

func eltRow(f *frame, i int) error {
	n := f.a[0].uint(i)
	if f.a[0].null(i) || n < 1 || n >= uint64(len(f.a)) || f.a[n].null(i) {
		return f.setNull(i)
	}
	return f.put(i, f.a[n].str(i))
}

// charRow writes each number as its bytes, the most significant first; NULLs are left out.
func charRow(f *frame, i int) error {
	for _, a := range f.a {
		if a.null(i) {
			continue
		}
		n := uint32(a.int(i))
		for shift := (bits.Len32(n|1) - 1) / 8 * 8; shift >= 0; shift -= 8 {
			f.out.data = append(f.out.data, byte(n>>shift))
		}
	}
	f.out.end(i)
	return nil
}

func bindStrcmp(f *frame) (kernel, error) {
	order, err := bindOrderStrings(f)
	if err != nil {
		return nil, err
	}
	return eachRow(func(f *frame, i int) error { return f.setInt(i, order(f.a[0], f.a[1], i)) }), nil
}
