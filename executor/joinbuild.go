package executor

import (
	"cmp"
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/scheduler"
)

// buildSide is the side of a join that is in memory: its rows, and a table from keys to rows.
//
// The table is made of the collected rows, or is that of a Broadcast, which another join may have made.
type buildSide struct {
	*joinSide
	joinTable
	x       *expr.Context
	env     *Env
	rows    buildRows
	refused []bool // rows that the conditions refused; nil: none
	account *account
	shared  *Broadcast // nil: the table is this join's alone
	// shortcuts are those that the join's conditions allow, or nil. They are looked for when first asked for.
	shortcuts func() *rangeJoin

	keyTypes []*tipb.FieldType
	split    *joinSplit  // where rows go that do not fit; nil: nowhere
	block    *buildBlock // the input, if that ends once the memory is full; split is then nil
	// operandTables is the number of tables of a nullAwareIndex for which memory is reserved.
	operandTables int
	// of a part of the build side: what other parts have, for null-aware joins.
	elsewhere struct{ rows, nulls bool }
}

// joinTable finds rows by their keys. The grouper numbers the distinct keys; the rows of key number g are
// order[starts[g]:starts[g+1]], or order[g] alone where starts is nil because no key comes twice. Without keys all rows are
// those of key number 0. sets has what is known of each key column. But for the grouper's scratch memory nothing changes once it is made.
type joinTable struct {
	cols    []arrow.Array
	size    int // rows in cols
	grouper *agg.Grouper
	starts  []int32
	order   []int32
	inOrder bool    // order is 0, 1, 2 ...
	nulls   []int32 // rows that would be in order but for a NULL key
	sets    []*KeySet
	// listLength is the number of rows with the key of an average row; 0 if starts is nil.
	listLength float64
	// shortcut tells which rows of a key a row may be a pair with; nil: all.
	shortcut *rangeIndex

	generation column.Generation // of cols
}

// forAnother is the table for a join in another goroutine.
func (t joinTable) forAnother() joinTable {
	if t.grouper != nil {
		t.grouper = t.grouper.Finder()
	}
	return t
}

// reset empties the side, whose memory is charged to an account.
func (b *buildSide) reset(to *account, env *Env) (err error) {
	b.rows.truncate()
	b.rows.forgetBatches()
	*b = buildSide{joinSide: b.joinSide, keyTypes: b.keyTypes, rows: b.rows, x: env.Expr, env: env, account: to}
	if len(b.keyTypes) > 0 {
		b.grouper, err = agg.NewGrouperFor(b.keyTypes, b.x)
	}
	return err
}

// load brings the table.
func (b *buildSide) load(ctx context.Context) (err error) {
	if b.shared == nil {
		return b.make(ctx)
	}
	b.joinTable, err = b.shared.tableFor(ctx, b)
	return err
}

// make reads the side and makes the table.
func (b *buildSide) make(ctx context.Context) error {
	in := ReadInParallel(b.in, b.env)
	err := EachBatch(ctx, &in, func(batch Batch) error { return b.add(ctx, batch, in.Lasting()) })
	if err = cmp.Or(err, in.stop()); err != nil {
		return err
	}
	return b.finish(ctx)
}

// workers are those that make the table. There is one for each parallelMinRows rows.
func (b *buildSide) workers() scheduler.Query {
	return b.env.workersFor(optimization.ParallelJoin).AtMost(b.rows.count/parallelThreshold(b.x) + 1)
}

// finish makes the table of the rows that were collected.
func (b *buildSide) finish(ctx context.Context) error {
	if b.split.active() {
		return b.split.finishBuild(ctx)
	}
	all, err := b.rows.concatenate(ctx, b.workers())
	if err != nil {
		return err
	}
	b.cols, b.size, b.generation = all.Cols[:b.rows.inputs], all.Rows, column.NewGeneration()
	keys, err := b.converted(elementsAt(all.Cols, b.rows.places))
	if err != nil {
		return err
	}
	if err := b.index(ctx, keys); err != nil {
		return err
	}
	if b.measureLists(); b.hasLongLists(expr.Threshold(b.x, rangeJoinCandidatesMin, 2)) {
		if err := b.shortcuts().index(ctx, b.workers(), &b.joinTable); err != nil {
			return err
		}
	}
	size := b.rows.bytes() + int64(4*(len(b.order)+len(b.starts))) + b.shortcut.bytes()
	if b.grouper != nil {
		size += b.grouper.Bytes()
	}
	if err := b.account.set(size); err == nil || b.split == nil {
		return err
	}
	return b.split.finishBuild(ctx)
}

