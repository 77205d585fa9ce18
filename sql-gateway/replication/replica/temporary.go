package replica

import (
	"fmt"
	"slices"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// A temporary table hides the base table of the same name from its session. In row format, sources do not log statements about it;
// in other formats they set LOG_EVENT_THREAD_SPECIFIC_F. The exception is MariaDB's RENAME TABLE, whose event is the same for both
// kinds of tables in every format. The channel applies it to the tables that exist here, and the drift check then verifies that
// each name exists on both sides or on neither. That proves nothing if tables exchange their names, so their rows are compared.

// acceptsTemporaryTable reports whether a statement can name a temporary table without the word TEMPORARY. DROP TABLE is not among
// them, because sources log separate statements for the two kinds of tables.
func acceptsTemporaryTable(parts syntax.Tokens) bool {
	w := newWords(parts, "")
	switch verb := w.Next(); verb {
	case "truncate", "alter", "rename":
		return true
	case "create", "drop":
		w.Skip("or|replace|online|offline|unique|fulltext|spatial|vector")
		if kind := w.Next(); kind != "table" || verb == "drop" {
			return kind == "index"
		}
		w.Skip("if|not|exists")
		w.name()
		w.Skip("(")
		return w.Is("like")
	}
	return false
}

// rename is one pair of a RENAME TABLE.
type rename struct{ from, to schema.TableName }

// renamedTables returns the pairs of a RENAME TABLE, or nil for another statement. s is its scope.
func renamedTables(parts syntax.Tokens, s scope) (pairs []rename) {
	if len(parts) == 0 || parts[0].Word != "rename" {
		return nil
	}
	for i := 1; i < len(s.objects); i += 2 {
		from, to := s.objects[i-1], s.objects[i]
		pairs = append(pairs, rename{schema.TableName{DB: from.db, Name: from.table}, schema.TableName{DB: to.db, Name: to.table}})
	}
	return pairs
}

// renamedName is a table name in an unverified RENAME TABLE.
type renamedName struct {
	Name schema.TableName `json:"name"`
}

// noteRenames records the names in a statement's renames before it is applied. If one is reused, the rows must be compared too.
func (d *driftCheck) noteRenames(st *Statement) {
	for _, r := range st.renames {
		st.Unverified = st.Unverified || d.isRenamed(r.to)
		for _, name := range []renamedName{{r.from}, {r.to}} {
			if !slices.Contains(d.record.Renamed, name) {
				d.record.Renamed = append(d.record.Renamed, name)
			}
		}
	}
}

// renameDifference describes a renamed table that only one side has. It returns "" if both or neither have it.
func (d *driftCheck) renameDifference(name schema.TableName, atSource, here bool) string {
	if atSource == here || !d.isRenamed(name) {
		return ""
	}
	side := "the source"
	if here {
		side = "the cluster"
	}
	return fmt.Sprintf("table %s.%s: only %s has it after RENAME TABLE, which may have renamed a temporary table at the source",
		d.r.ch.Filter.Database(name.DB), name.Name, side)
}

// isRenamed reports whether a replicated name is part of an unverified rename.
func (d *driftCheck) isRenamed(name schema.TableName) bool {
	return slices.Contains(d.record.Renamed, renamedName{name}) && d.r.ch.Filter.includes(object{name.DB, name.Name})
}
