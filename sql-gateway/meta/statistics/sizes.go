package statistics

import (
	"fmt"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
)

// Sizes measures the columns that get no other statistics, because their values are long.
type Sizes struct {
	subject *Subject
	rows    int64
	bytes   []int64
}

// NewSizes returns an empty measurement of the columns of s.
func NewSizes(s *Subject) *Sizes { return &Sizes{subject: s, bytes: make([]int64, len(s.Columns))} }

// Request returns the ANALYZE request for one of several regions.
func (s *Sizes) Request(parts int) *tipb.AnalyzeColumnsReq {
	req := s.subject.Request(parts)
	dag.AskOnlySizes(req)
	return req
}

// Add merges the response of one region.
func (s *Sizes) Add(part *tipb.RowSampleCollector) error {
	if len(part.GetTotalSize()) < len(s.bytes) {
		return fmt.Errorf("ANALYZE response has %d sizes, want %d", len(part.GetTotalSize()), len(s.bytes))
	}
	s.rows += part.Count
	for i := range s.bytes {
		s.bytes[i] += part.TotalSize[i]
	}
	return nil
}

// PerRow returns the value for Table.LongBytes.
func (s *Sizes) PerRow() map[int64]float64 {
	if s.rows == 0 {
		return nil
	}
	out := make(map[int64]float64, len(s.bytes))
	for i, info := range s.subject.Columns {
		out[info.ColumnId] = float64(s.bytes[i]) / float64(s.rows)
	}
	return out
}

// BytesPerRow returns the average size of a column, in which NULL counts as 0. ok is false if it is unknown. t may be nil.
func (t *Table) BytesPerRow(id int64) (bytes float64, ok bool) {
	if t == nil || t.Rows == 0 {
		return 0, false
	}
	if c := t.Columns[id]; c != nil {
		return c.Bytes * max(1-c.Nulls/float64(t.Rows), 0), true
	}
	bytes, ok = t.LongBytes[id]
	return bytes, ok
}
