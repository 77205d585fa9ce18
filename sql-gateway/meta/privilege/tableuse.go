package privilege

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// tableUse is a table or view that a statement names, and what that takes. Names are in lower case.
type tableUse struct {
	db, name, alias string
	table           *schema.Table // nil if it does not exist
	source          *ast.TableSource
	// need has to be had on the table, or on one of its columns.
	need account.Privileges
	// all has to be had on all columns.
	all account.Privileges
	// columns are those that the statement names, in its order.
	columns []columnUse
	// locks: its rows are locked for writing.
	locks bool
	// changed: an UPDATE assigns columns of it.
	changed bool
}

type columnUse struct {
	name string
	need account.Privileges
}

// add notes what the statement does with a column. An unknown one is left to the planner.
func (u *tableUse) add(column string, need account.Privileges) {
	if use := (columnUse{column, need}); !slices.Contains(u.columns, use) {
		u.columns = append(u.columns, use)
	}
}

// useFinder finds the tables of a statement. It knows which names are common table expressions and, if exact, which columns are whose.
type useFinder struct {
	schema *schema.Snapshot
	db     string // in lower case, where names without a database look
	exact  bool
	uses   []*tableUse
	scopes []*useScope
	// ctes are the common table expressions in sight; marks are how many there were before each query that is open.
	ctes  []string
	marks []int
}

// useScope is the FROM clause of a query.
type useScope struct {
	tables []*tableUse
	// aliased are the items of ORDER BY that mean one of the select list by its alias.
	aliased []*ast.ByItem
}

var _ ast.Visitor = (*useFinder)(nil)

// open begins a query: its common table expressions come first.
func (f *useFinder) open(with *ast.WithClause) {
	f.marks = append(f.marks, len(f.ctes))
	if with == nil {
		return
	}
	for _, cte := range with.CTEs {
		if with.IsRecursive {
			f.ctes = append(f.ctes, cte.Name.L)
		}
		cte.Query.Accept(f)
		if !with.IsRecursive { // in its own query the name is still that of a table
			f.ctes = append(f.ctes, cte.Name.L)
		}
	}
}

func (f *useFinder) closeQuery() {
	last := len(f.marks) - 1
	f.ctes, f.marks = f.ctes[:f.marks[last]], f.marks[:last]
}

// from begins a FROM clause. Its tables are needed for need.
func (f *useFinder) from(refs *ast.TableRefsClause, need account.Privileges) *useScope {
	sc := &useScope{}
	f.scopes = append(f.scopes, sc)
	if refs != nil && refs.TableRefs != nil {
		f.tables(refs.TableRefs, need, sc)
	}
	return sc
}

func (f *useFinder) tables(ref ast.ResultSetNode, need account.Privileges, sc *useScope) {
	switch r := ref.(type) {
	case *ast.Join:
		f.tables(r.Left, need, sc)
		if r.Right != nil {
			f.tables(r.Right, need, sc)
		}
	case *ast.TableSource:
		switch s := r.Source.(type) {
		case *ast.Join:
			f.tables(s, need, sc)
		case *ast.TableName:
			if s.Schema.L != "" || !slices.Contains(f.ctes, s.Name.L) {
				use := f.use(s, need)
				use.source, use.alias = r, s.Name.L
				if r.AsName.L != "" {
					use.alias = r.AsName.L
				}
				sc.tables = append(sc.tables, use)
			}
		}
	}
}

// use notes a table.
func (f *useFinder) use(name *ast.TableName, need account.Privileges) *tableUse {
	u := &tableUse{db: name.Schema.L, name: name.Name.L, need: need}
	if u.db == "" {
		u.db = f.db
	}
	if t, err := f.schema.Table(u.db, u.name); err == nil {
		u.table = t
	}
	f.uses = append(f.uses, u)
	return u
}

// Enter implements ast.Visitor.
func (f *useFinder) Enter(n ast.Node) (ast.Node, bool) {
	switch n := n.(type) {
	case *ast.SelectStmt:
		f.open(n.With)
		f.selected(n, f.from(n.From, account.Select))
	case *ast.SetOprStmt:
		f.open(n.With)
	case *ast.SetOprSelectList:
		f.open(n.With)
	case *ast.TableSource:
		if name, ok := n.Source.(*ast.TableName); ok {
			f.mustKnow(n, name)
			return n, true
		}
	case *ast.ByItem:
		if len(f.scopes) > 0 && slices.Contains(f.scopes[len(f.scopes)-1].aliased, n) {
			return n, true
		}
	case *ast.ColumnNameExpr:
		f.read(n.Name)
		return n, true
	case *ast.WithClause, *ast.TableName, *ast.ValuesExpr, *ast.TableOptimizerHint:
		return n, true // was seen to, or reads nothing
	}
	return n, false
}

// Leave implements ast.Visitor.
func (f *useFinder) Leave(n ast.Node) (ast.Node, bool) {
	switch n.(type) {
	case *ast.SelectStmt:
		f.scopes = f.scopes[:len(f.scopes)-1]
		f.closeQuery()
	case *ast.SetOprStmt, *ast.SetOprSelectList:
		f.closeQuery()
	}
	return n, true
}

// mustKnow has no table of a FROM clause go unnoticed.
func (f *useFinder) mustKnow(source *ast.TableSource, name *ast.TableName) {
	known := slices.ContainsFunc(f.uses, func(u *tableUse) bool { return u.source == source })
	if !known && (name.Schema.L != "" || !slices.Contains(f.ctes, name.Name.L)) {
		f.use(name, account.Select).source = source
	}
}

