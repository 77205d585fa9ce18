package dml

import (
	"context"
	"errors"
	"math"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/planner"
)

// INSERT ... SELECT runs its query to the end, and then chooses how to write the result:
//
//	ingestion     many rows for a table that is not visible yet, see Env.Ingest
//	bulk write    an autocommit statement whose writes would not fit in memory
//	transaction   all others; it spills if it is large
//
// The result may be spilled to a file. See interleave.go for stored functions that read the table.

const (
	// ingestRowsMin is the number of rows from which an SSTable is cheaper than a transaction.
	ingestRowsMin = 10_000
	// A transaction needs about keyOverheadBytes for each key and rowCopies times the size of its rows while it commits, in the
	// gateway and the store together.
	keyOverheadBytes = 500
	rowCopies        = 5
	// txnShare is the fraction, 1/2, of the statement's memory limit above which it becomes a bulk write.
	txnShare = 2
)

// fromPlan inserts the rows of a query, which may read the table.
func (in *inserter) fromPlan(ctx context.Context, stmt *ast.InsertStmt, plan *planner.Plan) (err error) {
	width := len(plan.Fields)
	if width != len(in.maker.columns) {
		return errorf(mysql.ErrWrongValueCountOnRow, 1)
	}
	if in.dup == dupUpdate {
		if in.update, err = newDupUpdater(ctx, in, stmt, plan.Source); err != nil {
			return err
		}
		in.update.exactSource = make(map[int]bool)
		for at := range plan.Instants {
			if at >= width {
				in.update.exactSource[at-width] = true
			}
		}
	}
	interleave := in.interleaves(plan)
	src, err := openPlan(ctx, in.env, plan.Query, interleave)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, src.close()) }()
	if err := in.tg.rejectGenerated(in.maker.columns...); err != nil {
		return err
	}
	// The transaction has writes at this point if the query has called a stored function that writes.
	if in.canIngest() && (src.rows >= ingestRowsMin || src.spilled != nil) && in.env.Txn.Len() == 0 {
		if done, err := in.ingest(ctx, plan, src); done || err != nil {
			return err
		}
	}
	if in.exceedsMemory(src) && in.env.MayBulk != nil && in.env.MayBulk() {
		in.env.Txn.Internal().SwitchToBulk()
	}
	if err = in.writeSource(ctx, plan, src); err == nil && interleave {
		warnOfUnseenWrites(in.env, plan, src, in.tg.table)
	}
	return err
}

// writeSource converts and writes the rows of plan, which src has.
func (in *inserter) writeSource(ctx context.Context, plan *planner.Plan, src *source) error {
	width, types := len(plan.Fields), src.types
	in.maker.conv.Row = 0
	return src.each(ctx, func(b rowBatch) error {
		for i := range b.rows {
			r := in.next()
			in.maker.conv.Row++
			for j, col := range in.maker.columns {
				d, ft := b.datum(i, j), types[j]
				if plan.Fields[j].Hex && !d.IsNull() && in.tg.fields[col].IsNumeric() {
					if n, fits := assign.BigEndian(d.Bytes()); fits {
						d, ft = datum.NewUint64(n), nil
					}
				}
				if ft != nil && ft.Tp == column.TypeTimestamp {
					if copied := withInstant(in.env, plan.Instants, &b, i, j); copied.exact {
						d, ft = copied.Datum, types[plan.Instants[j]]
					}
				}
				if err := in.maker.assign(r, col, d, ft); err != nil {
					return err
				}
			}
			if len(plan.Source) > 0 {
				source := make([]datum.Datum, len(plan.Source))
				for k := range source {
					source[k] = withInstant(in.env, plan.Instants, &b, i, width+k).Datum
				}
				in.source = append(in.source, source)
			}
			if in.full() {
				if err := in.write(ctx); err != nil {
					return err
				}
			}
		}
		err := in.write(ctx)
		if in.sink != nil { // it has copied the rows
			in.tg.mem.reset()
		}
		return err
	})
}

// canIngest reports whether the rows need no lookups, and can bypass the transaction.
func (in *inserter) canIngest() bool {
	tg := in.tg
	return in.env.Ingest != nil && in.dup == dupError && tg.partitions == nil && tg.inverted == nil && tg.arrays == nil
}

// exceedsMemory reports whether a transaction with the rows of src would need too much memory.
func (in *inserter) exceedsMemory(src *source) bool {
	need := src.rows*int64(1+len(in.tg.indexes))*keyOverheadBytes + src.bytes*rowCopies
	return src.spilled != nil || need > src.memory.Share(txnShare, math.MaxInt64)
}

// ingest writes the rows of src with Env.Ingest. It returns false if that is not possible.
func (in *inserter) ingest(ctx context.Context, plan *planner.Plan, src *source) (bool, error) {
	done, err := in.env.Ingest(ctx, newTable(in.tg), func(add func(EncodedRow) error) error {
		in.sink = add
		return in.writeSource(ctx, plan, src)
	})
	if done && err == nil {
		in.count(uint64(src.rows), src.rows)
	}
	return done, err
}
