package expr

import (
	"bytes"
	"regexp/syntax"
	"slices"
	"unicode/utf8"
)

// literalPrefilter is the literal prefilter of a regular expression: every match contains at least one of the literals. A substring
// search takes a twentieth of the time of the regular expression, and most rows of a table contain none of them. The prefilter
// applies if the pattern requires one of at most maxLiterals ASCII literals.
type literalPrefilter struct {
	list   [][]byte // ASCII only
	folded bool     // the literals are lower-case, and match in any case
	lower  []byte
}

// maxLiterals limits the number of literals that a prefilter searches for.
const maxLiterals = 8

// newLiteralPrefilter returns nil if the pattern has no required literals.
func newLiteralPrefilter(text string) *literalPrefilter {
	tree, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return nil
	}
	w := &literalPrefilter{}
	if w.list = w.requiredLiterals(tree); w.list == nil {
		return nil
	}
	if w.folded {
		for i, word := range w.list {
			w.list[i] = bytes.ToLower(word)
		}
	}
	return w
}

// requiredLiterals returns literals of which every match of re contains one, or nil if it finds none. In a concatenation it prefers
// the operand whose shortest literal is longest.
func (w *literalPrefilter) requiredLiterals(re *syntax.Regexp) (list [][]byte) {
	switch re.Op {
	case syntax.OpLiteral:
		if slices.Max(re.Rune) < utf8.RuneSelf {
			w.folded = w.folded || re.Flags&syntax.FoldCase != 0
			return [][]byte{[]byte(string(re.Rune))}
		}
	case syntax.OpCapture, syntax.OpPlus:
		return w.requiredLiterals(re.Sub[0])
	case syntax.OpRepeat:
		if re.Min > 0 {
			return w.requiredLiterals(re.Sub[0])
		}
	case syntax.OpConcat:
		for _, sub := range re.Sub {
			if other := w.requiredLiterals(sub); shortest(other) > shortest(list) {
				list = other
			}
		}
	case syntax.OpAlternate:
		for _, sub := range re.Sub {
			more := w.requiredLiterals(sub)
			if list = append(list, more...); more == nil || len(list) > maxLiterals {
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

// excludes reports whether text certainly has no match. A nil prefilter excludes nothing.
func (w *literalPrefilter) excludes(text []byte) bool {
	if w == nil {
		return false
	}
	if w.folded {
		w.lower = resize(w.lower, len(text))
		for i, c := range text {
			if c >= utf8.RuneSelf { // non-ASCII can fold to ASCII: the Kelvin sign matches k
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
