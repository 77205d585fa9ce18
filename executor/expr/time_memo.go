package expr

import (
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/optimization"
)

// timeMemoNode implements memoization for an expression that is constant for each period of a time; see timeGrain. It evaluates the
// expression for the first row of a period, and copies the result to the others. Half a year has 181 days, however many rows and
// distinct times it has.
//
// The cache is direct-mapped by the low bits of the period's number, so consecutive periods do not collide. The node disables
// itself if the hit rate is too low, or if the expression fails or warns, which it then does for each row.
type timeMemoNode struct {
	node
	grain    timeGrain
	ctx      *Context
	seen     int      // rows, to delay the allocation of slots
	credit   int      // as in memo
	warnings Warnings // of the evaluations for the cache; the first one disables it

	slots   []uint64 // period << timeMemoEntryBits | entry; 0 is free
	results vec      // by entry
	size    int      // number of entries
	entries []int32  // of the rows of the batch
	missed  []int32  // the rows that have new entries
	out     vec
}

const (
	// timeMemoEntries is the number of results beyond which the cache starts afresh.
	timeMemoEntries   = 1 << 15
	timeMemoEntryBits = 28
	timeMemoBytes     = 1 << 20
)

// The numbers of periods. The zero date is apart from the rest of its day, because functions tell them apart.
const (
	nullPeriod = iota + 1
	zeroPeriod
	firstPeriod
)

func (m *timeMemoNode) eval(in *input) (*vec, error) {
	n := in.len()
	if m.credit < 0 || n < Threshold(m.ctx, memoMinBatch, 4) || n > timeMemoEntries {
		return m.node.eval(in)
	}
	if m.seen += n; m.seen < Threshold(m.ctx, column.BatchSize, 8) {
		return m.node.eval(in)
	}
	if !m.fill(in) {
		m.credit, m.slots, m.results = -1, nil, vec{}
		return m.node.eval(in)
	}
	m.credit = min(m.credit+n-memoMissCost/2*len(m.missed), memoMissCost*memoSlots)
	m.gather(in.rowset)
	return &m.out, nil
}

// fill finds or creates the entry of each row. It returns false if an evaluation fails or warns, or if the results are too long.
func (m *timeMemoNode) fill(in *input) bool {
	saved := m.ctx.Warnings
	m.ctx.Warnings = &m.warnings
	defer func() { m.ctx.Warnings = saved }()
	times, err := m.grain.source.eval(in)
	if err != nil || times.isConst() {
		return false
	}
	if m.slots == nil || m.size > timeMemoEntries || len(m.results.data) > timeMemoBytes {
		m.reset()
	}
	if m.lookup(times, in.rowset); len(m.missed) > 0 {
		v, err := m.node.eval(in.on(m.missed))
		if err != nil || v.kind != m.results.kind || m.size > 0 && v.scale != m.results.scale || !m.store(v) {
			return false
		}
	}
	return m.warnings.Count == 0
}

func (m *timeMemoNode) reset() {
	if m.slots == nil {
		optimization.Memoization.Applied()
	}
	slots := 1 << 14 // the hours of more than a year
	if m.grain.bits == value.DayBits {
		slots = 1 << 12 // the days of nine years
	}
	m.slots, m.size = make([]uint64, slots), 0
	m.results = vec{kind: column.KindOf(m.typ()), mask: -1, offs: []int32{0}}
}

// lookup sets entries, and lists the first row of each period that had none in missed.
func (m *timeMemoNode) lookup(times *vec, rows rowset) {
	m.entries, m.missed = resize(m.entries, rows.n), m.missed[:0]
	slots, mask, bits, entries := m.slots, uint64(len(m.slots)-1), m.grain.bits&63, m.entries
	values, valid := times.i64, times.valid
	for k := range rows.len() {
		i := rows.at(k)
		period := uint64(values[i])>>bits + firstPeriod
		if !column.IsValid(valid, i) {
			period = nullPeriod
		} else if values[i] == 0 {
			period = zeroPeriod
		}
		slot := &slots[period&mask]
		if *slot>>timeMemoEntryBits != period {
			*slot = period<<timeMemoEntryBits | uint64(m.size+len(m.missed))
			m.missed = append(m.missed, int32(i))
		}
		entries[i] = int32(*slot & (1<<timeMemoEntryBits - 1))
	}
}

// store appends the results of the missed rows. It returns false if one is too long.
func (m *timeMemoNode) store(v *vec) bool {
	r := &m.results
	r.scale = v.scale
	maxString := Threshold(m.ctx, memoMaxString, 7)
	for _, row := range m.missed {
		i := int(row)
		if m.size%8 == 0 {
			r.bits = append(r.bits, 0xff)
		}
		if v.null(i) {
			r.bits[m.size/8] &^= 1 << (m.size % 8)
		}
		if r.valid != nil || v.null(i) {
			r.valid = r.bits
		}
		switch m.size++; r.kind {
		case column.Bytes:
			if !v.null(i) {
				if len(v.str(i)) > maxString {
					return false
				}
				r.data = append(r.data, v.str(i)...)
			}
			r.offs = append(r.offs, int32(len(r.data)))
		case column.Float64:
			r.f64 = append(r.f64, v.real(i))
		default:
			r.i64 = append(r.i64, v.int(i))
		}
	}
	return true
}

// gather copies to each row the result of its entry.
func (m *timeMemoNode) gather(rows rowset) {
	out, r := &m.out, &m.results
	out.reset(r.kind, rows.n)
	switch out.scale = r.scale; {
	case r.kind == column.Bytes || r.valid != nil:
		for k := range rows.len() {
			i := rows.at(k)
			out.copyEntry(i, r, int(m.entries[i]))
		}
		out.finish(rows.n)
	case r.kind == column.Float64:
		gatherCells(out.f64, r.f64, m.entries, rows)
	default:
		gatherCells(out.i64, r.i64, m.entries, rows)
	}
}

func gatherCells[T any](dst, src []T, entries []int32, rows rowset) {
	if rows.sel == nil {
		for i, entry := range entries[:len(dst)] {
			dst[i] = src[entry]
		}
	}
	for _, i := range rows.sel {
		dst[i] = src[entries[i]]
	}
}
