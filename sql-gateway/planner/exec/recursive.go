package exec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// workingRows maps each enclosing recursion to the block that holds its working table for the current round.
type workingRows map[*logical.Recursive]*stepBlock

// roundRows holds the rows that one round has added.
type roundRows struct {
	*executor.RowStore
	// row holds the round's first batch if that is a single row. The builders are reused every second round.
	row   []*column.Builder
	views []column.RowView
	cols  []arrow.Array
}

func newRoundRows(types []*tipb.FieldType, env *executor.Env) *roundRows {
	r := &roundRows{RowStore: executor.NewRowStore(types, env)}
	r.views, r.cols = make([]column.RowView, len(types)), make([]arrow.Array, len(types))
	for _, ft := range types {
		r.row = append(r.row, column.NewBuilder(ft, 1))
	}
	return r
}

// copyOf returns a dense copy of b that is valid until the rows are cleared.
func (r *roundRows) copyOf(b executor.Batch) executor.Batch {
	if b.Len() > 1 || r.Rows() > 0 {
		return column.Compact(b)
	}
	for i, c := range r.row {
		c.Reset()
		c.AppendRows(b.Cols[i], b.Sel)
		r.cols[i] = r.views[i].Of(c)
	}
	return executor.Batch{Cols: r.cols, Rows: 1}
}

// recursiveOp is the recursive union of a recursive CTE. It streams the rows of the seed, and then those of each round. Two buffers
// alternate: last is the working table of the current round, and added collects its new rows.
//
//	Recursive(Seed, Union(block 1, block 2, ...))
type recursiveOp struct {
	o *opener
	p *physical.Recursive
	// seed is nil once it is exhausted. blocks are the recursive query blocks, of which the one at index at is running.
	seed              executor.Operator
	blocks            []*stepBlock
	at                int
	last, added       *roundRows
	seen              *executor.SeenKeys // the keys of all rows so far, for UNION DISTINCT
	sel               []int32            // scratch space for dropSeen
	key               []byte
	rounds, maxRounds uint64
	// out collects the rows of small rounds until it has want rows. want starts at 1 and doubles, so a LIMIT above wastes few
	// rounds.
	out  []*column.Builder
	want int
	// end is the error, or io.EOF, that follows the rows in out.
	end error
}

// varRecursionDepth is the system variable that limits the number of rounds. defaultDepth applies if it is not set.
const (
	varRecursionDepth = "cte_max_recursion_depth"
	defaultDepth      = 1000
)

// errRecursionDepth is MySQL's ER_CTE_MAX_RECURSION_DEPTH.
const errRecursionDepth = 3636

func (o *opener) recursive(p *physical.Recursive) (executor.Operator, error) {
	r := &recursiveOp{o: o, p: p, maxRounds: defaultDepth, want: 1}
	r.last, r.added = newRoundRows(p.Types(), o.env), newRoundRows(p.Types(), o.env)
	if p.Node.Distinct {
		r.seen = executor.NewSeenKeys(o.env)
	}
	if text, ok := o.plan.Vars.SysVar(varRecursionDepth, false); ok {
		n, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return nil, err
		}
		r.maxRounds = n
	}
	for _, ft := range p.Types() {
		r.out = append(r.out, column.NewBuilder(ft, 0))
	}
	r.blocks = o.stepBlocks(p, r.last)
	r.at = len(r.blocks)
	var err error
	r.seed, err = o.open(p.Seed)
	return r, err
}

func (r *recursiveOp) Fields() []*tipb.FieldType { return r.p.Types() }

func (r *recursiveOp) Next(ctx context.Context) (executor.Batch, error) {
	rows := 0
	for _, c := range r.out {
		c.Reset()
	}
	for size := int64(0); r.end == nil && rows < r.want && size < maxCollected; {
		var b executor.Batch
		if b, r.end = r.produce(ctx); r.end != nil {
			break
		}
		if rows == 0 && b.Rows >= r.want {
			r.want = min(2*r.want, column.BatchSize/2)
			return b, nil
		}
		for i, c := range b.Cols {
			r.out[i].AppendRows(c, nil)
		}
		rows, size = rows+b.Rows, size+column.Size(b)
	}
	if rows == 0 {
		return executor.Batch{}, r.end
	}
	r.want = min(2*r.want, column.BatchSize/2)
	b := executor.Batch{Rows: rows, Cols: make([]arrow.Array, len(r.out))}
	for i, c := range r.out {
		b.Cols[i] = c.Array()
	}
	return b, nil
}

// maxCollected bounds the bytes that are collected for one batch.
const maxCollected = 1 << 20

// produce returns the next new rows, as a dense batch.
func (r *recursiveOp) produce(ctx context.Context) (b executor.Batch, err error) {
	for b.Rows == 0 && err == nil {
		switch {
		case r.seed != nil:
			if b, err = r.seed.Next(ctx); errors.Is(err, io.EOF) {
				b, err, r.seed = executor.Batch{}, r.seed.Close(), nil
			}
		case r.at == len(r.blocks):
			err = cmp.Or(overload.Checkpoint(ctx), r.nextRound())
		default:
			if b, err = r.blocks[r.at].next(ctx, r.rounds); errors.Is(err, io.EOF) {
				b, err = executor.Batch{}, nil
				r.at++
			}
		}
		if err == nil && b.Rows > 0 {
			b, err = r.add(b)
		}
	}
	return b, err
}

// nextRound begins the next round. It returns io.EOF if the previous round added no rows.
func (r *recursiveOp) nextRound() error {
	if err := errors.Join(r.last.Clear(), r.added.Finish()); err != nil {
		return err
	}
	*r.last, *r.added = *r.added, *r.last // swap the contents, because the blocks point to last
	if r.last.Rows() == 0 {
		return io.EOF
	}
	if r.rounds++; r.rounds > r.maxRounds {
		return &sqlerr.Error{Code: errRecursionDepth, Message: fmt.Sprintf("Recursive query aborted after %d iterations. "+
			"Try increasing @@%s to a larger value.", r.rounds, varRecursionDepth)}
	}
	r.at = 0
	return nil
}

// add appends the new rows of b to the next round's working table, and returns them as a dense batch.
func (r *recursiveOp) add(b executor.Batch) (executor.Batch, error) {
	if r.seen != nil {
		if err := r.dropSeen(&b); err != nil {
			return b, err
		}
	}
	if b.Len() == 0 {
		return executor.Batch{}, nil
	}
	own := r.added.copyOf(b)
	return own, r.added.Append(own)
}

// dropSeen narrows the selection of b to the rows that have not occurred before, and records them in r.seen.
func (r *recursiveOp) dropSeen(b *executor.Batch) error {
	sel, key := slices.Grow(r.sel[:0], b.Len()), r.key
	for i := range b.Len() {
		row := b.Row(i)
		key = key[:0]
		for k, c := range b.Cols {
			var err error
			ft := r.p.Cols[k].Type
			if key, err = datum.AppendKey(key, datum.FromColumn(c, row, ft), ft); err != nil {
				return err
			}
		}
		if isNew, err := r.seen.Add(key); err != nil {
			return err
		} else if isNew {
			sel = append(sel, int32(row))
		}
	}
	b.Sel, r.sel, r.key = sel, sel, key
	return nil
}

func (r *recursiveOp) Close() error {
	errs := []error{r.last.Clear(), r.added.Clear(), r.seen.Close()}
	if r.seed != nil {
		errs = append(errs, r.seed.Close())
	}
	for _, block := range r.blocks {
		errs = append(errs, block.close())
	}
	return errors.Join(errs...)
}
