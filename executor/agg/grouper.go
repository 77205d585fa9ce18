package agg

import (
	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/textbatch"
)

// Grouper numbers the distinct combinations of key columns 0, 1, 2 ... in order of first appearance, and keeps the first
// seen values of each. Strings are the same if their collation says so; NULL is the same as NULL.
//
// A key has one of these forms, and an open-addressing hash table that suits it:
//
//   - a word: one column of numbers of up to 64 bits, as they are, or of strings that compare bytewise and have at most 7
//     bytes, with their length in the top byte. NULL has a number outside of the table.
//   - lanes: up to maxPackedColumns columns that share a word, see lane: short strings, integers that do not need all of one. What each gets of it
//     depends on the values that come.
//   - a tuple: up to maxWords columns of a word each, and a word of NULL marks.
//   - a string: one column of strings of any length.
//   - names: lanes, or a tuple, whose strings have numbers, see stringInterner, where nobody asks the grouper to Find.
//   - bytes: everything else, serialized.
//
// A grouper begins with the first form that the types allow and goes on to the next for good when it meets a value that is
// too large for it. The numbers given stay.
type Grouper struct {
	x     *expr.Context
	usage optimization.Usage
	cols  []keyColumn
	keys  []*column.Builder
	count int

	form   form
	lanes  []lane            // of the columns in formLanes, and in formNames where they share a word
	named  bool              // see NameStrings
	names  []*stringInterner // of the columns in formNames; nil: those of numbers
	narrow *narrowKeys       // instead of all this; nil: there are none
	table  table
	index  finder  // instead of the table, after Index; nil: there is none
	null   int32   // the number of the NULL key of formWord, -1 if there is none yet
	fresh  []int32 // rows of the batch that gave new groups
	words  []uint64
	parts  []uint64 // scratch for packWords: the first integer of all keys, then the second, and so on
	bytes  byteKeys
	found  spellingCache[int32] // results of Find since the last new group
}

type form uint8

const (
	formWord form = iota
	formLanes
	formTuple
	formString
	formNames
	formBytes
	formDigests // only after Index, see digestIndex
)

// finder knows the numbers of keys.
type finder interface {
	// find appends to out the numbers of the keys of a batch, or -1.
	find(keys *batchKeys, out []int32) []int32
	// finder has the same keys, and memory of its own for what find writes down.
	finder() finder
	size() int64
}

// table maps keys to numbers.
type table interface {
	finder
	// insert appends to out the numbers of keys, giving the next ones to new keys, whose rows it appends to fresh.
	insert(keys *batchKeys, next int, out []uint32, fresh []int32) ([]uint32, []int32)
}

// batchKeys are the keys of a batch in the form of the table at hand.
type batchKeys struct {
	rows    int
	words   []uint64 // rows × stride
	valid   []byte   // of a single column; nil: no NULLs
	null    *int32   // the number of its NULL, -1 if it has none yet
	strings *array.Binary
	bytes   *byteKeys
	cols    []arrow.Array // of formDigests
}

// keyColumn tells how a column takes part in keys.
type keyColumn struct {
	ft      *tipb.FieldType
	kind    column.Kind
	coll    keyEncoder // nil: bytes as they are
	trimmed bool       // bytes without trailing spaces
	zeros   int        // see zeroBits
	// cacheAfter is the number of rows after which a spellingCache starts; 0 means never.
	cacheAfter int
	cacheMax   int // the number of spellings at which it ends
	// text makes the keys of coll for whole batches. It is nil unless useLocalKeys has found the column collated.
	text *textbatch.Table
}

// keyEncoder maps equal values to identical keys.
type keyEncoder interface {
	AppendKey(dst, s []byte) []byte
}

type jsonKeyEncoder struct{}

func (jsonKeyEncoder) AppendKey(dst, s []byte) []byte { return value.AppendJSONGroupKey(dst, s) }

const maxWords = 4

// NewGrouper makes a grouper for keys of the given types, at least one.
func NewGrouper(types []*tipb.FieldType) (*Grouper, error) { return NewGrouperFor(types, nil) }

// NewGrouperFor is NewGrouper without the optimizations that a statement has disabled.
func NewGrouperFor(types []*tipb.FieldType, x *expr.Context) (*Grouper, error) {
	g := &Grouper{x: x, null: -1}
	inWords := len(types) <= maxWords
	inLanes := len(types) > 1 && len(types) <= maxPackedColumns
	for _, ft := range types {
		c, err := newKeyColumn(ft)
		if err != nil {
			return nil, err
		}
		c.useLocalKeys(x)
		inWords, inLanes = inWords && c.fitsWord(), inLanes && c.fitsLane()
		g.cols = append(g.cols, c)
		g.keys = append(g.keys, column.NewBuilder(ft, 0))
	}
	switch {
	case !x.Enabled(optimization.PackedKeys):
		g.become(formBytes)
	case inLanes:
		g.become(formLanes)
	case !inWords && len(types) == 1 && g.cols[0].isText():
		g.become(formString)
	case !inWords:
		g.become(formBytes)
	case len(types) == 1:
		g.become(formWord)
	default:
		g.become(formTuple)
	}
	return g, nil
}

