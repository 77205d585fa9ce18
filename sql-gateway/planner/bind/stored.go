package bind

import (
	"errors"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// StoredFuncs may be implemented by a Context's Vars: the stored functions that the session may call.
type StoredFuncs interface {
	// StoredFunc finds a function. db is empty for the current database; full is the name with it. The error of an unknown one is 1305.
	StoredFunc(db, name string) (full string, returns *tipb.FieldType, err error)
}

// stored makes a call of a stored function. unknown is the error if there is none.
func (c *clause) stored(n *ast.FuncCallExpr, unknown error) (*scalar.Expr, error) {
	funcs, ok := c.b.Ctx.Vars.(StoredFuncs)
	if !ok {
		return nil, unknown
	}
	full, returns, err := funcs.StoredFunc(n.Schema.O, n.FnName.O)
	if err != nil {
		return nil, err
	}
	if c.b.ctx.Star != nil { // the text of a view is read with other current databases
		db, _, _ := strings.Cut(full, ".")
		n.Schema, n.Tp = ast.NewCIStr(db), ast.FuncCallExprTypeGeneric
	}
	args, err := c.buildAll(n.Args)
	if err != nil {
		return nil, err
	}
	return c.b.StoredCall(full, returns, slices.Clone(args))
}

// isUnknownFunction reports whether err says that there is no built-in function of a name.
func isUnknownFunction(err error) bool {
	var e *sqlerr.Error
	return errors.As(err, &e) && e.Code == mysql.ErrSpDoesNotExist
}
