package backup

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// What is restored under another name is a copy. Changes of a copy must not reach the live tables, nor the reverse. Its foreign
// keys and programs are therefore redirected to the other copies of the same statement, and left out where that is not possible.

// copyName returns the name of a table's copy. ok is false if the table is not restored, or keeps its name.
func (r *tablesRestore) copyName(n schema.TableName) (as schema.TableName, ok bool) {
	as, ok = r.names[lower(n)]
	return as, ok && lower(as) != lower(n)
}

// copiedDatabases maps the lower-case names of the databases that are copied whole to their new names.
func (r *tablesRestore) copiedDatabases() map[string]string {
	copies := make(map[string]string)
	for _, n := range r.Names {
		if n.From.Name == "" && !strings.EqualFold(n.From.DB, n.To.DB) {
			copies[strings.ToLower(n.From.DB)] = n.To.DB
		}
	}
	return copies
}

// detached returns the definition with which a table of the backup is restored.
func (r *tablesRestore) detached(old *schema.Table) *schema.Table {
	as, isCopy := r.copyName(old.TableName())
	if !isCopy {
		return old
	}
	t := old.Clone()
	_, withDatabase := r.copiedDatabases()[strings.ToLower(old.DB)]
	warnings := t.Detach(as.Name, r.copyName, func(tr *schema.Trigger) (body string, ok bool) {
		if !withDatabase || r.reachesLive(old.DB, scanBody(tr.Body, tr.SQLMode), make(map[any]bool)) {
			return "", false
		}
		return r.redirect(tr.Body, tr.SQLMode)
	})
	for _, w := range warnings {
		r.Warn(w)
	}
	return t
}

// detachedRoutine returns the definition with which a routine or event is restored into db, or nil if it is left out.
func (r *tablesRestore) detachedRoutine(old *schema.Routine, db string) *schema.Routine {
	if strings.EqualFold(old.DB, db) || old.Module != "" {
		return old
	}
	warn := func(format string) {
		kind := old.Kind[:1] + strings.ToLower(old.Kind[1:])
		r.Warn(schema.Warning{Code: mysql.ErrUnknown, Message: fmt.Sprintf("%s '%s.%s' "+format, kind, db, old.Name)})
	}
	p, ok := *old, false
	if p.Body, ok = r.redirect(old.Body, old.SQLMode); !ok {
		warn("is left out of the copy: it prepares statements that may name the original database")
		return nil
	}
	if p.Schedule != nil && p.Schedule.Status == "ENABLED" { // it would change the copy
		p.Schedule = new(*p.Schedule)
		p.Schedule.Status = "DISABLED"
		warn("is disabled in the restored copy: ALTER EVENT ... ENABLE starts it")
	}
	return &p
}

// body is the text of a stored program as tokens.
type body struct{ syntax.Tokens }

func scanBody(text, sqlMode string) body {
	_, mode, _ := sysvar.ParseSQLMode(sqlMode) // a stored mode is valid
	return body{syntax.Parts(text, mode)}
}

// name returns the identifier at i in lower case, or "".
func (b body) name(i int) string {
	name, _ := b.At(i).Identifier()
	return strings.ToLower(name)
}

// qualifies reports whether token i is the first part of a qualified name.
func (b body) qualifies(i int) bool { return b.Word(i+1) == "." && b.Word(i-1) != "." }

// hasBare reports whether a name occurs other than as a qualifier. If so, it may also be that of a table or an alias.
func (b body) hasBare(name string) bool {
	for i := range b.Tokens {
		if b.name(i) == name && !b.qualifies(i) {
			return true
		}
	}
	return false
}

// redirect replaces the copied databases in the text of a program by their copies. ok is false if it prepares statements,
// which can get those names from anywhere.
func (r *tablesRestore) redirect(text, sqlMode string) (_ string, ok bool) {
	b, copies := scanBody(text, sqlMode), r.copiedDatabases()
	for i, t := range slices.Backward(b.Tokens) {
		if b.Word(i) == "prepare" && b.Word(i+2) == "from" || b.Word(i) == "execute" && b.Word(i+1) == "immediate" {
			return "", false
		}
		db := b.name(i)
		if as, copied := copies[db]; copied && b.qualifies(i) && (r.hasObject(db, b.name(i+2)) || !b.hasBare(db)) {
			text = text[:t.From] + sqlquote.Identifier(as) + text[t.To():]
		}
	}
	return text, true
}

// hasObject reports whether a database of the backup has a table, view or routine of that name.
func (r *tablesRestore) hasObject(db, name string) bool {
	_, err := r.backup.Table(db, name)
	return err == nil || len(r.routinesNamed(db, name)) > 0
}

// isRestored reports whether the statement restores a database, or tables of it.
func (r *tablesRestore) isRestored(db string) bool {
	return slices.ContainsFunc(r.Names, func(n Renamed) bool { return strings.EqualFold(n.From.DB, db) })
}

func (r *tablesRestore) routinesNamed(db, name string) []*schema.Routine {
	other := func(p *schema.Routine) bool { return !strings.EqualFold(p.Name, name) }
	return slices.DeleteFunc(slices.Clone(r.backup.Routines(db)), other)
}

// reachesLive reports whether a program of db, or a routine or view that it may use, names a database that is not copied.
func (r *tablesRestore) reachesLive(db string, b body, seen map[any]bool) bool {
	copies := r.copiedDatabases()
	for i := range b.Tokens {
		name, in := b.name(i), db
		if _, copied := copies[name]; b.qualifies(i) && !copied {
			if _, err := r.Catalog.Current().RealDatabase(name); err == nil || r.isRestored(name) {
				return true
			}
		}
		if b.Word(i-1) == "." {
			in = b.name(i - 2)
		}
		if v, err := r.backup.Table(in, name); err == nil && v.View != nil && !seen[v] {
			if seen[v] = true; r.reachesLive(in, scanBody(v.View.Select, ""), seen) {
				return true
			}
		}
		for _, p := range r.routinesNamed(in, name) {
			if !seen[p] {
				if seen[p] = true; r.reachesLive(in, scanBody(p.Body, p.SQLMode), seen) {
					return true
				}
			}
		}
	}
	return false
}
