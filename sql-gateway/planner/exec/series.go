package exec

import (
	"context"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// seriesOp produces the values of generate_series one batch at a time. Its input has one row, with the arguments.
type seriesOp struct {
	executor.Operator
	fields []*tipb.FieldType
	args   [3]int         // the positions of start, stop and step in the input
	unit   value.Interval // zero for a series of integers

	// next and stop are integers, or packed times, which have the same order as integers.
	next, stop, step int64
	active           bool // next is a value of the series, unless it is beyond stop
}

func (o *opener) series(p *physical.Series) (executor.Operator, error) {
	child, err := o.open(p.Child)
	if err != nil {
		return nil, err
	}
	s := &seriesOp{Operator: child, fields: p.Types(), unit: p.Node.Unit}
	for i, c := range p.Node.Args {
		s.args[i] = slices.Index(p.Child.Basics().Cols, c)
	}
	return s, nil
}

func (s *seriesOp) Fields() []*tipb.FieldType { return s.fields }

func (s *seriesOp) Next(ctx context.Context) (executor.Batch, error) {
	for !s.hasNext() {
		b, err := s.Operator.Next(ctx)
		if err == nil && b.Len() > 0 {
			err = s.start(b)
		}
		if err != nil {
			return executor.Batch{}, err
		}
	}
	out := column.NewBuilder(s.fields[0], 0)
	for ; s.hasNext() && out.Len() < column.BatchSize; s.advance() {
		if out.Kind == column.Uint64 {
			out.AppendUint64(uint64(s.next))
		} else {
			out.AppendInt64(s.next)
		}
	}
	rows := out.Len()
	return executor.Batch{Cols: []arrow.Array{out.Detach()}, Rows: rows}, overload.Checkpoint(ctx)
}

func (s *seriesOp) hasNext() bool {
	return s.active && (s.step > 0 && s.next <= s.stop || s.step < 0 && s.next >= s.stop)
}

// start reads the arguments. The series is empty if one of them is NULL.
func (s *seriesOp) start(b executor.Batch) error {
	var args [3]int64
	for i, at := range s.args {
		switch d := datum.FromColumn(b.Cols[at], b.Row(0), s.Operator.Fields()[at]); {
		case d.IsNull():
			return nil
		case d.Kind() == datum.Uint64 && d.Uint64() > math.MaxInt64:
			return sqlerr.New(mysql.ErrDataOutOfRange, "BIGINT", "generate_series")
		case d.Kind() == datum.Time && (d.Time().HasZeroInDate() || !d.Time().IsValid()):
			return sqlerr.New(mysql.ErrWrongArguments, "generate_series: a bound is not a valid date")
		default:
			args[i] = d.Int64()
		}
	}
	if args[2] == 0 {
		return sqlerr.New(mysql.ErrWrongArguments, "generate_series: the step is zero")
	}
	s.next, s.stop, s.step, s.active = args[0], args[1], args[2], true
	return nil
}

// advance adds the step to the last value, so a series of months stays on the 29th after a February, as in PostgreSQL and DuckDB.
// The series ends at the limit of its type.
func (s *seriesOp) advance() {
	if s.unit == (value.Interval{}) {
		next := s.next + s.step
		s.next, s.active = next, next > s.next == (s.step > 0)
		return
	}
	if limit := math.MaxInt64 / 4 / max(s.unit.Months, s.unit.Days, s.unit.Micros); s.step > limit || s.step < -limit {
		s.active = false
		return
	}
	step := value.Interval{Months: s.step * s.unit.Months, Days: s.step * s.unit.Days, Micros: s.step * s.unit.Micros}
	next, ok := value.Time(s.next).AddInterval(step)
	s.next, s.active = int64(next), ok && !next.HasZeroInDate()
}
