// Package privilege says what each statement asks of its user, and refuses what the user's account may not do.
//
// A Checker has the rules: rules.go those of most statements, users.go those of statements about accounts and variables. tableuse.go finds which
// tables and columns a statement uses, and what for.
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

// Client is whose statements are checked: a session.
type Client interface {
	// Account is the one that the client has logged in to.
	Account() account.Name
	// Host is where it comes from.
	Host() string
	// Accounts are those of the cluster: views are read with the privileges of their definers.
	Accounts() *account.Set
	// HasTemporary reports whether a table is the session's own.
	HasTemporary(db, name string) bool
	// ViewQuery gives the syntax tree of a view's query, nil if it does not parse.
	ViewQuery(text string) ast.StmtNode
}

// Checker compares what statements do with what an account may do.
type Checker struct {
	client Client
	access *account.Access
	schema *schema.Snapshot
	db     string // the current database, in lower case
	views  int    // how many views are around what is checked
}

// NewChecker makes a checker for statements that are to run in a database, empty if there is none.
func NewChecker(client Client, access *account.Access, schema *schema.Snapshot, db string) *Checker {
	return &Checker{client: client, access: access, schema: schema, db: strings.ToLower(db)}
}

// Errors, as MySQL has them.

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

// Lacks is the error of somebody without one of some privileges.
func Lacks(privileges string) error { return mysql.NewErr(mysql.ErrSpecificAccessDenied, privileges) }

// commandOf names missing privileges.
func commandOf(p account.Privileges) string {
	return strings.Replace(strings.Join(p.Names(), ", "), "GRANT OPTION", "GRANT", 1)
}

// global refuses somebody without a static or one of the dynamic privileges.
func (c *Checker) global(need account.Privileges, text string, names ...string) error {
	if c.access.Has(need, names...) {
		return nil
	}
	return Lacks(text)
}

// rows checks a statement that reads or changes rows, and the queries in any other. What is granted on whole tables and databases suffices for
// most; only if it does not, columns are looked at.
func (c *Checker) rows(node ast.Node) error {
	_, query := node.(*ast.SelectStmt)
	if !query {
		_, query = node.(*ast.SetOprStmt)
	}
	if query {
		uses := c.find(node, false)
		if !slices.ContainsFunc(uses, func(u *tableUse) bool { return !c.whole(u) }) {
			return c.viewsOf(uses)
		}
	}
	uses := c.find(node, true)
	for _, check := range []func(*tableUse) error{c.use, c.columnsOf} {
		for _, u := range uses {
			if err := check(u); err != nil {
				return err
			}
		}
	}
	return c.viewsOf(uses)
}

func (c *Checker) find(node ast.Node, exact bool) []*tableUse {
	f := &useFinder{schema: c.schema, db: c.db, exact: exact}
	return f.find(node)
}

// isTemporary reports whether a table is the session's own. Views see others of that name.
func (c *Checker) isTemporary(db, name string) bool {
	if c.views > 0 {
		return false
	}
	return c.client.HasTemporary(db, name)
}

// whole reports whether the account may do with all of a table what it does with some of it.
func (c *Checker) whole(u *tableUse) bool {
	own, _ := c.access.Table(u.db, u.name)
	return u.need&^own == 0 && !u.locks && u.db != infoschema.Name
}

// use checks the use of one table.
func (c *Checker) use(u *tableUse) error {
	if u.db == "" || c.isTemporary(u.db, u.name) {
		return nil // fails for that, or is the session's own
	}
	if c.isOpen(u) {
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

// columnsOf checks the columns that are used of a table.
func (c *Checker) columnsOf(u *tableUse) error {
	if u.db == "" || c.isOpen(u) || c.isTemporary(u.db, u.name) {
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

// isOpen reports whether everybody may read the table: its rows are those that the reader may see.
func (c *Checker) isOpen(u *tableUse) bool {
	return IsSystemDB(u.db) && u.need == account.Select
}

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

// viewsDeep bounds how deep views are checked in each other. The planner refuses deeper ones.
const viewsDeep = 64

// viewsOf checks the queries of views: by the rights of their definers, or of the reader, as they say. It hides the reason from the reader.
func (c *Checker) viewsOf(uses []*tableUse) error {
	for _, u := range uses {
		if u.table == nil || u.table.View == nil || c.views > viewsDeep {
			continue
		}
		v := u.table.View
		access := c.access
		if v.SecurityType() == "DEFINER" {
			definer := definerOf(v)
			set := c.client.Accounts()
			found := set.Get(definer)
			if found == nil {
				return mysql.NewErr(mysql.ErrNoSuchUser, definer.User, definer.Host)
			}
			access = set.Access(definer, found.DefaultRoles)
		}
		node := c.client.ViewQuery(v.Select)
		if node == nil {
			continue // an error of the planner's
		}
		inner := &Checker{client: c.client, access: access, schema: c.schema, db: strings.ToLower(u.table.DB), views: c.views + 1}
		if inner.rows(node) != nil || !inner.mayChange(node, u.need&(account.Insert|account.Update|account.Delete)) {
			return mysql.NewErr(mysql.ErrViewInvalid, u.table.DB, u.table.Name)
		}
	}
	return nil
}

// mayChange reports whether a change of a view's rows may go through to the tables of its query.
func (c *Checker) mayChange(query ast.Node, need account.Privileges) bool {
	return need == 0 || !slices.ContainsFunc(c.find(query, false), func(u *tableUse) bool {
		own, _ := c.access.Table(u.db, u.name)
		return need&^own != 0
	})
}

// definerOf is the account that a view was made by.
func definerOf(v *schema.View) account.Name {
	i := strings.LastIndexByte(v.Definer, '@')
	if i < 0 {
		return account.NewName(v.Definer, "")
	}
	return account.NewName(v.Definer[:i], v.Definer[i+1:])
}

// table checks privileges on a table that a statement names, for which those on single columns do not count.
func (c *Checker) table(name *ast.TableName, need account.Privileges) error {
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

func (c *Checker) tables(names []*ast.TableName, need account.Privileges) error {
	for _, name := range names {
		if err := c.table(name, need); err != nil {
			return err
		}
	}
	return nil
}

// database checks privileges on a database.
func (c *Checker) database(db string, need account.Privileges) error {
	if db == "" {
		db = c.db
	}
	if db == "" || c.access.Database(db)&need == need {
		return nil
	}
	return c.dbDenied(db)
}

// Visible refuses a database that the account has no privileges on, nor on anything in it.
func (c *Checker) Visible(db string) error {
	if db == "" || c.access.Uses(db) || IsSystemDB(db) {
		return nil
	}
	return c.dbDenied(db)
}

// IsSystemDB reports whether everybody may use a database: what it shows depends on who asks.
func IsSystemDB(db string) bool {
	return strings.EqualFold(db, infoschema.Name) || strings.EqualFold(db, infoschema.PerformanceName) || strings.EqualFold(db, infoschema.SysName)
}
