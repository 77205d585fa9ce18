package syntax

import "strings"

// Tokens is a statement, or a part of one, for random access.
type Tokens []Part

// At returns token i, or a token of kind End if i is out of range.
func (ts Tokens) At(i int) Part {
	if i < 0 || i >= len(ts) {
		return Part{}
	}
	return ts[i]
}

// Word returns the Word of token i, or "" if i is out of range.
func (ts Tokens) Word(i int) string { return ts.At(i).Word }

// Match reports whether the tokens from i on match a pattern: lower-case words or operators, separated by spaces. "a|b" matches
// either word, and "$" the end of the text.
func (ts Tokens) Match(i int, pattern string) bool {
	for words := range strings.SplitSeq(pattern, " ") {
		if i == len(ts) {
			return IsOneOf("$", words)
		}
		if ts.Word(i) == "$" || !IsOneOf(ts.Word(i), words) {
			return false
		}
		i++
	}
	return true
}

// IsOneOf reports whether word is among alternatives such as "a|b".
func IsOneOf(word, alternatives string) bool {
	for other := range strings.SplitSeq(alternatives, "|") {
		if other == word {
			return true
		}
	}
	return false
}

// ClosingParen returns the index of the parenthesis that closes the one at token i, or -1 if there is none.
func (ts Tokens) ClosingParen(i int) int {
	for k := i + 1; k < len(ts); k++ {
		if ts[k].Word == ")" && ts[k].Depth == ts[i].Depth {
			return k
		}
	}
	return -1
}

// OpeningParen returns the index of the innermost parenthesis that encloses token i, or -1 if there is none.
func (ts Tokens) OpeningParen(i int) int {
	k := i - 1
	for k >= 0 && ts[k].Depth >= ts[i].Depth {
		k--
	}
	return k
}

// NextOf returns the index of the first token from i on that is one of words and has the depth of token i. It stops at the end of
// the enclosing parentheses or of the statement.
func (ts Tokens) NextOf(i int, words string) int {
	k := i
	for ; k < len(ts) && ts[k].Depth >= ts[i].Depth; k++ {
		if ts[k].Depth == ts[i].Depth && (ts.Match(k, words) || ts.Word(k) == ";") {
			break
		}
	}
	return k
}

// PreviousOf is like NextOf, but searches backwards from the token before i, and returns -1 if it finds none of words.
func (ts Tokens) PreviousOf(i int, words string) int {
	for k := i - 1; k >= 0 && ts[k].Depth >= ts[i].Depth && ts.Word(k) != ";"; k-- {
		if ts[k].Depth == ts[i].Depth && ts.Match(k, words) {
			return k
		}
	}
	return -1
}

// Index returns the first position at which a pattern matches, or -1.
func (ts Tokens) Index(pattern string) int {
	for i := range ts {
		if ts.Match(i, pattern) {
			return i
		}
	}
	return -1
}

// Has reports whether a pattern matches anywhere.
func (ts Tokens) Has(pattern string) bool { return ts.Index(pattern) >= 0 }

// Find is like Index, but considers only the positions that have the depth of the first token.
func (ts Tokens) Find(pattern string) int {
	for i, t := range ts {
		if t.Depth == ts[0].Depth && ts.Match(i, pattern) {
			return i
		}
	}
	return -1
}

// Cut returns the tokens before and after the match that Find finds. Without a match, all tokens are before it.
func (ts Tokens) Cut(pattern string) (before, after Tokens, found bool) {
	if i := ts.Find(pattern); i >= 0 {
		return ts[:i], ts[min(i+1+strings.Count(pattern, " "), len(ts)):], true
	}
	return ts, nil, false
}

// Split returns the items of a comma-separated list.
func (ts Tokens) Split() (items []Tokens) {
	for len(ts) > 0 {
		item, rest, _ := ts.Cut(",")
		items, ts = append(items, item), rest
	}
	return items
}

// Enclosed returns the tokens in the first pair of parentheses, and those after it.
func (ts Tokens) Enclosed() (inner, rest Tokens) {
	if open, end := ts.Find("("), ts.Find(")"); 0 <= open && open < end {
		return ts[open+1 : end], ts[end+1:]
	}
	return nil, nil
}
