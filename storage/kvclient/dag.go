package kvclient

import (
	"context"
	"fmt"
	"iter"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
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
// error code. Rows are streamed, so memory does not grow with the result.
//
// A row has one datum per output offset. Dates are returned as unsigned integers and times of day as durations; datum.Datum.Of
// converts a datum to the type of its column.
func (s *Snapshot) Select(ctx context.Context, plan *tipb.DAGRequest, ranges ...KeyRange) iter.Seq2[[]datum.Datum, error] {
	return func(yield func([]datum.Datum, error) bool) {
		req := *plan
		req.EncodeType = tipb.EncodeType_TypeDefault
		for c, err := range s.SelectChunks(ctx, &req, ranges...) {
			if err != nil {
				yield(nil, err)
				return
			}
			if !decodeRows(c.Data, len(plan.OutputOffsets), yield) {
				return
			}
		}
	}
}

// Chunk is a part of the result of a DAG request, as a store encoded it.
type Chunk struct {
	// Data holds the rows. It is empty in a chunk that has only warnings.
	Data []byte
	// Encoding is the one that the request asked for, or TypeDefault.
	Encoding tipb.EncodeType
	// Warnings lists the first of WarningCount warnings.
	Warnings     []*tipb.Error
	WarningCount int64
}

// SelectChunks is like Select, but yields encoded chunks of rows, and the stores' warnings.
func (s *Snapshot) SelectChunks(ctx context.Context, plan *tipb.DAGRequest, ranges ...KeyRange) iter.Seq2[Chunk, error] {
	return s.selectChunks(ctx, dag.RequestSelect, plan, ranges)
}

// decodeRows yields the rows of a chunk. It returns false after an error or if the consumer has stopped.
func decodeRows(data []byte, columns int, yield func([]datum.Datum, error) bool) (more bool) {
	for len(data) > 0 {
		row := make([]datum.Datum, columns)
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
