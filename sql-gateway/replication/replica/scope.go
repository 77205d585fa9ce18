package replica

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// scope describes what a statement changes. It is derived from the statement's tokens, so that the filter also applies to
// statements that Scree cannot parse.
type scope struct {
	kind scopeKind
	// objects are the tables and databases that a statement of kind rowScope or schemaScope may change. The list is empty if they
	// are unknown.
	objects []object
}

type scopeKind uint8

const (
	schemaScope scopeKind = iota // also any statement that is not recognized
	rowScope
	serverScope  // accounts and other objects outside of databases
	sessionScope // caches, statistics and temporary tables, which are not replicated
)

// object is a table or, without a table name, a database or one of its stored programs. db is the name at the source.
type object struct{ db, table string }

// words is a cursor over the tokens of a statement that tolerates unknown syntax.
type words struct {
	syntax.Cursor
	db string // the default database
}

func newWords(parts syntax.Tokens, db string) *words { return &words{syntax.Cursor{Parts: parts}, db} }

// identifier consumes an identifier. It returns "" if the next token is none.
func (w *words) identifier() string {
	name, ok := w.Peek(0).Identifier()
	if ok {
		w.Next()
	}
	return name
}

// name consumes an optionally qualified name. It returns the zero object if there is none.
func (w *words) name() object {
	first := w.identifier()
	switch {
	case first == "":
		return object{}
	case !w.Accept("."):
		return object{w.db, first}
	}
	return object{first, w.identifier()}
}

// namesAfter consumes all tokens, and returns the first name and those that follow one of the given words.
func (w *words) namesAfter(list string) []object {
	names := []object{w.name()}
	for w.SkipPast(list) != "" {
		w.Skip("to|as|table")
		if !w.Is("column|index|key") {
			names = append(names, w.name())
		}
	}
	return names
}

// scopeOf returns the scope of a statement that ran with the default database db.
func scopeOf(parts syntax.Tokens, db string) scope {
	w := newWords(parts, db)
	var s scope
	switch verb := w.Next(); verb {
	case "flush", "analyze", "optimize", "repair", "check":
		s.kind = sessionScope
	case "grant", "revoke", "install", "uninstall":
		s.kind = serverScope
	case "set":
		if w.Is("password|default") {
			s.kind = serverScope
		}
	case "create", "alter", "drop", "rename":
		s = w.definition(verb)
	case "truncate":
		w.Skip("table")
		s.objects = []object{w.name()}
	case "insert", "replace":
		w.Skip("low_priority|delayed|high_priority|ignore|into")
		s = scope{rowScope, []object{w.name()}}
	case "load":
		w.SkipPast("into")
		w.Skip("table")
		s = scope{rowScope, []object{w.name()}}
	case "update", "delete":
		s = scope{rowScope, w.tableReferences()}
	case "select", "do", "call", "with": // a stored function can change any table
		s.kind = rowScope
	}
	if slices.ContainsFunc(s.objects, func(o object) bool { return o.db == "" }) {
		s.objects = nil
	}
	return s
}

// tableReferences returns the names in the table list of UPDATE or DELETE. It may return more names than the statement changes.
func (w *words) tableReferences() (names []object) {
	w.Skip("low_priority|quick|ignore")
	for starts := true; !w.AtEnd(); {
		switch {
		case w.Peek(0).Depth == 0 && w.Is("set|where|order|limit|returning"):
			return names
		case w.Accept(",|(|from|using|join|straight_join"):
			starts = true
		case starts:
			names, starts = append(names, w.name()), false
		default:
			w.Next()
		}
	}
	return names
}

// definition returns the scope of CREATE, ALTER, DROP or RENAME, after the verb.
func (w *words) definition(verb string) scope {
	for {
		w.Skip("or|replace|online|offline|ignore|unique|fulltext|spatial|vector|aggregate|undo|global")
		if !w.Is("algorithm|definer|sql") {
			break
		}
		w.Pos += 3 // ALGORITHM = x, DEFINER = x or SQL SECURITY x
		for w.Peek(0).Kind == syntax.Variable || w.Peek(0).Kind == syntax.String || w.Is("(|)|@") {
			w.Next() // the definer's host
		}
	}
	kind := w.Next()
	w.Skip("if|not|exists")
	switch kind {
	case "temporary", "instance":
		return scope{kind: sessionScope}
	case "user", "role", "server", "tablespace", "logfile", "reference":
		return scope{kind: serverScope}
	case "database", "schema":
		if verb == "alter" && w.Is("default|character|charset|collate|encryption|read|comment") {
			return scope{objects: []object{{db: w.db}}}
		}
		return scope{objects: []object{{db: w.identifier()}}}
	case "table", "tables", "view", "sequence":
		switch {
		case verb == "drop" || verb == "rename":
			return scope{objects: w.namesAfter(",|to")}
		case verb == "alter" && kind == "table":
			return scope{objects: w.namesAfter("rename|table")} // TABLE as in EXCHANGE PARTITION p WITH TABLE t
		}
		return scope{objects: []object{w.name()}}
	case "index":
		w.SkipPast("on")
		return scope{objects: []object{w.name()}}
	case "trigger", "procedure", "function", "event", "package":
		if kind == "package" {
			w.Skip("body|if|not|exists")
		}
		w.db = w.name().db
		if kind == "trigger" && w.SkipPast("on") != "" {
			return scope{objects: []object{w.name()}}
		}
		if kind == "event" && verb == "alter" && w.SkipPast("rename|do") == "rename" {
			return scope{} // it may move to another database
		}
		return scope{objects: []object{{db: w.db}}}
	}
	return scope{}
}

// excludes reports whether a statement is certain to change nothing that is replicated.
func (f *Filter) excludes(s scope) bool {
	switch s.kind {
	case sessionScope:
		return true
	case serverScope:
		return !f.HasAccounts()
	}
	return len(s.objects) > 0 && !slices.ContainsFunc(s.objects, f.includes)
}

// includes reports whether an object of the source is replicated.
func (f *Filter) includes(o object) bool {
	switch {
	case isSystem(o.db):
		return false
	case o.table == "":
		return f.HasDatabase(f.Database(o.db))
	}
	return f.HasTable(f.Database(o.db), o.table)
}
