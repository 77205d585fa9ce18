package charset

import (
	"slices"
	"unicode/utf8"
)

// fourByteLead is the smallest lead byte of a four-byte UTF-8 sequence. MySQL's utf8 (utf8mb3) lacks those characters.
const fourByteLead = 0xF0

// AppendEncoded converts UTF-8 text to the character set and appends it. A character that the set lacks becomes a question mark and
// makes ok false.
func (c *Charset) AppendEncoded(dst, text []byte) (out []byte, ok bool) {
	if c.Native() {
		if c.Has(text) {
			return append(dst, text...), true
		}
		return appendUTF8MB3(dst, text), false
	}
	to, ok := c.codec(), true
	for len(text) > 0 {
		r, n := utf8.DecodeRune(text)
		invalid := r == utf8.RuneError && n == 1
		text = text[n:]
		if !invalid {
			var known bool
			if dst, known = to.append(dst, r); known {
				continue
			}
		}
		dst, _ = to.append(dst, '?')
		ok = false
	}
	return dst, ok
}

// appendUTF8MB3 appends text, replacing each four-byte character with a question mark.
func appendUTF8MB3(dst, text []byte) []byte {
	for _, r := range string(text) {
		if r > 0xFFFF {
			r = '?'
		}
		dst = utf8.AppendRune(dst, r)
	}
	return dst
}

// AppendDecoded converts b from the character set to UTF-8 and appends it. An invalid sequence becomes a question mark and makes ok
// false.
func (c *Charset) AppendDecoded(dst, b []byte) (out []byte, ok bool) {
	if c.Native() {
		return append(dst, b...), true
	}
	from, ok := c.codec(), true
	for len(b) > 0 {
		r, n := from.decode(b)
		if b = b[n:]; r == utf8.RuneError {
			r, ok = '?', false
		}
		dst = utf8.AppendRune(dst, r)
	}
	return dst, ok
}

// Next returns the length in bytes of the first character of b, which must be non-empty text in the character set.
func (c *Charset) Next(b []byte) int {
	if c.Native() {
		_, n := utf8.DecodeRune(b)
		return n
	}
	_, n := c.codec().decode(b)
	return n
}

// Has reports whether the set has all characters of a text.
func (c *Charset) Has(text []byte) bool {
	switch {
	case c.Name == "utf8":
		return !slices.ContainsFunc(text, func(b byte) bool { return b >= fourByteLead })
	case c.Native() || c.MaxLen == 1 && isASCII(text):
		return true
	}
	var buf [4]byte
	to := c.codec()
	for _, r := range string(text) {
		if _, ok := to.append(buf[:0], r); !ok {
			return false
		}
	}
	return true
}

func isASCII(s []byte) bool {
	for _, c := range s {
		if c >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// Code returns the bytes of r in the character set as a big-endian number. ok is false if the set lacks r.
func (c *Charset) Code(r rune) (code uint32, ok bool) {
	var buf [4]byte
	b, ok := c.codec().append(buf[:0], r)
	for _, x := range b {
		code = code<<8 | uint32(x)
	}
	return code, ok
}
