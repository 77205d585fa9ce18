package session

import (
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/exec/program"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner"
)

// keptExpr is an expression of a program that depends on its variables alone. It is compiled when it is needed first: the conditions of loops are
// computed many times.
type keptExpr struct {
	of       exprSetting
	types    []*tipb.FieldType
	ctx      expr.Context
	warnings expr.Warnings
	compiled expr.Expr
	build    []*column.Builder
}

// exprSetting is what the result of such an expression depends on beside its variables.
type exprSetting struct {
	reading
	zone        *time.Location
	div, packet int64
}

// pure computes such an expression.
func (h *programHost) pure(q *program.SQL, args []program.Value) (program.Value, error) {
	s := h.s
	of := exprSetting{s.reading(), s.location, s.vars.At(sysvar.DivPrecisionIncrement).Int, s.vars.At(sysvar.MaxAllowedPacket).Int}
	for i := range args {
		if args[i].Type == nil || args[i].Type.Tp == column.TypeNull {
			args[i].Type = nullNumber
		}
	}
	k, ok := q.Kept.(*keptExpr)
	if !ok || !k.holds(of, args) {
		var err error
		if k, err = h.compile(q, of, args); err != nil {
			return program.Value{}, err
		}
		q.Kept = k
	}
	b := column.Batch{Rows: 1, Cols: make([]arrow.Array, len(args))}
	for i, v := range args {
		k.build[i].Reset()
		if err := v.AppendTo(k.build[i]); err != nil {
			return program.Value{}, err
		}
		b.Cols[i] = k.build[i].Array()
	}
	arr, err := k.compiled.Eval(b)
	if err != nil {
		return program.Value{}, err
	}
	for _, w := range k.warnings.List {
		s.warn("Warning", uint16(w.Code), w.Msg)
	}
	k.warnings = expr.Warnings{Limit: maxWarnings}
	return program.Value{Datum: datum.FromColumn(arr, 0, k.compiled.Type()).Clone(), Type: k.compiled.Type()}, nil
}

// nullNumber is the type of a NULL that has none.
var nullNumber = &tipb.FieldType{Tp: column.TypeLongLong, Flag: column.FlagBinary, Charset: "binary", Collate: -63}

func (k *keptExpr) holds(of exprSetting, args []program.Value) bool {
	if k.of != of {
		return false
	}
	for i, v := range args {
		if v.Type != k.types[i] {
			return false
		}
	}
	return true
}

func (h *programHost) compile(q *program.SQL, of exprSetting, args []program.Value) (*keptExpr, error) {
	k := &keptExpr{of: of, ctx: h.calc.expr, warnings: expr.Warnings{Limit: maxWarnings}}
	k.ctx.Warnings, k.ctx.Err = &k.warnings, nil
	fields := make([]planner.Field, len(args))
	for i, v := range args {
		fields[i] = planner.Field{Name: program.ArgumentName(i), Type: v.Type}
		k.types, k.build = append(k.types, v.Type), append(k.build, column.NewBuilder(v.Type, 1))
	}
	e, err := planner.BuildScalar(h.calc.planContext(), q.Expr, fields, nil)
	if err == nil {
		k.compiled, err = expr.Compile(e, k.types, &k.ctx)
	}
	return k, err
}
