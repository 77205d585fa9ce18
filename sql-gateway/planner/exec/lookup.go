package exec

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/storage/kvclient"
)

// lookupBatch is the number of rows that an index look-up fetches at a time: small at first, so that a LIMIT above costs
// little.
const (
	lookupBatchFirst = 16 // where the first rows of an order are expected among so many
	lookupBatchMin   = 256
	lookupBatchMax   = 20000
)

// lookupOp reads handles from an index and rows by their handles, a batch of handles at a time. Rows come in the order of
// the record keys within a batch, unless that of the index is wanted: then each batch is sorted.
type lookupOp struct {
	o      *opener
	p      *physical.Lookup
	index  executor.Operator
	fields []*tipb.FieldType
	places []int // of the handle in the index reader's columns
	rows   executor.Operator
	batch  int
	pace   pace
	done   bool
	pend   executor.Batch // index rows not yet taken
	at     int
	seen   *executor.SeenKeys // the keys so far, where several indexes may lead to a row; nil: one does
}

// lookup opens an index look-up; ranges nil means those of the index's path.
func (o *opener) lookup(p *physical.Lookup, ranges []kvclient.KeyRange) (*lookupOp, error) {
	l := &lookupOp{o: o, p: p, fields: p.Types(), batch: expr.Threshold(o.env.Expr, lookupBatchMin, 2)}
	if p.Merged != nil {
		l.seen = executor.NewSeenKeys(o.env)
	}
	paged := p.Order == nil && p.Table.Scan.InKeyOrder // the batches decide the order, so they must not depend on the limit
	if first := p.Index.Scan.Path.First; first > 0 && !paged {
		l.batch = int(min(max(first, lookupBatchFirst), float64(l.batch)))
	}
	l.pace = o.paceOf(p)
	offsets := scalar.OffsetsOf(p.Index.Cols)
	for _, c := range p.Handle {
		l.places = append(l.places, offsets[c])
	}
	err := l.pushToStore(ranges)
	if err == nil && l.index == nil {
		l.index, err = o.entries(p, ranges)
	}
	if err != nil {
		return nil, err
	}
	if p.Limit != nil {
		l.index = o.limited(p.Limit, l.index)
	}
	return l, nil
}

// entries reads the index, or one after another if rows are wanted that one of several leads to.
func (o *opener) entries(p *physical.Lookup, ranges []kvclient.KeyRange) (executor.Operator, error) {
	if p.Filter != nil {
		return o.open(p.Filter)
	}
	if p.Merged == nil {
		return o.read(p.Index, ranges)
	}
	var list []executor.Operator
	for _, r := range p.Merged {
		var own []kvclient.KeyRange
		if ranges != nil {
			own = append([]kvclient.KeyRange{}, access.Intersect(ranges, o.bindPath(r.Scan.Path).AllRanges())...)
		}
		op, err := o.read(r, own)
		if err != nil {
			for _, open := range list {
				err = errors.Join(err, open.Close())
			}
			return nil, err
		}
		list = append(list, op)
	}
	return executor.NewUnion(p.Index.Types(), list...), nil
}

// lookAhead reads index entries before any row, and reports whether there are at most so many.
func (l *lookupOp) lookAhead(ctx context.Context, most int) (few bool, err error) {
	if most == math.MaxInt32 || l.pace.applies() { // a hint says so, or the entries would be locked
		return true, nil
	}
	ahead := &gatheredOp{Operator: l.index}
	l.index = ahead
	for n := 0; n <= most; {
		b, err := ahead.Operator.Next(ctx)
		if errors.Is(err, io.EOF) {
			return true, nil
		}
		if err != nil {
			return false, err
		}
		n += b.Len()
		ahead.batches = append(ahead.batches, column.Compact(b))
	}
	return false, nil
}

func (l *lookupOp) Fields() []*tipb.FieldType { return l.fields }

func (l *lookupOp) Close() error {
	err := errors.Join(l.index.Close(), l.seen.Close())
	if l.rows != nil {
		if rerr := l.rows.Close(); err == nil {
			err = rerr
		}
	}
	return err
}

func (l *lookupOp) Next(ctx context.Context) (executor.Batch, error) {
	for {
		if l.rows != nil {
			b, err := l.rows.Next(ctx)
			if !errors.Is(err, io.EOF) {
				return b, err
			}
			rows := l.rows
			l.rows = nil
			if err := rows.Close(); err != nil {
				return executor.Batch{}, err
			}
		}
		keys, err := l.keys(ctx)
		if err != nil {
			return executor.Batch{}, err
		}
		if len(keys) == 0 {
			return executor.Batch{}, io.EOF
		}
		if l.rows, err = l.records(keys); err != nil {
			return executor.Batch{}, err
		}
	}
}

