package bind

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Privileges are checked where names are resolved, and nowhere else:
//
//	Context.Table       resolves the name of a table or view, and returns its privilege.Guard
//	builder.findColumn  resolves the name of a column. *, USING and VALUES() share its second half, useColumn
//
// The columns of derived tables and CTEs have no guard, because their queries have been authorized. tests/resolvers_test.go forbids
// other lookups.

// Authorizer decides on the names that a statement resolves.
type Authorizer interface {
	// Authorize returns an error if the use is not allowed. It is called before a table is looked up.
	Authorize(privilege.Use) error
	// Reauthorize is Authorize for the uses of a cached plan.
	Reauthorize(*privilege.List) error
	// ActAs makes the Vars resolve stored functions with the privileges of a view's definer, until restore is called.
	ActAs(definer string) (restore func())
}

// Trusted is the Authorizer for work that is not subject to SQL privileges. It allows everything.
type Trusted struct{}

// Authorize implements Authorizer.
func (Trusted) Authorize(privilege.Use) error { return nil }

// Reauthorize implements Authorizer.
func (Trusted) Reauthorize(*privilege.List) error { return nil }

// ActAs implements Authorizer.
func (Trusted) ActAs(string) (restore func()) { return func() {} }

var errNoAuthorizer = errors.New("cannot resolve a name without an authorizer")

func (c *Context) authorize(u privilege.Use) error {
	if c.Authorizer == nil {
		return errNoAuthorizer
	}
	return c.Authorizer.Authorize(u)
}

// AuthorizeTable is the first half of Table, for a statement that checks all of its tables before it looks up any. It completes use
// with the table's name and the acting account.
func (c *Context) AuthorizeTable(name *ast.TableName, use privilege.Use) (privilege.Use, error) {
	use.DB, use.Table, use.View = cmp.Or(name.Schema.O, c.defaultDB()), name.Name.O, c.view
	if c.view != nil {
		use.Writes, use.Tentative = c.view.Use.Writes, c.view.Use.Tentative
	}
	if use.DB == "" {
		return use, sqlerr.New(mysql.ErrNoDB)
	}
	use.Private = c.view == nil && c.IsPrivate != nil && c.IsPrivate(use.DB, use.Table)
	return use, c.authorize(use)
}

// AuthorizePermanent is AuthorizeTable for a name that never denotes a temporary table.
func (c *Context) AuthorizePermanent(name *ast.TableName, use privilege.Use) (privilege.Use, error) {
	defer c.hideTemporary()()
	return c.AuthorizeTable(name, use)
}

// defaultDB returns the database of unqualified names.
func (c *Context) defaultDB() string {
	if c.view != nil {
		return c.view.Table.DB
	}
	return c.DB
}

// Table resolves the name of a table or view. use has the action on it. An account that lacks the privileges takes no lock, and
// does not learn whether the table exists.
func (c *Context) Table(name *ast.TableName, use privilege.Use) (*privilege.Guard, error) {
	use, err := c.AuthorizeTable(name, use)
	if err != nil {
		return nil, err
	}
	if c.WithoutAsOf != nil && name.AsOf == nil && c.view == nil {
		return nil, c.WithoutAsOf
	}
	t, err := c.Schema.Table(use.DB, use.Table)
	if err != nil {
		return nil, err
	}
	return &privilege.Guard{Table: t, Use: use}, nil
}

// PermanentTable is Table for a name that never denotes a temporary table.
func (c *Context) PermanentTable(name *ast.TableName, use privilege.Use) (*privilege.Guard, error) {
	defer c.hideTemporary()()
	return c.Table(name, use)
}

// confirmWrite resolves a table again once it is certain that the statement changes it.
func (c *Context) confirmWrite(g *privilege.Guard) error {
	use := g.Use
	if !use.Tentative {
		return nil
	}
	if use.Tentative = false; use.View != nil {
		defer c.hideTemporary()()
	}
	if err := c.authorize(use); err != nil {
		return err
	}
	_, err := c.Schema.Table(use.DB, use.Table)
	return err
}

