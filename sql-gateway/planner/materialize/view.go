package materialize

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// View is the definition of a materialized view in normal form, for one version of its tables. It is immutable.
type View struct {
	Table *schema.Table
	// Storage describes the stored rows: the keys, then the columns of the measures. It has the view's ID and is in no schema.
	Storage *schema.Table
	// Fingerprint covers all that the stored rows depend on, except the versions of the tables' rows.
	Fingerprint string
	// Grouped is false for a view without aggregation. Its keys include the handles of all tables, so each group is one row.
	Grouped bool
	Keys    []*scalar.Expr
	// Measures begins with COUNT(*).
	Measures []Measure

	*block
	exprs     *scalar.Builder
	keyAt     map[string]int // by canonical text
	measureAt map[measureKey]int
	variants  []*scalar.Expr // further keys of the aggregation; see variantOf
}

// MeasureKind is the way in which a partial aggregate is kept.
type MeasureKind uint8

// The kinds of measures.
const (
	Count   MeasureKind = iota
	Sum                 // of integers or decimals
	RealSum             // of floating-point numbers, without rounding
	Min
	Max
)

// Measure is a partial aggregate.
type Measure struct {
	Kind MeasureKind
	Arg  *scalar.Expr
	// Count is the index of the measure that counts the values of a sum.
	Count int
	// Offset is that of the value in View.Storage. The unrounded value of a RealSum follows it.
	Offset int

	digits realDigits // of a RealSum
}

type measureKey struct {
	kind MeasureKind
	arg  string
}

func unsupported(construct string) error {
	return sqlerr.NotSupported("%s in a materialized view", construct)
}

// compile returns the normal form of a view over the tables of s. x has the view's settings.
func compile(view *schema.Table, s *schema.Snapshot, x *expr.Context) (*View, error) {
	bound, err := bindDefinition(view, s, x)
	if err != nil {
		return nil, err
	}
	top := bound.Node
	for isRowwise(top) {
		top = top.Inputs()[0]
	}
	v := &View{Table: view, exprs: bound.Exprs, keyAt: map[string]int{}, measureAt: map[measureKey]int{}}
	root := bound.Node
	if _, v.Grouped = top.(*logical.Aggregate); v.Grouped {
		root = top
	}
	q, obstacle := newQuery(root)
	if obstacle != "" {
		return nil, unsupported(obstacle)
	}
	v.block = q.block
	var handles []*scalar.Column
	if !v.Grouped {
		handles = v.handles()
	}
	v.nameColumns()
	v.addMeasure(Count, scalar.IntConst(1))
	if v.Grouped {
		err = v.addGrouping(root.(*logical.Aggregate))
	} else {
		for _, c := range slices.Concat(handles, root.Columns()) {
			v.addKey(v.inline(scalar.Ref(c)))
		}
	}
	if err != nil {
		return nil, err
	}
	v.describeStorage()
	if p, _ := q.Match(v, v.builder(bound.Context)); p == nil {
		return nil, unsupported("AVG of decimals with so many digits")
	}
	return v, nil
}

func isRowwise(n logical.Node) bool {
	switch n.(type) {
	case *logical.Project, *logical.Select:
		return true
	}
	return false
}

// bindDefinition binds the query of a view, and refuses one whose result depends on more than its tables and settings.
func bindDefinition(view *schema.Table, s *schema.Snapshot, x *expr.Context) (*bind.Bound, error) {
	stmt, err := dialect.ParseStored(view.View.Select)
	if err != nil {
		return nil, err
	}
	if construct := refusedSyntax(stmt); construct != "" {
		return nil, unsupported(construct)
	}
	vars, culprit := &definitionVars{settings: view.View.Materialized}, ""
	bound, err := bind.Definition(&bind.Context{
		Schema: baseTables{s}, DB: view.DB, Vars: vars, Expr: x,
		Authorizer: bind.Trusted{}, // a statement that reads the view binds its query again
		Typed: func(n ast.ExprNode, _ *tipb.FieldType) {
			if call, ok := n.(*ast.FuncCallExpr); vars.usedSession && culprit == "" {
				if culprit = "a conversion that depends on the current date"; ok {
					culprit = strings.ToUpper(call.FnName.L) + "()"
				}
			}
		},
	}, view)
	switch {
	case vars.usedSession:
		return nil, unsupported(cmp.Or(culprit, "a conversion that depends on the current date"))
	case err != nil:
		return nil, err
	case len(bound.Scalars) > 0:
		return nil, unsupported("subqueries")
	case logical.AnyExpression(bound.Node, func(e *scalar.Expr) bool { culprit = volatileCall(e); return culprit != "" }):
		return nil, unsupported(strings.ToUpper(culprit) + "()")
	}
	return bound, nil
}

