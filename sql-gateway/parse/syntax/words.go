package syntax

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// HasWords reports whether text contains words as consecutive tokens. It finds the clauses that the syntax tree omits.
func HasWords(text string, mode mysql.SQLMode, words ...string) bool {
	found := 0
	s := New(text, mode)
	for found < len(words) {
		t := s.Next()
		switch {
		case t.Kind == End:
			return false
		case t.Is(words[found]):
			found++
		case t.Is(words[0]):
			found = 1
		default:
			found = 0
		}
	}
	return true
}

// Replace replaces each token of text, including comments, with the result of with, unless that is empty.
func Replace(text string, mode mysql.SQLMode, with func(Token) string) string {
	var out strings.Builder
	end := 0
	s := New(text, mode)
	for t := s.Scan(); t.Kind != End; t = s.Scan() {
		if other := with(t); other != "" {
			out.WriteString(text[end:t.From] + other)
			end = t.To()
		}
	}
	return out.String() + text[end:]
}
