package executor

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"
)

// frame places the frame of each row: rows counted from it (ROWS), or rows whose key is in a range about its own (RANGE).
type frame struct {
	start, end frameBound
	places     []int64     // scratch of place
	lanes      *frameLanes // nil: both bounds ascend from row to row
	partFrom   int64       // the partition of the last placed row
}

// frameBound is one end of a frame.
type frameBound struct {
	tp     boundType
	follow bool // FOLLOWING, else PRECEDING
	rows   int64
	// RANGE: value is the place of what the keys are compared with.
	key      *windowKey
	value    int
	descends bool        // see mayDescend
	searches []keySearch // more than one only if the bound descends
}

// keySearch finds the rows of ascending bounds. It never goes back.
type keySearch struct {
	keys *cursor
	row  int64  // all rows of its partition before it lie before the bound
	time uint64 // the last bound, if that is a time and may descend
}

type boundType uint8

const (
	boundUnbounded boundType = iota
	boundRows                // ROWS n; the row itself is 0 rows away
	boundPeers               // RANGE: the row's peers
	boundValue               // RANGE n
)

// maxFrameRows stands for any larger number of rows.
const maxFrameRows = math.MaxInt64 / 4

// newFrame compiles a frame; nil is MySQL's default: up to the row's peers.
func (w *window) newFrame(d *tipb.WindowFrame) (*frame, error) {
	f := &frame{end: frameBound{tp: boundPeers, follow: true}}
	if d == nil {
		return f, nil
	}
	if d.Type != tipb.WindowFrameType_Rows && d.Type != tipb.WindowFrameType_Ranges || d.Start == nil {
		return nil, &UnsupportedError{What: "window frame of " + d.Type.String()}
	}
	end := d.End
	if end == nil {
		end = &tipb.WindowFrameBound{Type: tipb.WindowBoundType_CurrentRow}
	}
	rows := d.Type == tipb.WindowFrameType_Rows
	if err := w.newBound(&f.start, d.Start, rows); err != nil {
		return nil, err
	}
	if err := w.newBound(&f.end, end, rows); err != nil {
		return nil, err
	}
	if f.start.tp == boundUnbounded && f.start.follow || f.end.tp == boundUnbounded && !f.end.follow {
		return nil, &UnsupportedError{What: "window frame that begins at its end"}
	}
	if f.start.descends || f.end.descends {
		f.lanes = new(frameLanes)
	}
	return f, nil
}

func (w *window) newBound(b *frameBound, d *tipb.WindowFrameBound, rows bool) error {
	b.follow = d.Type == tipb.WindowBoundType_Following
	switch {
	case d.Type == tipb.WindowBoundType_CurrentRow && rows:
		b.tp = boundRows
	case d.Type == tipb.WindowBoundType_CurrentRow:
		b.tp = boundPeers
	case d.Unbounded:
		b.tp = boundUnbounded
	case rows && d.Offset != nil:
		b.tp, b.rows = boundRows, int64(min(*d.Offset, maxFrameRows))
	case !rows && d.FrameRange != nil && len(w.edges.order) == 1:
		return w.newValueBound(b, d.FrameRange)
	default:
		return &UnsupportedError{What: "window frame bound"}
	}
	return nil
}

// newValueBound is for a bound like 5 PRECEDING of a RANGE: e is what the keys of the frame's rows are compared with.
func (w *window) newValueBound(b *frameBound, e *tipb.Expr) error {
	place, ft, err := w.eval.add(e)
	if err != nil {
		return err
	}
	b.tp, b.key, b.value = boundValue, &w.edges.order[0], place
	if !sameForm(ft, b.key.ft) {
		return &UnsupportedError{What: "window frame of a range of another type than its order"}
	}
	b.descends, b.searches = mayDescend(e, ft, b.follow), []keySearch{{keys: w.log.newCursor()}}
	return nil
}

// fixedStart reports whether all rows of a partition have frames that begin where it does.
func (f *frame) fixedStart() bool { return f.start.tp == boundUnbounded }

