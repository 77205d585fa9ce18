package exec

import (
	"context"
	"errors"
	"io"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/storage/kvclient"
)

// hasHighHandles reports whether one of q.LowHandles has a row that the plan would return out of order.
func (q *Query) hasHighHandles(ctx context.Context, rt Runtime) (bool, error) {
	for _, t := range q.LowHandles {
		scan := &tipb.TableScan{TableId: t.ID, Columns: []*tipb.ColumnInfo{t.ColumnInfo(t.IntHandle)}}
		dag := q.opener(ctx, rt, nil).dagRequest([]*tipb.Executor{
			{Tp: tipb.ExecType_TypeTableScan, TblScan: scan},
			{Tp: tipb.ExecType_TypeLimit, Limit: &tipb.Limit{Limit: 1}},
		}, []uint32{0})
		rows, err := rt.Read(ctx, &ReadRequest{
			Table: t, DAG: dag, Fields: []*tipb.FieldType{t.Columns[t.IntHandle].Type},
			Ranges: []kvclient.KeyRange{access.HighHandles(t)}, Rows: 1, Scanned: 1,
		})
		if err != nil {
			return false, err
		}
		if _, err = rows.Next(ctx); !errors.Is(err, io.EOF) {
			return true, errors.Join(err, rows.Close())
		}
		if err := rows.Close(); err != nil {
			return false, err
		}
	}
	return false, nil
}

// readHalves reads in the order of an unsigned handle; see access.Path.Wraps.
func (o *opener) readHalves(p *physical.Reader, req *ReadRequest) (executor.Operator, error) {
	halves, err := o.requestRanges(p, req)
	if err != nil {
		return nil, err
	}
	if len(halves) < 2 {
		return o.rt.Read(o.ctx, req)
	}
	r := &sequentialRead{o: o, req: req, rest: halves}
	return r, r.request()
}

// sequentialRead runs a request over several lists of ranges. It reads a list only when its rows are needed.
type sequentialRead struct {
	o    *opener
	req  *ReadRequest
	rest [][]kvclient.KeyRange
	rows executor.Operator // nil between two requests
}

func (r *sequentialRead) request() (err error) {
	one := *r.req
	one.Ranges, one.Records, r.rest = r.rest[0], nil, r.rest[1:]
	r.rows, err = r.o.rt.Read(r.o.ctx, &one)
	return err
}

func (r *sequentialRead) Fields() []*tipb.FieldType { return r.req.Fields }

func (r *sequentialRead) Next(ctx context.Context) (executor.Batch, error) {
	for {
		b, err := r.rows.Next(ctx)
		if !errors.Is(err, io.EOF) || len(r.rest) == 0 {
			return b, err
		}
		if err := r.Close(); err != nil {
			return executor.Batch{}, err
		}
		if err := r.request(); err != nil {
			return executor.Batch{}, err
		}
	}
}

func (r *sequentialRead) Close() error {
	rows := r.rows
	if r.rows = nil; rows == nil {
		return nil
	}
	return rows.Close()
}
