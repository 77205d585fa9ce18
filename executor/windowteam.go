package executor

import (
	"context"
	"errors"
	"io"
	"slices"
	"sort"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// windowTeam computes window functions in several goroutines: the input is cut into pieces of whole partitions, and each piece has a window of its own. The first
// piece, which is all that most queries have, is done in the reader's goroutine. So is one with a partition too large to wait in memory.
type windowTeam struct {
	desc    *tipb.Window
	env     *Env
	fields  []*tipb.FieldType
	piece   *windowPiece
	here    *window // of a piece in the reader's goroutine; nil: the team has its turn
	team    *team   // nil: not started
	members []*Env
	held    int64 // bytes for the pieces under way
	peak    int64 // of the windows here
}

const (
	// pieceRows is how many rows a piece has at least, and pieceBytes how large it may become to be given to the team.
	pieceRows  = 2 * column.BatchSize
	pieceBytes = 2 << 20
	// windowMembers is how many goroutines compute: more would wait for the reader, which cuts the pieces and takes the results.
	windowMembers = 8
)

// wantsTeam tells windows whose partitions are columns of the input, and whose results depend on nothing but a partition's rows.
func (w *window) wantsTeam(d *tipb.Window, env *Env) bool {
	return env.workersFor(optimization.ParallelWindow) > 1 && len(w.edges.partition) > 0 &&
		!slices.ContainsFunc(slices.Concat(w.eval.exprs.sources, d.FuncDesc), expr.IsVolatile) &&
		!slices.ContainsFunc(w.edges.partition, func(k windowKey) bool { return k.place >= w.eval.inputs })
}

// newWindowTeam has w do the first piece.
func newWindowTeam(w *window, d *tipb.Window, env *Env) *windowTeam {
	piece := &windowPiece{in: w.in, keys: w.edges.partition, wanted: teamThreshold(env.Expr)}
	w.in = piece
	return &windowTeam{desc: d, env: env, fields: w.fields, piece: piece, here: w}
}

func (t *windowTeam) Fields() []*tipb.FieldType { return t.fields }

func (t *windowTeam) memoryMax() int64 {
	if t.here != nil {
		t.peak = max(t.peak, t.here.memoryMax())
	}
	return t.peak + t.held
}

func (t *windowTeam) Close() (err error) {
	t.team.stop()
	t.collectWarnings()
	t.env.Memory.Shrink(t.held)
	if t.here != nil {
		err = t.here.Close()
	}
	return errors.Join(err, t.piece.in.Close())
}

func (t *windowTeam) collectWarnings() {
	for _, m := range t.members {
		collectWarnings(t.env.Expr.Warnings, m)
	}
}

func (t *windowTeam) Next(ctx context.Context) (Batch, error) {
	for {
		var b Batch
		var err error
		switch {
		case t.here != nil:
			if b, err = t.here.Next(ctx); errors.Is(err, io.EOF) {
				err = t.endHere(ctx)
			}
		case t.team == nil:
			return Batch{}, io.EOF
		default:
			if b, err = t.team.nextBatch(ctx); !errors.Is(err, io.EOF) {
				break
			}
			if t.collectWarnings(); len(t.piece.read) > 0 {
				t.here, err = newSortedWindow(t.desc, t.piece, t.env)
			}
		}
		if err != nil || b.Len() > 0 {
			return b, err
		}
	}
}

// endHere goes on to the next piece. Without memory for the team that one has all rows that are left.
func (t *windowTeam) endHere(ctx context.Context) error {
	t.peak = max(t.peak, t.here.memoryMax())
	err := t.here.Close()
	if t.here = nil; err != nil || t.piece.last || t.team != nil {
		return err
	}
	members := min(t.env.Workers, windowMembers)
	if held := int64(2 * members * teamAhead * pieceBytes); t.env.Memory.GrowSpare(held) { // rows and results
		t.held = held
		for range members {
			env := t.env.forMember()
			env.Memory = nil
			t.members = append(t.members, env)
		}
		optimization.ParallelWindow.Applied()
		t.team = newTeam(ctx, members, 2*pieceRows/column.BatchSize, t.nextJob)
		return nil
	}
	t.piece.begin(-1)
	t.here, err = newSortedWindow(t.desc, t.piece, t.env)
	return err
}

// nextJob is to compute the next piece. There is none for the team if the piece is too large: it keeps what has been read of it.
func (t *windowTeam) nextJob(ctx context.Context) (teamJob, error) {
	var batches []Batch
	t.piece.begin(expr.Threshold(t.env.Expr, pieceRows, loweredBatchRows))
	for size := int64(0); size <= pieceBytes; {
		b, err := t.piece.Next(ctx)
		if errors.Is(err, io.EOF) && len(batches) > 0 {
			return t.job(batches), nil
		}
		if err != nil {
			return nil, err
		}
		if b.Sel != nil || !lasts(t.piece.in) {
			b = column.Compact(b)
		}
		batches, size = append(batches, b), size+column.Size(b)
	}
	t.piece.read = batches
	return nil, io.EOF
}

func (t *windowTeam) job(batches []Batch) teamJob {
	in := t.piece.Fields()
	keep := func(b Batch) Batch { // the columns of the input are a window's own copy
		b.Cols = append(b.Cols[:len(in)], column.Compact(Batch{Cols: b.Cols[len(in):], Rows: b.Rows}).Cols...)
		return b
	}
	return func(ctx context.Context, member int, put func(Batch) error) error {
		w, err := newSortedWindow(t.desc, NewValues(in, batches...), t.members[member])
		if err != nil {
			return err
		}
		return errors.Join(putAll(ctx, w, keep, put), w.Close())
	}
}

// windowPiece gives rows of sorted input up to the end of a partition, and after begin the next ones.
type windowPiece struct {
	in     Operator
	keys   []windowKey
	wanted int     // rows that are to come before it ends; negative: all
	rows   int     // that have come
	read   []Batch // of this piece, to be given again
	rest   Batch   // what the last batch has of the next piece
	ended  bool
	last   bool // the input is at its end
}

func (p *windowPiece) begin(wanted int) { p.wanted, p.rows, p.ended = wanted, 0, false }

func (p *windowPiece) Fields() []*tipb.FieldType { return p.in.Fields() }

// Close leaves the input to the next piece.
func (p *windowPiece) Close() error { return nil }

func (p *windowPiece) Next(ctx context.Context) (b Batch, err error) {
	switch {
	case len(p.read) > 0:
		b, p.read = p.read[0], p.read[1:]
		return b, nil
	case p.ended || p.last:
		return Batch{}, io.EOF
	case p.rest.Len() > 0:
		b, p.rest = p.rest, Batch{}
	default:
		if b, err = p.in.Next(ctx); err != nil {
			p.last = errors.Is(err, io.EOF)
			return Batch{}, err
		}
	}
	if p.rows += b.Len(); p.wanted < 0 || p.rows < p.wanted {
		return b, nil
	}
	if cut := p.lastPartition(b); cut > 0 {
		if b.Sel == nil {
			b.Sel = rowNumbers(b.Rows)
		}
		p.rest, p.ended = b, true
		b.Sel, p.rest.Sel = b.Sel[:cut], b.Sel[cut:]
	}
	return b, nil
}

// lastPartition is how many rows of a batch come before those of its last partition.
func (p *windowPiece) lastPartition(b Batch) int {
	comparers := make([]func(i, j int) int, len(p.keys))
	for k := range p.keys {
		comparers[k] = p.keys[k].comparer(b.Cols[p.keys[k].place])
	}
	last := b.Row(b.Len() - 1)
	return sort.Search(b.Len(), func(i int) bool {
		return !slices.ContainsFunc(comparers, func(compare func(i, j int) int) bool { return compare(b.Row(i), last) != 0 })
	})
}
