// Package bind settles what the names and types of a statement mean: it takes the parser's tree and the schema to a logical plan.
package bind

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/test_driver"

	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// builder makes the logical plan of one statement.
type builder struct {
	*scalar.Builder
	// inDefinition is set for the expressions of a table.
	inDefinition bool
	// materializing is set while the query of a materialized view is bound. That must not depend on the tables' indexes.
	materializing bool

	ctx     *Context
	depth   int
	queries int
	// scalars are the subqueries that are evaluated before the plan opens, in order of evaluation.
	scalars     []*logical.ScalarSubquery
	fullGroupBy bool
	// ignoresIndexes is true if the plan does not run, and so needs no conditions on multi-valued indexes.
	ignoresIndexes bool
	// shared are the queries that may be referred to more than once, by syntax node or view.
	shared  map[any]*sharedRel
	sharing bool
	// recursions counts the recursive query blocks around the current position.
	recursions int
	// fixesTypes is set where the columns of a query go to the client or to a derived table. As in MySQL, parameters take the
	// types of these columns. Those that go straight into a table or a variable keep their own.
	fixesTypes bool
	// laterals counts the LATERAL derived tables and table functions so far.
	laterals int
	// probe, if not nil, collects the scopes in which names resolve during a trial binding; see aggregateLevel.
	probe map[*scope]bool
	// position locates the expression being built; see conditional.go.
	position position
	// failures are the columns that carry deferred errors of correlated subqueries.
	failures scalar.ColumnSet
	// checksConcat is set if a result of GROUP_CONCAT may raise a deferred error.
	checksConcat bool
	locks        []*pendingLock
	callsLock    bool // see readsAndCallsLocker
	// named are columns that the outermost query puts out behind its own if its FROM clause has them, and source those that it has.
	named  []*ast.ColumnName
	source []logical.Field
	vars   *userVars
	scans  map[*logical.Scan]*source // the tables that are read, for changes through views
	// references are the same in the order of binding.
	references []*source
	// unreadStars are the wildcards whose values nothing reads; see ignoreStar.
	unreadStars []*ast.WildCardField
	// viewQuery is the query of the view that is being bound. inputs is set while its select list is; see deferInputs.
	viewQuery ast.Node
	inputs    *[]*name
	// viewSources are the views that have been bound.
	viewSources map[*privilege.View]*source
	hints       *logical.Hints
	// blockHints are hints for query blocks that others name; see namedHints.
	blockHints map[*ast.SelectStmt][]*ast.TableOptimizerHint
	keeps      map[logical.Node]bool // subqueries that are to stay Applys
	// grouped are the SELECTs of which an inner query has an aggregate function.
	grouped map[*ast.SelectStmt]bool
	// sessionZones are the arguments of CONVERT_TZ that stand for @@session.time_zone, as in what AT TIME ZONE is parsed to.
	sessionZones []*scalar.Expr
	isolated     []IsolatedView
	// borrowsParams is set if the result does not outlive the values of the parameters.
	borrowsParams bool
}

// rel is a planned query block: its rows and how its columns are called.
type rel struct {
	// selected is the block whose select list the columns are, or nil.
	selected *selectBuilder
	node     logical.Node
	cols     []*scalar.Column
	fields   []logical.Field
	// stored: as a derived table, MySQL would put the rows into a temporary table, which has the digits that are shown.
	stored bool
	inputs [][]*name // of the query of a view, by column; see name.inputs
	united *united   // of a UNION; else nil
	// block is set if the rows are those of one query block that inheritsLock.
	block *selectBuilder
	// strict is Bound.StrictResult.
	strict bool
}

// forgetExact leaves columns the digits that are shown.
func forgetExact(cols []*scalar.Column) {
	for _, c := range cols {
		c.Exact = nil
	}
}

// Bound is a statement whose names and types are settled: the logical plan of its rows.
type Bound struct {
	Context *Context
	Exprs   *scalar.Builder // for those who change the plan
	Node    logical.Node
	Cols    []*scalar.Column
	Fields  []logical.Field
	Scalars []*logical.ScalarSubquery // in the order of evaluation
	Hints   *logical.Hints
	Changes bool // it finds the rows of a change, which may be one under EXPLAIN
	Locks   bool // there are logical.Locks, or functions whose locks precede the snapshot
	// SkipsLocked is set if one of them has SKIP LOCKED.
	SkipsLocked bool
	// MaySkipUnlocked is that of exec.Query.
	MaySkipUnlocked bool
	Defers          bool // some logical.Apply has a Failure column, or the length of a GROUP_CONCAT is checked
	// StrictResult is set if Node is a projection that is to be evaluated as by an UPDATE in strict mode.
	StrictResult bool
	// Reads are the IDs of the tables that the statement reads itself or through views.
	Reads []int64
	// Isolated are the reads of materialized views whose settings differ from the statement's.
	Isolated []IsolatedView
}

func (b *builder) bound(r *rel) (*Bound, error) {
	if err := b.applyOutline(); err != nil {
		return nil, err
	}
	if err := b.useInstants(r.node); err != nil {
		return nil, err
	}
	locks, err := b.placeLocks(r)
	if err != nil {
		return nil, err
	}
	if b.Acts {
		r.node = b.isolateEffects(r.node)
		for _, s := range b.scalars {
			s.Node = b.isolateEffects(s.Node)
		}
	}
	for i := range r.fields {
		r.fields[i].Type = r.cols[i].Type
	}
	var reads []int64
	for scan := range b.scans {
		reads = append(reads, scan.Table.ID)
	}
	for _, v := range b.isolated {
		reads = append(reads, v.Query.Reads...)
	}
	return &Bound{
		Context: b.ctx, Exprs: b.Builder, Node: r.node, Cols: r.cols, Fields: r.fields, Scalars: b.scalars, Hints: b.hints,
		Locks: locks, Defers: len(b.failures) > 0 || b.checksConcat, Reads: reads, Isolated: b.isolated, StrictResult: r.strict,
		SkipsLocked:     slices.ContainsFunc(b.locks, func(l *pendingLock) bool { return logical.Skips(l.clause) }),
		MaySkipUnlocked: locks && b.maySkipUnlocked(),
	}, nil
}

