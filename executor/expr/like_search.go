package expr

import (
	"bytes"
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/textbatch"
)

// newSearch returns a search for the longest literal between two '%' of the constant pattern, or nil. A pattern that begins with
// text needs none, because that rejects most strings at once.
func (n *likeNode) newSearch() *textbatch.Search {
	parts := parseLike(n.last, n.escape, n.chars)
	if len(parts) < 3 || len(parts[0].text) > 0 || !n.ctx.Enabled(optimization.PatternSpecialization) {
		return nil
	}
	var literal []byte
	for _, p := range parts[1 : len(parts)-1] {
		for text := range bytes.SplitSeq(p.text, []byte("_")) {
			if len(text) > len(literal) {
				literal = text
			}
		}
	}
	if n.chars.folder == nil {
		return textbatch.NewSearch(nil, literal)
	}
	return textbatch.NewSearch(textbatch.For(n.chars.folder.coll), literal)
}

// searchPauseBatches is the number of batches that are not searched after one in which most rows were candidates.
const searchPauseBatches = 16

// withSearch returns a kernel that searches a whole batch for a literal of the pattern, and matches only the rows that may have it
// (part of optimization.PatternSpecialization). byRow serves encoded columns, and batches of which few rows are selected.
func (n *likeNode) withSearch(col *columnNode, byRow selectFn) selectFn {
	search := n.newSearch()
	if search == nil {
		return byRow
	}
	var candidates []int32
	pause := 0
	return func(in *input, dst []int32) ([]int32, error) {
		e, err := in.encoded(col.offset)
		if err != nil {
			return nil, err
		}
		if pause--; pause >= 0 || column.IsEncoded(e) || 2*in.len() <= in.n || !slices.IsSorted(in.sel) {
			return byRow(in, dst)
		}
		v, err := col.eval(in)
		if err != nil {
			return nil, err
		}
		candidates = search.Filter(allRows(in.rowset, resize(candidates, in.len())), v.offs, v.data)
		if 2*len(candidates) > in.len() {
			pause = searchPauseBatches
		}
		matches := candidates[:0]
		for _, i := range candidates {
			if n.match(v.str(int(i))) {
				matches = append(matches, i)
			}
		}
		if n.invert {
			return dropNulls(v.valid, rowsExcept(in.rowset, matches, dst)), nil
		}
		return dropNulls(v.valid, append(dst[:0], matches...)), nil
	}
}

// rowsExcept selects the rows that are not in a subsequence of them.
func rowsExcept(rows rowset, except, dst []int32) []int32 {
	dst = dst[:0]
	for j := range rows.len() {
		if i := int32(rows.at(j)); len(except) > 0 && except[0] == i {
			except = except[1:]
		} else {
			dst = append(dst, i)
		}
	}
	return dst
}
