package expr

import (
	"bytes"
	"regexp/syntax"
	"slices"
	"unicode/utf8"
)

// neededWords are words of which each match of a regular expression has one. To search for them takes a twentieth of the time that the expression does, and
// most texts of a table have none.
type neededWords struct {
	list   [][]byte // in ASCII
	folded bool     // they are in lower case, and any case matches
	lower  []byte
}

// neededMax is how many words are searched for.
const neededMax = 8

// wordsNeeded is nil if there are none.
func wordsNeeded(text string) *neededWords {
	tree, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return nil
	}
	w := &neededWords{}
	if w.list = w.of(tree); w.list == nil {
		return nil
	}
	if w.folded {
		for i, word := range w.list {
			w.list[i] = bytes.ToLower(word)
		}
	}
	return w
}

func (w *neededWords) of(re *syntax.Regexp) (list [][]byte) {
	switch re.Op {
	case syntax.OpLiteral:
		if slices.Max(re.Rune) < utf8.RuneSelf {
			w.folded = w.folded || re.Flags&syntax.FoldCase != 0
			return [][]byte{[]byte(string(re.Rune))}
		}
	case syntax.OpCapture, syntax.OpPlus:
		return w.of(re.Sub[0])
	case syntax.OpRepeat:
		if re.Min > 0 {
			return w.of(re.Sub[0])
		}
	case syntax.OpConcat:
		for _, sub := range re.Sub {
			if other := w.of(sub); shortest(other) > shortest(list) {
				list = other
			}
		}
	case syntax.OpAlternate:
		for _, sub := range re.Sub {
			more := w.of(sub)
			if list = append(list, more...); more == nil || len(list) > neededMax {
				return nil
			}
		}
	}
	return list
}

func shortest(words [][]byte) int {
	if len(words) == 0 {
		return 0
	}
	return len(slices.MinFunc(words, func(a, b []byte) int { return len(a) - len(b) }))
}

// lacks reports whether a text surely has no match; nil knows of none.
func (w *neededWords) lacks(text []byte) bool {
	if w == nil {
		return false
	}
	if w.folded {
		w.lower = resize(w.lower, len(text))
		for i, c := range text {
			if c >= utf8.RuneSelf { // the sign of Kelvin is a k
				return false
			}
			if w.lower[i] = c; c-'A' <= 'Z'-'A' {
				w.lower[i] += 'a' - 'A'
			}
		}
		text = w.lower
	}
	return !slices.ContainsFunc(w.list, func(word []byte) bool { return bytes.Contains(text, word) })
}
