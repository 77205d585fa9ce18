package replica

import (
	"context"
	"fmt"
	"strings"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Whether a foreign key exists at the source depends on the table's storage engine. The log does not have the
// default_storage_engine of a session, so the source is asked for the table's.

// childTable returns the table of a CREATE TABLE or ALTER TABLE that defines foreign keys. s is the statement's scope.
func childTable(parts syntax.Tokens, s scope) object {
	if parts.Word(1) != "table" || len(s.objects) == 0 || !parts.Has("references") {
		return object{}
	}
	return s.objects[0]
}

// resolveEngine sets Statement.CurrentEngine.
func (s *logStream) resolveEngine(ctx context.Context, t *Transaction) error {
	st := t.Statement
	if st == nil || st.child.table == "" || st.Source.Scree {
		return nil
	}
	c := connect(ctx, s.ch)
	defer c.Close()
	st.CurrentEngine = strings.ToLower(c.value(fmt.Sprintf("(SELECT COALESCE(MAX(engine), '') FROM information_schema.tables "+
		"WHERE table_schema = _utf8mb4 X'%x' AND table_name = _utf8mb4 X'%x')", st.child.db, st.child.table)))
	if c.err == nil && st.CurrentEngine == "" {
		s.log.Warn("the source does not show the storage engine of a table with foreign keys; assuming that it is the default",
			"db", st.child.db, "table", st.child.table)
	}
	return c.err
}
