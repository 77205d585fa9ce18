package expr

import (
	"math"
	"slices"
	"unicode/utf8"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/textbatch"
)

// rowFilter removes from ascending rows some whose strings cannot pass a test. Row i is data[offsets[i]:offsets[i+1]].
type rowFilter func(rows, offsets []int32, data []byte) []int32

// prefilter applies a rowFilter to the batches for which that pays off (part of optimization.PatternSpecialization).
type prefilter struct {
	prepare func() rowFilter // nil once it has run; it may return nil
	filter  rowFilter
	rows    []int32
	pause   int
}

const (
	// prefilterRowsMin is the size of a batch that is worth preparing a filter for.
	prefilterRowsMin = 48
	// prefilterPause is the number of batches that are not filtered after one in which most rows were candidates.
	prefilterPause = 16
	// prefixesMax is the length of an IN list up to which the first character rejects most strings.
	prefixesMax = 8
)

// suits reports whether to call candidates for a batch.
func (p *prefilter) suits(x *Context, rows rowset) bool {
	if p.pause--; p.pause >= 0 || rows.n < Threshold(x, prefilterRowsMin, 2) || 4*rows.len() <= rows.n ||
		!x.Enabled(optimization.PatternSpecialization) {
		return false
	}
	if p.prepare != nil {
		p.filter, p.prepare = p.prepare(), nil
	}
	return p.filter != nil && slices.IsSorted(rows.sel)
}

// candidates returns the rows that may pass, in memory that the next call reuses.
func (p *prefilter) candidates(v *vec, rows rowset) []int32 {
	if p.rows = p.filter(allRows(rows, resize(p.rows, rows.len())), v.offs, v.data); 2*len(p.rows) > rows.len() {
		p.pause = prefilterPause
	}
	return p.rows
}

// equalityFilter returns a filter for the strings that equal one of some constants, or nil.
func equalityFilter(c value.Collator, constants ...[]byte) rowFilter {
	if len(constants) > prefixesMax || !value.HasPrefixKeys(c) {
		return nil
	}
	table, prefixes := textbatch.For(c), make([]uint64, len(constants))
	for i, y := range constants {
		prefixes[i] = value.KeyPrefix(value.Compact(c), y, 0, math.MaxUint64, new([]byte))
	}
	return func(rows, offsets []int32, data []byte) []int32 { return table.Filter(rows, offsets, data, prefixes) }
}

// substringFilter returns a filter for the strings that contain a literal, or nil.
func (c *chars) substringFilter(literal []byte) rowFilter {
	var coll value.Collator
	if c.folder != nil {
		coll = c.folder.coll
	}
	if s := textbatch.NewSearch(coll, literal); s != nil {
		return s.Filter
	}
	return nil
}

// initialFilter returns a filter for the strings whose first character equals that of a part, or nil. Bytes need none.
func (c *chars) initialFilter(p likePart) rowFilter {
	if c.folder == nil || p.any != nil && p.any[0] {
		return nil
	}
	r, _ := utf8.DecodeRune(p.text)
	initial := []byte(string(r))
	if len(c.folder.coll.AppendKey(nil, initial)) == 0 { // a space has no key of its own, but other characters may equal it
		return nil
	}
	return equalityFilter(c.folder.coll, initial)
}

// newSearch returns a filter for the first character of the constant pattern. If that is '%', it returns a search for the longest
// literal. The result may be nil.
func (n *likeNode) newSearch() rowFilter {
	parts := parseLike(n.last, n.escape, n.chars)
	if len(parts[0].text) > 0 {
		return n.chars.initialFilter(parts[0])
	}
	if len(parts) == 1 || len(parts) == 2 && n.chars.folder == nil { // a suffix of bytes is compared faster
		return nil
	}
	return n.chars.substringFilter(longestLiteral(parts))
}

// selectFiltered is selectByTest, which tests only the candidates of a prefilter in plain columns.
func selectFiltered(x *Context, col *columnNode, test stringTest, invert bool, prepare func() rowFilter) selectFn {
	p, passes := &prefilter{prepare: prepare}, test
	if invert {
		passes = func(s []byte) bool { return !test(s) }
	}
	byRow := selectByTest(col, passes)
	return func(in *input, dst []int32) ([]int32, error) {
		e, err := in.encoded(col.offset)
		if err != nil {
			return nil, err
		}
		if column.IsEncoded(e) || !p.suits(x, in.rowset) {
			return byRow(in, dst)
		}
		v, err := col.eval(in)
		if err != nil {
			return nil, err
		}
		matches := slices.DeleteFunc(p.candidates(v, in.rowset), func(i int32) bool { return !test(v.str(int(i))) })
		if invert {
			return dropNulls(v.valid, appendOthers(dst[:0], in.rowset, matches)), nil
		}
		return dropNulls(v.valid, append(dst[:0], matches...)), nil
	}
}

// withPrefilter returns a kernel that calls run only for the candidates in argument arg. The other rows get the result of missed.
//
//go:noinline
func withPrefilter(run kernel, arg int, missed func() int64, prepare func() rowFilter) kernel {
	p := &prefilter{prepare: prepare}
	return func(f *frame, rows rowset) error {
		if f.a[arg].isConst() || !p.suits(f.ctx, rows) {
			return run(f, rows)
		}
		result := missed()
		for k := range rows.len() {
			f.out.i64[rows.at(k)] = result
		}
		if rows.sel = p.candidates(f.a[arg], rows); len(rows.sel) == 0 {
			return nil
		}
		return run(f, rows)
	}
}
