package flightsql

import (
	"cmp"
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

// result is the result of a statement. Rows stream directly from the session to the client, so a slow client applies backpressure.
// As soon as another statement waits for the session, the remaining rows are buffered, in memory and then in a file. A client can
// therefore have several results open at once.
//
// The session's goroutine fills the result. One other goroutine reads it with each, or calls close. The reader may access held,
// rest, affected and err only after records is closed.
type result struct {
	begun   chan struct{}        // closed when the columns are known or the statement has ended
	columns *arrowtype.Converter // nil: no result set
	records chan arrow.Record    // closed when the statement has ended

	decimals arrowtype.Narrowing

	ctx       context.Context // cancelling it kills the statement
	cancel    context.CancelFunc
	contended <-chan struct{} // closed when another statement waits for the session

	buffer func() wire.RowBuffer
	held   []arrow.Record // buffered records that precede those in rest
	rest   wire.RowBuffer // nil: no rows are buffered

	affected int64
	err      error
}

func newResult(ctx context.Context, contended <-chan struct{}, decimals arrowtype.Narrowing) *result {
	r := &result{begun: make(chan struct{}), records: make(chan arrow.Record, 1), contended: contended, decimals: decimals}
	r.ctx, r.cancel = context.WithCancel(ctx)
	return r
}

// begin starts a result set with the given columns.
func (r *result) begin(cols []wire.Column, buffer func() wire.RowBuffer) error {
	if r.columns != nil {
		return errors.New("a statement with several result sets is not supported by Flight SQL")
	}
	r.columns, r.buffer = converterOf(cols, r.decimals), buffer
	close(r.begun)
	return nil
}

func (r *result) add(b column.Batch) error {
	if r.rest != nil {
		return r.rest.Append(b)
	}
	records, err := r.columns.Records(column.Compact(b)) // compacted because the records outlive the call
	if err != nil {
		r.err = err
		return err
	}
	for i, record := range records {
		select {
		case r.records <- record:
		case <-r.ctx.Done():
			return context.Cause(r.ctx)
		case <-r.contended:
			r.held, r.rest = records[i:], r.buffer()
			return nil
		}
	}
	return nil
}

// end records the outcome when the statement has ended.
func (r *result) end(affected int64, err error) {
	if r.rest != nil && err == nil {
		err = r.rest.Finish()
	}
	r.affected, r.err = affected, cmp.Or(r.err, err) // the session reports an error of add without its type
	if r.columns == nil {
		close(r.begun)
	}
	close(r.records)
}

// each calls do for each record and then closes the result.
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

// close cancels the statement if it is still running, and releases the rows.
func (r *result) close() {
	r.cancel()
	for range r.records { // drain until the statement has ended
	}
	if r.rest != nil {
		_ = r.rest.Close() // the temporary file is no longer needed
	}
}

// schema returns the schema of the rows. It has no fields if there is no result set.
func (r *result) schema() *arrow.Schema {
	if r.columns == nil {
		return arrow.NewSchema(nil, nil)
	}
	return r.columns.Schema()
}

func converterOf(cols []wire.Column, decimals arrowtype.Narrowing) *arrowtype.Converter {
	names, types := make([]string, len(cols)), typesOf(cols)
	for i := range cols {
		names[i] = cols[i].Name
	}
	c := arrowtype.NewConverter(names, types)
	c.NarrowDecimals(func(i int) bool { return decimals.Selects(column.Precision(types[i]), cols[i].OrigTable == "") })
	return c
}

var errTooManyResults = status.Errorf(codes.ResourceExhausted,
	"too many unread results (%d): read them with DoGet, or close the connection", resultsMax)
