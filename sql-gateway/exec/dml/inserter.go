package dml

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/codec/datum"
)

// Inserter writes chunks of rows from a RowBuilder as INSERT does, in one or several transactions. It is not safe for concurrent
// use.
type Inserter struct{ in *inserter }

// InsertCounts are the totals of an Inserter.
type InsertCounts struct {
	Rows       uint64 // passed to Write
	Duplicates uint64 // rows that hit a duplicate key, or that IGNORE dropped
	Deleted    uint64 // rows that REPLACE deleted
}

// NewInserter returns an Inserter that handles duplicate keys as given. With retain, Encoded returns the keys of each chunk.
func NewInserter(b *RowBuilder, handling ast.OnDuplicateKeyHandlingType, retain bool) *Inserter {
	dup := dupError
	switch handling {
	case ast.OnDuplicateKeyHandlingIgnore:
		dup = dupIgnore
	case ast.OnDuplicateKeyHandlingReplace:
		dup = dupReplace
	}
	in := newInserter(b.maker.tg.env, b.maker.tg, b.maker, dup, 1) // the caller owns the memory of rows
	in.retain = retain
	in.together = dup == dupError // a duplicate of a row whose commit is in flight would look like a write conflict
	return &Inserter{in}
}

// Write writes up to ChunkRows rows, or a single one if the table has triggers. It may modify rows. keys is empty, or has the
// encoded form of every row.
func (w *Inserter) Write(ctx context.Context, rows [][]datum.Datum, keys []EncodedRow) error {
	w.in.rows, w.in.ahead = rows, keys
	if err := w.in.write(ctx); err != nil || w.in.env.Flush == nil {
		return err
	}
	return w.RaiseCounter(ctx) // the caller may commit after any chunk
}

// RaiseCounter moves the table's AUTO_INCREMENT counter past the rows written so far. It must be called before the statement ends.
func (w *Inserter) RaiseCounter(ctx context.Context) error { return w.in.tg.raiseCounter(ctx) }

// Encoded returns the keys of the chunk that was last written to the transaction. They are valid until the next Write.
func (w *Inserter) Encoded() []EncodedRow { return w.in.encoded }

// Redirect makes Write pass rows to sink instead of the transaction, without looking for duplicates. A nil sink ends that.
func (w *Inserter) Redirect(sink func(EncodedRow) error) { w.in.sink = sink }

// Commit commits the rows written so far with Env.Flush. The commit may still be in flight when it returns.
func (w *Inserter) Commit(ctx context.Context) error { return w.in.flush(ctx) }

// Wait waits for the commit in flight, if there is one, and makes all rows written so far visible to the transaction.
func (w *Inserter) Wait(ctx context.Context) error { return w.in.settle(ctx) }

// Abort waits for the commit in flight after the statement has failed with err, so that nothing is written after it returns. It
// returns the error of that commit, which concerns earlier rows, or else err.
func (w *Inserter) Abort(ctx context.Context, err error) error {
	if !w.in.tg.unsettled {
		return err
	}
	w.in.tg.unsettled = false
	if earlier := w.in.env.Settle(ctx); earlier != nil && ctx.Err() == nil {
		return earlier
	}
	return err
}

// Counts returns the totals so far.
func (w *Inserter) Counts() InsertCounts {
	return InsertCounts{Rows: w.in.seen, Duplicates: w.in.copies, Deleted: w.in.gone}
}

// ResetRowCount sets InsertCounts.Rows to 0, for a caller that writes the same rows again.
func (w *Inserter) ResetRowCount() { w.in.seen = 0 }

// Result returns the statement's result, which Write updates and the caller may adjust.
func (w *Inserter) Result() *Result { return w.in.res }

// writeToSink encodes the chunk and passes it to the sink.
func (in *inserter) writeToSink(rowID int64) error {
	for i, r := range in.rows {
		e, err := in.encode(i, rowID)
		if err != nil {
			return err
		}
		if err := in.sink(e); err != nil {
			return err
		}
		in.wrote(r, in.numbered[i])
	}
	in.tg.counts.Inserted.Add(uint64(len(in.rows)))
	return nil
}
