package session

import (
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// EnterFunction implements bind.StoredFuncs, with the checks and settings of CallStored.
func (f functions) EnterFunction(full string, enter func(*program.Program, uint64) error) error {
	s := f.e.s
	db, name, _ := strings.Cut(full, ".")
	r, p, err := s.findRoutine(schema.FunctionKind, program.Name{DB: db, Name: name})
	if err != nil {
		return err
	}
	if p.Formula != nil && !s.gw.Client.CanRunFunctions(f.e.ctx) {
		return sqlerr.NotSupported("inlining %s while a store runs an older release", full)
	}
	if err := s.enterRoutine(r); err != nil {
		return err
	}
	defer s.leaveRoutine(r)
	return s.runAs(&r.Origin, r.DB, r.Security == "DEFINER", func() error { return enter(p, planner.ExprMode(s.parser.mode)) })
}

// programValue evaluates an expression of a stored program. In a formula the parameters have their declared types, as they do when
// it is inlined. If it does not compile in that form, for example because a built-in function requires a constant, they are
// constants with the types of their values, as in all other expressions.
func (e evaluator) programValue(q *program.SQL, args []interpreter.Value) (userVar, error) {
	if q.Typed == nil {
		return e.value(q.Expr)
	}
	fields, types := make([]logical.Field, len(args)), make([]*tipb.FieldType, len(args))
	row := column.Batch{Rows: 1, Cols: make([]arrow.Array, len(args))}
	for i, v := range args {
		fields[i], types[i] = logical.Field{Name: program.ArgumentName(i), Type: v.Type}, v.Type
		b := column.NewBuilder(v.Type, 1)
		if err := v.AppendTo(b); err != nil {
			return userVar{}, err
		}
		row.Cols[i] = b.Array()
	}
	var compiled expr.Expr
	x, err := bind.BuildScalar(e.planContext(), q.Typed, fields, nil)
	if err == nil {
		compiled, err = expr.Compile(x, types, &e.expr)
	}
	if err != nil {
		return e.value(q.Expr)
	}
	result, err := compiled.Eval(row)
	if err != nil {
		return userVar{}, err
	}
	return varFromColumn(result, 0, compiled.Type()), nil
}
