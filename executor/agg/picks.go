package agg

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// picks are the keys of a grouper whose strings all come from joins: rows of tables that stay where they are. The key columns of a table have one number together,
// which is found once for each of its rows, and a group remembers the row that it was first seen in. So neither batches nor groups have copies of strings.
type picks struct {
	sets    []pickSet
	rest    []int    // places of the other key columns
	inner   *Grouper // of the numbers of the sets, and the rest
	cols    []arrow.Array
	columns int // of the keys
}

// pickSet are the key columns of a table.
type pickSet struct {
	places  []int
	keys    []keyColumn
	of      []arrow.Array
	rows    []int32 // of the batch at hand
	table   table
	count   int      // of different values
	numbers []uint32 // of the table's rows, each plus 1, after that of no row, where all is NULL; 0: nobody has asked
	missing []int32
	bytes   byteKeys
	out     []uint32
	fresh   []int32
	firsts  []int32 // the row of each group
}

// pickedMost is how many times more rows than the first batch a table may have: each gets room for a number.
const pickedMost = 1 << 10

var countType = &tipb.FieldType{Tp: column.TypeLongLong, Flen: 20, Flag: column.FlagUnsigned | column.FlagNotNull}

// newPicks is nil where some string comes from elsewhere.
func (g *Grouper) newPicks(cols []arrow.Array) *picks {
	p, types := &picks{columns: len(cols)}, []*tipb.FieldType(nil)
	for i, a := range cols {
		if !g.cols[i].isText() {
			p.rest = append(p.rest, i)
			continue
		}
		picked, ok := a.(*column.Picked)
		if !ok || !picked.IsLasting() {
			return nil
		}
		of, rows := picked.Source()
		if _, plain := of.(*array.Binary); !plain || len(rows) == 0 || of.Len()/pickedMost > len(rows) {
			return nil
		}
		at := slices.IndexFunc(p.sets, func(s pickSet) bool { return column.SameRows(s.rows, rows) && s.of[0].Len() == of.Len() })
		if at < 0 {
			at = len(p.sets)
			p.sets, types = append(p.sets, pickSet{rows: rows, table: newByteTable(), numbers: make([]uint32, of.Len()+1)}), append(types, countType)
		}
		s := &p.sets[at]
		s.places, s.keys, s.of = append(s.places, i), append(s.keys, g.cols[i]), append(s.of, of)
	}
	if len(p.sets) == 0 {
		return nil
	}
	for _, i := range p.rest {
		types = append(types, g.cols[i].ft)
	}
	var err error
	if p.inner, err = NewGrouperFor(types, g.x); err != nil {
		return nil
	}
	p.inner.NameStrings()
	return p
}

// take notes the rows of a batch; it reports false if they are not of the same tables as all before.
func (p *picks) take(cols []arrow.Array) bool {
	for i := range p.sets {
		s := &p.sets[i]
		for k, at := range s.places {
			picked, ok := cols[at].(*column.Picked)
			if !ok {
				return false
			}
			of, rows := picked.Source()
			if of != s.of[k] || k > 0 && !column.SameRows(rows, s.rows) {
				return false
			}
			s.rows = rows
		}
	}
	return true
}

// group is Grouper.Group for the batch that take has seen.
func (p *picks) group(cols []arrow.Array, rows int, out []uint32) []uint32 {
	p.cols = p.cols[:0]
	for i := range p.sets {
		p.cols = append(p.cols, p.sets[i].numbered())
	}
	for _, at := range p.rest {
		p.cols = append(p.cols, cols[at])
	}
	out = p.inner.Group(p.cols, rows, out)
	for i := range p.sets {
		s := &p.sets[i]
		for _, row := range p.inner.fresh {
			s.firsts = append(s.firsts, s.rows[row])
		}
	}
	return out
}

// numbered are the numbers of the batch's rows.
func (s *pickSet) numbered() arrow.Array {
	s.missing = s.missing[:0]
	for _, r := range s.rows {
		if s.numbers[r+1] == 0 {
			s.numbers[r+1] = 1 // for now: it is listed once
			s.missing = append(s.missing, r)
		}
	}
	if len(s.missing) > 0 {
		s.number()
	}
	words := make([]uint64, len(s.rows))
	for i, r := range s.rows {
		words[i] = uint64(s.numbers[r+1])
	}
	return column.Primitive(column.Uint64, len(words), arrow.Uint64Traits.CastToBytes(words), nil, 0)
}

// number finds the numbers of the missing rows.
func (s *pickSet) number() {
	s.bytes.data, s.bytes.ends = s.bytes.data[:0], s.bytes.ends[:0]
	for _, r := range s.missing {
		for c := range s.keys {
			if r < 0 {
				s.bytes.data = append(s.bytes.data, 0)
			} else {
				s.bytes.data = s.keys[c].appendKey(s.bytes.data, s.of[c], int(r))
			}
		}
		s.bytes.ends = append(s.bytes.ends, len(s.bytes.data))
	}
	keys := batchKeys{rows: len(s.missing), bytes: &s.bytes}
	s.out, s.fresh = s.table.insert(&keys, s.count, s.out[:0], s.fresh[:0])
	s.count += len(s.fresh)
	for i, r := range s.missing {
		s.numbers[r+1] = s.out[i] + 1
	}
}

// values are the first seen values of groups [from, to).
func (p *picks) values(from, to int) []arrow.Array {
	out := make([]arrow.Array, p.columns)
	for i := range p.sets {
		s := &p.sets[i]
		for k, at := range s.places {
			out[at] = column.Take(s.of[k], s.firsts[from:to])
		}
	}
	for k, a := range p.inner.Keys(from, to)[len(p.sets):] {
		out[p.rest[k]] = a
	}
	return out
}

func (p *picks) size() int64 {
	n := p.inner.Bytes()
	for i := range p.sets {
		s := &p.sets[i]
		n += s.table.size() + int64(4*(cap(s.numbers)+cap(s.firsts)))
	}
	return n
}

// picked reports whether all strings of the keys are picked, those of this batch as well. If those before were, and these are not, the keys so far are copied.
func (g *Grouper) picked(cols []arrow.Array) bool {
	if g.picks != nil {
		if g.picks.take(cols) {
			return true
		}
		kept, n := g.picks.values(0, g.count), g.count
		g.picks, g.count = nil, 0
		g.Group(kept, n, nil)
		return false
	}
	if g.count > 0 || !g.named {
		return false
	}
	g.picks = g.newPicks(cols)
	return g.picks != nil
}
