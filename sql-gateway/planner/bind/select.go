package bind

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/test_driver"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// selectItem is one item of a select list, stars expanded.
type selectItem struct {
	node   ast.ExprNode // nil: a column of a star
	name   *name        // the column, where the item is one
	label  string
	alias  string       // lower case
	expr   *scalar.Expr // built, in terms of what is below the projection
	key    *scalar.Expr // what GROUP BY made of it
	inputs []*name      // see deferInputs
}

// selectList is the select list while and after it is built.
type selectList struct {
	items []*selectItem
	shown int
}

// at is the i-th item: as built, or, for GROUP BY (which stands below the select list), built in the clause.
func (l *selectList) at(i int, c *clause) (*scalar.Expr, error) {
	it := l.items[i]
	if !c.aliasLate {
		if q := c.query; q == nil || q.group != nil || q.s.Distinct { // only the value is left of the item, not its arguments
			return it.expr.FirstForm(), nil
		}
		return it.expr, nil
	}
	if it.node == nil {
		return scalar.Ref(it.name.col), nil
	}
	if it.key != nil {
		return it.key, nil
	}
	inner := *c
	inner.aliases = nil
	var err error
	it.key, err = inner.build(it.node)
	return it.key, err
}

// selectStmt builds SELECT, TABLE and VALUES.
func (b *builder) selectStmt(s *ast.SelectStmt, parent *scope, ctes *cteScope) (*rel, error) {
	ctes, err := withClause(s.With, parent, ctes)
	if err != nil {
		return nil, err
	}
	if s.Kind == ast.SelectStmtKindValues {
		return b.valuesStmt(s, parent, ctes)
	}
	if s.SelectIntoOpt != nil {
		return nil, sqlerr.NotSupported("SELECT ... INTO here")
	}
	outermost := b.queries == 1
	return b.retryGrouped(s, func() (*rel, error) {
		sc := &scope{parent: parent, ctes: ctes, use: selectUse(s.LockInfo), locked: s.LockInfo != nil}
		if b.viewQuery == s && writesThrough(b.ctx.view, s) {
			sc.use = func(string) privilege.Use { return privilege.Use{Need: b.ctx.view.Use.Need, Rule: b.ctx.view.Use.Rule} }
		}
		node, err := b.from(s.From, sc)
		if err != nil {
			return nil, err
		}
		b.hintBlock(s, sc)
		b.warnOfEarlyCalls(s, node)
		q := &selectBuilder{b: b, s: s, scope: sc, node: node, outermost: outermost}
		return q.build()
	})
}

// selectBuilder puts one SELECT together, clause by clause, from below:
// FROM, WHERE, GROUP BY, HAVING, windows, QUALIFY, select list, DISTINCT, ORDER BY, LIMIT.
type selectBuilder struct {
	b     *builder
	s     *ast.SelectStmt
	scope *scope
	node  logical.Node
	list  *selectList
	group *grouping
	order []logical.OrderItem
	// window has the window functions met so far; they stand above HAVING.
	window *windowing
	// searches are those of MATCH ... AGAINST. relevance is the one of WHERE that orders the rows if nothing else does.
	searches  map[searchID]*search
	relevance *scalar.Expr
	// outermost: this is the statement's query itself, or all of it that is not parentheses.
	outermost bool
}

func (q *selectBuilder) clause(where string) *clause {
	return &clause{b: q.b, scope: q.scope, where: where, plan: &q.node, group: q.group, query: q}
}

func (q *selectBuilder) build() (*rel, error) {
	for _, step := range []func() error{q.where, q.windows, q.expand, q.groupBy, q.fields, q.having, q.qualify, q.orderBy} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	if q.group != nil {
		if q.group.err != nil {
			return nil, q.group.err
		}
		q.group.dropDetermined()
	}
	return q.finish()
}

func (q *selectBuilder) where() error {
	if q.s.Where == nil {
		return nil
	}
	conds, err := q.clause("where clause").condition(q.s.Where)
	if err != nil {
		return err
	}
	q.node = logical.NewSelect(q.node, q.b.inWrittenOrder(q.node, conds))
	return nil
}