// add collects a batch. lasting means that its columns stay valid.
func (b *buildSide) add(ctx context.Context, batch Batch, lasting bool) error {
	passed := batch.Sel
	if b.filter != nil {
		var err error
		if passed, err = b.filter.Apply(batch); err != nil {
			return err
		}
		if !b.keep {
			if batch.Sel = passed; batch.Len() == 0 {
				return nil
			}
		} else if refused := batch.Len() - (Batch{Sel: passed, Rows: batch.Rows}).Len(); refused > 0 {
			b.refuse(batch, passed)
		}
	}
	batch, err := b.rows.withKeys(batch)
	if err != nil {
		return err
	}
	if !b.rows.fits(batch) {
		if b.split == nil {
			return errColumnTooLarge()
		}
		if err := b.split.splitBuild(ctx); err != nil {
			return err
		}
	}
	few := parallelThreshold(b.x)
	if b.block != nil { // the collector could double beyond the memory
		few = 0
	} else if lasting {
		few = min(few, PipelineRowsMax)
	}
	if err := b.rows.add(batch, lasting, few); err != nil {
		return err
	}
	return b.charge(ctx)
}

// tableRowBytes estimates the memory of the hash table for each of its rows.
const tableRowBytes = 32

// rowBytes estimates the memory of all tables for each row.
func (b *buildSide) rowBytes() int64 { return int64(tableRowBytes + operandRowBytes*b.operandTables) }

// charge accounts for the rows, and for their tables if the join can spill.
func (b *buildSide) charge(ctx context.Context) error {
	size := b.rows.bytes() + b.rowBytes()*int64(b.rows.count)
	switch {
	case b.block != nil:
		tight, err := b.account.resize(size)
		b.block.full = tight || b.rows.bytes() > column.MaxData/2
		return err
	case b.split == nil:
		return b.account.set(b.rows.bytes())
	}
	if tight, err := b.account.resize(size + b.split.parts.bytes()); !tight {
		return err
	}
	return b.split.splitBuild(ctx)
}

// refuse marks the selected rows of batch that are not in passed; both ascend. They come next in the collector.
func (b *buildSide) refuse(batch Batch, passed []int32) {
	from := b.rows.count
	b.refused = append(b.refused, make([]bool, from+batch.Len()-len(b.refused))...)
	for i := range batch.Len() {
		if len(passed) > 0 && int(passed[0]) == batch.Row(i) {
			passed = passed[1:]
		} else {
			b.refused[from+i] = true
		}
	}
}

// index fills the table.
func (b *buildSide) index(ctx context.Context, keys []arrow.Array) (err error) {
	rows := b.size
	if b.inOrder = len(b.refused) == 0 && !slices.ContainsFunc(keys, hasNulls); !b.inOrder {
		if keys, err = b.chooseRows(ctx, keys); err != nil {
			return err
		}
		rows = len(b.order)
	}
	for _, a := range keys {
		set, err := newKeySet(ctx, b.workers(), b.x, a)
		if err != nil {
			return err
		}
		b.sets = append(b.sets, set)
	}
	lists := agg.RowLists{}
	if b.grouper == nil {
		lists.Starts = []int32{0, int32(rows)}
	} else if lists, err = b.grouper.Index(ctx, b.workers(), keys, rows); err != nil {
		return err
	}
	b.starts = lists.Starts
	switch chosen := b.order; {
	case lists.Rows != nil && b.inOrder:
		b.order, b.inOrder = lists.Rows, false
	case lists.Rows != nil:
		b.order = lists.Rows
		return b.eachRange(ctx, rows, func(_, from, to int) {
			for i, r := range b.order[from:to] {
				b.order[from+i] = chosen[r]
			}
		})
	case b.inOrder:
		b.order = column.Uninitialized[int32](rows)
		return b.eachRange(ctx, rows, func(_, from, to int) {
			for r := from; r < to; r++ {
				b.order[r] = int32(r)
			}
		})
	}
	return nil
}

// eachRange divides [0, n) into ranges of parallelThreshold rows, and calls f for them in parallel.
func (b *buildSide) eachRange(ctx context.Context, n int, f func(i, from, to int)) error {
	size := parallelThreshold(b.x)
	if n <= size {
		f(0, 0, n)
		return nil
	}
	return b.workers().ForEach(ctx, (n+size-1)/size, func(_, i int) error {
		f(i, i*size, min((i+1)*size, n))
		return nil
	})
}

// chooseRows puts the rows that can match into order, and those that a NULL keeps from it into nulls. It returns the keys of the
// former.
func (b *buildSide) chooseRows(ctx context.Context, keys []arrow.Array) ([]arrow.Array, error) {
	n := max(b.size-1, 0)/parallelThreshold(b.x) + 1
	chosen, nulls, batches := make([][]int32, n), make([][]int32, n), make([]Batch, n)
	err := b.eachRange(ctx, b.size, func(i, from, to int) {
		rows := make([]int32, 0, to-from)
		for r := from; r < to; r++ {
			switch {
			case r < len(b.refused) && b.refused[r]:
			case anyNull(keys, r):
				nulls[i] = append(nulls[i], int32(r))
			default:
				rows = append(rows, int32(r))
			}
		}
		chosen[i], batches[i].Cols = rows, gatherAll(nil, keys, rows)
	})
	if err != nil {
		return nil, err
	}
	b.order, b.nulls = slices.Concat(chosen...), slices.Concat(nulls...)
	return concatenate(ctx, b.workers(), b.keyTypes, batches)
}

