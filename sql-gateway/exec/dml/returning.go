package dml

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// returningBatchBytes is the size at which the rows of a Returning move to its buffer, even if they are fewer than ChunkRows.
const returningBatchBytes = 64 << 10

// Returning collects the result of a RETURNING clause while a statement runs, and is then the operator that produces it. The rows
// are charged to the statement's memory, and many go to a file. Its methods that add rows, and Close, accept nil.
type Returning struct {
	Columns []logical.Field
	types   []*tipb.FieldType
	exprs   []*scalar.Run
	batch   []*column.Builder // the rows that are not in buffer yet
	buffer  *executor.RowBuffer
}

var _ executor.Operator = (*Returning)(nil)

// NewReturning binds the RETURNING clause of stmt for one run. The caller stores the result in env.Returning, and closes it.
func NewReturning(env *Env, insert *ast.InsertStmt, stmt *dialect.ReturningStmt) (*Returning, error) {
	fields, exprs, err := bind.Returning(env.Plan, insert, stmt)
	if err != nil {
		return nil, err
	}
	r := &Returning{Columns: fields, exprs: exprs}
	for _, f := range fields {
		r.types, r.batch = append(r.types, f.Type), append(r.batch, column.NewBuilder(f.Type, 1))
	}
	r.buffer = executor.NewRowBuffer(r.types, env.Runtime.Env().Memory, env.Runtime.Env().Spill)
	return r, nil
}

// add evaluates the list for rows as tg has stored them.
func (r *Returning) add(tg *target, rows ...[]datum.Datum) error {
	if r == nil {
		return nil
	}
	for _, row := range rows {
		row, err := tg.inSessionZone(row)
		if err != nil {
			return err
		}
		columns, size := columnsOf(row), int64(0)
		for i, e := range r.exprs {
			d, err := e.Row(columns)
			if err == nil {
				err = d.AppendTo(r.batch[i])
			}
			if err != nil {
				return err
			}
			size += r.batch[i].Bytes()
		}
		if size >= returningBatchBytes || r.batch[0].Len() == ChunkRows {
			if err := r.flush(); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *Returning) flush() error {
	b := column.Batch{Rows: r.batch[0].Len(), Cols: make([]arrow.Array, len(r.batch))}
	for i, built := range r.batch {
		b.Cols[i], r.batch[i] = built.Array(), column.NewBuilder(r.types[i], 1)
	}
	return r.buffer.Append(b)
}

// finish follows the last row. After it, only a failing disk can prevent reading the result.
func (r *Returning) finish() error {
	if r == nil {
		return nil
	}
	if err := r.flush(); err != nil {
		return err
	}
	return r.buffer.Finish()
}

// Fields implements executor.Operator.
func (r *Returning) Fields() []*tipb.FieldType { return r.types }

// Next implements executor.Operator. It ignores cancellation, because the statement has taken effect.
func (r *Returning) Next(context.Context) (column.Batch, error) { return r.buffer.Next() }

// Close implements executor.Operator. Further calls do nothing.
func (r *Returning) Close() error {
	if r == nil {
		return nil
	}
	return r.buffer.Close()
}
