package charset

import (
	"encoding/binary"
	"unicode/utf8"
)

// tableCodec is a table-driven character set with codes of one to four bytes. Only gb18030 has characters outside the Basic
// Multilingual Plane (BMP).
type tableCodec struct {
	codes [256]*[256]uint32 // indexed by character; absent if the set lacks the character
	// The decoding tables. one and two are indexed by code. three holds the three-byte codes, which begin with 0x8F, indexed by
	// their last two bytes. four is indexed by FourByteNumber.
	one        [256]rune
	two, three []uint16
	four       []uint16
	lead       [256]bool // the byte begins a multi-byte code
	trail      [256]bool // the byte occurs as the second of a two-byte code
}

const (
	absent = 1<<32 - 1
	// linear is the smallest table value that represents a four-byte code.
	linear = 1 << 24
	// supplementary is the ordinal, relative to linear, of the four-byte code of the first character beyond the BMP.
	supplementary = 189_000
	threeByteLead = 0x8f
)

func loadTable(name string) *tableCodec {
	t := &tableCodec{}
	for i := range t.one {
		t.one[i] = utf8.RuneError
	}
	r := tables().Section(name)
	point, code, decodeOnly := rune(-1), int64(0), false
	for r.More() {
		step := rune(r.Uvarint())
		code += r.Varint()
		if step == 0 && !decodeOnly {
			point, code, decodeOnly = -1, 0, true
			continue
		}
		point += step
		if !decodeOnly {
			t.addEncoding(point, uint32(code))
		}
		t.addDecoding(uint32(code), point)
	}
	return t
}

func (t *tableCodec) addEncoding(r rune, code uint32) {
	page := &t.codes[r>>8]
	if *page == nil {
		*page = new([256]uint32)
		for i := range *page {
			(*page)[i] = absent
		}
	}
	(*page)[r&0xff] = code
}

func (t *tableCodec) addDecoding(code uint32, r rune) {
	set := func(list *[]uint16, size int, i uint32) {
		if *list == nil {
			*list = make([]uint16, size)
		}
		(*list)[i] = uint16(r)
	}
	switch {
	case code < 1<<8:
		t.one[code] = r
		return
	case code < 1<<16:
		set(&t.two, 1<<16, code)
		t.trail[code&0xff] = true
		t.lead[code>>8] = true
	case code < linear:
		set(&t.three, 1<<16, code&0xffff)
		t.lead[code>>16] = true
	default:
		set(&t.four, supplementary, code-linear)
		t.lead[byte((code-linear)/12600)+0x81] = true
	}
}

func (t *tableCodec) append(dst []byte, r rune) ([]byte, bool) {
	if r > 0xffff {
		if t.four == nil {
			return dst, false
		}
		return appendFour(dst, supplementary+uint32(r-0x10000)), true
	}
	page := t.codes[r>>8]
	if page == nil {
		return dst, false
	}
	switch code := page[r&0xff]; {
	case code == absent:
		return dst, false
	case code < 1<<8:
		return append(dst, byte(code)), true
	case code < 1<<16:
		return append(dst, byte(code>>8), byte(code)), true
	case code < linear:
		return append(dst, byte(code>>16), byte(code>>8), byte(code)), true
	default:
		return appendFour(dst, code-linear), true
	}
}

// appendFour appends the four-byte code with ordinal n. Its second and fourth bytes are decimal digits.
func appendFour(dst []byte, n uint32) []byte {
	return append(dst, byte(n/12600)+0x81, byte(n/1260%10)+'0', byte(n/10%126)+0x81, byte(n%10)+'0')
}

// FourByteNumber returns the ordinal of a code among the four-byte codes of gb18030.
func FourByteNumber(code uint32) uint32 {
	return (code>>24-0x81)*12600 + (code>>16&0xff-'0')*1260 + (code>>8&0xff-0x81)*10 + code&0xff - '0'
}

func (t *tableCodec) decode(b []byte) (rune, int) {
	if r := t.one[b[0]]; r != utf8.RuneError && !t.lead[b[0]] || len(b) == 1 {
		return r, 1
	}
	if !t.lead[b[0]] {
		return utf8.RuneError, 1
	}
	if t.four != nil && b[1] >= '0' && b[1] <= '9' {
		return t.decodeFour(b)
	}
	if t.three != nil && b[0] == threeByteLead {
		if len(b) < 3 || b[1] < 0x80 || b[2] < 0x80 {
			return utf8.RuneError, 1
		}
		return orError(t.three[int(b[1])<<8|int(b[2])]), 3
	}
	if r := t.two[int(b[0])<<8|int(b[1])]; r != 0 {
		return rune(r), 2
	}
	if t.trail[b[1]] {
		return utf8.RuneError, 2 // well-formed, but unassigned
	}
	return utf8.RuneError, 1
}

func (t *tableCodec) decodeFour(b []byte) (rune, int) {
	if len(b) < 4 || b[2] < 0x81 || b[2] == 0xff || b[3] < '0' || b[3] > '9' {
		return utf8.RuneError, 1
	}
	n := int(FourByteNumber(binary.BigEndian.Uint32(b)))
	switch {
	case n < len(t.four):
		return orError(t.four[n]), 4
	case n <= supplementary+utf8.MaxRune-0x10000:
		return rune(n - supplementary + 0x10000), 4
	}
	return utf8.RuneError, 4
}

func orError(r uint16) rune {
	if r == 0 {
		return utf8.RuneError
	}
	return rune(r)
}