// selected notes what a select list and a locking clause take.
func (f *useFinder) selected(n *ast.SelectStmt, sc *useScope) {
	for _, u := range sc.tables {
		u.locks = n.LockInfo != nil && slices.Contains(exclusiveLocks, n.LockInfo.LockType)
	}
	if !f.exact {
		return
	}
	if n.Fields == nil || n.Kind == ast.SelectStmtKindTable {
		sc.star(&ast.WildCardField{})
		return
	}
	for _, field := range n.Fields.Fields {
		if field.WildCard != nil {
			sc.star(field.WildCard)
		}
	}
	if n.OrderBy == nil {
		return
	}
	for _, item := range n.OrderBy.Items {
		c, ok := item.Expr.(*ast.ColumnNameExpr)
		if ok && c.Name.Table.L == "" && slices.ContainsFunc(n.Fields.Fields, func(f *ast.SelectField) bool { return f.AsName.L == c.Name.Name.L }) {
			sc.aliased = append(sc.aliased, item)
		}
	}
}

// exclusiveLocks are the clauses that lock rows for writing.
var exclusiveLocks = []ast.SelectLockType{ast.SelectLockForUpdate, ast.SelectLockForUpdateNoWait, ast.SelectLockForUpdateSkipLocked, ast.SelectLockForUpdateWaitN}

func (sc *useScope) star(w *ast.WildCardField) {
	for _, u := range sc.tables {
		if (w.Table.L == "" || w.Table.L == u.alias) && (w.Schema.L == "" || w.Schema.L == u.db) {
			u.all |= account.Select
		}
	}
}

// read notes that a column is read.
func (f *useFinder) read(name *ast.ColumnName) {
	if u := f.owner(name); u != nil {
		u.add(name.Name.L, account.Select)
	}
}

// owner finds the table that a column is of: the innermost that has one of the name.
func (f *useFinder) owner(name *ast.ColumnName) *tableUse {
	if !f.exact {
		return nil
	}
	for _, sc := range slices.Backward(f.scopes) {
		for _, u := range sc.tables {
			if name.Table.L != "" && name.Table.L != u.alias || name.Schema.L != "" && name.Schema.L != u.db {
				continue
			}
			if u.table != nil && u.table.Column(name.Name.L) != nil {
				return u
			}
		}
	}
	return nil
}

// update finds the tables of an UPDATE: those that it changes, and those that it reads.
func (f *useFinder) update(n *ast.UpdateStmt) {
	f.open(n.With)
	sc := f.from(n.TableRefs, 0)
	for _, a := range n.List {
		if u := f.owner(a.Column); u != nil {
			u.changed = true
			u.add(a.Column.Name.L, account.Update)
		}
	}
	if len(sc.tables) == 1 {
		sc.tables[0].need |= account.Update // a column may be unknown
	}
	sc.readOthers()
	n.Accept(f)
}

// delete does so for a DELETE.
func (f *useFinder) delete(n *ast.DeleteStmt) {
	f.open(n.With)
	sc := f.from(n.TableRefs, 0)
	if !n.IsMultiTable {
		sc.tables[0].need = account.Delete
	} else {
		for _, name := range n.Tables.Tables {
			for _, u := range sc.tables {
				if name.Name.L == u.alias && (name.Schema.L == "" || name.Schema.L == u.db) || name.Name.L == u.name && name.Schema.L == u.db {
					u.need |= account.Delete
				}
			}
		}
	}
	sc.readOthers()
	n.Accept(f)
}

// readOthers: the tables of a change that are not changed are read.
func (sc *useScope) readOthers() {
	for _, u := range sc.tables {
		if u.need == 0 && !u.changed {
			u.need = account.Select
		}
	}
}

// insert does so for INSERT and REPLACE.
func (f *useFinder) insert(n *ast.InsertStmt) {
	if n.Select != nil { // sees nothing of the table that is written to
		n.Select.Accept(f)
	}
	if source, ok := n.Select.(*ast.SelectStmt); ok && len(n.OnDuplicate) > 0 { // which reads columns of the query's tables, too
		f.open(source.With)
		f.from(source.From, account.Select)
	}
	sc := f.from(n.Table, account.Insert)
	if len(sc.tables) == 0 {
		return
	}
	u := sc.tables[0]
	if n.IsReplace {
		u.need |= account.Delete
	}
	u.write(n.Columns, account.Insert)
	for _, list := range n.Lists {
		for _, x := range list {
			x.Accept(f)
		}
	}
	for _, a := range n.OnDuplicate {
		u.need |= account.Update
		u.add(a.Column.Name.L, account.Update)
		a.Expr.Accept(f)
	}
}

// write notes the columns that rows are written with; none is all.
func (u *tableUse) write(columns []*ast.ColumnName, need account.Privileges) {
	if len(columns) == 0 {
		u.all |= need
	}
	for _, c := range columns {
		u.add(c.Name.L, need)
	}
}

// find finds the tables of a statement that reads or changes rows, or of any other with queries in it.
func (f *useFinder) find(node ast.Node) []*tableUse {
	switch n := node.(type) {
	case *ast.InsertStmt:
		f.insert(n)
	case *ast.UpdateStmt:
		f.update(n)
	case *ast.DeleteStmt:
		f.delete(n)
	case *ast.LoadDataStmt:
		u := f.use(n.Table, account.Insert)
		if n.OnDuplicate == ast.OnDuplicateKeyHandlingReplace {
			u.need |= account.Delete
		}
		u.write(n.Columns, account.Insert)
		for _, a := range n.ColumnAssignments {
			a.Expr.Accept(f)
		}
	default:
		n.Accept(f)
	}
	return f.uses
}
