package executor

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/decimal256"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/textbatch"
)

// sortSpec is one item of an ORDER BY.
type sortSpec struct {
	ft   *tipb.FieldType
	desc bool
	coll value.Collator   // of strings; nil: not a string
	text *textbatch.Table // of coll; nil if that compares bytes
}

func newSortSpecs(items []*tipb.ByItem, types []*tipb.FieldType) ([]sortSpec, error) {
	specs := make([]sortSpec, len(items))
	for i, item := range items {
		specs[i] = sortSpec{ft: types[i], desc: item.Desc}
		if column.KindOf(types[i]) == column.Bytes && types[i].Tp != column.TypeJSON {
			if err := specs[i].setCollation(types[i].Collate); err != nil {
				return nil, err
			}
		}
	}
	return specs, nil
}

// setCollation makes s order strings. Their words must not leave the process.
func (s *sortSpec) setCollation(id int32) error {
	coll, err := value.CollatorByID(id)
	if err != nil {
		return err
	}
	if s.coll = value.Compact(coll); !value.IsBytewise(id) {
		s.text = textbatch.For(coll)
	}
	return nil
}

// Sorting works column by column on words. prefixes maps each value to a 64-bit word whose order never contradicts that
// of the values, descending order and NULLs included: numbers of 64 bits as they are, of longer ones and strings the head.
// Rows are sorted by the words of the first column; within a run of equal words, by the values themselves where a word
// does not tell all, see sortStrings; and within a run of equal values by the next column, the same way. So the hot loops move pairs of
// word and row number, and look at values only where words tie. The first word stands for several columns where these fit, see packColumns.

// sortRows sorts row numbers by the columns. Rows that are equal in all columns keep the order of their numbers, if rows
// was in that order. It ends early, with the context's error, when that is done.
func sortRows(ctx context.Context, x *expr.Context, rows []int32, specs []sortSpec, cols []arrow.Array) error {
	s := newSorter(ctx, x, specs, cols)
	s.sort(rows, 0)
	return s.stop.err
}

func newSorter(ctx context.Context, x *expr.Context, specs []sortSpec, cols []arrow.Array) *sorter {
	s := &sorter{stop: interrupt{ctx: ctx}, x: x, specs: specs, cols: cols, words: make([][]uint64, len(specs)),
		exact: make([]bool, len(specs)), compare: make([]func(i, j int) int, len(specs))}
	s.byWords.stop = &s.stop
	return s
}

// interrupt ends loops that have no way to return an error when their query is cancelled.
type interrupt struct {
	ctx   context.Context
	calls int
	err   error
}

// interruptEvery is how many calls of seldom make one look at the context: some 100 µs of comparisons.
const interruptEvery = 4096

// now reports whether to stop.
func (i *interrupt) now() bool {
	if i.err == nil {
		i.err = i.ctx.Err()
	}
	return i.err != nil
}

// seldom is now for tight loops.
func (i *interrupt) seldom() bool {
	if i.calls++; i.calls%interruptEvery == 0 {
		return i.now()
	}
	return i.err != nil
}

type sorter struct {
	stop  interrupt
	x     *expr.Context
	specs []sortSpec
	cols  []arrow.Array
	words [][]uint64 // of each column by row, made when first needed
	exact []bool     // equal words mean equal values
	// packed is how many columns the words of the first one stand for, see packColumns; 0: that has not been tried, or none fits.
	packed int
	// compare has the comparer of each column that needed one.
	compare []func(i, j int) int
	items   []keyedRow
	byWords radixSorter
	keys    collationKeys
}

func (s *sorter) sort(rows []int32, level int) {
	if level == len(s.specs) || len(rows) < 2 || s.stop.seldom() {
		return
	}
	words := s.wordsOf(level)
	items := slices.Grow(s.items[:0], len(rows))[:len(rows)]
	for i, r := range rows {
		items[i] = keyedRow{words[r], r}
	}
	s.items = items
	s.byWords.sort(items)
	for i, it := range items {
		rows[i] = it.row
	}
	if s.exact[level] && s.after(level) == len(s.specs) {
		return
	}
	var ties []column.Run // found before any is sorted, which uses items again
	eachTie(items, func(from, to int) { ties = append(ties, column.Run{Start: int32(from), End: int32(to)}) })
	for _, run := range ties {
		if s.stop.err != nil {
			return
		}
		s.sortRun(rows[run.Start:run.End], level)
	}
}