// expand lists the select items, stars replaced by columns.
func (q *selectBuilder) expand() error {
	q.list = &selectList{}
	if q.s.Fields == nil || q.s.Kind == ast.SelectStmtKindTable {
		return q.star(&ast.WildCardField{})
	}
	for _, f := range q.s.Fields.Fields {
		if f.WildCard != nil {
			if err := q.star(f.WildCard); err != nil {
				return err
			}
			continue
		}
		if utf8.RuneCountInString(f.AsName.O) > maxAliasLength && !q.b.inViewDefinition() {
			return sqlerr.New(mysql.ErrTooLongIdent, f.AsName.O)
		}
		it := &selectItem{node: f.Expr, label: fieldLabel(f)}
		it.alias = strings.ToLower(it.label)
		q.list.items = append(q.list.items, it)
	}
	q.list.shown = len(q.list.items)
	if q.list.shown > maxResultColumns {
		return sqlerr.New(mysql.ErrTooManyFields)
	}
	return nil
}

// inViewDefinition reports whether the query of a view is being bound, to read or to create the view. There the text of an
// expression is its alias, however long it is.
func (b *builder) inViewDefinition() bool {
	return b.viewQuery != nil || b.materializing || b.ctx.NewView != nil
}

// Limits of a result's columns, as many as the protocol can count for a prepared statement, and of their aliases, in characters.
const (
	maxResultColumns = math.MaxUint16
	maxAliasLength   = 256
)

// fieldLabel is the name of an unaliased item: a column's own, else the text as it was written.
func fieldLabel(f *ast.SelectField) string {
	if f.AsName.O != "" {
		return f.AsName.O
	}
	inner := astutil.Unparen(f.Expr)
	if c, ok := inner.(*ast.ColumnNameExpr); ok {
		return c.Name.Name.O
	}
	if call, ok := inner.(*ast.FuncCallExpr); ok && call.FnName.L == "name_const" && len(call.Args) == 2 {
		if v, ok := call.Args[0].(ast.ValueExpr); ok {
			return v.GetString()
		}
	}
	text := f.Text()
	if text == "" {
		text = f.Expr.Text()
	}
	if v, ok := inner.(*test_driver.ValueExpr); ok && v.Kind() == test_driver.KindString {
		name := v.GetString()
		if n := v.GetProjectionOffset(); n >= 0 { // of 'a' 'b' the first one
			name = name[:n]
		}
		return strings.TrimLeft(name, " ")
	}
	if v, ok := inner.(*ast.VariableExpr); ok && text == "" {
		return "@@" + v.Name
	}
	return strings.TrimSpace(text)
}

func (q *selectBuilder) star(w *ast.WildCardField) error {
	names := q.scope.names
	if w.Table.L != "" {
		names = nil
		for _, s := range q.scope.sources {
			if s.alias == w.Table.L && (w.Schema.L == "" || s.db == "" || s.db == w.Schema.L) {
				names = s.names
			}
		}
		if names == nil {
			return sqlerr.New(mysql.ErrUnknownTable, w.Table.O, "field list")
		}
	}
	var shown []*name
	need := account.Select
	if slices.Contains(q.b.unreadStars, w) {
		need = 0
	}
	for _, n := range names {
		if !n.listed() && (w != q.b.ctx.WholeRow || n.hidden) {
			continue
		}
		if err := q.b.useColumn(n, need, privilege.Wildcard); err != nil {
			return err
		}
		shown = append(shown, n)
		q.list.items = append(q.list.items, &selectItem{name: n, label: n.label, alias: n.attr})
	}
	if q.b.ctx.NewView != nil {
		q.b.ctx.NewView.stars[w] = q.scope.columnNames(shown)
	}
	if len(shown) == 0 && len(q.scope.sources) == 0 {
		return sqlerr.New(mysql.ErrNoTablesUsed)
	}
	q.list.shown = len(q.list.items)
	return nil
}

