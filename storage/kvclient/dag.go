package kvclient

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/value"
)

// TableRange returns the key range of a table's rows. The table ID is TIDB_TABLE_ID in information_schema.TABLES.
func TableRange(tableID int64) KeyRange {
	r := tablekey.RecordRange(tableID)
	return KeyRange{r.Start, r.End}
}

// IndexRange returns the key range of an index's entries.
func IndexRange(tableID, indexID int64) KeyRange {
	r := tablekey.IndexRange(tableID, indexID)
	return KeyRange{r.Start, r.End}
}

// Select runs a coprocessor DAG request on the stores, over ranges that must be ascending and disjoint. It yields the rows in
// region order, which is descending if the DAG's scan is. An aggregation, TopN or Limit runs on each region separately, so the
// caller must merge the partial results. An error ends the sequence. Evaluation errors are of type *value.Error and carry MySQL's
// error code.
//
// A row has one datum per output offset. Dates are returned as unsigned integers and times of day as durations; datum.Datum.Of
// converts a datum to the type of its column.
func (s *Snapshot) Select(ctx context.Context, plan *tipb.DAGRequest, ranges ...KeyRange) iter.Seq2[[]datum.Datum, error] {
	return func(yield func([]datum.Datum, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		q, tasks, err := s.newSelectQuery(ctx, plan, ranges)
		if err != nil {
			yield(nil, err)
			return
		}
		for answer := range q.inOrder(ctx, tasks) {
			for _, data := range answer.rows {
				if !q.decode(data, yield) {
					return
				}
			}
			if answer.err != nil {
				yield(nil, answer.err)
				return
			}
		}
	}
}

// selectQuery is the state of one call of Select. It is immutable, and shared by the goroutines of the tasks.
type selectQuery struct {
	s       *Snapshot
	data    []byte // the encoded DAG request
	columns int
	desc    bool
}

// taskResult is the result of one task: its encoded rows, and the error that ended it, if any.
type taskResult struct {
	rows [][]byte
	err  error
}

func (s *Snapshot) newSelectQuery(ctx context.Context, plan *tipb.DAGRequest, ranges []KeyRange) (*selectQuery, []Task, error) {
	if len(plan.OutputOffsets) == 0 {
		return nil, nil, errors.New("the DAG request has no output offsets")
	}
	req := *plan
	req.EncodeType = tipb.EncodeType_TypeDefault
	data, err := req.Marshal()
	if err != nil {
		return nil, nil, fmt.Errorf("encode DAG request: %w", err)
	}
	tasks, err := s.c.Tasks(ctx, s.c.NewBackoff(), ranges)
	q := &selectQuery{s: s, data: data, columns: len(plan.OutputOffsets), desc: isDescending(plan)}
	if q.desc {
		slices.Reverse(tasks)
	}
	return q, tasks, err
}

// isDescending reports whether the DAG scans in descending order.
func isDescending(plan *tipb.DAGRequest) bool {
	isDesc := func(e *tipb.Executor) bool { return e.GetTblScan().GetDesc() || e.GetIdxScan().GetDesc() }
	return slices.ContainsFunc(plan.Executors, isDesc) || isDesc(plan.RootExecutor)
}

// inOrder runs tasks concurrently and yields their results in task order. At most Options.Concurrency tasks are running or waiting
// to be consumed.
func (q *selectQuery) inOrder(ctx context.Context, tasks []Task) iter.Seq[taskResult] {
	return func(yield func(taskResult) bool) {
		started := make(chan chan taskResult, q.s.c.opts.Concurrency-1)
		go func() {
			defer close(started)
			for _, t := range tasks {
				answer := make(chan taskResult, 1)
				select {
				case started <- answer:
					go func() { answer <- q.run(ctx, t) }()
				case <-ctx.Done():
					return
				}
			}
		}()
		for range tasks {
			answer, ok := <-started
			if !ok { // ctx ended before this task was started
				yield(taskResult{err: context.Cause(ctx)})
				return
			}
			if !yield(<-answer) {
				return
			}
		}
	}
}

// run executes t to completion, and splits it into new tasks if its region changes.
func (q *selectQuery) run(ctx context.Context, t Task) (out taskResult) {
	bo := q.s.c.NewBackoff()
	for todo := []Task{t}; len(todo) > 0; {
		resp, rest, err := q.s.Query(ctx, bo, todo[0], &coprocessor.Request{Tp: dag.RequestSelect, Data: q.data}, callCoprocessor)
		todo = todo[1:]
		if err == nil && len(rest) > 0 {
			var fresh []Task
			if fresh, err = q.s.c.Tasks(ctx, bo, rest); q.desc {
				slices.Reverse(fresh)
			}
			todo = append(fresh, todo...)
		} else if err == nil {
			err = out.add(resp)
		}
		if err != nil {
			out.err = err
			return out
		}
	}
	return out
}

func callCoprocessor(ctx context.Context, st Store, req *coprocessor.Request) (*coprocessor.Response, bool, error) {
	resp, err := st.Coprocessor(ctx, req)
	return resp, false, err
}

func (a *taskResult) add(resp *coprocessor.Response) error {
	var sel tipb.SelectResponse
	if err := sel.Unmarshal(resp.Data); err != nil {
		return fmt.Errorf("decode the store's response: %w", err)
	}
	for _, c := range sel.Chunks {
		a.rows = append(a.rows, c.RowsData)
	}
	if e := sel.Error; e != nil {
		return &value.Error{Code: uint16(e.Code), Message: e.Msg}
	}
	return nil
}

// decode yields the rows of a chunk. It returns false after an error or if the consumer has stopped.
func (q *selectQuery) decode(data []byte, yield func([]datum.Datum, error) bool) (more bool) {
	for len(data) > 0 {
		row := make([]datum.Datum, q.columns)
		for i := range row {
			var err error
			if row[i], data, err = datum.Decode(data); err != nil {
				yield(nil, fmt.Errorf("decode rows: %w", err))
				return false
			}
		}
		if !yield(row, nil) {
			return false
		}
	}
	return true
}