// wordsOf are the words of a column.
func (s *sorter) wordsOf(level int) []uint64 {
	if s.words[level] == nil {
		many := s.cols[0].Len() >= expr.Threshold(s.x, packMin, loweredBatchRows)
		if level == 0 && many && s.x.Enabled(optimization.SortKeyPacking) {
			if s.words[0], s.packed = packColumns(s.specs, s.cols); s.packed > 0 {
				optimization.SortKeyPacking.Applied()
			}
		}
		if s.exact[level] = level == 0 && s.packed > 0; !s.exact[level] {
			s.words[level], s.exact[level] = s.specs[level].prefixes(s.cols[level])
		}
	}
	return s.words[level]
}

// after is the column that decides about rows whose values at level are equal.
func (s *sorter) after(level int) int {
	if level == 0 && s.packed > 0 {
		return s.packed
	}
	return level + 1
}

// comparerOf compares values of a column.
func (s *sorter) comparerOf(level int) func(i, j int) int {
	if s.compare[level] == nil {
		s.compare[level] = s.specs[level].comparer(s.cols[level])
	}
	return s.compare[level]
}

// sortRun sorts two or more rows that have the same word at level.
func (s *sorter) sortRun(rows []int32, level int) {
	if s.exact[level] {
		s.sort(rows, s.after(level))
		return
	}
	texts, ok := s.cols[level].(*array.Binary)
	if ok && s.specs[level].coll != nil && len(rows) >= stringSortMin && s.x.Enabled(optimization.SortKeyPacking) {
		s.sortStrings(rows, level, texts)
		return
	}
	compare := s.comparerOf(level)
	slices.SortStableFunc(rows, func(a, b int32) int {
		if s.stop.seldom() {
			return 0
		}
		return compare(int(a), int(b))
	})
	for from := 0; from < len(rows) && s.stop.err == nil; {
		to := from + 1
		for to < len(rows) && compare(int(rows[from]), int(rows[to])) == 0 {
			to++
		}
		s.sort(rows[from:to], level+1)
		from = to
	}
}

// prefixes returns the words of a column, and whether equal words mean equal values.
func (s *sortSpec) prefixes(a arrow.Array) (words []uint64, exact bool) {
	words = make([]uint64, a.Len())
	return words, s.putPrefixes(words, a, allWords)
}

// allWords is the limit of putPrefixes for a caller that needs every word.
const allWords = math.MaxUint64

// putPrefixes is prefixes in memory that is all zeros. A word above limit may be replaced by another above it.
func (s *sortSpec) putPrefixes(words []uint64, a arrow.Array, limit uint64) (exact bool) {
	exact = s.putWords(words, a, limit)
	if bits := column.NullBits(a); bits != nil {
		exact = false // the least word may be a value's too
		for i := range words {
			if !column.IsValid(bits, i) {
				words[i] = 0
			}
		}
	}
	if s.desc {
		for i := range words {
			words[i] = ^words[i]
		}
	}
	return exact
}

func (s *sortSpec) putWords(words []uint64, a arrow.Array, limit uint64) (exact bool) {
	switch a := a.(type) {
	case *array.Int64:
		for i, v := range a.Int64Values() {
			words[i] = signedWord(v)
		}
		return true
	case *array.Uint64:
		copy(words, a.Uint64Values())
		return true
	case *array.Float64:
		for i, v := range a.Float64Values() {
			words[i] = memcmp.FloatBits(v + 0) // the zeros are equal
		}
		return true
	case *array.Decimal128:
		for i, v := range a.Values() {
			words[i] = wideWord(decimal256.FromDecimal128(v))
		}
	case *array.Decimal256:
		for i, v := range a.Values() {
			words[i] = wideWord(v)
		}
	case *array.Binary:
		return s.putStrings(words, a, limit)
	}
	return false
}

// signedWord maps a signed integer to an unsigned one, preserving order.
func signedWord(v int64) uint64 { return uint64(v) ^ 1<<63 }

// wideWord saturates: most wide decimals hold small numbers.
func wideWord(v decimal256.Num) uint64 {
	if n, ok := column.CoefInt64(v); ok {
		return signedWord(n)
	}
	if v.Sign() < 0 {
		return 0
	}
	return math.MaxUint64
}

// putStrings takes the head of each string's sort key. JSON values have none: their words are all the same.
func (s *sortSpec) putStrings(words []uint64, a *array.Binary, limit uint64) (exact bool) {
	if s.coll == nil {
		return false
	}
	offsets, data := a.ValueOffsets(), a.ValueBytes()
	if s.text != nil && limit == allWords && len(data) <= shortStringBytes*a.Len() {
		keys := s.text.Keys(data)
		defer keys.Release()
		exact = true
		for i := range a.Len() {
			word, whole := keys.Prefix(offsets[i]-offsets[0], offsets[i+1]-offsets[0])
			words[i], exact = word, exact && whole
		}
		return exact
	}
	low, high := uint64(0), limit
	if s.desc {
		low, high = ^limit, math.MaxUint64
	}
	var scratch []byte
	empty := value.KeyPrefix(s.coll, nil, low, high, &scratch)
	for i := range a.Len() {
		text := data[offsets[i]-offsets[0] : offsets[i+1]-offsets[0]]
		switch b := s.text.Bounds(text); {
		case len(text) == 0:
			words[i] = empty
		case b.Low() > high || b.High() < low:
			words[i] = b.Low()
		default:
			words[i] = value.KeyPrefix(s.coll, text, low, high, &scratch)
		}
	}
	return false
}

