package replica

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// A write that is logged as a statement is skipped if the filter excludes its tables. It can still change replicated tables through
// a view, a trigger or a stored function, and the log does not show that. So the source is asked whether it has any of those.

// indirection is a table or function of the source, in lower case, through which a statement may write.
type indirection struct {
	object
	isCall bool
}

func newIndirection(db, name string, isCall bool) indirection {
	return indirection{object{strings.ToLower(db), strings.ToLower(name)}, isCall}
}

// noteExcluded records the tables that an excluded statement writes and the functions that it calls. db is its default database.
func (a *assembler) noteExcluded(s scope, parts syntax.Tokens, db, text string) error {
	var used []indirection
	switch {
	case s.kind == rowScope:
		for _, o := range s.objects {
			if !isSystem(o.db) {
				used = append(used, newIndirection(o.db, o.table, false))
			}
		}
	case len(parts) > 4 && parts[0].Word == "create" && parts[:5].Has("table") && parts.Has("select"):
		parts = parts[parts.Index("select"):]
	default:
		return nil
	}
	for w := newWords(parts, db); !w.AtEnd(); {
		before := w.Pos
		name := w.name()
		if w.Pos == before {
			w.Next()
		}
		switch qualified := w.Pos-before > 1; {
		case name.table == "" || !w.Is("(") || isSystem(name.db) || s.kind == rowScope && slices.Contains(s.objects, name):
		case qualified:
			return errIndirectWrite("function", name, text)
		default:
			used = append(used, newIndirection(name.db, name.table, true))
		}
	}
	for _, in := range used {
		if a.open.excluded == nil {
			a.open.excluded = make(map[indirection]string)
		}
		a.open.excluded[in] = text
	}
	return nil
}

func errIndirectWrite(kind string, o object, text string) error {
	return errStatementFormat(fmt.Sprintf("%s (skip it unless the %s %s.%s changes a replicated table)", text, kind, o.db, o.table))
}

// checkExcludedWrites refuses a transaction with an excluded statement that may have changed replicated tables.
func (s *logStream) checkExcludedWrites(ctx context.Context, t *Transaction) (err error) {
	if t.defines {
		s.indirections = nil
	}
	if len(t.excluded) == 0 || t.Refused != nil {
		return nil
	}
	if s.indirections == nil {
		if s.indirections, err = indirectionsOf(ctx, s.ch); err != nil {
			return err
		}
	}
	for in, text := range t.excluded {
		if kind := s.indirections[in]; kind != "" {
			t.Refused, t.Changes, t.Statement = errIndirectWrite(kind, in.object, text), nil, nil
		} else if !in.isCall && !s.skipped[in.object] { // the source does not show what has been dropped, or what the user may not see
			s.skipped[in.object] = true
			s.log.Warn("skipping writes in statement format to an excluded table; their triggers or functions may change replicated "+
				"tables: set binlog_format = ROW at the source", "db", in.db, "table", in.table)
		}
	}
	return nil
}

const indirectionsQuery = "SELECT 'view' AS kind, table_schema AS db, table_name AS name FROM information_schema.tables " +
	"WHERE table_type = 'VIEW' " +
	"UNION ALL SELECT 'trigger of', event_object_schema, event_object_table FROM information_schema.triggers " +
	"UNION ALL SELECT 'function', routine_schema, routine_name FROM information_schema.routines WHERE routine_type = 'FUNCTION'"

// indirectionsOf returns the kinds of all those that the channel's user can see at the source.
func indirectionsOf(ctx context.Context, ch *Channel) (map[indirection]string, error) {
	c := connect(ctx, ch)
	defer c.Close()
	kinds := make(map[indirection]string)
	for _, row := range c.query(indirectionsQuery) {
		kinds[newIndirection(row["db"], row["name"], row["kind"] == "function")] = row["kind"]
	}
	if c.err != nil {
		return nil, c.err
	}
	return kinds, nil
}
