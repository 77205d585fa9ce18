package session

import (
	"cmp"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/exec/ddl"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
)

// Columns implements infoschema.Source. The stored columns of a view are those of its creation, and its tables and functions may
// have changed since, so it binds the query again. That takes no locks, reads no rows and calls no stored function.
// Nor does it open files, so a view that reads any has its stored columns.
func (src source) Columns(t *schema.Table) []*schema.Column {
	if t.View == nil || t.Virtual {
		return t.Named()
	}
	e := src.e
	quiet := e.expr
	quiet.Warnings = new(expr.Warnings) // those of the view's constants do not concern this statement
	files := new(bind.UnopenedFiles)
	c := &bind.Context{
		Schema: unlockedTables{tables{e}}, Authorizer: bind.Trusted{}, DB: t.DB, Vars: signatures{functions{e}}, Expr: &quiet,
		Files: files,
	}
	defer e.inView()() // a temporary table may have the name
	bound, err := bind.Query(c, selectAll(&ast.TableName{Schema: ast.NewCIStr(t.DB), Name: ast.NewCIStr(t.Name)}))
	if files.Met && clienterr.Code(e.ctx, err) != mysql.ErrViewInvalid {
		return t.Named()
	}
	if err == nil {
		return ddl.ViewColumns(bound.Fields)
	}
	// The cause may name tables that the account must not see.
	invalid := clienterr.Of(e.ctx, sqlerr.New(mysql.ErrViewInvalid, t.DB, t.Name))
	e.s.warn("Warning", invalid.Code, invalid.Message)
	if clienterr.Code(e.ctx, err) == mysql.ErrViewInvalid {
		return nil
	}
	return t.Named()
}

// signatures lets a query be bound for its types alone, whatever the session's privileges on functions and its sql_mode.
type signatures struct{ functions }

var _ bind.StoredFuncs = signatures{}

// SysVar implements scalar.Vars.
func (f signatures) SysVar(name string, global bool) (string, bool) {
	if name == "sql_mode" {
		return "", true
	}
	return f.functions.SysVar(name, global)
}

func (f signatures) find(db, name string) *schema.Routine {
	return f.e.s.txn.Schema().Routine(schema.FunctionKind, cmp.Or(db, f.e.s.db), name)
}

// StoredFunc implements bind.StoredFuncs.
func (f signatures) StoredFunc(db, name string) (full string, returns *tipb.FieldType, err error) {
	r := f.find(db, name)
	if r == nil {
		return "", nil, mysql.NewErr(mysql.ErrSpDoesNotExist, schema.FunctionKind, db+"."+name)
	}
	return r.DB + "." + r.Name, r.Returns, nil
}

// WasmFunc implements bind.StoredFuncs.
func (f signatures) WasmFunc(db, name string) (*schema.Routine, error) {
	if r := f.find(db, name); r != nil && r.Module != "" {
		return r, nil
	}
	return nil, nil
}

// EnterFunction implements bind.StoredFuncs. It fails, so that no function is inlined.
func (signatures) EnterFunction(full string, _ func(*program.Program, uint64) error) error {
	return sqlerr.NotSupported("inlining %s to describe a view", full)
}
