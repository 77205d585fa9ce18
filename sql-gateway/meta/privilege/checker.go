// Package privilege determines the privileges that each statement requires, and rejects statements whose user lacks them.
//
// Checker implements the rules. rules.go covers most statements, users.go covers accounts and variables, and programs.go covers
// stored programs. tableuse.go finds the tables and columns that a statement uses and the privileges needed on each.
package privilege

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Client is the session whose statements are checked.
type Client interface {
	// Account returns the account that the client has logged in to.
	Account() account.Name
	// Host returns the client's address.
	Host() string
	// Accounts returns all accounts of the cluster. Views are checked with the privileges of their definers.
	Accounts() *account.Set
	// HasTemporary reports whether the session has a temporary table with this name.
	HasTemporary(db, name string) bool
	// ViewQuery parses a view's query. It returns nil if the query does not parse.
	ViewQuery(text string) ast.StmtNode
}

// Checker checks statements against the privileges of an account.
type Checker struct {
	client    Client
	access    *account.Access
	schema    *schema.Snapshot
	db        string // the current database, in lower case
	viewDepth int    // nesting depth of the view being checked; 0 for the statement itself
}

// NewChecker returns a checker. db is the session's current database, or "" if there is none.
func NewChecker(client Client, access *account.Access, schema *schema.Snapshot, db string) *Checker {
	return &Checker{client: client, access: access, schema: schema, db: strings.ToLower(db)}
}

// MySQL's access errors.

func (c *Checker) tableDenied(command, table string) error {
	return mysql.NewErr(mysql.ErrTableaccessDenied, command, c.access.Account.User, c.client.Host(), table)
}

func (c *Checker) columnDenied(p account.Privileges, column, table string) error {
	return mysql.NewErr(mysql.ErrColumnaccessDenied, commandOf(p), c.access.Account.User, c.client.Host(), column, table)
}

func (c *Checker) dbDenied(db string) error {
	return mysql.NewErr(mysql.ErrDBaccessDenied, c.access.Account.User, c.access.Account.Host, db)
}

func (c *Checker) denied() error {
	return mysql.NewErr(mysql.ErrAccessDenied, c.access.Account.User, c.access.Account.Host, "YES")
}

// Lacks returns the error for a user who has none of the privileges named in the text.
func Lacks(privileges string) error { return mysql.NewErr(mysql.ErrSpecificAccessDenied, privileges) }

// commandOf formats missing privileges for an error message.
func commandOf(p account.Privileges) string {
	return strings.Replace(strings.Join(p.Names(), ", "), "GRANT OPTION", "GRANT", 1)
}

// requireGlobal returns an error unless the account has one of the global privileges in need or one of the named dynamic
// privileges. text names them in the error.
func (c *Checker) requireGlobal(need account.Privileges, text string, names ...string) error {
	if c.access.Has(need, names...) {
		return nil
	}
	return Lacks(text)
}

// checkTableUses checks a query or DML statement, or the subqueries in any other node. As a fast path, a query passes without
// resolving its columns if table-level and higher privileges cover all of its tables.
func (c *Checker) checkTableUses(node ast.Node) error {
	_, query := node.(*ast.SelectStmt)
	if !query {
		_, query = node.(*ast.SetOprStmt)
	}
	if query {
		uses := c.find(node, false)
		if !slices.ContainsFunc(uses, func(u *tableUse) bool { return !c.tableLevelSuffices(u) }) {
			return c.checkViews(uses)
		}
	}
	uses := c.find(node, true)
	for _, check := range []func(*tableUse) error{c.checkTableUse, c.checkColumnUses} {
		for _, u := range uses {
			if err := check(u); err != nil {
				return err
			}
		}
	}
	return c.checkViews(uses)
}

// find returns the tables that node uses. If resolveColumns is true, it also finds the columns used of each.
func (c *Checker) find(node ast.Node, resolveColumns bool) []*tableUse {
	f := &useFinder{schema: c.schema, db: c.db, resolveColumns: resolveColumns}
	return f.find(node)
}

// isTemporary reports whether a name refers to one of the session's temporary tables. Inside a view it never does.
func (c *Checker) isTemporary(db, name string) bool {
	if c.viewDepth > 0 {
		return false
	}
	return c.client.HasTemporary(db, name)
}

// tableLevelSuffices reports whether table-level and higher privileges allow u, so that no further check is needed.
func (c *Checker) tableLevelSuffices(u *tableUse) bool {
	own, _ := c.access.Table(u.db, u.name)
	return u.need&^own == 0 && !u.locks && u.db != infoschema.Name
}

// checkTableUse checks the privileges on one table, except those on individually named columns.
func (c *Checker) checkTableUse(u *tableUse) error {
	if u.db == "" || c.isTemporary(u.db, u.name) {
		return nil // without a database the statement fails later; temporary tables need no privileges
	}
	if c.isSystemRead(u) {
		return nil
	}
	own, columns := c.access.Table(u.db, u.name)
	if missing := u.need &^ (own | columns); missing != 0 {
		if u.db == infoschema.Name {
			return c.dbDenied(u.db)
		}
		return c.tableDenied(commandOf(missing), u.name)
	}
	if u.all&^own != 0 && !c.allColumns(u) {
		return c.tableDenied(commandOf(u.all&^own), u.name)
	}
	if u.locks && (own|columns)&(account.Update|account.Delete|account.LockTables) == 0 {
		return c.tableDenied("SELECT with locking clause", u.name)
	}
	return nil
}

