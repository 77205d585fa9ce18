package bind

import (
	"errors"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// StoredFuncs resolves the stored functions that a session may call. The Vars of a Context may implement it.
type StoredFuncs interface {
	// StoredFunc finds a function. An empty db means the current database. full is the name qualified with the database. An unknown
	// function is error 1305.
	StoredFunc(db, name string) (full string, returns *tipb.FieldType, err error)
	// WasmFunc returns nil if the name is not that of a WebAssembly function. An empty db means the current database.
	WasmFunc(db, name string) (*schema.Routine, error)
	// EnterFunction calls bind with a function's program and SQL mode (dag.Mode bits). Until bind returns, the Vars have the
	// function's database, collation and privileges. It fails if the function is already entered.
	EnterFunction(full string, bind func(p *program.Program, mode uint64) error) error
}

// withAdvice adds Scree's form to the error of a call that has found no function, if another system has one of that name.
func withAdvice(err error, n *ast.FuncCallExpr) error {
	advice, code := syntax.FunctionAdvice(n.FnName.L), errorCode(err)
	if advice == "" || n.Schema.L != "" || !IsNoSuchFunction(err) && code != mysql.ErrProcaccessDenied {
		return err
	}
	message := err.Error()
	if sql, ok := errors.AsType[*mysql.SQLError](err); ok {
		message = sql.Message
	}
	return &sqlerr.Error{Code: code, Message: message + "; " + advice}
}

// storedCall builds a call of a stored function. It returns the error unknown if the session does not implement StoredFuncs.
func (c *clause) storedCall(n *ast.FuncCallExpr, unknown error) (*scalar.Expr, error) {
	if r, err := c.b.ctx.wasmFunc(n); err != nil {
		return nil, err
	} else if r != nil {
		return c.wasmCall(n, r)
	}
	funcs, ok := c.b.Ctx.Vars.(StoredFuncs)
	if !ok {
		return nil, unknown
	}
	restore := c.b.ctx.actAsDefiner()
	full, returns, err := funcs.StoredFunc(n.Schema.O, n.FnName.O)
	restore()
	if err != nil {
		return nil, withAdvice(err, n)
	}
	if c.b.ctx.NewView != nil { // a view is being defined; qualify the name, as it is read under other current databases
		db, _, _ := strings.Cut(full, ".")
		n.Schema, n.Tp = ast.NewCIStr(db), ast.FuncCallExprTypeGeneric
	}
	args, err := c.buildAll(n.Args)
	if err != nil {
		return nil, err
	}
	for i, a := range args { // a parameter receives the hidden digits of a quotient
		args[i] = c.b.ExactQuotient(a)
	}
	defer c.b.ctx.actAsDefiner()()
	if slices.ContainsFunc(args, func(a *scalar.Expr) bool { return a.Hex }) {
		var params []program.Param
		readParams := func(p *program.Program, _ uint64) error { params = p.Params; return nil }
		if funcs.EnterFunction(full, readParams) == nil { // otherwise the call is interpreted, and raises its own errors
			hexToNumbers(args, params)
		}
	}
	if e, err := c.inlinedCall(full, args); err == nil || c.b.ctx.InlinesOnly {
		return e, err
	}
	return c.b.StoredCall(full, c.b.ctx.definer(), returns, slices.Clone(args))
}

// hexToNumbers replaces the hexadecimal and bit literals that are passed to numeric parameters by their values.
func hexToNumbers(args []*scalar.Expr, params []program.Param) {
	for i, a := range args[:min(len(args), len(params))] {
		args[i] = assignedTo(params[i].Type, a)
	}
}

// assignedTo replaces a hexadecimal or bit literal by its number if the type that it is assigned to is numeric.
func assignedTo(to *tipb.FieldType, e *scalar.Expr) *scalar.Expr {
	if e.Hex && scalar.IsNumeric(to) {
		return scalar.HexNumber(e)
	}
	return e
}
