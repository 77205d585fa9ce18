package syntax

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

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
