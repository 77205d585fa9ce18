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
// each name exists on both sides or on neither. That proves nothing if tables exchange their names, which gets a warning.

// acceptsTemporaryTable reports whether a statement can name a temporary table without the word TEMPORARY. DROP TABLE is not among
// them, because sources log separate statements for the two kinds of tables.
func acceptsTemporaryTable(parts []syntax.Part) bool {
	w := &words{rest: parts}
	switch verb := w.next(); verb {
	case "truncate", "alter", "rename":
		return true
	case "create", "drop":
		w.skip("or", "replace", "online", "offline", "unique", "fulltext", "spatial", "vector")
		if kind := w.next(); kind != "table" || verb == "drop" {
			return kind == "index"
		}
		w.skip("if", "not", "exists")
		w.name()
		w.skip("(")
		return w.at("like")
	}
	return false
}

// rename is one pair of a RENAME TABLE.
type rename struct{ from, to schema.TableName }

// renamedTables returns the pairs of a RENAME TABLE, or nil for another statement. s is its scope.
func renamedTables(parts []syntax.Part, s scope) (pairs []rename) {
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
	// Origin is the name that the table had before all unverified renames. It is zero if Name was vacated.
	Origin schema.TableName `json:"origin,omitzero"`
}

// renameLog has the names in the renames that the drift check has not verified yet.
type renameLog []renamedName

func (l renameLog) index(name schema.TableName) int {
	return slices.IndexFunc(l, func(r renamedName) bool { return r.Name == name })
}

func (l renameLog) origin(name schema.TableName) schema.TableName {
	if i := l.index(name); i >= 0 {
		return l[i].Origin
	}
	return schema.TableName{}
}

// with returns the log after a rename. exists reports whether a name had a table before the statement.
func (l renameLog) with(r rename, exists func(schema.TableName) bool) renameLog {
	origin := l.origin(r.from)
	if origin.Name == "" && exists(r.from) {
		origin = r.from
	}
	l = slices.DeleteFunc(l, func(n renamedName) bool { return n.Name == r.from || n.Name == r.to })
	return append(l, renamedName{Name: r.from}, renamedName{r.to, origin})
}

// cycle returns the sorted names of the tables that have exchanged their names, if name is one of them.
func (l renameLog) cycle(name schema.TableName) (names []string) {
	for at := l.origin(name); at.Name != "" && len(names) < len(l); at = l.origin(at) {
		if names = append(names, at.DB+"."+at.Name); at == name && len(names) > 1 {
			slices.Sort(names)
			return names
		} else if at == name {
			break
		}
	}
	return nil
}

// noteRenames records the renames of a statement before it is applied. It warns of those that the drift check cannot verify.
func (d *driftCheck) noteRenames(pairs []rename) (warnings []string) {
	for _, r := range pairs {
		d.record.Renamed = d.record.Renamed.with(r, func(name schema.TableName) bool { return d.local(name) != nil })
	}
	for _, r := range pairs {
		if names := d.record.Renamed.cycle(r.to); names != nil {
			warnings = append(warnings, fmt.Sprintf("RENAME TABLE has exchanged the tables %s. The source logs the same for "+
				"temporary tables of these names, and has then not changed the base tables; compare with scree import --verify",
				abridge(names, ", ")))
		}
	}
	slices.Sort(warnings)
	return slices.Compact(warnings)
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
	return d.record.Renamed.index(name) >= 0 && d.r.ch.Filter.includes(object{name.DB, name.Name})
}
