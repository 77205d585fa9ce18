package privilege

import (
	"slices"
	"strings"
	"sync/atomic"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Use is a name that a statement has resolved to a table or a column, with the action on it and the acting account.
type Use struct {
	// DB and Table are empty if the use only enters View, whose definer must exist, or if it is of Files.
	DB, Table string
	// Files is set for a table function that reads files. It needs FILE or FILE_READ.
	Files bool
	// Column is empty for a use of the table itself.
	Column string
	Need   account.Privileges
	Rule   Rule
	// View is the view whose query has the name. It is nil for a name in the statement itself.
	View *View
	// Writes is set if the statement may change the table.
	Writes bool
	// Tentative is set with Writes for the tables of a multi-table UPDATE, which knows its targets only after its lookups. Each
	// target then gets a second Use without it.
	Tentative bool
	// Private is set for a table that only this session sees, such as a temporary table. It needs no privileges.
	Private bool
}

// Names reports whether u is a use of the given table.
func (u *Use) Names(db, table string) bool {
	return strings.EqualFold(u.Table, table) && strings.EqualFold(u.DB, db)
}

// Rule says which grants satisfy a Use.
type Rule uint8

// The values of Rule.
const (
	// Named requires all of Need on the column. For a table, each of them may be granted on any of its columns.
	Named Rule = iota
	// Wildcard is Named for a column that the statement does not spell out. The error names only the table.
	Wildcard
	// WholeTable requires all of Need, and does not count column-level privileges.
	WholeTable
	// Locking is Named, and also requires UPDATE, DELETE or LOCK TABLES.
	Locking
	// SelectOrUpdate requires either privilege on any column.
	SelectOrUpdate
	// Describe requires any privilege on the table or a column. Among database-level and global ones, only SELECT counts.
	Describe
	// ShowCreate requires any privilege on the whole table.
	ShowCreate
)

// View is a view whose query is being resolved. It is immutable.
type View struct {
	// Guard is the reference to the view. Its Use.View is the enclosing view.
	*Guard
	// Definer is the account that acts in the query: that of the innermost view with SQL SECURITY DEFINER. If it is empty, the
	// statement's account acts.
	Definer string
}

// EnterView returns the View for a reference to a view.
func EnterView(g *Guard) *View {
	v := &View{Guard: g}
	if def := g.Table.View; def.SecurityType() == "DEFINER" {
		v.Definer = def.Definer
	} else if g.Use.View != nil {
		v.Definer = g.Use.View.Definer
	}
	return v
}

// Guard is a resolved table or view. It yields the uses of its columns.
type Guard struct {
	Table *schema.Table
	// Use is the use by which the name was authorized.
	Use Use
	// Base is set if rows are written through Table, which is then a view. It guards the view or table below. Callers then name the
	// columns of the base table, and Columns maps those names, in lower case, to the ones that this view has for them.
	Base    *Guard
	Columns map[string]string
}

// Innermost returns the guard of the table at the end of the chain.
func (g *Guard) Innermost() *Guard {
	for g.Base != nil {
		g = g.Base
	}
	return g
}

// List is the uses of a statement, which its cached plan keeps. After the last Add it is safe for concurrent use.
type List struct {
	tables, columns []Use
	// passed is the last set of privileges that allowed all uses. Its version also covers the privileges of definers.
	passed atomic.Pointer[account.Access]
}

// Add records a use.
func (l *List) Add(u Use) {
	if u.Column == "" {
		l.tables = append(l.tables, u)
	} else {
		l.columns = append(l.columns, u)
	}
}

// Tables returns the uses that are not of columns. The caller may append to the result.
func (l *List) Tables() []Use { return slices.Clip(l.tables) }