// records reads rows by their keys.
func (l *lookupOp) records(keys [][]byte) (executor.Operator, error) {
	if err := l.o.budget.spend(cost.LookupCost * float64(len(keys))); err != nil {
		return nil, err
	}
	rows, err := l.o.read(l.p.Table, access.RecordRanges(keys))
	if err != nil || l.p.Order == nil {
		return rows, err
	}
	return l.o.sorted(l.p, rows, l.p.Order, l.p.Table.Cols)
}

// keys are those of the records that the next batch of index rows leads to.
func (l *lookupOp) keys(ctx context.Context) ([][]byte, error) {
	if l.pace.applies() {
		l.batch = l.pace.next(lookupBatchMax)
	}
	var out [][]byte
	for len(out) < l.batch {
		if l.at >= l.pend.Len() {
			if l.done {
				break
			}
			b, err := l.index.Next(ctx)
			if errors.Is(err, io.EOF) {
				l.done, l.pend, l.at = true, executor.Batch{}, 0
				break
			}
			if err != nil {
				return nil, err
			}
			l.pend, l.at = b, 0
			continue
		}
		h, err := l.key(l.pend.Row(l.at))
		if err != nil {
			return nil, err
		}
		l.at++
		if isNew, err := l.isNew(h); err != nil {
			return nil, err
		} else if isNew {
			out = append(out, h)
		}
	}
	l.batch = min(4*l.batch, lookupBatchMax)
	return out, nil
}

// isNew reports whether no index has led to a record before.
func (l *lookupOp) isNew(key []byte) (bool, error) {
	if l.seen == nil {
		return true, nil
	}
	return l.seen.Add(key)
}

// key is that of the record that a row of the index leads to.
func (l *lookupOp) key(row int) ([]byte, error) {
	t := l.p.Table.Scan.Path.Table
	id, handle := t.ID, l.places
	if t.Partitioning != nil {
		last := len(handle) - 1
		id, handle = datum.FromColumn(l.pend.Cols[handle[last]], row, l.p.Handle[last].Type).Int64(), handle[:last]
	}
	key := tablekey.RecordPrefix(id)
	for i, place := range handle {
		ft := l.p.Handle[i].Type
		d := datum.FromColumn(l.pend.Cols[place], row, ft)
		if !t.CommonHandle {
			return memcmp.AppendInt64(key, int64(d.Uint64())), nil
		}
		var err error
		if key, err = datum.AppendKey(key, d, t.Columns[t.HandleColumns()[i]].Type); err != nil {
			return nil, err
		}
	}
	return key, nil
}

// gatherer is the part that joins have in common which look at one side's rows before they read the other side.
type gatherer struct {
	o       *opener
	outer   executor.Operator
	join    executor.Operator // nil before the outer side was looked at
	fields  []*tipb.FieldType
	batches []executor.Batch // of the outer side
	rows    int
	held    int64                 // bytes of gathered rows, charged to the query
	padding int64                 // bytes that a row has more where it goes, which count for gather's limit alone
	yields  bool                  // gather ends where memory is short
	keys    []*executor.Broadcast // that filters have of the rows
	// single holds the columns of the only outer row, if the inner side has at most one row too. The outer side is then the probe
	// side, whose columns the join passes on without copying them.
	single []arrow.Array
	// reversed is set if the outer side has so many rows that it is the probe side.
	reversed bool
}

func (g *gatherer) Fields() []*tipb.FieldType { return g.fields }

func (g *gatherer) Close() error {
	g.o.env.Memory.Shrink(g.held)
	g.held = 0
	defer func() {
		for _, k := range g.keys {
			k.Close()
		}
		g.keys = nil
	}()
	if g.join != nil {
		return g.join.Close() // closes the outer side, too
	}
	if g.outer == nil { // a join that has not started
		return nil
	}
	return g.outer.Close()
}

// onceOp may be closed again: by the join that failed to be built and by its owner.
type onceOp struct {
	executor.ParallelReader
	closed bool
}

func (o *opener) once(op executor.Operator) *onceOp {
	return &onceOp{ParallelReader: executor.ReadInParallel(op, o.env)}
}

func (o *onceOp) Close() error {
	if o.closed {
		return nil
	}
	o.closed = true
	return o.ParallelReader.Close()
}

