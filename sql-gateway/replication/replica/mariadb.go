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
	w := &words{rest: syntax.Parts(text, mode)}
	out := []byte(text)
	erase := func(parts []syntax.Part) {
		for _, p := range parts {
			copy(out[p.From:], strings.Repeat(" ", len(p.Text)))
		}
	}
	for len(w.rest) > 1 && w.at("set") && w.rest[1].Word == "statement" { // the event has the values of its variables
		prefix := w.rest
		w.seek("for")
		erase(prefix[:len(prefix)-len(w.rest)])
	}
	verb := w.next()
	modifiers := w.rest
	w.skip("or", "replace", "online", "ignore", "unique", "fulltext", "spatial")
	switch verb {
	case "create":
		if len(modifiers) > 2 && modifiers[0].Word == "or" {
			if drop = dropForReplace(*w, text); drop != "" {
				erase(modifiers[:2])
			}
		}
	case "alter": // without IGNORE, the statement fails here if the source has discarded rows
		erase(modifiers[:len(modifiers)-len(w.rest)])
	case "drop", "rename", "truncate":
	default:
		return strings.TrimSpace(string(out)), ""
	}
	if w.at("table", "tables", "index") || verb == "truncate" {
		erase(waitAndConditions(*w, verb))
	}
	for i, p := range slices.Backward(w.rest) {
		if p.Word == "persistent" && w.at("table") && w.rest[i-1].Word == ")" {
			copy(out[p.From:], "STORED    ")
		}
		if p.Word == "nocopy" && i >= 2 && (w.rest[i-1].Word == "algorithm" || w.rest[i-2].Word == "algorithm") {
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
func dropForReplace(w words, text string) string {
	// source returns the text of the tokens that read consumes.
	source := func(read func()) string {
		from := w.rest
		if read(); len(from) == len(w.rest) {
			return ""
		}
		return text[from[0].From:from[len(from)-len(w.rest)-1].To()]
	}
	name := func() { w.name() }
	if w.at("definer") {
		w.rest = w.rest[max(slices.IndexFunc(w.rest, func(p syntax.Part) bool {
			return slices.Contains([]string{"trigger", "procedure", "function", "event", "view"}, p.Word)
		}), 0):]
	}
	switch kind := strings.ToUpper(w.next()); kind {
	case "TABLE", "DATABASE", "SCHEMA", "TRIGGER":
		return "DROP " + kind + " IF EXISTS " + source(name)
	case "INDEX":
		index := source(name)
		w.seek("on")
		return "DROP INDEX IF EXISTS " + index + " ON " + source(name)
	case "USER", "ROLE":
		var accounts []string
		for more := true; more; more = w.seek(",") != "" {
			accounts = append(accounts, source(func() {
				if w.next(); len(w.rest) > 0 && w.rest[0].Kind == syntax.Variable {
					w.next()
				}
			}))
		}
		return "DROP " + kind + " IF EXISTS " + strings.Join(accounts, ", ")
	}
	return ""
}

// waitAndConditions returns the tokens of WAIT n and NOWAIT, and of IF EXISTS after ALTER TABLE and RENAME TABLE. w is at the word
// that says the kind of object.
func waitAndConditions(w words, verb string) (parts []syntax.Part) {
	index := w.at("index")
	w.skip("table", "tables", "index")
	if len(w.rest) > 1 && w.at("if") && (verb == "alter" || verb == "rename") {
		parts = append(parts, w.rest[:2]...)
	}
	w.skip("if", "not", "exists")
	if index {
		w.seek("on")
	}
	for {
		w.name()
		if w.at("(") && index {
			w.seek(")")
		}
		switch {
		case w.at("nowait"):
			parts = append(parts, w.rest[0])
		case w.at("wait") && len(w.rest) > 1:
			parts = append(parts, w.rest[:2]...)
		}
		if verb != "drop" && verb != "rename" || w.seek(",") == "" {
			return parts
		}
	}
}

// withoutConstraintConditions removes IF EXISTS from the clauses of ALTER TABLE that drop constraints, and reports whether it has.
func withoutConstraintConditions(text string, mode mysql.SQLMode) (_ string, found bool) {
	parts := syntax.Parts(text, mode)
	if len(parts) < 2 || parts[0].Word != "alter" || parts[1].Word != "table" {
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
func partitionConversion(parts []syntax.Part, db string) (clause string, table object) {
	w := &words{rest: parts, db: db}
	if w.next() != "alter" || w.next() != "table" {
		return "", object{}
	}
	if w.name(); w.next() != "convert" {
		return "", object{}
	}
	switch w.next() {
	case "partition":
		w.seek("table")
		return "CONVERT PARTITION", w.name()
	case "table":
		return "CONVERT TABLE", w.name()
	}
	return "", object{}
}

// usesSystemVersioning reports whether a CREATE TABLE or ALTER TABLE has a clause of system-versioned tables.
func usesSystemVersioning(parts []syntax.Part) bool {
	w := &words{rest: parts}
	verb := w.next()
	if w.skip("or", "replace"); verb != "create" && verb != "alter" || w.next() != "table" {
		return false
	}
	for len(w.rest) > 1 {
		switch first := w.next(); first + " " + w.rest[0].Word {
		case "with system", "without system", "add system", "drop system":
			if len(w.rest) > 1 && w.rest[1].Word == "versioning" {
				return true
			}
		case "for system_time", "by system_time":
			return true
		}
	}
	return false
}
