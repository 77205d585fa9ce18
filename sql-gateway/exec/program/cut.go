package program

import (
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Cut splits the first statement off a text of several. The semicolons in a stored program belong to it.
func Cut(text string, mode mysql.SQLMode) (first, rest string) {
	if KindOf(text, mode) == "" {
		return syntax.Cut(text, mode)
	}
	_, rest, err := Read(text, Options{Mode: mode})
	if err != nil {
		return text, "" // the error is that of the whole
	}
	return text[:len(text)-len(rest)], rest
}
