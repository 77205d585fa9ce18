package program

import (
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Cut splits the first statement off a multi-statement text. Semicolons inside the body of a stored program do not end the
// statement.
func Cut(text string, mode mysql.SQLMode) (first, rest string) {
	if KindOf(text, mode) == "" {
		return syntax.Cut(text, mode)
	}
	_, rest, err := Read(text, Options{Mode: mode})
	if err != nil {
		return text, "" // the caller reports the error when it parses the whole text
	}
	return text[:len(text)-len(rest)], rest
}