// gather reads outer rows up to limits of rows and bytes; all tells whether there are no more.
func (g *gatherer) gather(ctx context.Context, limit int, bytes int64) (all bool, err error) {
	for g.rows <= limit && g.size() <= bytes && !(g.yields && g.o.env.Memory.Tight(g.held)) {
		b, err := g.outer.Next(ctx)
		if errors.Is(err, io.EOF) {
			return true, nil
		}
		if err != nil {
			return false, err
		}
		kept := retain(g.outer, b)
		if err := g.charge(kept); err != nil {
			return false, err
		}
		g.batches = append(g.batches, kept)
		g.rows += kept.Rows
	}
	return false, nil
}

// retain returns b, the last batch of op, in a dense form that stays valid.
func retain(op executor.Operator, b executor.Batch) executor.Batch {
	if executor.IsLasting(op) && b.Sel == nil {
		return b
	}
	if once, ok := op.(*onceOp); ok {
		op = once.Operator
	}
	l, ok := op.(*lookupJoinOp)
	if !ok || l.single == nil || b.Sel != nil {
		return column.Compact(b)
	}
	if _, ok := l.join.(*pointJoinOp); ok {
		return b
	}
	// Columns that l has gathered stay valid. A chain of joins would otherwise copy each of them once for each later join.
	first := 0
	if l.p.Outer() == l.p.Right {
		first = len(b.Cols) - len(l.single)
	}
	end := first + len(l.single)
	if !slices.Equal(b.Cols[first:end], l.single) {
		return column.Compact(b)
	}
	copied := func(cols []arrow.Array) []arrow.Array {
		return column.Compact(executor.Batch{Cols: cols, Rows: b.Rows}).Cols
	}
	return executor.Batch{Cols: slices.Concat(copied(b.Cols[:first]), l.single, copied(b.Cols[end:])), Rows: b.Rows}
}

func (g *gatherer) size() int64 { return g.held + int64(g.rows)*g.padding }

func (g *gatherer) charge(b executor.Batch) error {
	n := column.Size(b)
	if err := g.o.env.Memory.Grow(n); err != nil {
		return err
	}
	g.held += n
	return nil
}

// rest gives what was gathered and then what was not, and the memory of each batch back once it was read.
func (g *gatherer) rest() executor.Operator {
	op := &gatheredOp{Operator: g.outer, of: g, batches: g.batches}
	g.batches = nil
	return op
}

// lookupJoinOp is an index join: the outer side is gathered, its keys become ranges of the inner side, and an ordinary hash
// join joins the gathered rows with what the ranges give. If the outer side has more rows than was thought, the inner
// side is read as a whole instead.
type lookupJoinOp struct{ gatheredJoin }

func (l *lookupJoinOp) Next(ctx context.Context) (executor.Batch, error) {
	if l.join == nil {
		if err := l.start(ctx); err != nil {
			return executor.Batch{}, err
		}
	}
	return l.join.Next(ctx)
}

// start gathers the outer rows and opens the join.
func (l *lookupJoinOp) start(ctx context.Context) error {
	if err := l.openOuter(l.p.Outer()); err != nil {
		return err
	}
	all, err := l.gather(ctx, max(int(l.p.Lookup.Path.Limit), 1), math.MaxInt64)
	if err != nil {
		return err
	}
	sub := l.o.forTree()
	if side := l.p.Lookup; all && side.FirstMatch != nil && l.rows <= min(rowByRowMax, side.FirstMatchRows) &&
		l.o.locksAny(side.Inner) {
		return l.openFirstMatch(sub)
	}
	sub.takesAll = sub.takesAll || l.rows > 1 // the gateway would scan the ranges of the keys one by one
	var inner *tipb.Executor
	if all {
		inner, err = l.lookedUp(ctx, sub)
	}
	small := inner != nil && l.rows <= executor.PipelineRowsMax
	if err == nil && inner == nil {
		inner, err = l.whole(ctx, sub, all)
	}
	if err != nil {
		return err
	}
	if l.single != nil && l.o.stats == nil && l.p.Lookup.Path.Index == nil && keyEnforcesJoin(l.p) {
		op, err := sub.leaves[inner].open()
		if err == nil {
			l.join = &pointJoinOp{Operator: op, of: l}
		}
		return err
	}
	switch t, err := l.o.sharedJoin(l.p, l.isSwapped()); {
	case err != nil:
		return err
	case t != nil && small:
		return l.openShared(t, sub, l.p.Outer(), inner)
	}
	return l.open(sub, l.p.Outer(), inner)
}

// openFirstMatch runs the inner side for each of the gathered rows.
func (l *lookupJoinOp) openFirstMatch(sub *opener) error {
	sub.takesAll = false
	sub.setPart(l.p.Lookup.Outer, l.batches)
	join, err := sub.open(l.p.Lookup.FirstMatch)
	if err != nil {
		return err
	}
	l.join = join
	return l.outer.Close()
}