// fields builds the select list.
func (q *selectBuilder) fields() error {
	c := q.clause("field list")
	c.windows = q.window
	for i, it := range q.list.items {
		var err error
		c.item = i + 1
		if it.node == nil {
			it.expr, err = c.finish(scalar.Ref(it.name.col))
		} else {
			stop := q.deferInputs(it)
			if it.expr = it.key; it.key == nil {
				it.expr, err = c.buildItem(it.node)
			}
			if err == nil {
				it.expr, err = c.finish(it.expr)
			}
			if col := q.group.keyOf(it); col != nil {
				it.expr = scalar.Ref(col)
			}
			if cn, ok := astutil.Unparen(it.node).(*ast.ColumnNameExpr); ok && err == nil {
				it.name, err = q.b.findColumn(q.scope, cn.Name, "field list", account.Select)
			}
			stop()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (q *selectBuilder) having() error {
	having, _ := dialect.Conditions(q.s)
	if having == nil {
		return nil
	}
	c := q.clause("having clause")
	c.aliases = q.list
	conds, err := c.condition(having)
	if err != nil {
		return err
	}
	if err := q.window.checkUse(conds); err != nil {
		return err
	}
	q.node = logical.NewSelect(q.node, q.b.inWrittenOrder(q.node, conds))
	return nil
}

// finish projects, removes duplicates, orders and cuts.
func (q *selectBuilder) finish() (*rel, error) {
	exprs := make([]*scalar.Expr, q.list.shown)
	for i, it := range q.list.items[:q.list.shown] {
		exprs[i] = it.expr
	}
	project := q.ordered
	if q.s.Distinct {
		project = q.distinct
	}
	strict := q.strictResult(exprs)
	node, cols, err := project(append(exprs, strict.inputs()...))
	if err != nil {
		return nil, err
	}
	if node, err = q.b.limit(node, q.s.Limit); err != nil {
		return nil, err
	}
	if err := q.lock(node); err != nil {
		return nil, err
	}
	if strict != nil {
		return strict.over(q, node), nil
	}
	r := &rel{selected: q, node: node, cols: cols, fields: make([]logical.Field, q.list.shown)}
	r.stored = q.s.Distinct || q.s.Limit != nil || q.group != nil || q.hasWindows()
	if q.inheritsLock() {
		r.block = q
	}
	if all := withExact(cols); !slices.Equal(node.Columns(), all) {
		r.node = passColumns(node, all)
	}
	for i, it := range q.list.items[:q.list.shown] {
		r.fields[i] = it.field(it.expr)
	}
	if q.b.viewQuery == q.s {
		r.inputs, err = q.unreadInputs(r)
	}
	return r, err
}

// places are where expressions stand in a list, beginning with 1, by their keys.
func places(exprs []*scalar.Expr) map[string]int {
	at := make(map[string]int, len(exprs))
	for i, e := range exprs {
		if k := e.Key(); at[k] == 0 {
			at[k] = i + 1
		}
	}
	return at
}

// withExact are columns, and behind them those that have all digits of theirs.
func withExact(cols []*scalar.Column) []*scalar.Column {
	out := cols
	for _, c := range cols {
		if c.Exact != nil && !slices.Contains(out[len(cols):], c.Exact) {
			out = append(out[:len(out):len(out)], c.Exact)
		}
	}
	return out
}

// ordered projects the select list with what ORDER BY needs, and sorts. cols are the list's columns, and those that the
// statement around the query names.
func (q *selectBuilder) ordered(exprs []*scalar.Expr) (node logical.Node, cols []*scalar.Column, err error) {
	at, sortAt := map[string]int{}, make([]int, len(q.order))
	for i, e := range slices.Backward(exprs) {
		at[sortKey(e)] = i + 1
	}
	for i, o := range q.order {
		k := sortKey(o.Expr)
		if at[k] == 0 {
			exprs = append(exprs, o.Expr)
			at[k] = len(exprs)
		}
		sortAt[i] = at[k] - 1
	}
	named, err := q.sourceColumns()
	if err != nil {
		return nil, nil, err
	}
	exactAt := map[int]int{}
	for i, e := range exprs[:q.list.shown] {
		if exact := q.b.ExactQuotient(e); exact != e {
			exactAt[i] = len(exprs)
			exprs = append(exprs, exact)
		}
	}
	p := q.b.newProject(q.window.place(q.node), slices.Concat(exprs, named))
	for i, e := range exprs[:q.list.shown] {
		if e.IsCol() && e.Col.Exact != nil && e.Exact == nil { // a grouping has dropped the exact digits
			p.Out[i] = q.b.ColumnOf(e)
		}
	}
	for i, at := range exactAt {
		p.Out[i].Exact = p.Out[at]
	}
	node = p
	if len(q.order) > 0 {
		by := make([]logical.OrderItem, len(q.order))
		for i, o := range q.order {
			by[i] = logical.OrderItem{Expr: scalar.Ref(p.Out[sortAt[i]]), Desc: o.Desc}
		}
		node = &logical.Sort{Child: node, By: by}
	}
	return node, slices.Concat(p.Out[:q.list.shown], p.Out[len(exprs):]), nil
}

// ofTables are those of some columns that the FROM clause has.
func (q *selectBuilder) ofTables(columns scalar.ColumnSet) scalar.ColumnSet {
	out := scalar.ColumnSet{}
	for _, s := range q.scope.sources {
		for _, n := range s.names {
			if columns[n.col] {
				out[n.col] = true
			}
		}
	}
	return out
}

// distinct gives each row of the select list once. ORDER BY computes with these rows; where sql_mode allows it, it may look at other
// columns, of any of the rows that were equal.
func (q *selectBuilder) distinct(exprs []*scalar.Expr) (node logical.Node, cols []*scalar.Column, err error) {
	below := q.window.place(q.node)
	others := scalar.SetOf(below.Columns())
	p := q.b.newProject(below, exprs)
	for i, e := range exprs {
		if p.Out[i].Exact != nil { // the groups have only the digits that are shown
			p.Out[i] = q.b.ColumnOf(e)
		}
	}
	cols = p.Out
	for _, c := range cols {
		delete(others, c)
	}
	group, at := distinct(p), places(exprs)
	for i, e := range exprs { // ORDER BY computes with all digits of a quotient, of which these rows have those that are shown
		if k := q.b.ExactQuotient(e).Key(); at[k] == 0 {
			at[k] = i + 1
		}
	}
	// anyOf is the value that an expression has in any of the rows that were equal.
	anyOf := func(e *scalar.Expr) *scalar.Column {
		value, first := q.b.NewColumn(e.Type, ""), q.b.NewColumn(e.Type, "")
		p.Exprs, p.Out = append(p.Exprs, e), append(p.Out[:len(p.Out):len(p.Out)], value)
		group.Aggs = append(group.Aggs, &logical.AggFunc{Tp: tipb.ExprType_First, Name: "firstrow", Args: []*scalar.Expr{scalar.Ref(value)}, Out: first})
		return first
	}
	named, err := q.sourceColumns()
	if err != nil {
		return nil, nil, err
	}
	for _, e := range named {
		cols = append(cols[:len(cols):len(cols)], anyOf(e))
	}
	var by []logical.OrderItem
	for i, o := range q.order {
		e := o.Expr.Rewrite(func(x *scalar.Expr) *scalar.Expr {
			if n := at[x.Key()]; n > 0 {
				return scalar.Ref(cols[n-1])
			}
			return x
		})
		if e.Touches(others) {
			if q.b.fullGroupBy && e.Touches(q.ofTables(others)) { // a subquery of its own does no harm
				return nil, nil, &sqlerr.Error{Code: sqlerr.OrderNotSelected, Message: "Expression #" + strconv.Itoa(i+1) +
					" of ORDER BY clause is not in SELECT list; this is incompatible with DISTINCT"}
			}
			e = scalar.Ref(anyOf(o.Expr))
		}
		by = append(by, logical.OrderItem{Expr: e, Desc: o.Desc})
	}
	if len(by) == 0 {
		return group, cols, nil
	}
	return &logical.Sort{Child: group, By: by}, cols, nil
}

func (it *selectItem) field(e *scalar.Expr) logical.Field {
	f := logical.Field{Name: it.label, Type: e.Type, Hex: e.Hex}
	if n := it.name; n != nil {
		f.OrigName, f.Table, f.OrigTable, f.DB, f.Origin = n.origName, n.tableLabel, n.origTable, n.origDB, n.origin
		f.Declared = n.declared
	}
	return f
}

// distinct groups by all columns.
func distinct(node logical.Node) *logical.Aggregate {
	a := &logical.Aggregate{Child: node}
	seen := scalar.ColumnSet{}
	for _, c := range node.Columns() {
		if !seen[c] {
			seen[c] = true
			a.Keys = append(a.Keys, scalar.Ref(c))
			a.KeyCols = append(a.KeyCols, c)
		}
	}
	return a
}

// passColumns keeps only the given columns of a node.
func passColumns(node logical.Node, cols []*scalar.Column) logical.Node {
	p := &logical.Project{Child: node, Out: cols}
	for _, c := range cols {
		p.Exprs = append(p.Exprs, scalar.Ref(c))
	}
	return p
}

// valuesStmt is VALUES ROW(…), ….
func (b *builder) valuesStmt(s *ast.SelectStmt, parent *scope, ctes *cteScope) (*rel, error) {
	c := &clause{b: b, scope: &scope{parent: parent, ctes: ctes}, where: "field list"}
	v := &logical.Values{}
	for i, row := range s.Lists {
		for _, node := range row.Values {
			b.ctx.forward(node)
		}
		exprs, err := c.buildAll(row.Values)
		if err != nil {
			return nil, err
		}
		if i > 0 && len(exprs) != len(v.Rows[0]) {
			return nil, sqlerr.New(mysql.ErrWrongValueCountOnRow, i+1)
		}
		v.Rows = append(v.Rows, exprs)
	}
	r := &rel{node: v}
	for i := range v.Rows[0] {
		list, hex := make([]*scalar.Expr, len(v.Rows)), v.Rows[0][i].Hex
		for k, row := range v.Rows {
			list[k], hex = row[i], hex && (row[i].Hex || row[i].IsNull())
		}
		ft, err := b.UnifyColumns(list)
		if err != nil {
			return nil, err
		}
		for k, row := range v.Rows {
			row[i] = list[k]
		}
		col := b.NewColumn(ft, "")
		col.MergeCoercions(list...)
		v.Out = append(v.Out, col)
		r.fields = append(r.fields, logical.Field{Name: "column_" + strconv.Itoa(i), Type: ft, Hex: hex})
	}
	r.cols = v.Out
	return b.orderedBlock(r, s.OrderBy, s.Limit, parent, ctes)
}

// orderedBlock puts ORDER BY and LIMIT over a block whose names are its columns: VALUES and set operations.
func (b *builder) orderedBlock(r *rel, order *ast.OrderByClause, limit *ast.Limit, parent *scope, ctes *cteScope) (*rel, error) {
	if order != nil || limit != nil {
		r.block = nil
	}
	if order != nil {
		sc := &scope{parent: parent, ctes: ctes}
		list := &selectList{shown: len(r.cols)}
		for i, f := range r.fields {
			n := &name{col: r.cols[i], attr: strings.ToLower(f.Name), label: f.Name}
			sc.names = append(sc.names, n)
			list.items = append(list.items, &selectItem{name: n, alias: n.attr, label: n.label, expr: scalar.Ref(n.col)})
		}
		sort := &logical.Sort{Child: r.node}
		c := &clause{b: b, scope: sc, where: "order clause", aliases: list, plan: &sort.Child}
		by, err := c.sortKeys(order.Items, func(it *ast.ByItem) (*scalar.Expr, error) {
			c.item++
			return c.build(byItem(it))
		})
		if err != nil {
			return nil, err
		}
		sort.By = withoutConstants(by)
		switch {
		case sort.Child != r.node: // subqueries have added columns
			node, err := b.limit(sort, limit)
			r.node = passColumns(node, withExact(r.cols))
			return r, err
		case len(sort.By) > 0:
			r.node = sort
		}
	}
	var err error
	r.node, err = b.limit(r.node, limit)
	return r, err
}

// defaultOf is DEFAULT(col): the column's declared default where that is a constant. A column of a view, a derived table or a CTE
// has the default of the column that it copies.
func (c *clause) defaultOf(n *ast.DefaultExpr) (*scalar.Expr, error) {
	if n.Name == nil {
		return nil, sqlerr.NotSupported("DEFAULT here")
	}
	for s := c.scope; s != nil; s = s.parent {
		nm, err := c.b.findColumn(s, n.Name, c.where, account.Select)
		if err != nil {
			return nil, err
		}
		if nm == nil {
			continue
		}
		c.b.ctx.NewView.recordColumn(n.Name, s, nm)
		table := nm.origin
		if len(s.sources) == 0 && nm.guard != nil { // the row of rowClause
			table = nm.guard.Innermost().Table
		}
		if table == nil || table.View != nil || table.Column(nm.origName) == nil { // a computed column
			return nil, sqlerr.New(mysql.ErrNoDefaultForField, nm.label)
		}
		return c.columnDefault(table.Column(nm.origName))
	}
	return nil, sqlerr.New(mysql.ErrBadField, columnText(n.Name), c.where)
}

func (c *clause) columnDefault(tc *schema.Column) (*scalar.Expr, error) {
	tc, err := tc.InZone(c.b.ctx.Expr.Location)
	if err != nil {
		return nil, err
	}
	switch {
	case tc.DefaultGenerated != "" || tc.Generated != nil:
		return nil, &sqlerr.Error{Code: codeDefaultOf, Message: "DEFAULT function cannot be used with default value expressions"}
	case tc.Type.Flag&column.FlagAutoIncr != 0:
		return c.b.CastTo(scalar.IntConst(0), tc.Type)
	case !tc.HasDefault && scalar.NotNull(tc.Type):
		return nil, sqlerr.New(mysql.ErrNoDefaultForField, tc.Name)
	case !tc.HasDefault || tc.DefaultNull:
		return scalar.NullConst(), nil
	case tc.DefaultExpr != "":
		return nil, sqlerr.NotSupported("DEFAULT(%s) of an expression", tc.Name)
	}
	text := c.b.TextConst(tc.Default)
	if scalar.EvalOf(tc.Type) == scalar.EvalString || tc.Type.Tp == column.TypeEnum {
		return text, nil
	}
	return c.b.CastTo(text, tc.Type)
}
