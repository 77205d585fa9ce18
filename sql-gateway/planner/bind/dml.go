package bind

import (
	"maps"
	"math"
	"slices"
	"sync"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// DMLTable is one table that an UPDATE or DELETE changes.
type DMLTable struct {
	Table *schema.Table
	// View is the view that the statement names for the table; nil: it names the table.
	View *schema.Table
	// CheckedView is View if it, or a view between it and the table, has a CHECK OPTION.
	CheckedView *schema.Table
	// First is the position of the table's first column in the query's output; all its columns follow in order, and after
	// them, where the table has a hidden row id, that (BIGINT).
	First int
	// Assign are the SET items of an UPDATE, expressions over the query's whole output, in statement order.
	Assign []Assignment
	// Partitions are those that PARTITION (...) names: changed rows have to stay there. Nil: all.
	Partitions []bool
	// InUTC maps a position in the query's output to the assigned TIMESTAMP column (offset in the table) whose UTC value it has.
	// Assignments must read it from the row as it is by then.
	InUTC map[int]int
	// Conditions are the parts of WHERE that can be evaluated again for a row. They are nil unless cascades can change the table.
	Conditions []Condition
}

// Assignment sets column Column (offset in the table).
type Assignment struct {
	Column  int
	Default bool // SET c = DEFAULT

	value   *scalar.Expr
	offsets map[*scalar.Column]int
	kept    *keptProgram
	params  []datum.Datum // the values that the plan's parameters have in an execution
}

// keptProgram is what all executions of a plan share of an assignment. It is made when a row needs it.
type keptProgram struct {
	once    sync.Once
	program *scalar.Program
	err     error
}

// Constant is the value that all rows get; ok is false if it is computed of each.
func (a *Assignment) Constant() (d datum.Datum, ft *tipb.FieldType, ok bool) {
	if a.Default || !a.value.IsConst() {
		return datum.Datum{}, nil, false
	}
	return a.value.ValueIn(a.params), a.value.Type, true
}

// HasEffect reports whether the value has a side effect or observes one; see scalar.Expr.HasEffect.
func (a Assignment) HasEffect() bool { return !a.Default && a.value.HasEffect() }

// Counter is a value that a number column of the row has with something added to it: SET n = n + 1.
type Counter struct {
	Column int // of the query's output
	By     datum.Datum
	Type   *tipb.FieldType // of the sum
}

// Counter gives the value as a Counter; ok is false if it is none.
func (a *Assignment) Counter() (c Counter, ok bool) {
	e := a.value
	if a.Default || e.Kind != scalar.KindFunc || len(e.Args) != 2 || !e.Args[0].IsCol() || !e.Args[1].IsConst() {
		return c, false
	}
	col, by := e.Args[0], e.Args[1].ValueIn(a.params)
	c = Counter{Column: a.offsets[col.Col], By: by, Type: e.Type}
	switch e.Sig {
	case tipb.ScalarFuncSig_PlusInt, tipb.ScalarFuncSig_MinusInt:
		if scalar.EvalOf(col.Type) != scalar.EvalInt || scalar.IsUnsigned(col.Type) || scalar.IsUnsigned(e.Type) || by.Kind() != datum.Int64 || by.Int64() == math.MinInt64 {
			return c, false
		}
		if e.Sig == tipb.ScalarFuncSig_MinusInt {
			c.By = datum.NewInt64(-by.Int64())
		}
		return c, true
	case tipb.ScalarFuncSig_PlusDecimal, tipb.ScalarFuncSig_MinusDecimal:
		if scalar.EvalOf(col.Type) != scalar.EvalDecimal || by.Kind() != datum.Decimal {
			return c, false
		}
		if e.Sig == tipb.ScalarFuncSig_MinusDecimal {
			c.By = datum.NewDecimal(by.Decimal().Neg())
		}
		return c, true
	}
	return c, false
}

// Begin readies the value to be computed over the query's output.
func (a *Assignment) Begin(ctx *expr.Context) (*scalar.Run, error) {
	k := a.kept
	k.once.Do(func() { k.program, k.err = scalar.NewProgram(a.value, a.offsets) })
	if k.err != nil {
		return nil, k.err
	}
	return k.program.Begin(ctx, a.params)
}

// Assign gives the assignments of a change the values that the plan's parameters have in an execution.
// The result may lie in room.
func Assign(room *TableRoom, tables []DMLTable, values []datum.Datum) []DMLTable {
	if len(tables) == 0 {
		return nil
	}
	out, spare := append(room.table[:0], tables...), room.assignments[:0]
	for i := range out {
		t := &out[i]
		t.Assign, spare = append(spare, t.Assign...), nil
		for k := range t.Assign {
			t.Assign[k].params = values
		}
		t.Conditions = slices.Clone(t.Conditions)
		for k := range t.Conditions {
			t.Conditions[k].test.params = values
		}
	}
	return out
}

// TableRoom is memory for the result of Assign, if that is one table with few assignments.
type TableRoom struct {
	table       [1]DMLTable
	assignments [4]Assignment
}

// Change is the row source of an UPDATE or DELETE.
type Change struct {
	Rows   *Bound
	Tables []DMLTable
	// Instants has the TIMESTAMPs that identify the changed rows, and those of other tables that assignments read.
	Instants Instants
}

// dmlBuilder plans the row source of UPDATE and DELETE: FROM, WHERE, ORDER BY, LIMIT, and all columns of the tables that
// are changed.
type dmlBuilder struct {
	// lenient: a value that does not fit its column is adjusted, not refused.
	lenient bool
	b       *builder
	scope   *scope
	node    logical.Node
	conds   []*scalar.Expr // of WHERE
	out     []*scalar.Column
	plan    *Change
	first   map[*source]int
	views   map[*source][]*source // see baseTables
	// assignedInstants maps the UTC columns that SET reads to the TIMESTAMP columns that it has assigned before.
	assignedInstants map[*scalar.Column]*scalar.Column
}

func newDML(b *builder, with *ast.WithClause, refs *ast.TableRefsClause, use tableUse, where ast.ExprNode) (*dmlBuilder, error) {
	d := &dmlBuilder{b: b, plan: &Change{}, first: map[*source]int{}}
	ctes, err := withClause(with, nil, nil)
	if err != nil {
		return nil, err
	}
	d.scope = &scope{ctes: ctes, use: use}
	if d.node, err = d.b.from(refs, d.scope); err != nil || where == nil {
		return d, err
	}
	conds, err := d.clause("where clause").condition(where)
	if err != nil {
		return nil, err
	}
	d.node, d.conds = logical.NewSelect(d.node, b.inWrittenOrder(d.node, conds)), slices.Clone(conds)
	return d, nil
}

func (d *dmlBuilder) clause(where string) *clause {
	return &clause{b: d.b, scope: d.scope, where: where, plan: &d.node}
}

func (d *dmlBuilder) order(by *ast.OrderByClause, limit *ast.Limit) error {
	if by != nil {
		c := d.clause("order clause")
		keys, err := c.sortKeys(by.Items, func(it *ast.ByItem) (*scalar.Expr, error) { return c.build(it.Expr) })
		if err != nil {
			return err
		}
		d.node = &logical.Sort{Child: d.node, By: keys}
	}
	var err error
	d.node, err = d.b.limit(d.node, limit)
	return err
}

// change enters a table that is changed and puts its columns out.
func (d *dmlBuilder) change(s *source) (*DMLTable, error) {
	if s.scan == nil || s.table.Virtual {
		return nil, sqlerr.New(mysql.ErrNonUpdatableTable, s.alias, "UPDATE")
	}
	if at, ok := d.first[s]; ok {
		return &d.plan.Tables[at], nil
	}
	if err := d.b.ctx.confirmWrite(s.guard.Innermost()); err != nil {
		return nil, err
	}
	d.first[s], s.scan.LocksExclusively = len(d.plan.Tables), d.b.ctx.RangeLocks
	s.scan.Role.Target = true
	t := DMLTable{Table: s.table, View: s.viewOf, First: len(d.out), Partitions: s.scan.Partitions}
	for g := s.guard; g.Base != nil; g = g.Base {
		if g.Table.View.CheckOption != "" {
			t.CheckedView = s.viewOf
		}
	}
	d.plan.Tables = append(d.plan.Tables, t)
	d.out = append(d.out, s.stored...)
	return &d.plan.Tables[len(d.plan.Tables)-1], nil
}

func (d *dmlBuilder) finish() (_ *Change, err error) {
	d.keepConditions()
	d.outputIdentifyingTimes()
	exposeColumns(d.node, d.out)
	for _, s := range d.scope.sources { // a view is read like a table
		d.b.dropImplicitLocks(s.lockedScans())
	}
	r := &rel{node: passColumns(d.node, d.out), cols: d.out, fields: make([]logical.Field, len(d.out))}
	for i, c := range d.out {
		r.fields[i].Name = c.Name
	}
	d.plan.Rows, err = d.b.bound(r)
	return d.plan, err
}

// outputIdentifyingTimes adds the UTC values of the TIMESTAMPs that identify the changed rows to the output.
func (d *dmlBuilder) outputIdentifyingTimes() {
	d.plan.Instants = Instants{}
	for _, s := range slices.SortedFunc(maps.Keys(d.first), func(a, b *source) int { return d.first[a] - d.first[b] }) {
		for _, offset := range d.b.ctx.identifyingTimes(s.table) {
			utc := utcColumns{Builder: d.b.Builder}.expose(s.scan, s.scan.ColumnAt(offset))
			if !slices.Contains(d.out, utc) {
				d.out = append(d.out, utc)
			}
			d.plan.Instants[d.plan.Tables[d.first[s]].First+offset] = slices.Index(d.out, utc)
		}
	}
}

// owner resolves a column that is written, and returns its base table and its offset there. It authorizes the action on that
// table, and on all views above it.
func (d *dmlBuilder) owner(cn *ast.ColumnName, need account.Privileges, rule privilege.Rule) (*source, int, error) {
	n, err := d.b.findColumn(d.scope, cn, "field list", 0)
	if err != nil {
		return nil, 0, err
	}
	if n == nil || n.hidden {
		return nil, 0, sqlerr.New(mysql.ErrBadField, columnText(cn), "field list")
	}
	if err := d.b.useColumn(n, need, rule); err != nil {
		return nil, 0, err
	}
	for _, s := range d.scope.sources {
		if i := slices.Index(s.cols, n.col); i >= 0 {
			return s, s.offsets[i], d.b.useColumn(s.names[i], need, rule)
		}
	}
	s, offset, err := d.viewOwner(n)
	if err == nil && need != 0 {
		err = d.b.ctx.authorizeGuarded(s.guard.Base, s.table.Columns[offset].Name, need, rule)
	}
	return s, offset, err
}

// setItem is one item of SET; expr nil is DEFAULT.
type setItem struct {
	table, column int
	expr          *scalar.Expr
}

// Update binds the single- and multi-table forms of UPDATE.
func Update(ctx *Context, stmt *ast.UpdateStmt) (*Change, error) {
	return bindToFixpoint(ctx, stmt, func(b *builder) (*Change, error) { return b.update(stmt) })
}

func (b *builder) update(stmt *ast.UpdateStmt) (*Change, error) {
	d, err := newDML(b, stmt.With, stmt.TableRefs, updateUse(stmt), stmt.Where)
	if err != nil {
		return nil, err
	}
	b.applyHints(stmt.TableHints, d.scope)
	d.assignedInstants = map[*scalar.Column]*scalar.Column{}
	d.lenient = stmt.IgnoreErr || !b.Strict()
	items, err := d.orderedItems(stmt)
	if err != nil {
		return nil, err
	}
	d.warnOfEarlyConditions(stmt)
	if err := d.outputFor(items); err != nil {
		return nil, err
	}
	plan, err := d.finish()
	if err != nil {
		return nil, err
	}
	offsets := scalar.OffsetsOf(d.out)
	var foreign []int
	for _, it := range items {
		if t := &plan.Tables[it.table]; it.expr != nil && t.Table.Columns[it.column].Type.Tp == column.TypeTimestamp {
			used := scalar.ColumnSet{}.With(it.expr)
			for at, c := range d.out {
				if used[c] && (at < t.First || at >= t.First+len(t.Table.Columns)) {
					foreign = append(foreign, at)
				}
			}
		}
		a := Assignment{Column: it.column, Default: it.expr == nil, value: it.expr, offsets: offsets, kept: new(keptProgram)}
		t := &plan.Tables[it.table]
		t.Assign = append(t.Assign, a)
		for utc, c := range d.assignedInstants {
			if at, ok := offsets[utc]; ok && offsets[c] == t.First+it.column {
				if t.InUTC == nil {
					t.InUTC = map[int]int{}
				}
				t.InUTC[at] = it.column
			}
		}
	}
	if len(foreign) > 0 {
		maps.Copy(plan.Instants, plan.Rows.AddInstants(foreign))
	}
	return plan, nil
}

// orderedItems builds SET, ORDER BY and LIMIT. The subqueries of SET run only for the rows that LIMIT leaves.
func (d *dmlBuilder) orderedItems(stmt *ast.UpdateStmt) ([]setItem, error) {
	if stmt.Limit == nil {
		items, err := d.setItems(stmt.List)
		if err != nil {
			return nil, err
		}
		return items, d.order(stmt.Order, nil)
	}
	if err := d.order(stmt.Order, stmt.Limit); err != nil {
		return nil, err
	}
	limited := d.node
	items, err := d.setItems(stmt.List)
	sort, ok := limited.Inputs()[0].(*logical.Sort)
	if ok && d.node != limited && !slices.ContainsFunc(sort.By, func(o logical.OrderItem) bool { return o.Expr.IsVolatile() }) {
		d.node = &logical.Sort{Child: d.node, By: slices.Clone(sort.By)} // joins with subqueries do not keep the order
	}
	return items, err
}

// setItems builds SET and enters the tables it changes.
func (d *dmlBuilder) setItems(list []*ast.Assignment) ([]setItem, error) {
	items := make([]setItem, len(list))
	c := d.clause("field list")
	for i, a := range list {
		s, off, err := d.owner(a.Column, account.Update, privilege.Named)
		if err != nil {
			return nil, err
		}
		if _, err := d.change(s); err != nil {
			return nil, err
		}
		items[i] = setItem{table: d.first[s], column: off}
		if def, ok := astutil.Unparen(a.Expr).(*ast.DefaultExpr); ok && def.Name == nil {
			continue
		}
		d.b.ctx.Assigns(a.Expr, s.table.Columns[off].Type)
		e, err := d.buildAfter(c, a.Expr, list[:i], items[:i])
		if err != nil {
			return nil, err
		}
		e = assignedTo(d.out[d.plan.Tables[items[i].table].First+off].Type, e)
		items[i].expr = c.b.ExactQuotient(e) // what is stored has all digits
	}
	return items, nil
}

// outputFor puts out the inputs of the values of SET. The results of independent subqueries, and deferred errors, exist only in
// the query, so it computes the parts of a value that use them. It cannot compute a part that reads a column that an earlier item
// assigns.
func (d *dmlBuilder) outputFor(items []setItem) error {
	have, assigned := scalar.SetOf(d.out), scalar.ColumnSet{}
	originals := d.viewCopies(have)
	for i, it := range items {
		if it.expr != nil {
			value, err := d.withViewValues(it.expr.Substitute(originals), have, assigned)
			if err == nil {
				value, err = d.withInstants(value, assigned)
			}
			if err != nil {
				return err
			}
			items[i].expr = value.Rewrite(func(e *scalar.Expr) *scalar.Expr {
				switch {
				case d.usesScalar(e) && !e.Touches(assigned):
					return d.computed(e)
				case e.IsCol() && !have[e.Col]:
					have[e.Col] = true
					d.out = append(d.out, e.Col)
				}
				return e
			})
		}
		assigned[d.out[d.plan.Tables[it.table].First+it.column]] = true
	}
	return nil
}

func (d *dmlBuilder) isScalar(c *scalar.Column) bool {
	for _, s := range d.b.scalars {
		for _, o := range s.Out {
			if o == c {
				return true
			}
		}
	}
	return false
}

func (d *dmlBuilder) usesScalar(e *scalar.Expr) bool {
	used := scalar.ColumnSet{}
	used.AddColumns(e)
	for c := range used {
		if d.isScalar(c) || d.b.failures[c] {
			return true
		}
	}
	return false
}

// computed lets the query compute a value: the results of scalar subqueries are known there only.
func (d *dmlBuilder) computed(e *scalar.Expr) *scalar.Expr {
	col := d.b.NewColumn(e.Type, "")
	d.node = logical.WithColumn(d.node, col, e)
	d.out = append(d.out, col)
	return scalar.Ref(col)
}

// Delete binds the single- and multi-table forms of DELETE.
func Delete(ctx *Context, stmt *ast.DeleteStmt) (*Change, error) {
	return bindToFixpoint(ctx, stmt, func(b *builder) (*Change, error) { return b.delete(stmt) })
}

func (b *builder) delete(stmt *ast.DeleteStmt) (*Change, error) {
	d, err := newDML(b, stmt.With, stmt.TableRefs, deleteUse(stmt), stmt.Where)
	if err != nil {
		return nil, err
	}
	b.applyHints(stmt.TableHints, d.scope)
	targets := d.scope.sources
	if stmt.IsMultiTable && stmt.Tables != nil {
		targets = nil
		for _, t := range stmt.Tables.Tables {
			s := d.target(t)
			if s == nil {
				return nil, sqlerr.New(mysql.ErrUnknownTable, t.Name.O, "MULTI DELETE")
			}
			targets = append(targets, s)
		}
	}
	for _, s := range targets {
		if s, err = d.deleteTarget(s); err != nil {
			return nil, err
		}
		if err := b.ctx.authorizeGuarded(s.guard, "", account.Delete, privilege.WholeTable); err != nil {
			return nil, err
		}
		if _, err := d.change(s); err != nil {
			return nil, err
		}
	}
	if err := d.order(stmt.Order, stmt.Limit); err != nil {
		return nil, err
	}
	return d.finish()
}

func (d *dmlBuilder) target(t *ast.TableName) *source {
	for _, s := range d.scope.sources {
		if s.alias == t.Name.L && (t.Schema.L == "" || s.db == "" || s.db == t.Schema.L) {
			return s
		}
	}
	return nil
}

// ResolveChange resolves and authorizes the names of an INSERT, UPDATE or DELETE without planning it.
func ResolveChange(ctx *Context, node ast.Node) (err error) {
	switch stmt := node.(type) {
	case *ast.InsertStmt:
		err = resolveInsert(ctx, stmt)
	case *ast.UpdateStmt:
		_, err = Update(ctx, stmt)
	case *ast.DeleteStmt:
		_, err = Delete(ctx, stmt)
	}
	return err
}