// enterView makes names resolve as in the query of a view, until leave is called.
func (c *Context) enterView(g *privilege.Guard) (leave func(), err error) {
	outer, view := c.view, privilege.EnterView(g)
	if err := c.authorize(privilege.Use{View: view}); err != nil {
		return nil, err
	}
	c.view = view
	show := c.hideTemporary()
	return func() {
		show()
		c.view = outer
	}, nil
}

// definer returns the definer who acts in the view that is being bound, or "" if the statement's account acts.
func (c *Context) definer() string {
	if c.view == nil {
		return ""
	}
	return c.view.Definer
}

// actAsDefiner makes stored functions resolve with the privileges of the acting account, until restore is called.
func (c *Context) actAsDefiner() (restore func()) {
	if c.definer() == "" {
		return func() {}
	}
	return c.Authorizer.ActAs(c.definer())
}

// authorizeGuarded authorizes an action on a column of a resolved table, or on the table itself if column is empty. It does so for
// each view that g leads through.
func (c *Context) authorizeGuarded(g *privilege.Guard, column string, need account.Privileges, rule privilege.Rule) error {
	for ; g != nil; g = g.Base {
		use := g.Use
		use.Column, use.Need, use.Rule = column, need, rule
		if g.Base != nil && column != "" {
			if use.Column = g.Columns[strings.ToLower(column)]; use.Column == "" {
				return sqlerr.New(mysql.ErrBadField, column, "field list")
			}
		}
		if err := c.authorize(use); err != nil {
			return err
		}
	}
	return nil
}

// findColumn resolves a column name in the scope s alone. It returns nil if the scope has no such column.
func (b *builder) findColumn(s *scope, cn *ast.ColumnName, in string, need account.Privileges) (*name, error) {
	n, err := s.lookUp(cn, in)
	if n == nil || err != nil {
		return nil, err
	}
	if err := b.useColumn(n, need, privilege.Named); err != nil {
		return nil, err
	}
	return n, nil
}

// useColumn authorizes an action on a resolved column. Reading a column of a view also reads those that it is computed from.
func (b *builder) useColumn(n *name, need account.Privileges, rule privilege.Rule) error {
	if b.inputs != nil && need == account.Select {
		*b.inputs = append(*b.inputs, n)
		return nil
	}
	if need&^n.authorized == 0 {
		return nil
	}
	err := b.ctx.authorizeGuarded(n.guard, cmp.Or(n.guardedAs, n.label), need, rule)
	if err == nil && need&account.Select != 0 {
		err = b.readColumns(n.inputs)
	}
	if err == nil {
		n.authorized |= need
	}
	return err
}

func (b *builder) readColumns(names []*name) error {
	for _, n := range names {
		if err := b.useColumn(n, account.Select, privilege.Named); err != nil {
			return err
		}
	}
	return nil
}

// deferInputs makes useColumn collect the columns of an item instead of authorizing them, until stop is called, if the item is in
// the select list of a view. As in MySQL, they need privileges only if the statement reads that column of the view.
func (q *selectBuilder) deferInputs(it *selectItem) (stop func()) {
	if q.b.viewQuery == q.s && !HasSubquery(it.node) {
		q.b.inputs = &it.inputs
	}
	return func() { q.b.inputs = nil }
}

// unreadInputs returns the deferred columns of each item. It authorizes those on which the rows of the view, their order, or
// their errors and side effects may depend even if the statement does not read the item.
func (q *selectBuilder) unreadInputs(r *rel) ([][]*name, error) {
	all := r.stored || q.s.Having != nil || q.s.OrderBy != nil && astutil.Contains(q.s.OrderBy, isSubquery)
	unread := make([][]*name, q.list.shown)
	for i, it := range q.list.items[:q.list.shown] {
		sorts := slices.ContainsFunc(it.inputs, func(n *name) bool {
			return slices.ContainsFunc(q.order, func(o logical.OrderItem) bool { return o.Expr.Touches(scalar.ColumnSet{n.col: true}) })
		})
		pruned := it.isColumn() || q.b.Enabled(optimization.ColumnPruning) && !it.expr.HasEffect() && !it.expr.IsVolatile() &&
			!astutil.Contains(it.node, func(*ast.MatchAgainst) bool { return true })
		if !all && !sorts && pruned {
			unread[i] = it.inputs
		} else if err := q.b.readColumns(it.inputs); err != nil {
			return nil, err
		}
	}
	return unread, nil
}