// place fills in the frames of a span.
func (f *frame) place(ctx context.Context, s *span) error {
	n := s.batch.Rows
	f.places = slices.Grow(f.places[:0], 2*n)[:2*n]
	s.from, s.to = f.places[:n], f.places[n:]
	if err := f.start.place(ctx, s, s.from, false); err != nil {
		return err
	}
	if err := f.end.place(ctx, s, s.to, true); err != nil || f.lanes == nil {
		return err
	}
	f.partFrom = s.partFrom[n-1]
	return f.lanes.assign(s)
}

// place finds the bounds of a span's rows: the first row of the frame, or, of an end, the first row behind it.
func (b *frameBound) place(ctx context.Context, s *span, out []int64, end bool) error {
	offset := pick(b.follow, b.rows, -b.rows) + pick(end, 1, 0)
	for i := range out {
		row, from, to := s.base+int64(i), s.partFrom[i], s.partTo[i]
		switch b.tp {
		case boundUnbounded:
			out[i] = pick(end, to, from)
		case boundPeers:
			out[i] = pick(end, s.peerTo[i], s.peerFrom[i])
		case boundRows:
			out[i] = min(max(row+offset, from), to)
		case boundValue:
			at, err := b.search(ctx, s, i, end)
			if err != nil {
				return err
			}
			out[i] = at
		}
	}
	return nil
}

func pick(second bool, a, b int64) int64 {
	if second {
		return a
	}
	return b
}

// search finds the first row of i's partition whose key is not before the bound, or, of an end, is behind it. A row whose
// key is NULL has its peers as its frame. A bound that is NULL is beyond all values, but a PRECEDING one does not go back behind
// that of an earlier row, as in MySQL.
func (b *frameBound) search(ctx context.Context, s *span, i int, end bool) (int64, error) {
	values, first := s.batch.Cols[b.value], &b.searches[0]
	switch {
	case s.batch.Cols[b.key.place].IsNull(i):
		first.row, first.time = pick(end, s.peerTo[i], s.peerFrom[i]), b.earliest()
		return first.row, nil
	case values.IsNull(i):
		return pick(b.follow, s.partTo[i], max(first.row, s.partFrom[i])), nil
	}
	k := first
	if times, ok := values.(*array.Uint64); ok && b.descends {
		if k = b.searchFor(times.Value(i), s.partFrom[i]); k == nil {
			return 0, errUnorderedFrame()
		}
	}
	stop := s.partTo[i]
	if !b.follow {
		stop = s.peerTo[i] // the rest may not be known
	}
	for k.row = max(k.row, s.partFrom[i]); k.row < stop; k.row++ {
		batch, at, err := k.keys.at(k.row)
		if k.row%interruptEvery == 0 {
			k.keys.forget(k.row)
			err = errors.Join(err, ctx.Err())
		}
		if err != nil {
			return 0, err
		}
		if c := b.key.compareAt(batch.Cols[b.key.place], at, values, i); c > 0 || c == 0 && !end {
			break
		}
	}
	return k.row, nil
}

// earliest is a time that no other precedes in the order of the key.
func (b *frameBound) earliest() uint64 {
	if b.key.desc {
		return math.MaxUint64
	}
	return 0
}

// searchFor returns the first search that has not passed a time in the partition that begins at partFrom. It adds one if necessary,
// and returns nil if there are too many.
func (b *frameBound) searchFor(time uint64, partFrom int64) *keySearch {
	for n := range b.searches {
		if k := &b.searches[n]; k.row <= partFrom || k.time == time || (k.time < time) != b.key.desc {
			k.time = time
			return k
		}
	}
	if len(b.searches) == lanesMax {
		return nil
	}
	b.searches = append(b.searches, keySearch{keys: b.searches[0].keys.log.newCursor(), time: time})
	return &b.searches[len(b.searches)-1]
}

// keepFrom is the first row that a bound, or a lane, may look at from now on.
func (f *frame) keepFrom(next int64) int64 {
	for _, b := range [2]*frameBound{&f.start, &f.end} {
		for _, k := range b.searches {
			k.keys.forget(k.row)
			next = min(next, k.row)
		}
	}
	if f.lanes != nil {
		return f.partFrom
	}
	return next
}
