package replica

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// fromMariaDB translates MariaDB's extensions of DDL statements. For CREATE OR REPLACE, drop is the statement that must run first.
func fromMariaDB(text string, mode mysql.SQLMode) (translated, drop string) {
	text = openMariaDBComments(text, mode)
	w := &words{Cursor: syntax.NewCursor(text, mode)}
	out := []byte(text)
	erase := func(parts syntax.Tokens) {
		for _, p := range parts {
			copy(out[p.From:], strings.Repeat(" ", len(p.Text)))
		}
	}
	for w.Is("set", "statement") { // the event has the values of its variables
		prefix := w.Rest()
		w.SkipPast("for")
		erase(prefix[:len(prefix)-len(w.Rest())])
	}
	verb := w.Next()
	modifiers := w.Rest()
	w.Skip("or|replace|online|ignore|unique|fulltext|spatial")
	switch verb {
	case "create":
		if len(modifiers) > 2 && modifiers[0].Word == "or" {
			if drop = dropForReplace(*w); drop != "" {
				erase(modifiers[:2])
			}
		}
	case "alter": // without IGNORE, the statement fails here if the source has discarded rows
		erase(modifiers[:len(modifiers)-len(w.Rest())])
	case "drop", "rename", "truncate":
	default:
		return strings.TrimSpace(string(out)), ""
	}
	if w.Is("table|tables|index") || verb == "truncate" {
		erase(waitAndConditions(*w, verb))
	}
	for i, p := range slices.Backward(w.Rest()) {
		if p.Word == "persistent" && w.Is("table") && w.Rest()[i-1].Word == ")" {
			copy(out[p.From:], "STORED    ")
		}
		if p.Word == "nocopy" && i >= 2 && (w.Rest()[i-1].Word == "algorithm" || w.Rest()[i-2].Word == "algorithm") {
			out = slices.Replace(out, p.From, p.To(), []byte("INPLACE")...)
		}
	}
	return strings.TrimSpace(string(out)), drop
}

// openMariaDBComments turns the comments that only MariaDB executes into unconditional executable comments. The source has already
// disabled those that it skipped.
func openMariaDBComments(text string, mode mysql.SQLMode) string {
	out := []byte(text)
	s := syntax.New(text, mode)
	for t := s.Scan(); t.Kind != syntax.End; t = s.Scan() {
		if t.Kind != syntax.Comment && t.Kind != syntax.Mark {
			continue
		}
		rest, own := strings.CutPrefix(text[t.From:], "/*M!")
		if !own {
			rest = strings.TrimPrefix(rest, "/*!")
		}
		if digits := len(rest) - len(strings.TrimLeft(rest, "0123456789")); own || digits == 6 {
			mark := len(text) - t.From - len(rest) + digits
			copy(out[t.From:], "/*!"+strings.Repeat(" ", mark-len("/*!")))
		}
	}
	return string(out)
}

// dropForReplace returns the DROP statement for the object of CREATE OR REPLACE. It returns "" for the kinds of objects that Scree
// replaces itself.
func dropForReplace(w words) string {
	// name consumes a name and returns its text.
	name := func() string {
		start := w.Pos
		w.name()
		return w.Between(start, w.Pos)
	}
	if w.Is("definer") {
		w.Pos += max(w.Rest().Index("trigger|procedure|function|event|view"), 0)
	}
	switch kind := strings.ToUpper(w.Next()); kind {
	case "TABLE", "DATABASE", "SCHEMA", "TRIGGER":
		return "DROP " + kind + " IF EXISTS " + name()
	case "INDEX":
		index := name()
		w.SkipPast("on")
		return "DROP INDEX IF EXISTS " + index + " ON " + name()
	case "USER", "ROLE":
		var accounts []string
		for more := true; more; more = w.SkipPast(",") != "" {
			start := w.Pos
			if w.Next(); w.Peek(0).Kind == syntax.Variable {
				w.Next()
			}
			accounts = append(accounts, w.Between(start, w.Pos))
		}
		return "DROP " + kind + " IF EXISTS " + strings.Join(accounts, ", ")
	}
	return ""
}

// waitAndConditions returns the tokens of WAIT n and NOWAIT, and of IF EXISTS after ALTER TABLE and RENAME TABLE. w is at the word
// that says the kind of object.
func waitAndConditions(w words, verb string) (parts syntax.Tokens) {
	index := w.Is("index")
	w.Skip("table|tables|index")
	if len(w.Rest()) > 1 && w.Is("if") && (verb == "alter" || verb == "rename") {
		parts = append(parts, w.Rest()[:2]...)
	}
	w.Skip("if|not|exists")
	if index {
		w.SkipPast("on")
	}
	for {
		w.name()
		if w.Is("(") && index {
			w.SkipPast(")")
		}
		switch {
		case w.Is("nowait"):
			parts = append(parts, w.Peek(0))
		case w.Is("wait") && len(w.Rest()) > 1:
			parts = append(parts, w.Rest()[:2]...)
		}
		if verb != "drop" && verb != "rename" || w.SkipPast(",") == "" {
			return parts
		}
	}
}

// withoutConstraintConditions removes IF EXISTS from the clauses of ALTER TABLE that drop constraints, and reports whether it has.
func withoutConstraintConditions(text string, mode mysql.SQLMode) (_ string, found bool) {
	parts := syntax.Parts(text, mode)
	if !parts.Match(0, "alter table") {
		return text, false
	}
	for i, p := range slices.Backward(parts) {
		if i > 3 && p.Word == "exists" && parts[i-1].Word == "if" && (parts[i-2].Word == "constraint" || parts[i-3].Word == "foreign") {
			text, found = text[:parts[i-1].From]+text[p.To():], true
		}
	}
	return text, found
}

// partitionConversion recognizes ALTER TABLE ... CONVERT PARTITION and CONVERT TABLE. It returns the name of the clause, or "", and
// the table that the clause creates or consumes.
func partitionConversion(parts syntax.Tokens, db string) (clause string, table object) {
	w := newWords(parts, db)
	if w.Next() != "alter" || w.Next() != "table" {
		return "", object{}
	}
	switch w.name(); {
	case w.Accept("convert", "partition"):
		w.SkipPast("table")
		return "CONVERT PARTITION", w.name()
	case w.Accept("convert", "table"):
		return "CONVERT TABLE", w.name()
	}
	return "", object{}
}

// usesSystemVersioning reports whether a CREATE TABLE or ALTER TABLE has a clause of system-versioned tables.
func usesSystemVersioning(parts syntax.Tokens) bool {
	w := newWords(parts, "")
	defines := w.Accept("create|alter")
	w.Skip("or|replace")
	return defines && w.Is("table") && (parts.Has("with|without|add|drop system versioning") || parts.Has("for|by system_time"))
}
