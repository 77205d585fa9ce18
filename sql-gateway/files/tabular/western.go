package tabular

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
)

// Almost any bytes are valid Windows-1252, so a file in another single-byte encoding can be recognized only by its words: Polish
// Gdańsk reads Gdañsk, and Müller from a Mac reads MŸller.

// westernAlphabets lists the non-ASCII letters of German, French, Spanish and Catalan, Portuguese, Italian, Nordic languages and
// Dutch. Icelandic is left out because Turkish files look like it.
var westernAlphabets = []string{"äöüßé", "àâæçéèêëîïôœùûü", "áéíóúñüàèòçï", "áâãàçéêíóôõúü", "àèéìòù", "åäöæøé", "ëïéöü"}

// isWestern reports whether a word, a run of ASCII letters and non-ASCII bytes, is plausible in Windows-1252.
func isWestern(word []byte) bool {
	text := []rune{' '}
	for _, b := range word {
		text = append(text, charmap.Windows1252.DecodeByte(b))
	}
	text = append(text, ' ')
	var accented []rune
	run := 0
	for i := 1; i < len(text)-1; i++ {
		before, r, after := text[i-1], text[i], text[i+1]
		switch {
		case r < utf8.RuneSelf:
			run = 0
		case !isWesternLetter(r):
			if run = 0; !fitsSymbol(text[1:i], r, text[i+1:len(text)-1]) {
				return false
			}
		default:
			accented = append(accented, unicode.ToLower(r))
			if run++; run > 2 || run == len(word) && run > 1 || unicode.IsUpper(r) && unicode.IsLower(before) ||
				!fitsLetter(unicode.ToLower(before), unicode.ToLower(r), unicode.ToLower(after)) {
				return false
			}
		}
	}
	return slices.ContainsFunc(westernAlphabets, func(alphabet string) bool {
		return !slices.ContainsFunc(accented, func(r rune) bool { return !strings.ContainsRune(alphabet, r) })
	})
}

func isWesternLetter(r rune) bool {
	return unicode.IsLetter(r) && !strings.ContainsRune("ªºµƒˆ", r)
}

// fitsLetter reports whether a lower-case letter occurs between these neighbours in western European languages. It checks the
// letters whose bytes are common letters in central European encodings.
func fitsLetter(before, r, after rune) bool {
	in := func(r rune, set string) bool { return strings.ContainsRune(set, r) }
	const vowels = "aeiouáéíóú"
	last := !unicode.IsLetter(after)
	switch r {
	case 'ñ':
		return in(after, vowels) && !in(before, "bcdfghjklmnpqrstvwxz")
	case 'õ':
		return after == 'e'
	case 'ã':
		return in(after, "oeis") || last && !in(before, "cdt")
	case 'œ':
		return in(after, "ui")
	case 'ê':
		return !in(before, "zikwj")
	case 'æ':
		return !in(before, vowels)
	case 'è':
		return !in(after, vowels) && !in(before, "ao") && (!last || before != 'i')
	case 'ø':
		return !in(after, "aeáí")
	case 'ì', 'ù':
		return last
	case 'ò':
		return !in(before, "ae") && !in(after, vowels)
	case 'û':
		return !last || in(before, "dr")
	}
	return true
}

// fitsSymbol reports whether a character that is not a letter is plausible between the other characters of its word.
func fitsSymbol(before []rune, r rune, after []rune) bool {
	follows := len(before) > 0 && isWesternLetter(before[len(before)-1])
	precedes := len(after) > 0 && isWesternLetter(after[0])
	head, tail := strings.ToLower(string(before)), strings.ToLower(string(after))
	switch r {
	case utf8.RuneError:
		return false
	case '\u00a0', '\u00ad', '·':
		return true
	case '’', '´': // don’t, l’eau, O’Neil, dell’arte
		return !follows || !precedes || contractions[tail] || elisions[head]
	case '–', '—':
		return !follows || !precedes || unicode.IsUpper(after[0])
	case '“', '‘', '„', '«', '¿', '¡', 'µ':
		return !follows || r == '“' && !precedes
	case '”', '»', '…', '®', '™', '©':
		return !precedes
	case '°':
		return len(before) <= 1 && len(after) <= 1
	case '²', '³':
		return !precedes && (!follows || len(before) == 1 || len(before) == 2 && before[1] == 'm')
	case 'º', 'ª':
		return len(before) <= 1 && (!precedes || tail == "c")
	}
	return !follows && !precedes && len(before)+len(after) < 2
}

var (
	contractions = setOf("s t d m ll re ve clock")
	elisions     = setOf("c d j l m n o s t qu jusqu lorsqu aujourd all dall dell nell sull sant un")
)