// checkColumnUses checks the privileges on the columns of one table that the statement names.
func (c *Checker) checkColumnUses(u *tableUse) error {
	if u.db == "" || c.isSystemRead(u) || c.isTemporary(u.db, u.name) {
		return nil
	}
	own, _ := c.access.Table(u.db, u.name)
	for _, col := range u.columns {
		if col.need&^own != 0 && col.need&^c.access.Column(u.db, u.name, col.name) != 0 {
			return c.columnDenied(col.need, col.name, u.name)
		}
	}
	return nil
}

// isSystemRead reports whether u only reads a table in a system database. That needs no privilege, because such tables show only
// the rows that the reader may see.
func (c *Checker) isSystemRead(u *tableUse) bool {
	return IsSystemDB(u.db) && u.need == account.Select
}

// allColumns reports whether the account has the privileges u.all on every visible column of the table.
func (c *Checker) allColumns(u *tableUse) bool {
	if u.table == nil {
		return false
	}
	for _, i := range u.table.Listed() {
		if u.all&^c.access.Column(u.db, u.name, strings.ToLower(u.table.Columns[i].Name)) != 0 {
			return false
		}
	}
	return true
}

// maxViewDepth limits the nesting depth to which views are checked. The planner rejects deeper nesting.
const maxViewDepth = 64

// checkViews checks the query of each view with the privileges of its definer or its invoker, as SQL SECURITY specifies. A failure
// is reported as an invalid view, which hides the cause from the user.
func (c *Checker) checkViews(uses []*tableUse) error {
	for _, u := range uses {
		if u.table == nil || u.table.View == nil || c.viewDepth > maxViewDepth {
			continue
		}
		v := u.table.View
		access := c.access
		if v.SecurityType() == "DEFINER" {
			definer := definerOf(v)
			set := c.client.Accounts()
			found := set.Definer(definer)
			if found == nil {
				return mysql.NewErr(mysql.ErrNoSuchUser, definer.User, definer.Host)
			}
			access = set.Access(found.Name, found.DefaultRoles)
		}
		node := c.client.ViewQuery(v.Select)
		if node == nil {
			continue // the planner reports the error
		}
		inner := &Checker{client: c.client, access: access, schema: c.schema, db: strings.ToLower(u.table.DB), viewDepth: c.viewDepth + 1}
		if inner.checkTableUses(node) != nil || !inner.mayChange(node, u.need&(account.Insert|account.Update|account.Delete)) {
			return mysql.NewErr(mysql.ErrViewInvalid, u.table.DB, u.table.Name)
		}
	}
	return nil
}

// mayChange reports whether the account has the write privileges need on every table in a view's query.
func (c *Checker) mayChange(query ast.Node, need account.Privileges) bool {
	return need == 0 || !slices.ContainsFunc(c.find(query, false), func(u *tableUse) bool {
		own, _ := c.access.Table(u.db, u.name)
		return need&^own != 0
	})
}

// definerOf returns the name of a view's definer.
func definerOf(v *schema.View) account.Name {
	i := strings.LastIndexByte(v.Definer, '@')
	if i < 0 {
		return account.NewName(v.Definer, "")
	}
	return account.NewName(v.Definer[:i], v.Definer[i+1:])
}

// requireTable checks for privileges on a table. Column-level privileges do not count.
func (c *Checker) requireTable(name *ast.TableName, need account.Privileges) error {
	db := name.Schema.L
	if db == "" {
		db = c.db
	}
	if db == "" || c.isTemporary(db, name.Name.L) {
		return nil
	}
	own, _ := c.access.Table(db, name.Name.L)
	if missing := need &^ own; missing != 0 {
		if db == infoschema.Name {
			return c.dbDenied(db)
		}
		return c.tableDenied(commandOf(missing), name.Name.O)
	}
	return nil
}

func (c *Checker) requireTables(names []*ast.TableName, need account.Privileges) error {
	for _, name := range names {
		if err := c.requireTable(name, need); err != nil {
			return err
		}
	}
	return nil
}

// requireDatabase checks for privileges on a database; "" means the current one.
func (c *Checker) requireDatabase(db string, need account.Privileges) error {
	if db == "" {
		db = c.db
	}
	if db == "" || c.access.Database(db)&need == need {
		return nil
	}
	return c.dbDenied(db)
}

// Visible returns an error if the account has no privilege on the database or on any object in it. System databases are always
// visible.
func (c *Checker) Visible(db string) error {
	if db == "" || c.access.Uses(db) || IsSystemDB(db) {
		return nil
	}
	return c.dbDenied(db)
}

// IsSystemDB reports whether db is a system database. Every account may read those, and their contents depend on the reader's
// privileges.
func IsSystemDB(db string) bool {
	return strings.EqualFold(db, infoschema.Name) || strings.EqualFold(db, infoschema.PerformanceName) ||
		strings.EqualFold(db, infoschema.SysName)
}