// refusedSyntax names the first construct of a query that is refused before it is bound.
func refusedSyntax(stmt ast.Node) (construct string) {
	astutil.Each(stmt, func(n ast.Node) {
		found := ""
		switch n := n.(type) {
		case *ast.VariableExpr:
			found = "variables"
		case *ast.MatchAgainst:
			found = "MATCH"
		case *ast.GroupByClause:
			if n.Rollup {
				found = "ROLLUP and GROUPING SETS"
			}
		case *ast.SetOprStmt:
			found = "UNION, INTERSECT and EXCEPT"
		case *ast.FuncCallExpr:
			if n.Schema.L != "" {
				found = "stored functions"
			}
		case *ast.SelectStmt:
			if n.LockInfo != nil && n.LockInfo.LockType != ast.SelectLockNone {
				found = "locking clauses"
			}
		}
		construct = cmp.Or(construct, found)
	})
	return construct
}

// volatileCall returns the name of the innermost volatile function in e, or "".
func volatileCall(e *scalar.Expr) string {
	if !e.IsVolatile() {
		return ""
	}
	if i := slices.IndexFunc(e.Args, (*scalar.Expr).IsVolatile); i >= 0 {
		return volatileCall(e.Args[i])
	}
	return e.Name
}

// handles returns the columns that identify the rows of the tables. It adds TIMESTAMPs to their scans in UTC, because a wall-clock
// time may stand for two rows.
func (v *View) handles() (cols []*scalar.Column) {
	for _, s := range v.scans {
		offsets := s.Table.HandleColumns()
		if offsets == nil {
			offsets = []int{-1}
		}
		for _, offset := range offsets {
			c := s.ColumnAt(offset)
			if c.Type.Tp == column.TypeTimestamp {
				c = v.exprs.NewColumn(storedType(c.Type), c.Name)
				c.InUTC, s.Cols, s.Offsets = true, append(slices.Clip(s.Cols), c), append(slices.Clip(s.Offsets), offset)
			}
			cols = append(cols, c)
		}
	}
	return cols
}

// addGrouping adds the keys and measures of an aggregation. A column that is neither grouped nor aggregated becomes a key too.
func (v *View) addGrouping(a *logical.Aggregate) error {
	for _, k := range a.Keys {
		v.addKey(v.inline(k))
	}
	for _, f := range a.Aggs {
		if err := v.addAggregate(f, v.inline(f.Args[0])); err != nil {
			return err
		}
	}
	if slices.ContainsFunc(v.Keys, func(k *scalar.Expr) bool { return scalar.EvalOf(k.Type) == scalar.EvalJSON }) {
		return unsupported("groups of JSON values")
	}
	for _, k := range v.Keys {
		variant, err := variantOf(v.exprs, k)
		if err != nil {
			return err
		}
		if variant != nil {
			v.variants = append(v.variants, variant)
		}
	}
	return nil
}

