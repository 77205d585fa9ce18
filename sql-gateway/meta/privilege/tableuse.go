package privilege

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
)

// tableUse is a reference to a table or view in a statement, with the privileges that it requires. Names are in lower case.
type tableUse struct {
	db, name, alias string
	table           *schema.Table // nil if it does not exist
	source          *ast.TableSource
	// need is required on the table or on at least one of its columns.
	need account.Privileges
	// all is required on every visible column.
	all account.Privileges
	// columns are the columns that the statement names, in order of appearance.
	columns []columnUse
	// locks is true if the statement locks rows with FOR UPDATE.
	locks bool
	// changed is true if an UPDATE assigns to a column of the table.
	changed bool
}

type columnUse struct {
	name string
	need account.Privileges
}

// add records that the statement needs a privilege on a column. The planner reports unknown columns.
func (u *tableUse) add(column string, need account.Privileges) {
	// Only recent uses are searched, so that the time is linear. A duplicate is merely checked again.
	const searched = 16
	if use := (columnUse{column, need}); !slices.Contains(u.columns[max(len(u.columns)-searched, 0):], use) {
		u.columns = append(u.columns, use)
	}
}

// useFinder collects the tables that a statement uses. It distinguishes common table expressions (CTEs) from tables. If
// resolveColumns is true, it also resolves each column reference to its table.
type useFinder struct {
	schema         *schema.Snapshot
	db             string // the current database, in lower case
	resolveColumns bool
	uses           []*tableUse
	scopes         []*useScope
	// ctes lists the CTE names in scope. marks holds len(ctes) at the start of each enclosing query.
	ctes  []string
	marks []int
}

// useScope is the name scope of one FROM clause.
type useScope struct {
	tables []*tableUse
	// aliased lists the ORDER BY items that refer to a select list alias.
	aliased []*ast.ByItem
}

// walk records the uses in n.
func (f *useFinder) walk(n ast.Node) {
	if _, constant := n.(ast.ValueExpr); !constant { // fast path for the values of an INSERT
		astutil.Rewrite(n, f.enter, f.leave)
	}
}

// openQuery enters a query, visits its CTEs and brings their names into scope.
func (f *useFinder) openQuery(with *ast.WithClause) {
	f.marks = append(f.marks, len(f.ctes))
	if with == nil {
		return
	}
	for _, cte := range with.CTEs {
		if with.IsRecursive {
			f.ctes = append(f.ctes, cte.Name.L)
		}
		f.walk(cte.Query)
		if !with.IsRecursive { // inside a non-recursive CTE, its name still refers to a table
			f.ctes = append(f.ctes, cte.Name.L)
		}
	}
}

func (f *useFinder) closeQuery() {
	last := len(f.marks) - 1
	f.ctes, f.marks = f.ctes[:f.marks[last]], f.marks[:last]
}

// from opens the scope of a FROM clause and records that its tables require need.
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
				use := f.addTable(s, need)
				use.source, use.alias = r, s.Name.L
				if r.AsName.L != "" {
					use.alias = r.AsName.L
				}
				sc.tables = append(sc.tables, use)
			}
		}
	}
}

