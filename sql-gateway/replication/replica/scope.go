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

// words is a cursor over the tokens of a statement.
type words struct {
	rest []syntax.Part
	db   string // the default database
}

// at reports whether the next token is one of the given words or operators.
func (w *words) at(list ...string) bool {
	return len(w.rest) > 0 && slices.Contains(list, w.rest[0].Word)
}

// next consumes a token and returns its word.
func (w *words) next() string {
	if len(w.rest) == 0 {
		return ""
	}
	word := w.rest[0].Word
	w.rest = w.rest[1:]
	return word
}

// skip consumes tokens as long as they are in list.
func (w *words) skip(list ...string) {
	for w.at(list...) {
		w.next()
	}
}

// seek consumes tokens up to and including the first one in list that is outside of parentheses. It returns that word, or "".
func (w *words) seek(list ...string) string {
	for len(w.rest) > 0 {
		found := w.rest[0].Depth == 0 && w.at(list...)
		if word := w.next(); found {
			return word
		}
	}
	return ""
}

// identifier consumes an identifier. It returns "" if the next token is none.
func (w *words) identifier() string {
	if len(w.rest) == 0 {
		return ""
	}
	name, ok := w.rest[0].Identifier()
	if ok {
		w.next()
	}
	return name
}

// name consumes an optionally qualified name. It returns the zero object if there is none.
func (w *words) name() object {
	first := w.identifier()
	switch {
	case first == "":
		return object{}
	case !w.at("."):
		return object{w.db, first}
	}
	w.next()
	return object{first, w.identifier()}
}

// namesAfter consumes all tokens, and returns the first name and those that follow one of the given words.
func (w *words) namesAfter(list ...string) []object {
	names := []object{w.name()}
	for w.seek(list...) != "" {
		w.skip("to", "as", "table")
		if !w.at("column", "index", "key") {
			names = append(names, w.name())
		}
	}
	return names
}

// scopeOf returns the scope of a statement that ran with the default database db.
func scopeOf(parts []syntax.Part, db string) scope {
	w := &words{parts, db}
	var s scope
	switch verb := w.next(); verb {
	case "flush", "analyze", "optimize", "repair", "check":
		s.kind = sessionScope
	case "grant", "revoke", "install", "uninstall":
		s.kind = serverScope
	case "set":
		if w.at("password", "default") {
			s.kind = serverScope
		}
	case "create", "alter", "drop", "rename":
		s = w.definition(verb)
	case "truncate":
		w.skip("table")
		s.objects = []object{w.name()}
	case "insert", "replace":
		w.skip("low_priority", "delayed", "high_priority", "ignore", "into")
		s = scope{rowScope, []object{w.name()}}
	case "load":
		w.seek("into")
		w.skip("table")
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
	w.skip("low_priority", "quick", "ignore")
	for starts := true; len(w.rest) > 0; {
		switch {
		case w.rest[0].Depth == 0 && w.at("set", "where", "order", "limit", "returning"):
			return names
		case w.at(",", "(", "from", "using", "join", "straight_join"):
			w.next()
			starts = true
		case starts:
			names, starts = append(names, w.name()), false
		default:
			w.next()
		}
	}
	return names
}

// definition returns the scope of CREATE, ALTER, DROP or RENAME, after the verb.
func (w *words) definition(verb string) scope {
	for {
		w.skip("or", "replace", "online", "offline", "ignore", "unique", "fulltext", "spatial", "vector", "aggregate", "undo", "global")
		if !w.at("algorithm", "definer", "sql") {
			break
		}
		w.rest = w.rest[min(3, len(w.rest)):] // ALGORITHM = x, DEFINER = x or SQL SECURITY x
		for len(w.rest) > 0 && (w.rest[0].Kind == syntax.Variable || w.rest[0].Kind == syntax.String || w.at("(", ")", "@")) {
			w.next() // the definer's host
		}
	}
	kind := w.next()
	w.skip("if", "not", "exists")
	switch kind {
	case "temporary", "instance":
		return scope{kind: sessionScope}
	case "user", "role", "server", "tablespace", "logfile", "reference":
		return scope{kind: serverScope}
	case "database", "schema":
		if verb == "alter" && w.at("default", "character", "charset", "collate", "encryption", "read", "comment") {
			return scope{objects: []object{{db: w.db}}}
		}
		return scope{objects: []object{{db: w.identifier()}}}
	case "table", "tables", "view", "sequence":
		switch {
		case verb == "drop" || verb == "rename":
			return scope{objects: w.namesAfter(",", "to")}
		case verb == "alter" && kind == "table":
			return scope{objects: w.namesAfter("rename", "table")} // TABLE as in EXCHANGE PARTITION p WITH TABLE t
		}
		return scope{objects: []object{w.name()}}
	case "index":
		w.seek("on")
		return scope{objects: []object{w.name()}}
	case "trigger", "procedure", "function", "event", "package":
		if kind == "package" {
			w.skip("body", "if", "not", "exists")
		}
		w.db = w.name().db
		if kind == "trigger" && w.seek("on") != "" {
			return scope{objects: []object{w.name()}}
		}
		if kind == "event" && verb == "alter" && w.seek("rename", "do") == "rename" {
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