// whole reads all of the inner side, but for what filters by the outer keys drop. all tells that the outer rows have been gathered.
func (l *lookupJoinOp) whole(ctx context.Context, sub *opener, all bool) (_ *tipb.Executor, err error) {
	side := l.p.Lookup
	if limit := max(side.FilterRows, l.p.ReversalRows); limit > 0 && !all {
		l.yields = true
		if all, err = l.gatherBuildSide(ctx, l.p, limit, math.MaxInt64); err != nil {
			return nil, err
		}
		all = all && l.rows <= side.FilterRows
	}
	if err := l.checkpoint(l.p.Outer()); err != nil {
		return nil, err
	}
	if all {
		l.keys = sub.addKeys(side.Filters, l.batches, l.p.Outer().Basics().Cols)
	}
	return sub.tree(side.Whole)
}

// lookedUp reads the inner rows by the keys of the outer ones. It is nil if an index has more entries for them than are worth looking up.
func (l *lookupJoinOp) lookedUp(ctx context.Context, sub *opener) (*tipb.Executor, error) {
	ranges, err := l.ranges()
	if err != nil {
		return nil, err
	}
	side := l.p.Lookup
	if len(ranges) == 0 {
		return sub.leaf(side.Inner, func() (executor.Operator, error) { return executor.NewValues(side.Inner.Types()), nil }), nil
	}
	if side.Part != nil {
		return l.derived(ctx, sub, ranges)
	}
	if l.joinsSingleRows(ranges) {
		l.single = l.batches[0].Cols
	}
	if r, ok := side.Inner.(*physical.Reader); ok {
		read := sub.read
		if l.single != nil && side.Path.Index == nil {
			read = sub.readRecord
		}
		return sub.leaf(r, func() (executor.Operator, error) { return read(r, ranges) }), nil
	}
	rows, err := sub.fetch(ctx, side.Inner, ranges, side.EntriesMax)
	if err != nil || rows == nil {
		l.single = nil
		return nil, err
	}
	return sub.leaf(side.Inner, func() (executor.Operator, error) { return rows, nil }), nil
}

// RecordReader is a Runtime that decodes a record without operators.
type RecordReader interface {
	// ReadRecord returns a batch that stays valid. It has no rows if the record does not exist.
	ReadRecord(ctx context.Context, of *StoredColumns, key []byte) (executor.Batch, error)
}

// readRecord is read for the range of one record, which the session fetches with a point get.
func (o *opener) readRecord(p *physical.Reader, ranges []kvclient.KeyRange) (executor.Operator, error) {
	if rt, ok := o.rt.(RecordReader); ok && o.stats == nil && p.IsScan() && !p.Scan.Scan.NonLocking {
		if stored := storedColumns(p, p.Cols); stored != nil {
			b, err := rt.ReadRecord(o.ctx, stored, ranges[0].Start)
			if err != nil {
				return nil, err
			}
			return executor.NewValues(p.Types(), b), nil
		}
	}
	req, err := o.request(p, p.Child, p.Cols, ranges)
	if err != nil {
		return nil, err
	}
	req.Records = [][]byte{ranges[0].Start}
	return o.rt.Read(o.ctx, req)
}

// joinsSingleRows reports whether the join pairs one outer row with the row of a unique key, which ranges select.
func (l *lookupJoinOp) joinsSingleRows(ranges []kvclient.KeyRange) bool {
	return l.rows == 1 && len(l.batches) == 1 && l.p.Kind.RightColumns() && l.p.Lookup.Path.NamesRows() &&
		len(ranges) == 1 && len(ranges[0].End) == len(ranges[0].Start)+1 // see access.PointRanges
}

// gatheredOp gives gathered batches and then the rest of what they were gathered from.
type gatheredOp struct {
	executor.Operator
	of      *gatherer // nil: somebody else accounts for the batches
	batches []executor.Batch
	read    int64 // bytes of the last batch
	passes  bool  // the last batch was not gathered
}

func (g *gatheredOp) AcceptMorsels() { executor.AcceptMorsels(g.Operator) }
func (g *gatheredOp) Lasting() bool  { return !g.passes || executor.IsLasting(g.Operator) }

func (g *gatheredOp) Next(ctx context.Context) (executor.Batch, error) {
	if g.read > 0 {
		g.of.o.env.Memory.Shrink(g.read)
		g.of.held -= g.read
		g.read = 0
	}
	if len(g.batches) > 0 {
		b := g.batches[0]
		g.batches[0], g.batches = executor.Batch{}, g.batches[1:]
		if g.of != nil {
			g.read = column.Size(b)
		}
		return b, nil
	}
	g.passes = true
	return g.Operator.Next(ctx)
}

