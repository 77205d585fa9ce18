package copyto

import (
	"context"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/files/export"
)

// source is the operator that returns the fields of a Query, with TIMESTAMPs in UTC. Close may be called again.
type source struct {
	Query
	types  []*tipb.FieldType
	cols   []arrow.Array
	closed bool
}

func newSource(q Query) *source {
	s := &source{Query: q}
	for _, f := range q.Fields {
		s.types = append(s.types, f.Type)
	}
	return s
}

// Fields implements executor.Operator.
func (s *source) Fields() []*tipb.FieldType { return s.types }

// Close implements executor.Operator.
func (s *source) Close() error {
	if s.closed {
		return nil
	}
	s.closed = true
	return s.Rows.Close()
}

// Next implements executor.Operator.
func (s *source) Next(ctx context.Context) (executor.Batch, error) {
	b, err := s.Rows.Next(ctx)
	if err != nil {
		return b, err
	}
	s.cols = append(s.cols[:0], b.Cols[:len(s.types)]...)
	for i, ft := range s.types {
		if ft.Tp == column.TypeTimestamp && s.Zone != time.UTC {
			if s.cols[i], err = s.inUTC(b, i); err != nil {
				return b, err
			}
		}
	}
	b.Cols = s.cols
	return b, nil
}

// inUTC converts column i. A local time that occurs twice needs the plan's column of instants, which is NULL where it is unknown.
func (s *source) inUTC(b executor.Batch, i int) (arrow.Array, error) {
	local, out := b.Cols[i].(*array.Uint64), make([]uint64, b.Rows)
	var instants *array.Uint64
	if at, ok := s.Instants[i]; ok {
		instants = b.Cols[at].(*array.Uint64)
	}
	for k := range b.Len() {
		row := b.Row(k)
		switch t := value.Time(local.Value(row)); {
		case local.IsNull(row):
		case instants != nil && instants.IsValid(row):
			out[row] = instants.Value(row)
		default:
			utc, err := t.UTC(s.Zone, false)
			if err != nil || t != 0 && t.ComesTwice(s.Zone) {
				return nil, &export.ValueError{
					Column: s.Query.Fields[i].Name, Value: "'" + string(t.Append(nil, column.TypeDatetime, 0)) + "'",
					Remedy: "it is not one instant in the session's time zone; use SET time_zone = '+00:00'",
				}
			}
			out[row] = uint64(utc)
		}
	}
	return column.Primitive(column.Uint64, b.Rows, arrow.Uint64Traits.CastToBytes(out), column.NullBits(local), local.NullN()), nil
}