// become begins a form with an empty table.
func (g *Grouper) become(f form) {
	g.form, g.lanes, g.words = f, nil, nil
	switch f {
	case formWord:
		g.table = g.newWordTable()
	case formLanes:
		g.table, g.lanes = g.newWordTable(), lanesOf(len(g.cols))
	case formTuple:
		g.table = newTupleTable(len(g.cols) + 1)
	case formString:
		g.table = g.cols[0].newTextTable(g.keys[0])
	case formNames:
		g.names = make([]*stringInterner, len(g.cols))
		for i, c := range g.cols {
			if c.isText() {
				g.names[i] = newStringInterner(c)
			}
		}
		g.share(g.internedLanes())
	case formBytes:
		g.table = newByteTable()
	}
}

// newWordTable returns an empty table, which hashes from the start if direct indexing is disabled.
func (g *Grouper) newWordTable() *wordTable {
	t := &wordTable{retryFrom: expr.Threshold(g.x, directRetryKeys, 16)}
	if !g.x.Enabled(optimization.DirectIndexing) {
		t.settle()
		t.recent = nil
	}
	return t
}

// recordUsage counts the fast paths that the current key form and table use.
func (g *Grouper) recordUsage() {
	if g.form != formBytes {
		g.usage.Record(optimization.PackedKeys)
	}
	if t, ok := g.table.(*wordTable); ok && t.slots == nil {
		g.usage.Record(optimization.DirectIndexing)
	}
}

// share begins an empty table of words in lanes, or of tuples if there are none.
func (g *Grouper) share(lanes []lane) {
	switch g.lanes = lanes; {
	case lanes == nil:
		g.table = newTupleTable(len(g.cols) + 1)
	case wordsOf(lanes) == 1:
		g.table = g.newWordTable()
	default:
		g.table = newTupleTable(wordsOf(lanes))
	}
}

func newKeyColumn(ft *tipb.FieldType) (keyColumn, error) {
	c := keyColumn{ft: ft, kind: column.KindOf(ft), zeros: zeroBits(ft)}
	if ft.Tp == column.TypeJSON {
		c.coll = jsonKeyEncoder{}
		return c, nil
	}
	if c.kind != column.Bytes {
		return c, nil
	}
	coll, err := value.CollatorByID(ft.Collate)
	if err != nil {
		return c, err
	}
	if !coll.KeyIsIdentity() {
		c.coll, c.trimmed = coll, coll.PadSpace() && isBinary(ft.Collate)
	}
	return c, nil
}

// useLocalKeys chooses the fastest sort keys for a collated column. They must not leave the process.
func (c *keyColumn) useLocalKeys(x *expr.Context) {
	if !c.isCollated() {
		return
	}
	c.text = textbatch.For(c.coll.(value.Collator))
	if c.coll = value.Compact(c.coll.(value.Collator)); x.Enabled(optimization.Memoization) {
		c.cacheAfter, c.cacheMax = expr.Threshold(x, column.BatchSize, 4), expr.Threshold(x, spellingsMax, 64)
	}
}

// isBinary tells the padded collations that compare bytes once trailing spaces are gone.
func isBinary(collate int32) bool {
	switch collate {
	case -46, -83, -65, -47:
		return true
	}
	return false
}

func (c *keyColumn) fitsWord() bool {
	switch c.kind {
	case column.Int64, column.Uint64, column.Float64, column.Decimal64:
		return true
	case column.Bytes:
		return c.ft.Tp != column.TypeJSON && (c.coll == nil || c.trimmed)
	}
	return false
}

// isText tells strings that a collation compares.
func (c *keyColumn) isText() bool { return c.kind == column.Bytes && c.ft.Tp != column.TypeJSON }

// isCollated reports whether the column's strings are compared by sort keys.
func (c *keyColumn) isCollated() bool { return c.isText() && c.coll != nil && !c.trimmed }

// keyed is what has the keys.
func (g *Grouper) keyed() finder {
	if g.index != nil {
		return g.index
	}
	return g.table
}

// Reserve makes room for groups in an empty grouper, as far as its keys are words.
func (g *Grouper) Reserve(groups int) {
	t, ok := g.table.(*wordTable)
	if !ok || g.count > 0 {
		return
	}
	t.groups = groups
}

// Len is the number of groups.
func (g *Grouper) Len() int { return g.count }

// Bytes is the memory held.
func (g *Grouper) Bytes() int64 {
	n := g.keyed().size()
	if g.narrow != nil {
		n += g.narrow.inner.Bytes()
	}
	for _, names := range g.names {
		n += names.size()
	}
	for _, k := range g.keys {
		n += k.Bytes()
	}
	return n
}

// Keys are the first seen values of groups [from, to), one column for each key column.
func (g *Grouper) Keys(from, to int) []arrow.Array {
	if g.narrow != nil {
		return g.widenedKeys(from, to)
	}
	rows := make([]int32, 0, to-from)
	for i := from; i < to; i++ {
		rows = append(rows, int32(i))
	}
	out := make([]arrow.Array, len(g.keys))
	for c, k := range g.keys {
		out[c] = column.Gather(k.Array(), rows)
	}
	return out
}

