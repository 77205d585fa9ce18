package syntax

// class is what a character begins. Names consist of the last two, and begin with the last.
type class uint8

const (
	other class = iota
	alone       // an operator of one character
	space
	quote
	at
	hash
	dash
	slash
	star
	point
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
		c[b] = alone
	}
	c['\''], c['"'], c['`'] = quote, quote, quote
	c['@'], c['#'], c['-'], c['/'], c['*'], c['.'] = at, hash, dash, slash, star, point
	return c
}()
