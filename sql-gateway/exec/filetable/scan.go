package filetable

import (
	"context"
	"errors"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/exec/serverfiles"
	"github.com/scree-db/scree/sql-gateway/files/filescan"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Scan is the leaf of a pushed plan over files, or a part of it. It implements distsql.FileScan.
type Scan struct {
	task   *filescan.Task
	access filescan.Access
	// counters is shared by the parts of a scan.
	counters *filescan.Counters
	sign     Signer
}

// Plan finds the row groups and parts of files that a pushed plan over t has to read. The conditions that follow its scan, which
// include runtime filters, skip the others. The work of the result is added to counters.
func Plan(
	ctx context.Context, a serverfiles.Access, t *schema.Table, plan *tipb.DAGRequest, x *expr.Context, counters *filescan.Counters,
) (*Scan, error) {
	req := filescan.Request{Context: x}
	for _, info := range plan.Executors[0].TblScan.Columns {
		if info.ColumnId != constantID {
			field := *t.Columns[info.ColumnId-1].Type
			field.Tp = info.Tp // a TIMESTAMP may be wanted in UTC
			req.Columns, req.Fields = append(req.Columns, int(info.ColumnId-1)), append(req.Fields, &field)
		}
	}
	if len(plan.Executors) > 1 {
		req.Conditions = plan.Executors[1].Selection.GetConditions()
	}
	task, err := t.Files.Description.(*filescan.Table).Plan(ctx, req)
	if err != nil {
		return nil, clientError(t.Files.Function, t.Files.Location, err)
	}
	counters.Add(task.Planned)
	return &Scan{task: task, access: accessOf(a), counters: counters}, nil
}

// partBytes is the size of a part. Its result is held back until it is complete, and repeated if its store fails.
const partBytes = 32 << 20

// Divide returns parts of similar size for a number of stores, in the order of their rows. sign proves to the stores where
// their requests come from.
func (s *Scan) Divide(stores int, sign Signer) []*Scan {
	rounds := 1 + int(s.task.Bytes()/partBytes)/stores
	var parts []*Scan
	for _, task := range s.task.Divide(rounds * stores) {
		parts = append(parts, &Scan{task: task, access: s.access, counters: s.counters, sign: sign})
	}
	return parts
}

// Open returns the rows of the scan at the leaf of a plan.
func (s *Scan) Open(leaf *tipb.Executor, env *executor.Env) (executor.Operator, error) {
	columns := leaf.TblScan.GetColumns()
	if len(columns) == 0 {
		return nil, errors.New("the leaf of a plan over files must be a table scan with columns")
	}
	op, err := s.task.Open(s.access, env, s.counters)
	if err != nil || columns[len(columns)-1].ColumnId != constantID {
		return op, err
	}
	return &withConstant{Operator: op, fields: append(slices.Clip(op.Fields()), constantType())}, nil
}

// withConstant appends the column constantID to its input.
type withConstant struct {
	executor.Operator
	fields []*tipb.FieldType
	zeros  arrow.Array // of the last batch; immutable
}

func (w *withConstant) Fields() []*tipb.FieldType { return w.fields }
func (w *withConstant) AcceptMorsels()            { executor.AcceptMorsels(w.Operator) }
func (w *withConstant) Lasting() bool             { return executor.IsLasting(w.Operator) }

func (w *withConstant) Next(ctx context.Context) (executor.Batch, error) {
	b, err := w.Operator.Next(ctx)
	if err != nil {
		return b, executor.WithStage(err, func(_ *executor.Worker, in executor.Operator) (executor.Operator, error) {
			return &withConstant{Operator: in, fields: w.fields}, nil
		})
	}
	if w.zeros == nil || w.zeros.Len() != b.Rows {
		zeros := column.NewBuilder(constantType(), b.Rows)
		clear(zeros.ExtendInts(b.Rows))
		w.zeros = zeros.Detach()
	}
	b.Cols = append(slices.Clip(b.Cols), w.zeros)
	return b, nil
}
