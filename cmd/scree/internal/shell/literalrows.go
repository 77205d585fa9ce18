package shell

import (
	"cmp"
	"strings"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// withoutLaterRows truncates an INSERT or REPLACE after its first row if the other rows have only literals. That spares the parser
// nearly all of a dump.
func withoutLaterRows(text, first string, mode sqlMode) string {
	if first != "INSERT" && first != "REPLACE" {
		return text
	}
	s := syntax.New(text, mode)
	for t := s.Next(); !t.Is("values"); t = s.Next() {
		if t.Kind == syntax.End || t.Is("select") || t.Is("set") {
			return text
		}
	}
	for end := 0; ; {
		rowEnd, ok := literalRow(&s)
		if !ok {
			return text
		}
		end = cmp.Or(end, rowEnd)
		if t := s.Next(); t.Kind == syntax.End && t.Form != syntax.Open && !strings.Contains(text[rowEnd:], "*/") {
			return text[:end]
		} else if !t.Is(",") {
			return text
		}
	}
}

// literalRow reads a list of literals in parentheses, and returns the offset of its end.
func literalRow(s *syntax.Scanner) (end int, ok bool) {
	if !s.Next().Is("(") {
		return 0, false
	}
	for {
		t := s.Next()
		want := t.Kind
		switch {
		case t.Is("-"):
			t, want = s.Next(), syntax.Number
		case t.Is("_binary"):
			t, want = s.Next(), syntax.String
		}
		if t.Kind != want || t.Form == syntax.Open || want != syntax.Number && want != syntax.String && !t.Is("null") {
			return 0, false
		}
		if t = s.Next(); !t.Is(",") {
			return t.To(), t.Is(")")
		}
	}
}
