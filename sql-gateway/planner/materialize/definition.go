package materialize

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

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
)

// bindDefinition binds the query of a view, and refuses one whose result depends on more than its tables and settings.
func bindDefinition(view *schema.Table, stmt ast.Node, s *schema.Snapshot, x *expr.Context) (*bind.Bound, error) {
	if construct := refusedSyntax(stmt); construct != "" {
		return nil, unsupported(construct)
	}
	vars, culprit := &definitionVars{settings: view.View.Materialized}, ""
	bound, err := bind.Definition(&bind.Context{
		Schema: baseTables{s}, DB: view.DB, Vars: vars, Expr: x,
		Authorizer: bind.Trusted{}, // a statement that reads the view binds its query again
		Built: func(n ast.ExprNode, _ *scalar.Expr) {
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
		case *dialect.FileTable:
			found = n.Func
		case *ast.MatchAgainst:
			found = "MATCH"
		case *ast.GroupByClause:
			if n.Rollup {
				found = "ROLLUP and GROUPING SETS"
			}
		case *ast.SetOprSelectList:
			found = refusedOperator(n.AfterSetOperator)
		case *ast.FuncCallExpr:
			if n.Schema.L != "" {
				found = "stored functions"
			}
		case *ast.SelectStmt:
			if found = refusedOperator(n.AfterSetOperator); n.LockInfo != nil && n.LockInfo.LockType != ast.SelectLockNone {
				found = "locking clauses"
			}
		}
		construct = cmp.Or(construct, found)
	})
	return construct
}

// refusedOperator names a set operator other than UNION ALL. op may be nil.
func refusedOperator(op *ast.SetOprType) string {
	if op == nil || *op == ast.UnionAll {
		return ""
	}
	return "UNION DISTINCT, INTERSECT and EXCEPT"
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