// checkpoint returns a function that discards the scalar subqueries and the uses of shared queries that are bound after the call.
func (b *builder) checkpoint() (rollback func()) {
	scalars := len(b.scalars)
	uses := make(map[any]int, len(b.shared))
	for key, q := range b.shared {
		uses[key] = q.Uses
	}
	return func() {
		b.scalars = b.scalars[:scalars]
		for key, q := range b.shared {
			if q.Uses = uses[key]; q.Uses == 0 {
				delete(b.shared, key)
			}
		}
	}
}

func newBuilder(ctx *Context) *builder {
	b := &builder{
		Builder: scalar.NewBuilder(&scalar.Context{DB: ctx.DB, Vars: ctx.Vars, Expr: ctx.Expr}),
		ctx:     ctx, fullGroupBy: true, shared: map[any]*sharedRel{}, hints: &logical.Hints{},
	}
	if ctx.Vars != nil {
		if mode, ok := ctx.Vars.SysVar("sql_mode", false); ok {
			b.fullGroupBy = strings.Contains(strings.ToUpper(mode), "ONLY_FULL_GROUP_BY")
		}
	}
	return b
}

// newProject computes exprs over child. The first reference to a column of the child passes it through. Any other expression,
// including a repeated column and an outer reference, defines a new column: columns are identified by pointer, so each output
// position needs its own.
func (b *builder) newProject(child logical.Node, exprs []*scalar.Expr) *logical.Project {
	have := scalar.SetOf(child.Columns())
	p := &logical.Project{Child: child, Exprs: exprs, Out: make([]*scalar.Column, len(exprs))}
	for i, e := range exprs {
		if e.IsCol() && have[e.Col] {
			p.Out[i], have[e.Col] = e.Col, false
		} else {
			p.Out[i] = b.ColumnOf(e)
		}
	}
	return p
}

// query builds a query expression of any form.
func (b *builder) query(node ast.ResultSetNode, parent *scope, ctes *cteScope) (*rel, error) {
	if b.queries++; b.queries > maxQueryBlocks {
		return nil, sqlerr.NotSupported("statements of more than %d query blocks", maxQueryBlocks)
	}
	if b.depth++; b.depth > sqlerr.MaxDepth {
		return nil, sqlerr.TooDeep()
	}
	defer func() { b.depth-- }()
	switch n := node.(type) {
	case *ast.SelectStmt:
		return b.selectStmt(n, parent, ctes)
	case *ast.SetOprStmt:
		return b.setOperation(n, parent, ctes)
	case *ast.SubqueryExpr:
		return b.query(n.Query, parent, ctes)
	}
	return nil, sqlerr.NotSupported("%T as a query", node)
}

// fixTypes sets fixesTypes until restore is called.
func (b *builder) fixTypes() (restore func()) {
	outer := b.fixesTypes
	b.fixesTypes = true
	return func() { b.fixesTypes = outer }
}

// maxQueryBlocks bounds what views and CTEs may expand to.
const maxQueryBlocks = 10_000

// limits reads LIMIT: constants or parameters.
func (b *builder) limits(l *ast.Limit) (offset, count uint64, err error) {
	if l.Count != nil {
		if count, err = b.limitValue(l.Count); err != nil {
			return 0, 0, err
		}
	}
	if l.Offset != nil {
		offset, err = b.limitValue(l.Offset)
	}
	return offset, count, err
}

func (b *builder) limitValue(n ast.ExprNode) (uint64, error) {
	var e *scalar.Expr
	var err error
	switch v := n.(type) {
	case *test_driver.ValueExpr:
		e, err = b.literal(v)
	case *test_driver.ParamMarkerExpr:
		e, err = b.param(v)
	default:
		return 0, sqlerr.New(mysql.ErrWrongArguments, "LIMIT")
	}
	if err != nil {
		return 0, err
	}
	if e.IsNull() { // as in MySQL
		return 0, nil
	}
	if rows, ok := scalar.CountConst(e); ok {
		return rows, nil
	}
	return 0, sqlerr.New(mysql.ErrWrongArguments, "LIMIT")
}

// limit puts LIMIT over a node.
func (b *builder) limit(node logical.Node, l *ast.Limit) (logical.Node, error) {
	if l == nil {
		return node, nil
	}
	offset, count, err := b.limits(l)
	if err != nil {
		return nil, err
	}
	return &logical.Limit{Child: node, Offset: offset, Count: count}, nil
}

// Query binds a SELECT, set operation, VALUES or TABLE statement.
func Query(ctx *Context, stmt ast.ResultSetNode) (*Bound, error) {
	return bindToFixpoint(ctx, stmt, func(b *builder) (*Bound, error) {
		b.sharing, b.fixesTypes = true, !ctx.Stored
		r, err := b.query(stmt, nil, nil)
		if err != nil {
			return nil, err
		}
		if ctx.NewView != nil {
			ctx.NewView.BeyondMySQL = b.BeyondMySQL
		}
		countFoundRows(stmt, r.node)
		b.callsLock = b.readsAndCallsLocker()
		out, err := b.bound(r)
		if err == nil {
			b.declareResult(r)
		}
		return out, err
	})
}
