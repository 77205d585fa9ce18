package syntax

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// Cut splits the first statement off a text of several. rest is empty if nothing follows but comments.
func Cut(text string, mode mysql.SQLMode) (first, rest string) {
	if strings.IndexByte(text, ';') < 0 {
		return text, ""
	}
	begun := false
	s := New(text, mode)
	for t := s.Next(); t.Kind != End; t = s.Next() {
		if begun && t.Is(";") {
			if rest = Rest(text[t.To():], mode); rest != "" {
				return text[:t.To()], rest
			}
			return text, ""
		}
		begun = begun || !t.Is(";")
	}
	return text, ""
}

// Rest is a text from its first statement on, empty if there is none.
func Rest(text string, mode mysql.SQLMode) string {
	s := New(text, mode)
	for {
		switch t := s.Scan(); {
		case t.Kind == End:
			return ""
		case t.Kind != Comment && !t.Is(";"): // marks belong to the statement
			return text[t.From:]
		}
	}
}
