package columnar

import (
	"bytes"
	"errors"
	"slices"
	"sort"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// Scan describes a read of a key range. The caller has opened it in the order that txn.Concurrency requires, and checks the safe
// point again after planning.
type Scan struct {
	Start, End []byte // user keys; not empty
	Columns    []ColumnKey
	// Options define the snapshot. The timestamp must not be mvcc.TSMax, and the isolation level not RCCheckTS.
	Options *mvcc.ReadOptions
	// Writes are the reader's own uncommitted writes, in key order. Those outside the range are ignored. A scan with
	// NoColumn has none.
	Writes []mvcc.Mutation
	// Served, if set, is called once Plan has found segments for the scan, before it reads their deltas.
	Served func()
	// NoFillCache keeps the blocks that the scan reads out of the cache.
	NoFillCache bool

	verifies bool // see Store.Verify
}

// Plan divides the range of a scan between segments and the row store. It keeps the segments' files open until Close.
type Plan struct {
	// Spans cover the range in key order.
	Spans []Span
	// MetNewer reports whether a later snapshot may see other rows in the blocks, see mvcc.ScanStats.
	MetNewer bool
	// Detached reports whether attaching segments would move rows from the row store to blocks.
	Detached bool

	s     *Store
	views []*view
}

// Span is a part of a plan's range.
type Span struct {
	Start, End []byte
	// FromRows means that the caller reads the span from the row store, and checks its locks there.
	FromRows bool
	Blocks   []*Block // otherwise all rows of the span, in key order
}

// Plan plans a scan. It returns a *mvcc.LockedError if a lock in a segment blocks the scan.
func (s *Store) Plan(scan *Scan) (*Plan, error) {
	p := &Plan{s: s}
	if p.choose(scan); len(p.views) > 0 && scan.Served != nil {
		scan.Served()
	}
	at := scan.Start
	for _, v := range p.views {
		blocks, err := p.blocks(v, scan)
		if locked := new(mvcc.LockedError); errors.As(err, &locked) {
			p.Close()
			return nil, err
		}
		if err != nil {
			continue // the segment has been dropped or detached
		}
		p.addRows(at, v.start)
		p.Spans, at = append(p.Spans, Span{Start: v.start, End: v.end, Blocks: blocks}), v.end
	}
	if len(p.Spans) > 0 && !scan.verifies {
		s.plans.Add(1)
	}
	p.addRows(at, scan.End)
	return p, nil
}

func (p *Plan) addRows(start, end []byte) {
	if bytes.Compare(start, end) < 0 {
		p.Spans = append(p.Spans, Span{Start: start, End: end, FromRows: true})
	}
}

// Restrict replaces the blocks of a scan with NoColumn by a span of the row store for each of the listed rows, which it sorts.
func (p *Plan) Restrict(rows map[*Block][]int32) error {
	spans := p.Spans
	p.Spans = nil
	for _, span := range spans {
		if span.FromRows {
			p.addRows(span.Start, span.End)
		}
		for _, b := range span.Blocks {
			slices.Sort(rows[b])
			keys, err := b.keys(rows[b])
			if err != nil {
				return err
			}
			for _, key := range keys {
				p.addRows(key, append(slices.Clip(key), 0))
			}
		}
	}
	return nil
}

// choose selects and pins the segments that can serve the scan.
func (p *Plan) choose(scan *Scan) {
	s, ts := p.s, scan.Options.TS
	lower, upper := mvcc.EncodeKey(scan.Start), mvcc.EncodeKey(scan.End)
	s.mu.Lock()
	defer s.mu.Unlock()
	var usable []*segment
	tooNew := false
	for _, g := range s.between(lower, upper) {
		switch {
		case !g.hasAll(scan.Columns) || !g.isWorthReading(scan):
		case g.ts > ts:
			tooNew = true
		case g.delta == nil:
			p.Detached = true
		default:
			usable = append(usable, g)
		}
	}
	if tooNew {
		for _, g := range s.retired {
			if g.ts <= ts && ts <= g.until && g.overlaps(lower, upper) && g.hasAll(scan.Columns) {
				usable = append(usable, g)
			}
		}
		slices.SortStableFunc(usable, func(a, b *segment) int { return bytes.Compare(a.start, b.start) })
	}
	at := scan.Start
	for _, g := range usable {
		if start, end := storage.MaxKey(at, g.start), storage.MinKey(scan.End, g.end); bytes.Compare(start, end) < 0 {
			v := s.newView(g, scan.Columns)
			v.start, v.end, v.fillCache, at = start, end, !scan.verifies && !scan.NoFillCache, end
			if p.views = append(p.views, v); !scan.verifies {
				s.uses++
				g.used = s.uses
			}
		}
	}
}

// isWorthReading reports whether the scan reads enough of the segment to justify loading whole blocks.
func (g *segment) isWorthReading(scan *Scan) bool {
	const marksMin = 2
	if bytes.Compare(scan.Start, g.start) <= 0 && bytes.Compare(g.end, scan.End) <= 0 {
		return true
	}
	return g.blocks.marksBetween(scan.Start, scan.End) >= marksMin
}

// newView pins a segment. The caller holds s.mu.
func (s *Store) newView(g *segment, columns []ColumnKey) *view {
	v := &view{s: s, g: g, start: g.start, end: g.end, columns: make([]*storedColumn, len(columns))}
	v.retired = g.state == segmentRetired
	for i, c := range columns {
		v.columns[i] = g.columns[c]
	}
	s.pin(&g.base)
	return v
}

func (p *Plan) blocks(v *view, scan *Scan) ([]*Block, error) {
	writes := writesBetween(scan.Writes, v.start, v.end)
	var private *delta
	err := p.s.withDelta(v.g, func(d *delta) error {
		if len(writes) == 0 {
			v.state = d.state(scan.Columns)
			return nil
		}
		schema, err := p.s.newSchema(v.g.start, scan.Columns)
		if err == nil {
			private = d.fork(schema)
		}
		return err
	})
	if err == nil && private != nil {
		err = private.apply(overwrites(writes))
		v.state = private.state(scan.Columns)
		v.state.tails = nil
		if errors.Is(err, ErrDamaged) {
			p.s.fail(v.g, err)
		}
	}
	if err != nil {
		return nil, err
	}
	opts := scan.Options
	if v.retired { // its snapshots are resolved, and its locks are never released
		opts, p.MetNewer = committedAt(opts.TS), true
	}
	patcher := patcher{g: v.g, cache: p.s.cache, state: v.state, opts: opts, withKeys: slices.Contains(scan.Columns, NoColumn)}
	patches, err := patcher.patches(v.start, v.end)
	if errors.Is(err, ErrDamaged) {
		p.s.fail(v.g, err)
	}
	if invariants.Enabled {
		v.assertSnapshot(opts.TS, patches)
	}
	p.MetNewer = p.MetNewer || patcher.metNewer
	return v.blocks(patches), err
}

func writesBetween(writes []mvcc.Mutation, start, end []byte) []mvcc.Mutation {
	before := func(key []byte) int {
		return sort.Search(len(writes), func(i int) bool { return bytes.Compare(writes[i].Key, key) >= 0 })
	}
	return writes[before(start):before(end)]
}

func overwrites(writes []mvcc.Mutation) []change {
	changes := make([]change, len(writes))
	for i, w := range writes {
		if changes[i] = (change{key: w.Key, value: w.Value, kind: changeOverwrite, row: undecoded}); w.Value == nil {
			changes[i].row = deleted
		}
	}
	return changes
}

// Close releases the segments. The blocks' columns must not be used afterwards.
func (p *Plan) Close() {
	p.s.closeViews(p.views)
	p.views = nil
}

func (s *Store) closeViews(views []*view) {
	if len(views) == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, v := range views {
		s.unpin(&v.g.base)
	}
}
