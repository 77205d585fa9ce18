package replica

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Bits of MariaDB's sql_mode that change the meaning of a definition, and that Scree lacks.
const (
	modeOracle                 = 1 << 9
	modeEmptyStringIsNull      = 1 << 32
	modeSimultaneousAssignment = 1 << 33
)

// oracleFunctions are the functions that have other results under sql_mode ORACLE.
var oracleFunctions = []string{
	"concat", "decode", "length", "lpad", "ltrim", "regexp_replace", "replace", "rpad", "rtrim", "substr", "substring", "trim",
}

// foreignMode returns the name of a bit in modes under which a statement has another meaning than in Scree, or "".
func foreignMode(parts syntax.Tokens, modes uint64) string {
	w := newWords(parts, "")
	if !w.Accept("create|alter") {
		return ""
	}
	kind := w.SkipPast("table|index|view|trigger|procedure|function|event|package|database|schema|user|role")
	isProgram := slices.Contains([]string{"trigger", "procedure", "function", "event", "package"}, kind)
	if !isProgram && kind != "table" && kind != "view" {
		return ""
	}
	if isProgram && modes&modeOracle != 0 {
		return "ORACLE"
	}
	for i := 1; i < len(parts); i++ {
		p, called := parts[i], parts.Word(i+1) == "("
		isType := (p.Word == "date" || p.Word == "blob") && !called // they mean DATETIME and LONGBLOB
		isComment := parts[i-1].Word == "comment" || parts.Match(i-2, "comment =")
		switch {
		case modes&modeOracle != 0 && (isType || p.Word == "||" || called && slices.Contains(oracleFunctions, p.Word)):
			return "ORACLE"
		case modes&modeEmptyStringIsNull != 0 && p.Kind == syntax.String && len(p.Text) == len("''") && !isComment:
			return "EMPTY_STRING_IS_NULL"
		case modes&modeSimultaneousAssignment != 0 && isProgram && p.Word == "update":
			return "SIMULTANEOUS_ASSIGNMENT"
		}
	}
	return ""
}
