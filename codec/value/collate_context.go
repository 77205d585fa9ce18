package value

import (
	"bytes"
	"sync"

	"github.com/scree-db/scree/codec/charset"
)

// contextCollator orders strings in which the weight of a character depends on its neighbours. It builds MySQL's sort keys from the
// characters' codes in a single-byte character set.
type contextCollator struct {
	set *charset.Charset
	// appendCodes appends the sort key of a string that is given as codes, without trailing spaces.
	appendCodes func(dst, codes []byte) []byte
}

// Charset implements Coded.
func (c *contextCollator) Charset() *charset.Charset { return c.set }

func (c *contextCollator) KeyIsIdentity() bool   { return false }
func (c *contextCollator) PadSpace() bool        { return true }
func (c *contextCollator) CaseInsensitive() bool { return true } // different strings may compare equal

// Compare implements Collator.
func (c *contextCollator) Compare(a, b []byte) int {
	if bytes.Equal(a, b) {
		return 0
	}
	var x, y [128]byte
	return bytes.Compare(c.AppendKey(x[:0], a), c.AppendKey(y[:0], b))
}

// AppendKey implements Collator.
func (c *contextCollator) AppendKey(dst, s []byte) []byte {
	var buf [64]byte
	codes, _ := c.set.AppendEncoded(buf[:0], TrimSpaces(s))
	return c.appendCodes(dst, codes)
}

// czechWeights holds, for each level, the weights of the 256 codes of a character set and of the digraphs CH, Ch and ch.
type czechWeights [][259]byte

func loadCzech(section string, levels int) func() czechWeights {
	return sync.OnceValue(func() czechWeights {
		w := make(czechWeights, levels)
		r := weightArchive().Section(section)
		for i := range w {
			for k := range w[i] {
				w[i][k] = byte(r.Uvarint())
			}
		}
		return w
	})
}

// nextCzech returns the index in czechWeights of the first letter of codes, and the letter's length in bytes.
func nextCzech(codes []byte) (letter, length int) {
	if len(codes) > 1 {
		switch string(codes[:2]) {
		case "CH":
			return 256, 2
		case "Ch":
			return 257, 2
		case "ch":
			return 258, 2
		}
	}
	return int(codes[0]), 1
}

// appendLevel appends the weights of one level. It skips zero weights, which mark ignorable letters.
func (w czechWeights) appendLevel(dst []byte, level int, codes []byte) []byte {
	for len(codes) > 0 {
		letter, n := nextCzech(codes)
		if weight := w[level][letter]; weight != 0 {
			dst = append(dst, weight)
		}
		codes = codes[n:]
	}
	return dst
}

var (
	cp1250Czech = loadCzech("cp1250_czech_cs", 2)
	latin2Czech = loadCzech("latin2_czech_cs", 4)
)

// appendCP1250Czech appends all weights of the first level, then those of the second.
func appendCP1250Czech(dst, codes []byte) []byte {
	w := cp1250Czech()
	return w.appendLevel(w.appendLevel(dst, 0, codes), 1, codes)
}

const latin2Blanks = " \t"

// appendLatin2Czech appends a key that compares word by word, first by letters and then by accents within each word. Case is
// compared next, and punctuation and the number of blanks last. Byte 2 ends a word and byte 1 ends a level.
func appendLatin2Czech(dst, codes []byte) []byte {
	w := latin2Czech()
	codes = bytes.TrimRight(codes, latin2Blanks)
	var letterCase []byte
	for rest := codes; ; {
		word, end := rest, byte(1)
		blank := bytes.IndexAny(rest, latin2Blanks)
		if blank >= 0 {
			word, rest, end = rest[:blank], bytes.TrimLeft(rest[blank:], latin2Blanks), 2
		}
		dst = append(w.appendLevel(dst, 0, word), end)
		dst = append(w.appendLevel(dst, 1, word), end)
		letterCase = append(w.appendLevel(letterCase, 2, word), end)
		if blank < 0 {
			break
		}
	}
	dst = append(dst, letterCase...)
	return append(w.appendLevel(dst, 3, codes), 0)
}

// appendThai appends a key that orders Thai by consonants. A vowel that is written before a consonant sorts after it, and tone
// marks sort last. The weight of a mark decreases by eight for each letter before it. Like MySQL, it keeps only the last mark of a
// string and writes the string's last byte in place of each earlier mark.
func appendThai(dst, codes []byte) []byte {
	letters, marks := byte(0), 0
	var mark byte
	for i := 0; i < len(codes); i++ {
		switch c := codes[i]; {
		case c >= 0xe0 && c <= 0xe4 && i+1 < len(codes) && isThaiConsonant(codes[i+1]):
			dst = append(dst, codes[i+1], c)
			i++
		case c >= 0xe7 && c <= 0xec:
			marks++
			mark = thaiMarks[c-0xe7] - 8*letters
		default:
			if isThaiConsonant(c) || c > 0 && c < 0x80 {
				letters++
			}
			if c >= 'A' && c <= 'Z' {
				c += 'a' - 'A'
			}
			dst = append(dst, c)
		}
	}
	if marks == 0 {
		return dst
	}
	for range marks - 1 {
		dst = append(dst, codes[len(codes)-1])
	}
	return append(dst, mark)
}

func isThaiConsonant(c byte) bool { return c >= 0xa1 && c <= 0xce }

// thaiMarks are the weights of maitaikhu, the four tone marks and thanthakhat.
var thaiMarks = [...]byte{0xfa, 0xfb, 0xfc, 0xfd, 0xfe, 0xf9}
