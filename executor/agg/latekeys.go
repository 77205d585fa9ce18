package agg

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/internal/simd"
)

// lateKeys implements late materialization of string group keys: neither batches nor groups hold copies of the strings. The key
// columns from one source table share one ID, which is computed once for each source row. Each group records the source row in
// which it first appeared.
//
// It requires that every string key is join output (column.Picked) whose source column is plain and outlives the batch, and that
// all batches have the same sources.
type lateKeys struct {
	sources []keySource
	rest    []int    // positions of the other key columns
	inner   *Grouper // groups by the ID of each source and the other columns
	cols    []arrow.Array
	columns int // number of key columns
}

// keySource holds the key columns that come from one source table.
type keySource struct {
	positions []int
	keys      []keyColumn
	columns   []arrow.Array
	cacheKeys []column.SourceKey // of columns
	rows      []int32            // source rows of the current batch
	table     table
	count     int      // distinct values
	ids       []uint32 // ID plus 1 by source row plus 1, 0 if unknown; index 0 is the all-NULL row
	missing   []int32
	bytes     byteKeys
	out       []uint32
	fresh     []int32
	firsts    []int32 // the first source row of each group
}

// lateMaxSourceRatio is the largest ratio of source rows to the rows of the first batch. Each source row needs memory for an ID.
const lateMaxSourceRatio = 1 << 10

var sourceIDType = &tipb.FieldType{Tp: column.TypeLongLong, Flen: 20, Flag: column.FlagUnsigned | column.FlagNotNull}

// newLateKeys returns nil unless cols meet the preconditions of lateKeys.
func (g *Grouper) newLateKeys(cols []arrow.Array) *lateKeys {
	p, types := &lateKeys{columns: len(cols)}, []*tipb.FieldType(nil)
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
		maxRatio := expr.Threshold(g.x, lateMaxSourceRatio, 16)
		if _, plain := of.(*array.Binary); !plain || len(rows) == 0 || of.Len()/maxRatio > len(rows) {
			return nil
		}
		at := slices.IndexFunc(p.sources, func(s keySource) bool {
			return column.SameRows(s.rows, rows) && s.columns[0].Len() == of.Len()
		})
		if at < 0 {
			at = len(p.sources)
			p.sources = append(p.sources, keySource{rows: rows, table: newByteTable(), ids: make([]uint32, of.Len()+1)})
			types = append(types, sourceIDType)
		}
		s := &p.sources[at]
		s.positions, s.keys, s.columns = append(s.positions, i), append(s.keys, g.cols[i]), append(s.columns, of)
		s.cacheKeys = append(s.cacheKeys, picked.SourceKey())
	}
	if len(p.sources) == 0 {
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

// setBatch records the source rows of a batch. It returns false if the batch has other sources than the previous ones.
func (p *lateKeys) setBatch(cols []arrow.Array) bool {
	for i := range p.sources {
		s := &p.sources[i]
		for k, at := range s.positions {
			picked, ok := cols[at].(*column.Picked)
			if !ok || !s.cacheKeys[k].Matches(picked) {
				return false
			}
			_, rows := picked.Source()
			if k > 0 && !column.SameRows(rows, s.rows) {
				return false
			}
			s.rows = rows
		}
	}
	return true
}

// group is Grouper.Group for the batch that setBatch has accepted.
func (p *lateKeys) group(cols []arrow.Array, rows int, out []uint32) []uint32 {
	p.cols = p.cols[:0]
	for i := range p.sources {
		p.cols = append(p.cols, p.sources[i].idColumn())
	}
	for _, at := range p.rest {
		p.cols = append(p.cols, cols[at])
	}
	out = p.inner.Group(p.cols, rows, out)
	for i := range p.sources {
		s := &p.sources[i]
		for _, row := range p.inner.fresh {
			s.firsts = append(s.firsts, s.rows[row])
		}
	}
	return out
}

// idColumn returns the IDs of the rows of the current batch.
func (s *keySource) idColumn() arrow.Array {
	s.missing = s.missing[:0]
	simd.Prefetch(s.ids[1:], s.rows)
	for _, r := range s.rows {
		if s.ids[r+1] == 0 {
			s.ids[r+1] = 1 // placeholder, so that the row is listed only once
			s.missing = append(s.missing, r)
		}
	}
	if len(s.missing) > 0 {
		s.assignIDs()
	}
	words := make([]uint64, len(s.rows))
	for i, r := range s.rows {
		words[i] = uint64(s.ids[r+1])
	}
	return column.Primitive(column.Uint64, len(words), arrow.Uint64Traits.CastToBytes(words), nil, 0)
}

// assignIDs computes the IDs of the source rows in s.missing.
func (s *keySource) assignIDs() {
	values := make([]arrow.Array, len(s.columns))
	for c, a := range s.columns { // a column at a time, so that the cache misses overlap
		values[c] = column.Gather(a, s.missing)
	}
	s.bytes.encode(s.keys, values, len(s.missing))
	s.out, s.fresh = s.table.insert(&batchKeys{rows: len(s.missing), bytes: &s.bytes}, s.count, s.out[:0], s.fresh[:0])
	s.count += len(s.fresh)
	for i, r := range s.missing {
		s.ids[r+1] = s.out[i] + 1
	}
}

// values returns the first seen key values of groups [from, to).
func (p *lateKeys) values(from, to int) []arrow.Array {
	out := make([]arrow.Array, p.columns)
	for i := range p.sources {
		s := &p.sources[i]
		for k, at := range s.positions {
			out[at] = column.Take(s.columns[k], s.firsts[from:to])
		}
	}
	for k, a := range p.inner.Keys(from, to)[len(p.sources):] {
		out[p.rest[k]] = a
	}
	return out
}

func (p *lateKeys) size() int64 {
	n := p.inner.Bytes()
	for i := range p.sources {
		s := &p.sources[i]
		n += s.table.size() + int64(4*(cap(s.ids)+cap(s.firsts)))
	}
	return n
}

// useLateKeys reports whether this batch, like all before it, qualifies for lateKeys. If only the earlier ones did, it materializes
// their keys and switches to the regular table.
func (g *Grouper) useLateKeys(cols []arrow.Array) bool {
	if g.picks != nil {
		if g.picks.setBatch(cols) {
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
	g.picks = g.newLateKeys(cols)
	return g.picks != nil
}
