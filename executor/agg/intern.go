package agg

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// stringInterner implements string interning (dictionary encoding) for one key column: it maps each distinct string to an integer
// ID. A key with long strings can then be packed into 64-bit integers, and a string that a join repeats in many rows is hashed only
// once. It requires Grouper.NameStrings.
type stringInterner struct {
	table   table
	strings *column.Builder // the strings of a stringTable; nil if table holds sort keys
	count   int
	out     []uint32
	fresh   []int32
	words   []uint64 // scratch for packWords

	source    column.SourceKey // of the last column.Picked
	picked    int              // rows that have referred to source
	sourceIDs []uint32         // ID plus 1 for each source row, 0 if unknown; empty until enough rows were picked
	missing   []int32
}

// maxSourceRatio is the largest ratio of source rows to picked rows at which IDs are cached for each source row. Beyond it,
// allocating the cache takes longer than hashing the few strings.
const maxSourceRatio = 8

func newStringInterner(c keyColumn) *stringInterner {
	n := new(stringInterner)
	if !c.isCollated() {
		n.strings = column.NewBuilder(c.ft, 0)
	}
	n.table = c.newTextTable(n.strings)
	return n
}

func (n *stringInterner) size() int64 {
	if n == nil {
		return 0
	}
	size := n.table.size() + int64(4*cap(n.sourceIDs))
	if n.strings != nil {
		size += n.strings.Bytes()
	}
	return size
}

// put writes the ID of each string to every stride-th element of out. The IDs of NULLs are undefined.
func (n *stringInterner) put(out []uint64, stride int, a arrow.Array) {
	switch a := a.(type) {
	case *column.Coded:
		if a.NullN() == a.Len() {
			return
		}
		numbers := n.intern(a.Words())
		for i, code := range a.Codes {
			out[i*stride] = uint64(numbers[code])
		}
	case *column.Picked:
		if !n.cacheSourceIDs(a) {
			n.put(out, stride, a.Plain(nil, nil))
			return
		}
		_, rows := a.Source()
		for i, r := range rows {
			out[i*stride] = uint64(n.sourceIDs[max(r, 0)] - 1)
		}
	default:
		for i, number := range n.intern(a) {
			out[i*stride] = uint64(number)
		}
	}
}

// internedLanes divides 64 bits evenly among the key columns. It returns nil if a column needs all 64.
func (g *Grouper) internedLanes() []lane {
	for i := range g.cols {
		if g.names[i] == nil && !g.cols[i].fitsLane() {
			return nil
		}
	}
	return lanesOf(len(g.cols))
}

// cacheSourceIDs ensures that the source rows of p have cached IDs. It returns false while too few rows have been picked for a
// cache.
func (n *stringInterner) cacheSourceIDs(p *column.Picked) (ok bool) {
	of, rows := p.Source()
	if !n.source.Matches(p) {
		n.source, n.picked, n.sourceIDs = p.SourceKey(), 0, n.sourceIDs[:0]
	}
	if n.picked += len(rows); len(n.sourceIDs) == 0 {
		if n.picked < of.Len()/maxSourceRatio {
			return false
		}
		n.sourceIDs = resize(n.sourceIDs, max(of.Len(), 1))
		clear(n.sourceIDs)
	}
	n.missing = n.missing[:0]
	for _, r := range rows {
		if r >= 0 && n.sourceIDs[r] == 0 {
			n.sourceIDs[r] = 1 // placeholder, so that the row is listed only once
			n.missing = append(n.missing, r)
		}
	}
	if len(n.missing) > 0 {
		for i, number := range n.intern(column.Take(of, n.missing)) {
			n.sourceIDs[n.missing[i]] = number + 1
		}
	}
	return true
}

// intern returns the ID of each string of a, and assigns IDs to new strings. The result is valid until the next call.
func (n *stringInterner) intern(a arrow.Array) []uint32 {
	keys := batchKeys{rows: a.Len(), strings: a.(*array.Binary), valid: column.NullBits(a)}
	n.out, n.fresh = n.table.insert(&keys, n.count, n.out[:0], n.fresh[:0])
	if n.strings != nil && len(n.fresh) > 0 {
		n.strings.AppendRows(a, n.fresh)
	}
	n.count += len(n.fresh)
	return n.out
}

// maxPackedColumns is the largest number of key columns that can be packed into lanes or have interned strings. A tuple without
// interned strings is limited to maxWords.
const maxPackedColumns = 8

// NameStrings allows the grouper to intern the strings of its keys, and to accept the encoded columns for which Numbers returns
// true. Find must not be called afterwards.
func (g *Grouper) NameStrings() {
	if !g.x.Enabled(optimization.PackedKeys) {
		return
	}
	g.narrow = g.newNarrowKeys()
	g.named = len(g.cols) <= maxPackedColumns &&
		!slices.ContainsFunc(g.cols, func(c keyColumn) bool { return !c.fitsWord() && !c.isText() })
	if g.named && (g.form == formBytes || g.form == formTuple) {
		g.become(formNames)
	}
}

// Numbers reports whether Group accepts a as an encoded string column. Group then hashes each dictionary entry or source row once
// instead of every row.
func (g *Grouper) Numbers(a arrow.Array) bool {
	switch a.(type) {
	case *column.Picked, *column.Coded:
		return g != nil && (g.named || g.narrow != nil)
	}
	return false
}

// internSwitchGroupsMax is the largest number of groups that are inserted again to switch to interned strings.
const internSwitchGroupsMax = 1 << 16

// decodeForForm returns the columns in a representation that the current key form accepts. Instead of decoding them, it switches to
// interned strings if an empty grouper receives a column.Picked, or if all string keys of a small one are dictionary-encoded.
func (g *Grouper) decodeForForm(cols []arrow.Array) []arrow.Array {
	if g.form == formNames || !slices.ContainsFunc(cols, column.IsEncoded) {
		return cols
	}
	isPicked := func(a arrow.Array) bool {
		_, ok := a.(*column.Picked)
		return ok
	}
	isPlainString := func(a arrow.Array) bool {
		_, ok := a.(*array.Binary)
		return ok
	}
	allCoded := !slices.ContainsFunc(cols, isPicked) && !slices.ContainsFunc(cols, isPlainString)
	isSmall := g.count <= expr.Threshold(g.x, internSwitchGroupsMax, 64)
	if g.named && (g.count == 0 && slices.ContainsFunc(cols, isPicked) || isSmall && allCoded) {
		g.become(formNames)
		g.reinsert()
		return cols
	}
	plain := make([]arrow.Array, len(cols))
	for i, a := range cols {
		plain[i] = column.Plain(a, nil, nil)
	}
	return plain
}

// appendKeys appends the rows of a key column that start new groups to k.
func appendKeys(k *column.Builder, a arrow.Array, fresh []int32) {
	if c, ok := a.(*column.Coded); ok {
		k.AppendRows(column.Take(c, fresh), nil)
		return
	}
	k.AppendRows(a, fresh)
}
