package dml

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// RowBuilder builds complete rows of a Table from values for some of its columns. It is not safe for concurrent use.
type RowBuilder struct {
	// Converter converts the values. The caller sets its row number.
	Converter *convert.Converter

	maker *rowMaker
	eval  *evaluator // nil until the first Compile
}

// NewRowBuilder returns a builder for rows that get values for the given columns, and defaults for the others.
func NewRowBuilder(ctx context.Context, t *Table, columns []int, strict bool) (*RowBuilder, error) {
	maker, err := newRowMaker(ctx, t.tg, t.tg.deferNullChecks(newConverter(t.tg.env, strict)), columns)
	if err != nil {
		return nil, err
	}
	return &RowBuilder{Converter: maker.conv, maker: maker}, nil
}

// AppendRow appends the initial values of a row to dst.
func (b *RowBuilder) AppendRow(dst []datum.Datum) []datum.Datum { return b.maker.start(dst) }

// Assign converts d, of type src, and stores it in a column of r. src is nil for text and literals.
func (b *RowBuilder) Assign(r []datum.Datum, column int, d datum.Datum, src *tipb.FieldType) error {
	return b.maker.assign(r, column, d, src)
}

// AssignDefault stores the value of DEFAULT or DEFAULT(name) in a column of r.
func (b *RowBuilder) AssignDefault(r []datum.Datum, column int, e *ast.DefaultExpr) error {
	return b.maker.setDefault(r, column, e)
}

// CheckGenerated checks the assignment of e to a generated column. Anything but DEFAULT is an error, or a warning outside of strict
// mode.
func (b *RowBuilder) CheckGenerated(column int, e ast.ExprNode) error {
	return b.maker.tg.requireDefault(b.maker.tg.fields[column], e)
}

// Compile compiles an expression over the table's columns followed by the extra ones, which must be the same in every call.
func (b *RowBuilder) Compile(node ast.ExprNode, extra []logical.Field) (*Expr, error) {
	if b.eval == nil {
		b.eval = newEvaluator(b.maker.ctx, b.maker.tg, false)
		for _, f := range extra {
			b.eval.add(f)
		}
	}
	e, err := b.eval.compile(node, nil)
	if err != nil {
		return nil, err
	}
	return &Expr{Type: e.ft, Plain: e.plain, compiled: e}, nil
}

// Rebinder returns a function that compiles node again with the current values of variables. Compile must have been called for
// node, which has no subquery. A result is valid until the next call.
func (b *RowBuilder) Rebinder(node ast.ExprNode, to *tipb.FieldType) func() (*Expr, error) {
	rebind := b.eval.rebinder(node, to)
	return func() (*Expr, error) {
		e, err := rebind()
		if err != nil {
			return nil, err
		}
		return &Expr{Type: e.ft, Plain: e.plain, compiled: e}, nil
	}
}

// Expr is an expression compiled by a RowBuilder.
type Expr struct {
	Type *tipb.FieldType
	// Plain evaluates the expression, also for batches of rows. It is nil if the expression has a subquery.
	Plain *scalar.Run

	compiled *rowExpr
}

// Eval evaluates the expression for a row and the values of the extra columns.
func (e *Expr) Eval(r, extra []datum.Datum) (datum.Datum, error) {
	return e.compiled.eval(columnsOf(r, extra))
}
