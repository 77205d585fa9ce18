package expr

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
)

// entriesNode is a function of one column of strings. Where the column comes as codes of a dictionary, it is computed for the entries, and rows get the
// results of theirs: LOWER(mode) IN ('air', 'rail') looks at seven strings of a batch, and not at thousands.
type entriesNode struct {
	node
	offset int
	ctx    *Context
	off    bool // an entry has failed or warned, which is for the rows that have it to do
	usage  optimization.Usage
	cols   []arrow.Array
	words  *column.Builder
	out    vec
}

// entriesTimes is how many rows there must be for each entry.
const entriesTimes = 4

// What a part of an expression depends on, unless it is one column.
const (
	noColumn   = -1
	notOneOnly = -2
)

// together is what two parts of an expression depend on.
func together(a, b int) int {
	switch {
	case a == noColumn || a == b:
		return b
	case b == noColumn:
		return a
	}
	return notOneOnly
}

// byEntries wraps a call that depends on a column alone. Conditions on the column itself have their own ways.
func (s *callSite) byEntries(n node, offset int) node {
	if offset < 0 || evalType(s.input[offset]) != etString || isEnum(s.input[offset]) {
		return n
	}
	if !s.ctx.Enabled(optimization.DictionaryEvaluation) {
		return n
	}
	wrapped := slices.ContainsFunc(s.args, func(a node) bool { _, ok := a.(*entriesNode); return ok })
	if kind := column.KindOf(n.typ()); kind == column.Decimal128 || kind == column.Decimal256 || evalType(n.typ()) == etInt && !wrapped {
		return n
	}
	return &entriesNode{node: n, offset: offset, ctx: s.ctx}
}

func (e *entriesNode) eval(in *input) (*vec, error) {
	if e.off || in.len() < entriesTimes {
		return e.node.eval(in)
	}
	encoded, err := in.encoded(e.offset)
	if err != nil {
		return nil, err
	}
	if c, ok := encoded.(*column.Coded); ok && c.Len() >= in.n && Threshold(e.ctx, entriesTimes, 1)*c.Entries() <= in.len() {
		if results := e.results(c); results != nil {
			e.usage.Record(optimization.DictionaryEvaluation)
			e.spread(results, c, in.rowset)
			return &e.out, nil
		}
		e.off = true
	}
	return e.node.eval(in)
}

// results are those of the entries, and then that of NULL; nil if they do not come quietly, or are long.
func (e *entriesNode) results(c *column.Coded) *vec {
	if e.words == nil {
		e.words, e.cols = &column.Builder{Kind: column.Bytes}, make([]arrow.Array, e.offset+1)
	}
	e.words.Reset()
	for code := range c.Entries() {
		e.words.AppendBytes(c.Entry(code))
	}
	if c.NullN() > 0 {
		e.words.AppendNull()
	}
	e.cols[e.offset] = e.words.Array()
	kept := e.ctx.Warnings
	e.ctx.Warnings = &Warnings{}
	defer func() { e.ctx.Warnings = kept }()
	v, err := e.node.eval(&input{cols: e.cols, rowset: rowset{n: e.words.Len()}})
	if err != nil || e.ctx.Warnings.Count > 0 || len(v.data) > maxBatchBytes/column.BatchSize {
		return nil
	}
	return v
}

// spread gives rows the results of their entries.
func (e *entriesNode) spread(results *vec, c *column.Coded, rows rowset) {
	out, valid := &e.out, column.NullBits(c)
	out.reset(results.kind, rows.n)
	out.scale = results.scale
	for k := range rows.len() {
		i := rows.at(k)
		entry := int(c.Codes[i])
		if !column.IsValid(valid, i) {
			entry = c.Entries()
		}
		switch {
		case results.null(entry):
			out.setNull(i)
		case out.kind == column.Bytes:
			out.setStr(i, results.str(entry))
		case out.kind == column.Float64:
			out.f64[i] = results.real(entry)
		default:
			out.i64[i] = results.int(entry)
		}
	}
	out.finish(rows.n)
}
