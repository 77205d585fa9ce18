package expr

import "unicode/utf8"

// asciiLike is the ASCII fast path of LIKE under a collation. It holds the parts between the '%' of a pattern as collation
// equivalence classes (chars.class), and matches one byte at a time. The pattern and the text must be ASCII, and the pattern must
// have no '_'.
type asciiLike struct {
	chars *chars
	parts [][]byte
}

// newASCIILike returns nil if a part contains '_' or a non-ASCII character, or is so long that a search must be interruptible.
func newASCIILike(parts []likePart, c *chars) *asciiLike {
	p := &asciiLike{chars: c}
	for _, part := range parts {
		if part.any != nil || !isASCII(part.text) || len(part.text) > shortPattern {
			return nil
		}
		classes := make([]byte, len(part.text))
		for i, b := range part.text {
			classes[i] = c.class[b]
		}
		p.parts = append(p.parts, classes)
	}
	return p
}

// match is matchParts for an ASCII text.
func (p *asciiLike) match(s []byte) bool {
	first, last := p.parts[0], p.parts[len(p.parts)-1]
	if !p.hasPrefix(s, first) {
		return false
	}
	if len(p.parts) == 1 {
		return len(s) == len(first)
	}
	if s = s[len(first):]; len(s) < len(last) || !p.hasPrefix(s[len(s)-len(last):], last) {
		return false
	}
	s = s[:len(s)-len(last)]
	for _, part := range p.parts[1 : len(p.parts)-1] {
		for !p.hasPrefix(s, part) {
			if len(s) <= len(part) {
				return false
			}
			s = s[1:]
		}
		s = s[len(part):]
	}
	return true
}

func (p *asciiLike) hasPrefix(s, classes []byte) bool {
	if len(s) < len(classes) {
		return false
	}
	for i, class := range classes {
		if p.chars.class[s[i]] != class {
			return false
		}
	}
	return true
}

func isASCII(s []byte) bool {
	var all byte
	for _, b := range s {
		all |= b
	}
	return all < utf8.RuneSelf
}
