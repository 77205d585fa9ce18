package syntax

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// Cut splits a multi-statement text after its first statement. If only comments and semicolons follow that statement, first is the
// whole text and rest is empty.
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

// Rest returns text without its leading white space, comments and semicolons. The result is empty if text has no statement.
func Rest(text string, mode mysql.SQLMode) string {
	s := New(text, mode)
	for {
		switch t := s.Scan(); {
		case t.Kind == End:
			return ""
		case t.Kind != Comment && !t.Is(";"): // the mark of an executable comment is part of the statement
			return text[t.From:]
		}
	}
}
