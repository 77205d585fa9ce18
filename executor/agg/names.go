package agg

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
)

// names number the different strings of a key column: a key then has a word for each column, and what a join has picked for many rows is hashed
// once, not for every row.
type names struct {
	col   []keyColumn // the one
	table table
	kept  *column.Builder // what a stringTable looks at; nil: the table has serialized keys
	count int
	keys  byteKeys
	out   []uint32
	fresh []int32
	words []uint64 // see packNames

	of      arrow.Array // what the last picked column was of
	picked  int         // rows of it that came
	numbers []uint32    // of its rows, each plus 1; 0: nobody has asked. Empty: too few were picked
	missing []int32
}

// pickedShare is how many times more rows a column may have than were picked of it for its rows to get numbers: to make room for these takes
// longer than to look at a few strings.
const pickedShare = 8

func newNames(c keyColumn) *names {
	n := &names{col: []keyColumn{c}}
	if c.coll != nil && !c.trimmed {
		n.table = newByteTable()
		return n
	}
	n.kept = column.NewBuilder(c.ft, 0)
	n.table = newStringTable(n.kept, c.trimmed)
	return n
}

func (n *names) size() int64 {
	if n == nil {
		return 0
	}
	size := n.table.size() + int64(4*cap(n.numbers))
	if n.kept != nil {
		size += n.kept.Bytes()
	}
	return size
}

// put writes the numbers of strings to every stride-th place of out. Those of NULLs do not matter.
func (n *names) put(out []uint64, stride int, a arrow.Array) {
	switch a := a.(type) {
	case *column.Coded:
		if a.NullN() == a.Len() {
			return
		}
		numbers := n.number(a.Words())
		for i, code := range a.Codes {
			out[i*stride] = uint64(numbers[code])
		}
	case *column.Picked:
		of, rows := a.Source()
		if !n.ask(of, rows) {
			n.put(out, stride, a.Plain(nil, nil))
			return
		}
		for i, r := range rows {
			out[i*stride] = uint64(n.numbers[max(r, 0)] - 1)
		}
	default:
		for i, number := range n.number(a) {
			out[i*stride] = uint64(number)
		}
	}
}

// lanesOfNames shares a word between the columns, nil if one of them needs all of it.
func (g *Grouper) lanesOfNames() []lane {
	for i := range g.cols {
		if g.names[i] == nil && !g.cols[i].fitsLane() {
			return nil
		}
	}
	return lanesOf(len(g.cols))
}

// packNames is packWords for columns whose strings have numbers.
func (g *Grouper) packNames(cols []arrow.Array, rows int) (ok bool) {
	g.words = resize(g.words, rows)
	clear(g.words)
	for c, l := range g.lanes {
		n := g.names[c]
		if n == nil {
			ok = g.cols[c].pack(g.words, l, cols[c], false)
		} else {
			n.words = resize(n.words, rows)
			n.put(n.words, 1, cols[c])
			ok = packInts(g.words, l, n.words, 0, column.NullBits(cols[c]), false)
		}
		if !ok {
			return false
		}
	}
	return true
}

// ask sees to it that rows of a column have numbers; ok is false as long as few were picked.
func (n *names) ask(of arrow.Array, rows []int32) (ok bool) {
	if of != n.of {
		n.of, n.picked, n.numbers = of, 0, n.numbers[:0]
	}
	if n.picked += len(rows); len(n.numbers) == 0 {
		if n.picked < of.Len()/pickedShare {
			return false
		}
		n.numbers = resize(n.numbers, max(of.Len(), 1))
		clear(n.numbers)
	}
	n.missing = n.missing[:0]
	for _, r := range rows {
		if r >= 0 && n.numbers[r] == 0 {
			n.numbers[r] = 1 // for now: it is listed once
			n.missing = append(n.missing, r)
		}
	}
	if len(n.missing) > 0 {
		for i, number := range n.number(column.Take(of, n.missing)) {
			n.numbers[n.missing[i]] = number + 1
		}
	}
	return true
}

func (n *names) number(a arrow.Array) []uint32 {
	keys := batchKeys{rows: a.Len(), bytes: &n.keys}
	if n.kept == nil {
		n.keys.encode(n.col, []arrow.Array{a}, a.Len())
	} else {
		keys.strings, keys.valid = a.(*array.Binary), column.NullBits(a)
	}
	n.out, n.fresh = n.table.insert(&keys, n.count, n.out[:0], n.fresh[:0])
	if n.kept != nil && len(n.fresh) > 0 {
		n.kept.AppendRows(a, n.fresh)
	}
	n.count += len(n.fresh)
	return n.out
}

// namedMax is how many columns a key of words has at most if strings have numbers. Without it is maxWords.
const namedMax = 8

// NameStrings lets the grouper number the strings of its keys, and take columns of which Numbers says so. Nobody may ask it to Find then.
func (g *Grouper) NameStrings() {
	if !g.x.Enabled(optimization.PackedKeys) {
		return
	}
	g.named = len(g.cols) <= namedMax && !slices.ContainsFunc(g.cols, func(c keyColumn) bool { return !c.fitsWord() && !c.isText() })
	if g.named && g.form == formBytes && len(g.cols) > 1 {
		g.become(formNames)
	}
}

// Numbers tells whether Group takes an encoded column of strings: it then looks at each of them once.
func (g *Grouper) Numbers(a arrow.Array) bool {
	switch a.(type) {
	case *column.Picked, *column.Coded:
		return g != nil && g.named
	}
	return false
}

// placed are columns as the form at hand takes them. A grouper that gets picked ones first of all numbers their strings.
func (g *Grouper) placed(cols []arrow.Array) []arrow.Array {
	if !g.named || g.form == formNames || !slices.ContainsFunc(cols, column.IsEncoded) {
		return cols
	}
	isPicked := func(a arrow.Array) bool {
		_, ok := a.(*column.Picked)
		return ok
	}
	if g.count == 0 && slices.ContainsFunc(cols, isPicked) {
		g.become(formNames)
		return cols
	}
	plain := make([]arrow.Array, len(cols))
	for i, a := range cols {
		plain[i] = column.Plain(a, nil, nil)
	}
	return plain
}

// keep adds rows of a key column to those of new groups.
func keep(k *column.Builder, a arrow.Array, fresh []int32) {
	if c, ok := a.(*column.Coded); ok {
		k.AppendRows(column.Take(c, fresh), nil)
		return
	}
	k.AppendRows(a, fresh)
}
