package expr

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
)

// dictionaryNode implements dictionary evaluation: it evaluates an expression once for each dictionary entry, and maps the results
// to the rows by their codes. LOWER(mode) IN ('air', 'rail') then processes seven strings in a batch instead of thousands.
//
// The expression must be deterministic and depend on only one string column. A batch takes the fast path if that column is
// dictionary-encoded and has at least minRowsPerEntry rows for each entry.
type dictionaryNode struct {
	node
	offset   int
	ctx      *Context
	disabled bool // an entry failed or warned, which only rows that hold it may do
	usage    optimization.Usage
	cols     []arrow.Array
	entries  *column.Builder
	out      vec
}

// minRowsPerEntry is the number of rows for each dictionary entry from which dictionary evaluation pays off.
const minRowsPerEntry = 4

// Values of compiler.sole for an expression that does not depend on exactly one column.
const (
	noColumn    = -1
	manyColumns = -2
)

// mergeSoleColumn combines the column dependencies of two subexpressions. Each is a column offset, noColumn or manyColumns.
func mergeSoleColumn(a, b int) int {
	switch {
	case a == noColumn || a == b:
		return b
	case b == noColumn:
		return a
	}
	return manyColumns
}

// withDictionary wraps a call in a dictionaryNode if it depends only on the string column at offset. A call with an integer result
// is wrapped only if one of its arguments is: predicates directly on the column have their own kernels.
func (s *callSite) withDictionary(n node, offset int) node {
	if offset < 0 || evalType(s.input[offset]) != etString || isEnum(s.input[offset]) {
		return n
	}
	if !s.ctx.Enabled(optimization.DictionaryEvaluation) {
		return n
	}
	wrapped := slices.ContainsFunc(s.args, func(a node) bool { _, ok := a.(*dictionaryNode); return ok })
	kind := column.KindOf(n.typ())
	if kind == column.Decimal128 || kind == column.Decimal256 || evalType(n.typ()) == etInt && !wrapped {
		return n
	}
	return &dictionaryNode{node: n, offset: offset, ctx: s.ctx}
}

func (e *dictionaryNode) eval(in *input) (*vec, error) {
	c, results, err := e.entryResults(in)
	if err != nil {
		return nil, err
	}
	if results == nil {
		return e.node.eval(in)
	}
	e.gather(results, c, in.rowset)
	return &e.out, nil
}

// evalCoded returns strings with the codes of the column and a new dictionary, or nil if they have no such form.
func (e *dictionaryNode) evalCoded(in *input) (arrow.Array, error) {
	if evalType(e.typ()) != etString || column.KindOf(e.typ()) != column.Bytes {
		return nil, nil
	}
	c, results, err := e.entryResults(in)
	if results == nil || c.Len() != in.n || c.NullN() > 0 {
		return nil, err
	}
	lengths, slots, size := make([]byte, c.Entries()), make([]byte, c.Entries()*column.SlotBytes), 0
	for code := range lengths {
		if results.null(code) || len(results.str(code)) > column.SlotBytes {
			return nil, nil
		}
		lengths[code] = byte(copy(slots[code*column.SlotBytes:], results.str(code)))
	}
	for _, code := range c.Codes {
		size += int(lengths[code])
	}
	return column.NewCoded(c.Codes, lengths, slots, size, nil, 0), nil
}

// selector selects the rows of a condition by their codes, without a result for each row.
func (e *dictionaryNode) selector() selectFn {
	if evalType(e.typ()) != etInt {
		return nil
	}
	return func(in *input, dst []int32) ([]int32, error) {
		c, results, err := e.entryResults(in)
		v := &e.out
		switch {
		case err != nil:
		case results == nil:
			v, err = e.node.eval(in)
		case c.NullN() > 0 && truthAt(results, c.Entries()):
			e.gather(results, c, in.rowset)
		default:
			return selectCodes(c, func(code int) bool { return truthAt(results, code) }, in.rowset, dst), nil
		}
		if err != nil {
			return nil, err
		}
		return selectTrue(v, in.rowset, dst), nil
	}
}

// entryResults returns the column and the result of evalEntries, or no results if the batch must be evaluated row by row.
func (e *dictionaryNode) entryResults(in *input) (c *column.Coded, results *vec, err error) {
	if e.disabled || in.len() < minRowsPerEntry {
		return nil, nil, nil
	}
	encoded, err := in.encoded(e.offset)
	c, ok := encoded.(*column.Coded)
	if !ok || c.Len() < in.n || Threshold(e.ctx, minRowsPerEntry, 1)*c.Entries() > in.len() {
		return nil, nil, err
	}
	if results = e.evalEntries(c); results == nil {
		e.disabled = true
	} else {
		e.usage.Record(optimization.DictionaryEvaluation)
	}
	return c, results, nil
}

// evalEntries evaluates the expression for each dictionary entry, followed by NULL if the column has NULLs. It returns nil if that
// raises an error or a warning, or if the results are too long.
func (e *dictionaryNode) evalEntries(c *column.Coded) *vec {
	if e.entries == nil {
		e.entries, e.cols = &column.Builder{Kind: column.Bytes}, make([]arrow.Array, e.offset+1)
	}
	e.entries.Reset()
	for code := range c.Entries() {
		e.entries.AppendBytes(c.Entry(code))
	}
	if c.NullN() > 0 {
		e.entries.AppendNull()
	}
	e.cols[e.offset] = e.entries.Array()
	saved := e.ctx.Warnings
	e.ctx.Warnings = &Warnings{}
	defer func() { e.ctx.Warnings = saved }()
	v, err := e.node.eval(&input{cols: e.cols, rowset: rowset{n: e.entries.Len()}})
	if err != nil || e.ctx.Warnings.Count > 0 || len(v.data) > maxBatchBytes/column.BatchSize {
		return nil
	}
	return v
}

// gather copies to each row the result of its dictionary entry.
func (e *dictionaryNode) gather(results *vec, c *column.Coded, rows rowset) {
	out, valid := &e.out, column.NullBits(c)
	out.reset(results.kind, rows.n)
	out.scale = results.scale
	for k := range rows.len() {
		i := rows.at(k)
		entry := int(c.Codes[i])
		if !column.IsValid(valid, i) {
			entry = c.Entries()
		}
		out.copyEntry(i, results, entry)
	}
	out.finish(rows.n)
}
