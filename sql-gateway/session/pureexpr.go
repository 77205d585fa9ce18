package session

import (
	"slices"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// pureExpr is a compiled expression of a stored program that depends only on the program's variables. It is compiled on first use
// and cached, because expressions such as loop conditions are evaluated many times.
type pureExpr struct {
	settings exprSettings
	ctx      expr.Context
	warnings expr.Warnings
	memory   executor.Memory
	buffers  expr.Buffers
	argumentExpr
}

// argumentExpr is a compiled expression whose columns are the arguments of a stored program's statement.
type argumentExpr struct {
	types    []*tipb.FieldType
	compiled expr.Expr
	builders []*column.Builder
}

// exprSettings are the session settings that affect the result of a pureExpr.
type exprSettings struct {
	parseSettings
	zone        *time.Location
	div, packet int64
	assigned    bool
}

// evalPure evaluates a pure expression. It recompiles the expression if the settings or the argument types have changed.
func (h *programHost) evalPure(q *program.SQL, args []interpreter.Value, assigned bool) (interpreter.Value, error) {
	s := h.s
	settings := exprSettings{
		s.parseSettings(), s.location, s.vars.At(sysvar.DivPrecisionIncrement).Int, s.vars.At(sysvar.MaxAllowedPacket).Int, assigned,
	}
	for i := range args {
		if args[i].Type == nil || args[i].Type.Tp == column.TypeNull {
			args[i].Type = nullArgType
		}
	}
	k, ok := q.Kept.(*pureExpr)
	if !ok || k.settings != settings || !slices.EqualFunc(args, k.types, hasType) {
		e := h.idleExecution(&ast.DoStmt{})
		if assigned {
			e.assignResult()
		}
		k = &pureExpr{settings: settings, ctx: e.expr, warnings: expr.Warnings{Limit: maxWarnings}}
		k.ctx.Warnings, k.ctx.Memory, k.ctx.Buffers = &k.warnings, &k.memory, &k.buffers
		var err error
		if k.argumentExpr, err = compileOverArguments(e.planContext(), q.Expr, args, &k.ctx); err != nil {
			return interpreter.Value{}, err
		}
		q.Kept = k
	}
	s.initMemory(&k.memory)
	k.buffers.Init(k.memory.Values())
	defer k.buffers.Release()
	k.ctx.Err = s.errFunc(h.ctx)
	arr, err := k.eval(args)
	if err != nil {
		return interpreter.Value{}, err
	}
	for _, w := range k.warnings.List {
		s.warnInProgram(w, assigned)
	}
	k.warnings = expr.Warnings{Limit: maxWarnings}
	d := withInstant(datum.FromColumn(arr, 0, k.compiled.Type()).Clone(), args)
	return interpreter.Value{Datum: d, Type: k.compiled.Type()}, nil
}

// withInstant restores the instant of d if it is a copy of a TIMESTAMP in args. Expressions see only the wall-clock time. If
// several arguments have that time, the first one counts.
func withInstant(d datum.Datum, args []interpreter.Value) datum.Datum {
	if d.Kind() != datum.Time {
		return d
	}
	for _, v := range args {
		if v.Kind() == datum.Time && v.Time() == d.Time() {
			return v.Datum
		}
	}
	return d
}

// nullArgType is the type assigned to an untyped NULL argument.
var nullArgType = &tipb.FieldType{Tp: column.TypeLongLong, Flag: column.FlagBinary, Charset: "binary", Collate: -63}

func hasType(v interpreter.Value, ft *tipb.FieldType) bool { return v.Type == ft }

func compileOverArguments(c *bind.Context, node ast.ExprNode, args []interpreter.Value, ctx *expr.Context) (argumentExpr, error) {
	var k argumentExpr
	fields := make([]logical.Field, len(args))
	for i, v := range args {
		fields[i] = logical.Field{Name: program.ArgumentName(i), Type: v.Type, Variable: true}
		k.types, k.builders = append(k.types, v.Type), append(k.builders, column.NewBuilder(v.Type, 1))
	}
	e, err := bind.BuildScalar(c, node, fields, nil)
	if err == nil {
		k.compiled, err = expr.Compile(e, k.types, ctx)
	}
	return k, err
}

func (k *argumentExpr) eval(args []interpreter.Value) (arrow.Array, error) {
	b := column.Batch{Rows: 1, Cols: make([]arrow.Array, len(args))}
	for i, v := range args {
		k.builders[i].Reset()
		if err := v.AppendTo(k.builders[i]); err != nil {
			return nil, err
		}
		b.Cols[i] = k.builders[i].Array()
	}
	return k.compiled.Eval(b)
}
