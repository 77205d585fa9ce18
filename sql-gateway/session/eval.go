package session

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	parsertypes "github.com/pingcap/tidb/pkg/parser/types"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// evaluator evaluates expressions outside of queries, such as those of SET, DO, KILL and AS OF TIMESTAMP.
type evaluator struct{ *execution }

// value evaluates an expression that references no columns.
func (e evaluator) value(node ast.ExprNode) (userVar, error) {
	if bind.HasSubquery(node) {
		return e.query(node)
	}
	x, err := bind.BuildScalar(e.planContext(), node, nil, nil)
	if err != nil {
		return userVar{}, err
	}
	arr, err := expr.EvalConst(x, &e.expr)
	if err != nil {
		return userVar{}, err
	}
	ft := x.FieldType
	if ft == nil {
		ft = &tipb.FieldType{Tp: column.TypeNull}
	}
	return varFromColumn(arr, 0, ft), nil
}

// valueText evaluates an expression and formats the result as text.
func (e evaluator) valueText(node ast.ExprNode) (text string, null bool, err error) {
	v, err := e.value(node)
	if err != nil || v.val.IsNull() {
		return "", true, err
	}
	return string(v.val.AppendText(nil, v.ft)), false, nil
}

// do runs DO: it evaluates expressions for their side effects.
func (e evaluator) do(stmt *ast.DoStmt) error {
	for _, x := range stmt.Exprs {
		if _, err := e.value(x); err != nil {
			return err
		}
	}
	return nil
}

// query evaluates an expression that contains subqueries, as in SET @n = (SELECT ...), by running it as a SELECT.
func (e evaluator) query(node ast.ExprNode) (userVar, error) {
	stmt := &ast.SelectStmt{
		Kind: ast.SelectStmtKindSelect, SelectStmtOpts: &ast.SelectStmtOpts{},
		Fields: &ast.FieldList{Fields: []*ast.SelectField{{Expr: node}}},
	}
	txn := e.s.txn.Current()
	purpose := e.subqueryPurpose()
	latest, err := e.s.txn.BeginSubquery(e.ctx, &e.reads.Access, purpose)
	if latest {
		defer txn.EndStatement()
	}
	if err != nil {
		return userVar{}, err
	}
	c := e.planContext()
	c.Stored, c.LocksSources = true, purpose == transaction.Latest && c.RangeLocks
	p, err := e.optimize(c, stmt)
	if err != nil {
		return userVar{}, err
	}
	run := e.runQuery
	if e.locksSubquery = c.LocksSources && len(e.uses) > 0; e.locksSubquery {
		run = e.lockingRead
	}
	res, err := run(p)
	if p.Locks || e.locksSubquery {
		e.txn.EndStatement() // all rows have been read
	}
	if err != nil {
		return userVar{}, err
	}
	row, err := onlyRow(e.ctx, res)
	if err != nil {
		return userVar{}, err
	}
	return userVar{row[0], p.columns[0].Type}, nil
}

// subqueryPurpose returns the purpose of the statement's subqueries. As in MySQL, only queries and the expressions of the functions
// that they call read the snapshot.
func (e evaluator) subqueryPurpose() transaction.Purpose {
	outermost := e.execution
	if e.s.txn.Inner() {
		outermost = e.s.programs.enclosing[0]
	}
	if _, explains := outermost.node.(*ast.ExplainStmt); explains || isQuery(outermost.node) {
		return transaction.Incidental
	}
	return transaction.Latest
}

// timestamp evaluates the expression of an AS OF clause and converts it to a TSO timestamp. That has millisecond resolution, so
// finer digits are truncated.
func (e evaluator) timestamp(node ast.ExprNode) (uint64, error) {
	ft := parsertypes.NewFieldType(mysql.TypeDatetime)
	ft.SetDecimal(scalar.MaxFsp)
	warned := e.warnings.List
	v, err := e.value(&ast.FuncCastExpr{Expr: node, Tp: ft, FunctionType: ast.CastFunction})
	if err != nil {
		return 0, err
	}
	if v.val.IsNull() {
		if list := e.warnings.List; len(list) > len(warned) {
			e.warnings.List = warned
			return 0, sqlerr.Errorf(uint16(list[len(warned)].Code), "%s", list[len(warned)].Msg)
		}
		return 0, errAsOf("as of timestamp cannot be NULL")
	}
	t, ok := v.val.Time().GoTime(e.s.location)
	if !ok || t.UnixMilli() <= 0 {
		return 0, errAsOf("the time is out of range")
	}
	return tso.At(t), nil
}

// Eval is value for other packages.
func (e evaluator) Eval(node ast.ExprNode) (datum.Datum, *tipb.FieldType, error) {
	v, err := e.value(node)
	return v.val, v.ft, err
}

// programValue evaluates an expression of a stored program. In a formula the parameters have their declared types, as they do when
// it is inlined. If it does not compile in that form, for example because a built-in function requires a constant, they are
// constants with the types of their values, as in all other expressions.
func (e evaluator) programValue(q *program.SQL, args []interpreter.Value) (userVar, error) {
	if q.Typed == nil {
		return e.value(q.Expr)
	}
	k, err := compileOverArguments(e.planContext(), q.Typed, args, &e.expr)
	if err != nil {
		return e.value(q.Expr)
	}
	result, err := k.eval(args)
	if err != nil {
		return userVar{}, err
	}
	return varFromColumn(result, 0, k.compiled.Type()), nil
}