func (v *View) addAggregate(f *logical.AggFunc, arg *scalar.Expr) (err error) {
	name := strings.ToUpper(f.Name)
	if f.Distinct {
		return unsupported(name + "(DISTINCT)")
	}
	switch f.Tp {
	case tipb.ExprType_First:
		v.addKey(arg)
	case tipb.ExprType_Count:
		v.addMeasure(Count, arg)
	case tipb.ExprType_Sum, tipb.ExprType_Avg:
		count, sum := v.addMeasure(Count, arg), v.addMeasure(sumKind(arg), arg)
		m := &v.Measures[sum]
		if m.Count = count; m.Kind == RealSum {
			m.digits, err = splitReal(v.exprs, arg)
		}
	case tipb.ExprType_Min, tipb.ExprType_Max:
		if scalar.IsEnumSet(arg.Type) || scalar.EvalOf(arg.Type) == scalar.EvalJSON {
			return unsupported(name + "() of ENUM, SET or JSON values")
		}
		v.addMeasure(extremeKind(f), arg)
	default:
		return unsupported(name + "()")
	}
	return err
}

func sumKind(arg *scalar.Expr) MeasureKind {
	if scalar.EvalOf(arg.Type) == scalar.EvalReal {
		return RealSum
	}
	return Sum
}

func extremeKind(f *logical.AggFunc) MeasureKind {
	if f.Tp == tipb.ExprType_Min {
		return Min
	}
	return Max
}

func (v *View) addKey(e *scalar.Expr) {
	text := v.text(e)
	if _, ok := v.keyAt[text]; !ok && !e.IsConst() {
		v.keyAt[text], v.Keys = len(v.Keys), append(v.Keys, e)
	}
}

func (v *View) addMeasure(kind MeasureKind, arg *scalar.Expr) int {
	key := v.measureKey(kind, arg)
	if _, ok := v.measureAt[key]; !ok {
		v.measureAt[key], v.Measures = len(v.Measures), append(v.Measures, Measure{Kind: kind, Arg: arg})
	}
	return v.measureAt[key]
}

// measureKey identifies a measure. All counts of values that cannot be NULL are COUNT(*).
func (b *block) measureKey(kind MeasureKind, arg *scalar.Expr) measureKey {
	if kind == Count && (arg.IsConst() && !arg.IsNull() || arg.IsCol() && scalar.NotNull(arg.Type)) {
		return measureKey{kind: Count}
	}
	return measureKey{kind, b.text(arg)}
}

// Tables returns the tables that the view joins. A self-join has its table more than once.
func (v *View) Tables() []*schema.Table {
	tables := make([]*schema.Table, len(v.scans))
	for i, s := range v.scans {
		tables[i] = s.Table
	}
	return tables
}

// expressions returns all expressions that the view evaluates for the rows of its tables.
func (v *View) expressions() []*scalar.Expr {
	list := slices.Concat(v.conds, v.Keys)
	for _, m := range v.Measures {
		list = append(list, m.Arg)
	}
	return list
}

// baseTables resolves the names of a definition. It has no statistics, because a definition is never planned with it.
type baseTables struct{ s *schema.Snapshot }

func (b baseTables) Table(db, name string) (*schema.Table, error) {
	t, err := b.s.Table(db, name)
	switch {
	case err != nil:
		return nil, err
	case t.Virtual:
		return nil, unsupported("system tables")
	case t.View != nil:
		return nil, unsupported("other views")
	}
	return t, nil
}

func (baseTables) Stats(int64) (catalog.TableStats, bool) { return catalog.TableStats{}, false }
func (baseTables) LoadHistograms(int64) *statistics.Table { return nil }
func (baseTables) Analyzed(*schema.Table) bool            { return false }

// definitionVars has the settings of a view, and records any use of other session state.
type definitionVars struct {
	settings    *schema.Materialization
	usedSession bool
}

func (v *definitionVars) SysVar(name string, _ bool) (string, bool) { return v.settings.Lookup(name) }

func (v *definitionVars) UserVar(string) (datum.Datum, *tipb.FieldType) {
	v.usedSession = true
	return datum.Datum{}, nil
}

func (v *definitionVars) Info(string) (datum.Datum, bool) {
	v.usedSession = true
	return datum.Datum{}, true
}

func (v *definitionVars) Now() time.Time {
	v.usedSession = true
	return time.Now()
}

// Call implements scalar.SessionFuncs.
func (v *definitionVars) Call(string, []datum.Datum) (datum.Datum, error) {
	v.usedSession = true
	return datum.Datum{}, nil
}