// addTable records a table reference that requires need.
func (f *useFinder) addTable(name *ast.TableName, need account.Privileges) *tableUse {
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

func (f *useFinder) enter(n ast.Node) (descend bool) {
	switch n := n.(type) {
	case *ast.SelectStmt:
		f.openQuery(n.With)
		f.visitSelect(n, f.from(n.From, account.Select))
	case *ast.SetOprStmt:
		f.openQuery(n.With)
	case *ast.SetOprSelectList:
		f.openQuery(n.With)
	case *ast.TableSource:
		if name, ok := n.Source.(*ast.TableName); ok {
			f.ensureRecorded(n, name)
			return false
		}
	case *ast.ByItem:
		if len(f.scopes) > 0 && slices.Contains(f.scopes[len(f.scopes)-1].aliased, n) {
			return false
		}
	case *ast.ColumnNameExpr:
		f.read(n.Name)
		return false
	case *ast.WithClause, *ast.TableName, *ast.ValuesExpr, *ast.TableOptimizerHint:
		return false // already visited, or reads no table
	}
	return true
}

func (f *useFinder) leave(n ast.Node) ast.Node {
	switch n.(type) {
	case *ast.SelectStmt:
		f.scopes = f.scopes[:len(f.scopes)-1]
		f.closeQuery()
	case *ast.SetOprStmt, *ast.SetOprSelectList:
		f.closeQuery()
	}
	return n
}

// ensureRecorded records a table source as read if it has no tableUse yet, so that no table escapes the check.
func (f *useFinder) ensureRecorded(source *ast.TableSource, name *ast.TableName) {
	known := slices.ContainsFunc(f.uses, func(u *tableUse) bool { return u.source == source })
	if !known && (name.Schema.L != "" || !slices.Contains(f.ctes, name.Name.L)) {
		f.addTable(name, account.Select).source = source
	}
}

// visitSelect records the privileges that wildcards and a locking clause require, and finds the aliases in ORDER BY.
func (f *useFinder) visitSelect(n *ast.SelectStmt, sc *useScope) {
	for _, u := range sc.tables {
		u.locks = n.LockInfo != nil && slices.Contains(exclusiveLocks, n.LockInfo.LockType)
	}
	if !f.resolveColumns {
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
		if ok && c.Name.Table.L == "" &&
			slices.ContainsFunc(n.Fields.Fields, func(f *ast.SelectField) bool { return f.AsName.L == c.Name.Name.L }) {
			sc.aliased = append(sc.aliased, item)
		}
	}
}

// exclusiveLocks are the clauses that lock rows for writing.
var exclusiveLocks = []ast.SelectLockType{
	ast.SelectLockForUpdate, ast.SelectLockForUpdateNoWait, ast.SelectLockForUpdateSkipLocked, ast.SelectLockForUpdateWaitN,
}

// star requires SELECT on all columns of the tables that a wildcard covers.
func (sc *useScope) star(w *ast.WildCardField) {
	for _, u := range sc.tables {
		if (w.Table.L == "" || w.Table.L == u.alias) && (w.Schema.L == "" || w.Schema.L == u.db) {
			u.all |= account.Select
		}
	}
}

// read records that a column is read.
func (f *useFinder) read(name *ast.ColumnName) {
	if u := f.owner(name); u != nil {
		u.add(name.Name.L, account.Select)
	}
}

// owner returns the innermost table in scope that has the column. It returns nil if there is none or resolveColumns is false.
func (f *useFinder) owner(name *ast.ColumnName) *tableUse {
	if !f.resolveColumns {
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

// update records the tables that an UPDATE changes or reads.
func (f *useFinder) update(n *ast.UpdateStmt) {
	f.openQuery(n.With)
	sc := f.from(n.TableRefs, 0)
	for _, a := range n.List {
		if u := f.owner(a.Column); u != nil {
			u.changed = true
			u.add(a.Column.Name.L, account.Update)
		}
	}
	if len(sc.tables) == 1 {
		sc.tables[0].need |= account.Update // also if no assigned column could be resolved
	}
	sc.readOthers()
	f.walk(n)
}

// delete records the tables that a DELETE changes or reads.
func (f *useFinder) delete(n *ast.DeleteStmt) {
	f.openQuery(n.With)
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
	f.walk(n)
}

// readOthers requires SELECT on the tables of an UPDATE or DELETE that it does not change.
func (sc *useScope) readOthers() {
	for _, u := range sc.tables {
		if u.need == 0 && !u.changed {
			u.need = account.Select
		}
	}
}

// insert records the tables that an INSERT or REPLACE changes or reads.
func (f *useFinder) insert(n *ast.InsertStmt) {
	if returning := dialect.Returning(n); returning != nil {
		f.walk(returning)
	}
	if n.Select != nil { // the target table is not in the query's scope
		f.walk(n.Select)
	}
	if source, ok := n.Select.(*ast.SelectStmt); ok && len(n.OnDuplicate) > 0 { // ON DUPLICATE KEY UPDATE may read the query's tables
		f.openQuery(source.With)
		f.from(source.From, account.Select)
		f.closeQuery() // its CTEs hide neither the target nor the tables of the assignments
	}
	sc := f.from(n.Table, account.Insert)
	if len(sc.tables) == 0 {
		return
	}
	u := sc.tables[0]
	u.alias = u.name // a row alias names the given values, and the table keeps its name
	if n.IsReplace {
		u.need |= account.Delete
	}
	u.write(n.Columns, account.Insert)
	for _, list := range n.Lists {
		for _, x := range list {
			f.walk(x)
		}
	}
	for _, a := range n.OnDuplicate {
		u.need |= account.Update
		u.add(a.Column.Name.L, account.Update)
		f.walk(a.Expr)
	}
}

// write requires need on the columns of an insert's column list. An empty list means all columns.
func (u *tableUse) write(columns []*ast.ColumnName, need account.Privileges) {
	if len(columns) == 0 {
		u.all |= need
	}
	for _, c := range columns {
		u.add(c.Name.L, need)
	}
}

// find returns the tables of a query or DML statement, or of the subqueries in any other node.
func (f *useFinder) find(node ast.Node) []*tableUse {
	switch n := node.(type) {
	case *ast.InsertStmt:
		f.insert(n)
	case *ast.UpdateStmt:
		f.update(n)
	case *ast.DeleteStmt:
		f.delete(n)
	case *ast.LoadDataStmt:
		u := f.addTable(n.Table, account.Insert)
		if n.OnDuplicate == ast.OnDuplicateKeyHandlingReplace {
			u.need |= account.Delete
		}
		u.write(n.Columns, account.Insert)
		for _, a := range n.ColumnAssignments {
			f.walk(a.Expr)
		}
	default:
		f.walk(n)
	}
	return f.uses
}
