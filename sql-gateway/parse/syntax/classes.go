package syntax

import "unicode/utf8"

// class classifies a byte by the token that it can start. digit and letter must stay last: "classes[c] >= digit" tests for an
// identifier character.
type class uint8

const (
	other    class = iota
	singleOp       // an operator that is always one character long
	space
	quote
	at
	hash
	dash
	slash
	star
	dot
	digit
	letter
)

var classes = func() (c [256]class) {
	for b := range c {
		switch {
		case b == ' ' || b >= '\t' && b <= '\r':
			c[b] = space
		case b >= '0' && b <= '9':
			c[b] = digit
		case b >= 'a' && b <= 'z', b >= 'A' && b <= 'Z', b == '_', b == '$', b >= 0x80:
			c[b] = letter
		}
	}
	for _, b := range []byte("(),;=+%^~?[]{}") {
		c[b] = singleOp
	}
	c['\''], c['"'], c['`'] = quote, quote, quote
	c['@'], c['#'], c['-'], c['/'], c['*'], c['.'] = at, hash, dash, slash, star, dot
	return c
}()

// IsASCII reports whether s has only ASCII characters.
func IsASCII(s string) bool {
	for i := range len(s) {
		if s[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}
