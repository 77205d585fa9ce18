package replica

import (
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// withImpliedCharsets spells out the character sets of CHAR(n) BYTE and of the national types in a table's definition. The parser
// rejects the first, and drops the second.
func withImpliedCharsets(text string, mode mysql.SQLMode) string {
	parts := syntax.Parts(text, mode)
	if parts.Word(1) != "table" {
		return text
	}
	at := parts.Match
	for i := len(parts) - 1; i > 3; i-- {
		end := i + 1
		for at(end, "char|character|varchar|varying") && !at(end+1, "set") {
			end++
		}
		sized := at(end, "(") && at(end+2, ")") && parts[end+1].Kind == syntax.Number
		// Elsewhere these words are names of columns.
		isType := !at(i-1, "(|,|.|add|column|modify|change|exists") && !at(i-2, "change")
		national := at(i, "nchar|nvarchar") && (sized || parts[i].Depth == 1 && at(i-2, "(|,")) || at(i, "national") && end > i+1
		switch {
		case at(i, "char|character|varchar") && end == i+1 && sized && at(end+3, "byte"):
			text = text[:parts[end+3].From] + " CHARACTER SET binary" + text[parts[end+3].To():]
		case national && isType && !at(i-1, "as|key|index|unique|constraint"):
			if sized {
				end += 3
			}
			text = text[:parts[end-1].To()] + " CHARACTER SET utf8mb3 " + text[parts[end-1].To():]
		}
	}
	return text
}
