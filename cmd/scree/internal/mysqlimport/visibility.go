package mysqlimport

import (
	"fmt"
	"slices"

	"github.com/scree-db/scree/internal/sqlquote"
)

// grants are the privileges of a session, including those of its active roles.
type grants []grant

func sessionGrants(s *session) (out grants) {
	for _, line := range s.list("SHOW GRANTS") {
		if g, ok := parseGrant(line); ok {
			out = append(out, g)
		}
	}
	return out
}

// allow reports whether one of the privileges is certain to apply to all of db. An empty db asks for a global privilege.
func (list grants) allow(db string, privileges ...string) bool {
	return slices.ContainsFunc(privileges, func(privilege string) bool {
		var global, revoked bool
		// Of an account's grants that match a database, the server applies only one. So all of them must have the privilege.
		inAll := map[account]bool{}
		for _, g := range list {
			has := slices.Contains(g.privileges, privilege) || slices.Contains(g.privileges, "ALL PRIVILEGES")
			switch {
			case g.revoke:
				revoked = revoked || has && g.db == db
			case g.on == "*.*":
				global = global || has
			case db != "" && g.coversDatabase(db):
				if g.db == db && has { // a name takes precedence over patterns
					return true
				}
				before, seen := inAll[g.to]
				inAll[g.to] = has && (before || !seen)
			}
		}
		for _, has := range inAll {
			if has {
				return true
			}
		}
		return global && !revoked
	})
}

// hiddenObjects describes what the source may have without showing it to this user: information_schema omits such objects silently.
// It fails if tables or columns may be hidden.
func (m *migration) hiddenObjects() (hidden []string) {
	list := sessionGrants(m.from)
	if len(m.Source.Databases) == 0 && !list.allow("", "SELECT", "SHOW DATABASES") {
		hidden = append(hidden, "other databases, if any: the source's user needs SHOW DATABASES to see them")
	}
	// MariaDB and MySQL 5 show all routines to those who can read this table. MySQL 8 does not have it.
	allRoutines := !m.from.refuses("SELECT 1 FROM mysql.proc LIMIT 0") || list.allow("", "SELECT", "SHOW_ROUTINE")
	for _, db := range m.databases {
		// The server reports that a table does not exist only to a user who could read it.
		probe := "SELECT 1 FROM " + sqlquote.Identifier(db) + ".`scree import probe`"
		if m.try(func() { m.from.refuses(probe, codeNoSuchTable) }) != nil {
			m.failf("source: database %s: the user needs SELECT on the whole database to see all tables and columns", db)
		}
		for _, kind := range []struct {
			name, needs string
			visible     bool
		}{
			{"triggers", "TRIGGER", list.allow(db, "TRIGGER")},
			{"events", "EVENT", list.allow(db, "EVENT")},
			{
				"routines", "SHOW_ROUTINE (MariaDB: SELECT on mysql.proc)",
				allRoutines || list.allow(db, "EXECUTE", "ALTER ROUTINE", "CREATE ROUTINE", "SHOW CREATE ROUTINE"),
			},
		} {
			if !kind.visible {
				hidden = append(hidden, fmt.Sprintf("%s of %s, if any: the source's user needs %s to see them", kind.name, db, kind.needs))
			}
		}
	}
	return hidden
}