// ranges turns the keys of the outer rows to ranges of the inner side.
func (l *lookupJoinOp) ranges() ([]kvclient.KeyRange, error) {
	if l.p.Lookup.RangePaths != nil {
		return l.rangesOfRows(), nil
	}
	path := l.o.bindPath(l.p.Lookup.Path)
	keys, err := l.newKeyMaker(path)
	if err != nil {
		return nil, err
	}
	seen := map[string]bool{}
	var list []kvclient.KeyRange
	for _, b := range l.batches {
		if err := keys.eval(b); err != nil {
			return nil, err
		}
		for i := range b.Rows {
			own, ok := keys.keys(i)
			if !ok || len(list) > l.rows+keyrange.PointsMax {
				return path.AllRanges(), nil
			}
			for _, key := range own {
				if !seen[string(key)] {
					seen[string(key)] = true
					list = append(list, kvclient.KeyRange{Start: key, End: tablekey.PrefixNext(key)})
				}
			}
		}
	}
	if list = path.Spread(list); path.NamesRows() {
		list = access.PointRanges(list)
	}
	return list, nil
}

// keyMaker makes key prefixes of rows: constants and outer expressions in the key's order.
type keyMaker struct {
	path  *access.Path
	parts []keyPart
	one   [1][]byte // the usual result of keys
}

// keyPart is a column of the outer side or an expression over it. It is zero for a constant.
type keyPart struct {
	ft     *tipb.FieldType
	offset int       // of the column
	expr   expr.Expr // nil for a column
	values arrow.Array
}

func (l *lookupJoinOp) newKeyMaker(path *access.Path) (*keyMaker, error) {
	input := l.p.Outer().Basics().Cols
	k := &keyMaker{path: path, parts: make([]keyPart, len(path.Parts))}
	for i, part := range path.Parts {
		if part.Outer == nil {
			continue
		}
		if at := slices.Index(input, part.Outer.Col); part.Outer.IsCol() && at >= 0 {
			k.parts[i] = keyPart{ft: l.outer.Fields()[at], offset: at}
			continue
		}
		pb, err := l.o.exprs([]*scalar.Expr{part.Outer}, input)
		if err != nil {
			return nil, err
		}
		e, err := expr.Compile(pb[0], l.outer.Fields(), l.o.env.Expr)
		if err != nil {
			return nil, err
		}
		k.parts[i] = keyPart{ft: e.Type(), expr: e}
	}
	return k, nil
}

func (k *keyMaker) eval(b executor.Batch) (err error) {
	for i := range k.parts {
		switch part := &k.parts[i]; {
		case part.expr != nil:
			if part.values, err = part.expr.Eval(b); err != nil {
				return err
			}
		case part.ft != nil:
			part.values = b.Cols[part.offset]
		}
	}
	return nil
}

// keys returns the key prefixes of row i, which are valid until the next call. ok is false if they are not known.
func (k *keyMaker) keys(i int) (keys [][]byte, ok bool) {
	switch key, fit := k.key(i); fit {
	case keyrange.Fits:
		return append(k.one[:0], key), true
	case keyrange.Never:
		return nil, true
	}
	values := make([]*scalar.Expr, len(k.parts))
	for n, part := range k.parts {
		if part.ft == nil {
			values[n] = k.path.Parts[n].Points[0]
		} else {
			values[n] = scalar.Const(datum.FromColumn(part.values, i, part.ft), part.ft)
		}
	}
	return k.path.KeysOf(values)
}

// key is the key prefix of row i; NULL matches nothing.
func (k *keyMaker) key(i int) ([]byte, keyrange.Fit) {
	key := k.path.KeyPrefix()
	for n, part := range k.path.Parts {
		var f keyrange.Fit
		form := k.path.Form(part)
		if k.parts[n].ft == nil {
			if key, f = form.AppendPoint(key, part.Points[0]); f != keyrange.Fits {
				return nil, f
			}
			continue
		}
		d := datum.FromColumn(k.parts[n].values, i, k.parts[n].ft)
		if d.IsNull() {
			return nil, keyrange.Never
		}
		if form.Bare && d.Kind() == datum.Int64 && !scalar.IsUnsigned(form.Type) {
			key = memcmp.AppendInt64(key, d.Int64())
			continue
		}
		if key, f = form.AppendDatum(key, d); f != keyrange.Fits {
			return nil, f
		}
	}
	return key, keyrange.Fits
}