// Group returns the group numbers of the rows of cols, dense columns, in out's memory. New keys get new numbers in the
// order of rows.
func (g *Grouper) Group(cols []arrow.Array, rows int, out []uint32) []uint32 {
	if c := singleCodedKey(cols); c != nil {
		return g.groupByCodes(c, out)
	}
	if g.useNarrowKeys(cols) {
		out = g.narrow.inner.Group(g.narrow.cols, rows, out)
		g.count, g.fresh = g.narrow.inner.count, append(g.fresh[:0], g.narrow.inner.fresh...)
		return out
	}
	cols = g.decodeForForm(cols)
	keys, ok := g.encode(cols, rows, false)
	for !ok {
		g.promote(cols)
		keys, ok = g.encode(cols, rows, false)
	}
	g.fresh = column.Grow(g.fresh[:0], min(rows, firstGroups))
	out, g.fresh = g.table.insert(&keys, g.count, out[:0], g.fresh)
	if len(g.fresh) > 0 {
		g.recordUsage()
		g.found = spellingCache[int32]{}
		for c, k := range g.keys {
			appendKeys(k, cols[c], g.fresh)
		}
		g.count += len(g.fresh)
	}
	return out
}

// Find returns the group numbers of the rows of cols, -1 for keys that no group has, and for those with a NULL, which
// equals nothing where Find is used.
func (g *Grouper) Find(cols []arrow.Array, rows int, out []int32) []int32 {
	if len(cols) > 1 || !g.cols[0].isCollated() {
		return g.find(cols, rows, out)
	}
	return g.found.apply(&g.cols[0], cols[0], out, func(a arrow.Array, _, out []int32) []int32 {
		return g.find([]arrow.Array{a}, a.Len(), out)
	})
}

// FindWithNulls is Find for keys of several columns, in which NULL equals NULL.
func (g *Grouper) FindWithNulls(cols []arrow.Array, rows int, out []int32) []int32 {
	keys, ok := g.encode(cols, rows, false)
	if !ok { // some string is longer than every key of the table
		keys, _ = g.encode(cols, rows, true)
	}
	return g.keyed().find(&keys, out[:0])
}

func (g *Grouper) find(cols []arrow.Array, rows int, out []int32) []int32 {
	out = g.FindWithNulls(cols, rows, out)
	for _, a := range cols {
		valid := column.NullBits(a)
		if valid == nil {
			continue
		}
		for i := range out {
			if !column.IsValid(valid, i) {
				out[i] = -1
			}
		}
	}
	return out
}

// encode brings keys into the form of the table; ok is false if it cannot hold them. If mark is set, the values that do not fit
// become a mark that no key has instead.
func (g *Grouper) encode(cols []arrow.Array, rows int, mark bool) (keys batchKeys, ok bool) {
	keys.rows = rows
	switch {
	case g.form == formDigests:
		keys.cols, ok = cols, true
	case g.form == formBytes:
		g.bytes.encode(g.cols, cols, rows)
		keys.bytes, ok = &g.bytes, true
	case g.form == formString:
		keys.strings, ok = cols[0].(*array.Binary)
		keys.valid = column.NullBits(cols[0])
	case g.lanes != nil:
		ok = g.packWords(cols, rows, mark)
	case g.form == formWord:
		keys.valid, keys.null = column.NullBits(cols[0]), &g.null
		fallthrough
	default:
		ok = g.encodeWords(cols, rows, mark)
	}
	keys.words = g.words
	return keys, ok
}

// promote goes over to the next form that can hold the keys so far, and perhaps cols.
func (g *Grouper) promote(cols []arrow.Array) {
	var lanes []lane
	if g.lanes != nil {
		lanes = g.fitLanes(cols)
	}
	switch {
	case lanes != nil || g.form == formNames:
		g.share(lanes)
	case g.form == formLanes && g.named:
		g.become(formNames)
	case g.form == formLanes && len(g.cols) <= maxWords:
		g.become(formTuple)
	case g.form == formWord:
		g.become(formString)
	default:
		g.become(formBytes)
	}
	g.reinsert()
}

// reinsert fills the empty table of a new form with the keys so far.
func (g *Grouper) reinsert() {
	if g.count == 0 {
		return
	}
	kept := make([]arrow.Array, len(g.keys))
	for c, k := range g.keys {
		kept[c] = k.Array()
	}
	keys, ok := g.encode(kept, g.count, false)
	if !ok { // formNames starts with equal lanes, which can be too narrow for the existing keys
		g.promote(kept)
		return
	}
	g.table.insert(&keys, 0, nil, nil)
}

// Finder returns a grouper for another goroutine that will only be asked to Find: it shares the keys of g, to which none
// may be added from now on. Several goroutines may call it at the same time.
func (g *Grouper) Finder() *Grouper {
	return &Grouper{
		x: g.x, cols: g.cols, keys: g.keys, count: g.count, form: g.form, lanes: g.lanes, index: g.keyed().finder(), null: g.null,
	}
}

// firstGroups is the number of groups for which the first batch makes room at once, if it has as many rows.
const firstGroups = 128