// ignoreStar exempts the wildcard of EXISTS (SELECT * ...) from column privileges, as in MySQL, if no clause can refer to its
// items.
func (b *builder) ignoreStar(n *ast.ExistsSubqueryExpr) {
	sub, ok := n.Sel.(*ast.SubqueryExpr)
	if !ok {
		return
	}
	s, ok := sub.Query.(*ast.SelectStmt)
	if ok && s.Fields != nil && len(s.Fields.Fields) == 1 && s.Fields.Fields[0].WildCard != nil &&
		!s.Distinct && s.GroupBy == nil && s.Having == nil && s.OrderBy == nil && s.WindowSpecs == nil {
		b.unreadStars = append(b.unreadStars, s.Fields.Fields[0].WildCard)
	}
}

// tableUse returns the action on a table of a FROM clause, given its alias in lower case.
type tableUse func(alias string) privilege.Use

// selectUse returns the tableUse of a query block. lock may be nil.
func selectUse(lock *ast.SelectLockInfo) tableUse {
	if lock == nil || !slices.Contains(exclusiveLocks, lock.LockType) {
		return nil
	}
	return func(alias string) privilege.Use {
		use := privilege.Use{Need: account.Select}
		if len(lock.Tables) == 0 || hasAlias(lock.Tables, alias) {
			use.Rule = privilege.Locking
		}
		return use
	}
}

// writesThrough reports whether the action on a view is also that on the tables of its query s, instead of SELECT. As in MySQL, an
// INSERT is that on all tables of a join.
func writesThrough(view *privilege.View, s *ast.SelectStmt) bool {
	return view.Use.Writes && s.From != nil && (view.Use.Need&account.Insert != 0 || isSingleTable(s.From))
}

func isSingleTable(refs *ast.TableRefsClause) bool {
	_, single := refs.TableRefs.Left.(*ast.TableSource)
	return single && refs.TableRefs.Right == nil
}

// exclusiveLocks are the clauses that lock rows for writing.
var exclusiveLocks = []ast.SelectLockType{
	ast.SelectLockForUpdate, ast.SelectLockForUpdateNoWait, ast.SelectLockForUpdateSkipLocked, ast.SelectLockForUpdateWaitN,
}

func hasAlias(tables []*ast.TableName, alias string) bool {
	return slices.ContainsFunc(tables, func(t *ast.TableName) bool { return t.Name.L == alias })
}

// updateUse returns the tableUse of an UPDATE. Which of several tables it changes is known only when SET has been resolved; see
// dmlBuilder.owner.
func updateUse(stmt *ast.UpdateStmt) tableUse {
	use := privilege.Use{Rule: privilege.SelectOrUpdate, Writes: true, Tentative: true}
	if isSingleTable(stmt.TableRefs) {
		use = privilege.Use{Need: account.Update, Writes: true}
	}
	return func(string) privilege.Use { return use }
}

// deleteUse returns the tableUse of a DELETE. The multi-table form reads all of its tables, as in MySQL.
func deleteUse(stmt *ast.DeleteStmt) tableUse {
	return func(alias string) privilege.Use {
		if !stmt.IsMultiTable || stmt.Tables == nil {
			return privilege.Use{Need: account.Delete, Writes: true}
		}
		return privilege.Use{Need: account.Select, Writes: hasAlias(stmt.Tables.Tables, alias)}
	}
}