// shortStringBytes is the average length up to which whole batches are translated faster than the prefixes of their strings.
const shortStringBytes = 48

// comparer compares two rows of a column: NULL first, or last where it descends.
func (s *sortSpec) comparer(a arrow.Array) func(i, j int) int { return s.comparerOf(a, a) }

// comparerOf compares row i of a with row j of b, a column of the same type.
func (s *sortSpec) comparerOf(a, b arrow.Array) func(i, j int) int {
	if s.desc {
		a, b = b, a
	}
	compare := s.valueComparer(a, b)
	if validA, validB := column.NullBits(a), column.NullBits(b); validA != nil || validB != nil {
		plain := compare
		compare = func(i, j int) int {
			vi, vj := column.IsValid(validA, i), column.IsValid(validB, j)
			switch {
			case vi && vj:
				return plain(i, j)
			case vi:
				return 1
			case vj:
				return -1
			}
			return 0
		}
	}
	if s.desc {
		return func(i, j int) int { return compare(j, i) }
	}
	return compare
}

func (s *sortSpec) valueComparer(a, other arrow.Array) func(i, j int) int {
	switch a := a.(type) {
	case *array.Int64:
		b := other.(*array.Int64)
		return func(i, j int) int { return cmp.Compare(a.Value(i), b.Value(j)) }
	case *array.Uint64:
		b := other.(*array.Uint64)
		return func(i, j int) int { return cmp.Compare(a.Value(i), b.Value(j)) }
	case *array.Float64:
		b := other.(*array.Float64)
		return func(i, j int) int { return cmp.Compare(a.Value(i), b.Value(j)) }
	case *array.Decimal128:
		b := other.(*array.Decimal128)
		return func(i, j int) int { return a.Value(i).Cmp(b.Value(j)) }
	case *array.Decimal256:
		b := other.(*array.Decimal256)
		return func(i, j int) int { return a.Value(i).Cmp(b.Value(j)) }
	case *array.Binary:
		b := other.(*array.Binary)
		if s.coll != nil && s.coll.KeyIsIdentity() {
			return func(i, j int) int { return bytes.Compare(a.Value(i), b.Value(j)) }
		}
		return func(i, j int) int { return s.compareBytes(a.Value(i), b.Value(j)) }
	default:
		panic("executor: no such physical type " + a.DataType().String())
	}
}

func (s *sortSpec) compareBytes(a, b []byte) int {
	if string(a) == string(b) { // most strings with equal prefixes
		return 0
	}
	if s.coll != nil {
		return s.coll.Compare(a, b)
	}
	c, err := value.CompareJSON(a, b)
	if err != nil { // damaged values have some order too
		return bytes.Compare(a, b)
	}
	return c
}

// columnOffset reads the value of a column reference.
func columnOffset(val []byte) int {
	v, _, err := memcmp.DecodeInt64(val)
	if err != nil || v < 0 || v > math.MaxInt32 {
		return -1
	}
	return int(v)
}

// compareAt compares values of two columns: NULL first, or last where the order descends.
func (s *sortSpec) compareAt(a arrow.Array, i int, b arrow.Array, j int) int {
	c := 0
	switch na, nb := a.IsNull(i), b.IsNull(j); {
	case na && nb:
	case na:
		c = -1
	case nb:
		c = 1
	default:
		c = s.compareValues(a, i, b, j)
	}
	if s.desc {
		return -c
	}
	return c
}

func (s *sortSpec) compareValues(a arrow.Array, i int, b arrow.Array, j int) int {
	switch a := a.(type) {
	case *array.Int64:
		return cmp.Compare(a.Value(i), b.(*array.Int64).Value(j))
	case *array.Uint64:
		return cmp.Compare(a.Value(i), b.(*array.Uint64).Value(j))
	case *array.Float64:
		return cmp.Compare(a.Value(i), b.(*array.Float64).Value(j))
	case *array.Decimal128:
		return a.Value(i).Cmp(b.(*array.Decimal128).Value(j))
	case *array.Decimal256:
		return a.Value(i).Cmp(b.(*array.Decimal256).Value(j))
	case *array.Binary:
		return s.compareBytes(a.Value(i), b.(*array.Binary).Value(j))
	default:
		panic("executor: no such physical type " + a.DataType().String())
	}
}