func hasNulls(a arrow.Array) bool { return a.NullN() > 0 }

func anyNull(cols []arrow.Array, row int) bool {
	return slices.ContainsFunc(cols, func(a arrow.Array) bool { return a.IsNull(row) })
}

// matches are the rows of key number g.
func (b *buildSide) matches(g int32) []int32 {
	if b.starts == nil {
		return b.order[g : g+1]
	}
	return b.order[b.starts[g]:b.starts[g+1]]
}

// unknownWith reports whether a probe key that equals no key compares as unknown with some: a NULL with any, any with NULL.
func (b *buildSide) unknownWith(probeIsNull bool) bool {
	return len(b.nulls) > 0 || b.elsewhere.nulls || (probeIsNull && (len(b.order) > 0 || b.elsewhere.rows))
}

// buildRows are the rows of a build side before it has a table. The first are copied to the collector, whose memory a small join
// reuses. The others stay in their batches, until workers concatenate all of them.
type buildRows struct {
	*collector
	types    []*tipb.FieldType // of the collector's columns: those of the input, then the computed keys
	inputs   int               // the number of the former
	computed []expr.Expr

	batches []Batch // dense and lasting, with the columns of the collector
	count   int     // rows of both
	held    int64   // bytes of batches
	strings []int   // bytes in each column of batches, and of the collector before them
}

func newBuildRows(s *joinSide) buildRows {
	r := buildRows{types: slices.Clip(s.in.Fields()), inputs: len(s.in.Fields())}
	places := slices.Clone(s.refs)
	for i, x := range s.keys {
		if places[i] < 0 {
			places[i], r.types, r.computed = len(r.types), append(r.types, x.Type()), append(r.computed, x)
		}
	}
	r.collector = newCollector(r.types, places)
	return r
}

// withKeys returns a batch of the input with the columns of the collector.
func (r *buildRows) withKeys(b Batch) (Batch, error) {
	keys := make([]arrow.Array, len(r.computed))
	err := evalAll(r.computed, b, keys)
	b.Cols = append(slices.Clip(b.Cols), keys...)
	return b, err
}

// batchOverhead is the memory of a column of a batch, beside its values.
const batchOverhead = 256

func (r *buildRows) bytes() int64 { return r.collector.bytes() + r.held }

// fits reports whether the strings of b, a result of withKeys, have room in the columns.
func (r *buildRows) fits(b Batch) bool {
	for c, out := range r.out {
		size := len(out.Data)
		if r.strings != nil {
			size = r.strings[c]
		}
		if s, ok := b.Cols[c].(*array.Binary); ok && size+len(s.ValueBytes()) > column.MaxData {
			return false
		}
	}
	return true
}

// add keeps the rows of b, a result of withKeys. The collector takes them if it then has at most few.
func (r *buildRows) add(b Batch, lasting bool, few int) error {
	if r.count += b.Len(); r.count <= few && r.batches == nil {
		return r.collector.add(b)
	}
	for c := len(r.strings); c < len(r.out); c++ {
		r.strings = append(r.strings, len(r.out[c].Data))
	}
	kept := Batch{Cols: make([]arrow.Array, len(r.out)), Rows: b.Len()}
	for c, a := range b.Cols {
		if !lasting || b.Sel != nil || c >= r.inputs || column.IsEncoded(a) {
			copied := column.NewBuilder(r.types[c], 0)
			copied.AppendRows(a, b.Sel)
			a = copied.Array()
		}
		if s, ok := a.(*array.Binary); ok {
			r.strings[c] += len(s.ValueBytes())
		}
		kept.Cols[c], r.held = a, r.held+column.SizeOf(a)+batchOverhead
	}
	r.batches = append(r.batches, kept)
	return nil
}

// all returns the rows as batches.
func (r *buildRows) all() []Batch {
	if r.rows == 0 && r.batches != nil {
		return r.batches
	}
	return append([]Batch{{Cols: arrays(r.out), Rows: r.rows}}, r.batches...)
}

// concatenate returns the rows as one batch.
func (r *buildRows) concatenate(ctx context.Context, q scheduler.Query) (all Batch, err error) {
	if r.batches == nil {
		return Batch{Cols: arrays(r.out), Rows: r.rows}, nil
	}
	all.Cols, err = concatenate(ctx, q, r.types, r.all())
	r.collector.reset()
	all.Rows = r.count
	r.batches, r.held = []Batch{all}, column.Size(all)
	return all, err
}

// reset forgets the rows and gives their memory back.
func (r *buildRows) reset() {
	r.collector.reset()
	r.forgetBatches()
}

func (r *buildRows) forgetBatches() { r.batches, r.count, r.held, r.strings = nil, 0, 0, nil }
