package charset

import (
	"encoding/binary"
	"unicode/utf16"
	"unicode/utf8"
)

type ascii struct{}

func (ascii) append(dst []byte, r rune) ([]byte, bool) {
	if r >= utf8.RuneSelf {
		return dst, false
	}
	return append(dst, byte(r)), true
}

func (ascii) decode(b []byte) (rune, int) {
	if b[0] >= utf8.RuneSelf {
		return utf8.RuneError, 1
	}
	return rune(b[0]), 1
}

type byteOrder interface {
	binary.ByteOrder
	binary.AppendByteOrder
}

var (
	bigEndian    byteOrder = binary.BigEndian
	littleEndian byteOrder = binary.LittleEndian
)

type utf16Codec struct{ order byteOrder }

func (c utf16Codec) append(dst []byte, r rune) ([]byte, bool) {
	if r > 0xffff {
		high, low := utf16.EncodeRune(r)
		return c.order.AppendUint16(c.order.AppendUint16(dst, uint16(high)), uint16(low)), true
	}
	return c.order.AppendUint16(dst, uint16(r)), true
}

func (c utf16Codec) decode(b []byte) (rune, int) {
	if len(b) < 2 {
		return utf8.RuneError, 1
	}
	r := rune(c.order.Uint16(b))
	if !utf16.IsSurrogate(r) {
		return r, 2
	}
	if len(b) < 4 {
		return utf8.RuneError, 2
	}
	if r = utf16.DecodeRune(r, rune(c.order.Uint16(b[2:]))); r == utf8.RuneError {
		return r, 2
	}
	return r, 4
}

// ucs2 covers only the Basic Multilingual Plane.
type ucs2 struct{}

func (ucs2) append(dst []byte, r rune) ([]byte, bool) {
	if r > 0xffff {
		return dst, false
	}
	return binary.BigEndian.AppendUint16(dst, uint16(r)), true
}

func (ucs2) decode(b []byte) (rune, int) {
	if len(b) < 2 {
		return utf8.RuneError, 1
	}
	if r := rune(binary.BigEndian.Uint16(b)); !utf16.IsSurrogate(r) {
		return r, 2
	}
	return utf8.RuneError, 2
}

type utf32 struct{}

func (utf32) append(dst []byte, r rune) ([]byte, bool) {
	return binary.BigEndian.AppendUint32(dst, uint32(r)), true
}

func (utf32) decode(b []byte) (rune, int) {
	if len(b) < 4 {
		return utf8.RuneError, len(b)
	}
	if r := binary.BigEndian.Uint32(b); r <= utf8.MaxRune && utf8.ValidRune(rune(r)) {
		return rune(r), 4
	}
	return utf8.RuneError, 4
}
