package flightsql

import (
	"context"
	"errors"
	"io"

	"github.com/apache/arrow/go/v17/arrow"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/codec/arrowtype"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// result is what a statement returns. Its rows go straight from the session to the client, which holds the session back by taking them slowly.
// As soon as another statement wants the session, the rest is buffered, in memory and then in a file, so that a client can read several
// results side by side.
//
// The session's goroutine fills it; one other goroutine reads it with each, or calls close.
type result struct {
	begun   chan struct{}        // closed when the columns are known, or the statement is over
	columns *arrowtype.Converter // nil: it has no result set
	records chan arrow.Record    // closed when the statement is over

	ctx    context.Context // ends the statement
	cancel context.CancelFunc
	wanted <-chan struct{} // closed when another statement waits for the session

	buffer func() wire.RowBuffer
	held   []arrow.Record // rows before those in rest
	rest   wire.RowBuffer // nil: the client has taken all rows

	affected int64
	err      error
}

func newResult(ctx context.Context, wanted <-chan struct{}) *result {
	r := &result{begun: make(chan struct{}), records: make(chan arrow.Record, 1), wanted: wanted}
	r.ctx, r.cancel = context.WithCancel(ctx)
	return r
}

// begin takes over the description of a result set.
func (r *result) begin(cols []wire.Column, buffer func() wire.RowBuffer) error {
	if r.columns != nil {
		return errors.New("a statement with several result sets is not supported by Flight SQL")
	}
	r.columns, r.buffer = converterOf(cols), buffer
	close(r.begun)
	return nil
}

func (r *result) add(b column.Batch) error {
	if r.rest != nil {
		return r.rest.Append(b)
	}
	records, err := r.columns.Records(column.Compact(b)) // they outlive the call
	if err != nil {
		return err
	}
	for i, record := range records {
		select {
		case r.records <- record:
		case <-r.ctx.Done():
			return context.Cause(r.ctx)
		case <-r.wanted:
			r.held, r.rest = records[i:], r.buffer()
			return nil
		}
	}
	return nil
}

// end is called when the statement is over.
func (r *result) end(affected int64, err error) {
	if r.rest != nil && err == nil {
		err = r.rest.Finish()
	}
	r.affected, r.err = affected, err
	if r.columns == nil {
		close(r.begun)
	}
	close(r.records)
}

// each calls do for all records, and closes the result.
func (r *result) each(do func(arrow.Record) error) error {
	defer r.close()
	for record := range r.records {
		if err := do(record); err != nil {
			return err
		}
	}
	if r.err != nil {
		return r.err
	}
	for _, record := range r.held {
		if err := do(record); err != nil {
			return err
		}
	}
	if r.rest == nil {
		return nil
	}
	for {
		b, err := r.rest.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		records, err := r.columns.Records(b)
		if err != nil {
			return err
		}
		for _, record := range records {
			if err := do(record); err != nil {
				return err
			}
		}
	}
}

// close ends a statement that still runs, and releases the rows.
func (r *result) close() {
	r.cancel()
	for range r.records { // until the statement is over
	}
	if r.rest != nil {
		_ = r.rest.Close() // of a temporary file that nobody reads any more
	}
}

// schema is that of the rows; without a result set it has no fields.
func (r *result) schema() *arrow.Schema {
	if r.columns == nil {
		return arrow.NewSchema(nil, nil)
	}
	return r.columns.Schema()
}

func converterOf(cols []wire.Column) *arrowtype.Converter {
	names, types := make([]string, len(cols)), typesOf(cols)
	for i := range cols {
		names[i] = cols[i].Name
	}
	return arrowtype.NewConverter(names, types)
}

var errTooManyResults = status.Errorf(codes.ResourceExhausted, "%d results wait to be read: read them with DoGet, or close the connection", resultsMax)
