package expr

import (
	"bytes"
	"regexp/syntax"
	"slices"
	"unicode"
	"unicode/utf8"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/textbatch"
)

// literalPrefilter is the literal prefilter of a regular expression: every match contains at least one of the literals. A substring
// search takes a twentieth of the time of the regular expression, and most rows of a table contain none of them. The prefilter
// applies if the pattern requires one of at most maxLiterals literals.
type literalPrefilter struct {
	list   [][]byte
	folded bool // the literals have passed appendCaseFolded, and match in any case
	lower  []byte
}

// collation0900 is utf8mb4_0900_ai_ci.
const collation0900 = 255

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
			w.list[i] = appendCaseFolded(nil, word)
		}
	}
	return w
}

// requiredLiterals returns literals of which every match of re contains one, or nil if it finds none. In a concatenation it prefers
// the operand whose shortest literal is longest.
func (w *literalPrefilter) requiredLiterals(re *syntax.Regexp) (list [][]byte) {
	switch re.Op {
	case syntax.OpLiteral:
		if !slices.Contains(re.Rune, utf8.RuneError) { // which also matches an invalid byte
			w.folded = w.folded || re.Flags&syntax.FoldCase != 0 && slices.ContainsFunc(re.Rune, hasCase)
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
		w.lower = appendCaseFolded(w.lower[:0], text)
		text = w.lower
	}
	return !slices.ContainsFunc(w.list, func(word []byte) bool { return bytes.Contains(text, word) })
}

// rowFilter returns a filter for the strings that contain one of the literals, or nil. w may be nil. To ignore case, it searches in
// a collation that equates all cases of the literals' characters.
func (w *literalPrefilter) rowFilter() rowFilter {
	if w == nil {
		return nil
	}
	var (
		coll     value.Collator
		searches []*textbatch.Search
	)
	if w.folded {
		var err error
		if coll, err = value.CollatorByID(-collation0900); err != nil {
			panic(err) // the collation is built in
		}
	}
	for _, word := range w.list {
		s := textbatch.NewSearch(coll, word)
		if s == nil || w.folded && !equatesCases(coll.(value.RuneMatcher), word) {
			return nil
		}
		searches = append(searches, s)
	}
	var found, part []int32
	return func(rows, offsets []int32, data []byte) []int32 {
		found = found[:0]
		for _, s := range searches {
			part = s.Filter(append(part[:0], rows...), offsets, data)
			found = append(found, part...)
		}
		slices.Sort(found)
		return append(rows[:0], slices.Compact(found)...)
	}
}

func equatesCases(m value.RuneMatcher, word []byte) bool {
	for _, r := range string(word) {
		for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
			if !m.SameRune(r, other) {
				return false
			}
		}
	}
	return true
}

// isEastAsian reports whether r lies in the blocks of kana, Han or Hangul, which have no case. That saves a binary search.
func isEastAsian(r rune) bool { return r >= 0x3000 && r < 0xa000 || r >= 0xac00 && r < 0xd800 }

func hasCase(r rune) bool { return !isEastAsian(r) && unicode.SimpleFold(r) != r }

// appendLeastCase appends the least character that a regular expression matches with r if it ignores case.
func appendLeastCase(dst []byte, r rune) []byte {
	least := r
	if hasCase(r) {
		for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
			least = min(least, other)
		}
	}
	return utf8.AppendRune(dst, least)
}

var appendCaseFolded = translation(appendLeastCase)
