package executor

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// The functions of a frame need frames whose bounds ascend from row to row. Those of a temporal RANGE need not:
//
//   - Adding months keeps the time of day, but clamps the day. A month after 31 March 01:00 is 30 April 01:00, which is earlier
//     than a month after 30 March 23:00.
//   - A FOLLOWING bound that is NULL, as for a zero date, is the end of the partition.
//
// The rows are therefore divided into lanes. Each row joins the first lane in which its frame ascends, and each lane has its own
// instance of every function. The 28th to the 31st of a month need at most four lanes, and NULL bounds one more, so the cost stays
// linear. A lane may begin or resume anywhere in a partition, so the log keeps the whole partition.

// lanesMax bounds the lanes of a frame, and the searches of a bound. Only a hand-written DAG request can exceed it.
const lanesMax = 16

func errUnorderedFrame() error {
	return &UnsupportedError{What: "window frame whose bounds do not follow its order"}
}

// mayDescend reports whether a bound of a RANGE, the expression e of type ft, can be before that of an earlier row.
func mayDescend(e *tipb.Expr, ft *tipb.FieldType, follow bool) bool {
	switch ft.Tp {
	case column.TypeDatetime, column.TypeTimestamp:
		return follow || !addsFixedTime(e)
	case column.TypeDate, column.TypeNewDate, column.TypeDuration:
		return follow
	}
	return false
}

// addsFixedTime reports whether e is date arithmetic, or a cast of it, whose unit has a fixed length.
func addsFixedTime(e *tipb.Expr) bool {
	args := e.GetChildren()
	if len(args) == 1 {
		return addsFixedTime(args[0])
	}
	if len(args) != 3 || args[2].GetTp() != tipb.ExprType_String {
		return false
	}
	unit, ok := value.ParseUnit(string(args[2].Val))
	return ok && (unit.HasClock() || unit == value.UnitDay || unit == value.UnitWeek)
}

// frameLanes divides the rows of each span into lanes.
type frameLanes struct {
	list []frameLane
	// order has for each row of the span its place among the rows of all lanes, one lane after the other. It is empty if the
	// first lane has all rows.
	order []int32
}

// frameLane is a subsequence of the rows whose frames ascend.
type frameLane struct {
	from, to int64   // the frame of its last row
	rows     []int32 // its rows of the current span
	span     *span   // those rows with their frames
}

// assign distributes the rows of s, whose frames are placed.
func (l *frameLanes) assign(s *span) error {
	for k := range l.list {
		l.list[k].rows, l.list[k].span = l.list[k].rows[:0], nil
	}
	for i, from := range s.from {
		k := 0
		for k < len(l.list) && (from < l.list[k].from || s.to[i] < l.list[k].to) {
			k++
		}
		if k == lanesMax {
			return errUnorderedFrame()
		}
		if k == len(l.list) {
			l.list = append(l.list, frameLane{})
		}
		lane := &l.list[k]
		lane.from, lane.to, lane.rows = from, s.to[i], append(lane.rows, int32(i))
	}
	if l.order = l.order[:0]; len(l.list[0].rows) < s.batch.Rows {
		l.split(s)
	}
	return nil
}

// split makes the spans of the lanes that have rows of s.
func (l *frameLanes) split(s *span) {
	l.order = slices.Grow(l.order, s.batch.Rows)[:s.batch.Rows]
	place := int32(0)
	for k := range l.list {
		lane := &l.list[k]
		n := len(lane.rows)
		if n == 0 {
			continue
		}
		batch := Batch{Cols: gatherAll(nil, s.batch.Cols, lane.rows), Rows: n}
		lane.span = &span{batch: batch, from: make([]int64, n), to: make([]int64, n)}
		for j, i := range lane.rows {
			lane.span.from[j], lane.span.to[j], l.order[i] = s.from[i], s.to[i], place
			place++
		}
	}
}

// lanedFunc is a function of a frame that has lanes.
type lanedFunc struct {
	lanes   *frameLanes
	funcs   []windowFunc // by lane; the first exists from the start
	create  func() (windowFunc, error)
	results *column.Builder
}

// inLanes wraps first, the compiled function f.
func (w *window) inLanes(f *tipb.Expr, first windowFunc, env *Env) windowFunc {
	create := func() (windowFunc, error) { return w.newFunc(f, env) } // finds its arguments among the log's columns
	return &lanedFunc{lanes: w.frame.lanes, funcs: []windowFunc{first}, create: create, results: column.NewBuilder(f.FieldType, 0)}
}

func (f *lanedFunc) eval(ctx context.Context, s *span) (arrow.Array, error) {
	if len(f.lanes.order) == 0 {
		return f.funcs[0].eval(ctx, s)
	}
	f.results.Reset()
	for k, lane := range f.lanes.list {
		if k == len(f.funcs) {
			fn, err := f.create()
			if err != nil {
				return nil, err
			}
			f.funcs = append(f.funcs, fn)
		}
		if lane.span == nil {
			continue
		}
		part, err := f.funcs[k].eval(ctx, lane.span)
		if err == nil {
			err = appendBounded(f.results, part, nil)
		}
		if err != nil {
			return nil, err
		}
	}
	return column.Gather(f.results.Array(), f.lanes.order), nil
}

// keepFrom lets the functions release their batches. The frame keeps their rows in the log.
func (f *lanedFunc) keepFrom(next int64) int64 {
	for _, fn := range f.funcs {
		fn.keepFrom(next)
	}
	return next
}
