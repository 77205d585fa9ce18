package charset

import (
	"unicode/utf8"

	"golang.org/x/text/transform"
)

// NewDecoder returns a transformer from the character set to UTF-8. An invalid sequence becomes U+FFFD.
func (c *Charset) NewDecoder() transform.Transformer {
	if c.Native() {
		return transform.Nop
	}
	return decoder{from: c.codec(), longest: c.MaxLen}
}

type decoder struct {
	transform.NopResetter
	from    codec
	longest int
}

// Transform implements transform.Transformer.
func (d decoder) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	for nSrc < len(src) {
		r, n := d.from.decode(src[nSrc:])
		if r == utf8.RuneError && !atEOF && len(src)-nSrc < d.longest {
			return nDst, nSrc, transform.ErrShortSrc
		}
		if nDst+utf8.RuneLen(r) > len(dst) {
			return nDst, nSrc, transform.ErrShortDst
		}
		nDst += utf8.EncodeRune(dst[nDst:], r)
		nSrc += n
	}
	return nDst, nSrc, nil
}
