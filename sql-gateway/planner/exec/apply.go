package exec

import (
	"cmp"
	"context"
	"math"
	"unsafe"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// applyOp runs the right side once for each left row, with the row's values in the place of outer references. It is what
// is left when decorrelate finds no join: correct, and as slow as it sounds; equal outer values are run once.
type applyOp struct {
	o      *opener
	p      *physical.Apply
	left   executor.Operator
	fields []*tipb.FieldType
	// refs are the places among the left columns that the right side refers to.
	refs []int
	memo map[string]applyResult
	held int64 // the bytes of memo
	// fetched holds the rows that were read ahead, by the same keys as memo.
	fetched map[string]*fetchedRows
	alone   int // the runs that have read for themselves in order to lock less

	input            executor.Batch
	next, fetchedEnd int             // the first row of input that has not run, and that was not read ahead
	pending          [][]datum.Datum // the right rows that have yet to be paired with the row before next
}

// outerValues binds the outer references of the right side.
type outerValues = map[*scalar.Column]*scalar.Expr

// applyResult is the outcome of one run of the right side.
type applyResult struct {
	rows    [][]datum.Datum
	failure datum.Datum // the code of a deferred error, or NULL
}

// memoMax bounds the remembered results, in bytes. memoEntry is the overhead of each.
const memoMax, memoEntry = 8 << 20, 128

// rowsSize estimates the bytes that rows occupy.
func rowsSize(rows ...[]datum.Datum) (n int64) {
	const header, perValue = 24, int(unsafe.Sizeof(datum.Datum{}))
	for _, row := range rows {
		n += int64(header + len(row)*perValue + payloadSize(row...))
	}
	return n
}

func (o *opener) apply(p *physical.Apply) (executor.Operator, error) {
	left, err := o.open(p.Left)
	if err != nil {
		return nil, err
	}
	a := &applyOp{o: o, p: p, left: left, fields: p.Types(), memo: map[string]applyResult{}}
	if logical.IsVolatile(p.Node.Right) {
		a.held = memoMax // equal outer values may have different results
	}
	free := logical.FreeColumns(p.Node.Right)
	for _, e := range append(p.Node.On[:len(p.Node.On):len(p.Node.On)], p.Node.NullAware...) {
		free.AddColumns(e)
	}
	for i, c := range p.Left.Basics().Cols {
		if free[c] {
			a.refs = append(a.refs, i)
		}
	}
	return a, nil
}

func (a *applyOp) Fields() []*tipb.FieldType { return a.fields }
func (a *applyOp) Close() error              { return a.left.Close() }

func (a *applyOp) Next(ctx context.Context) (_ executor.Batch, err error) {
	out, size := newRowSink(a.fields), 0
	for out.len() < expr.Threshold(a.o.env.Expr, column.BatchSize, 4) && size < maxLateralBytes && err == nil {
		switch {
		case len(a.pending) > 0:
			size += a.appendLeft(out) + payloadSize(a.pending[0]...)
			err = out.appendDatums(len(a.input.Cols), a.pending[0])
			a.pending = a.pending[1:]
		case a.next < a.fetchedEnd:
			a.next++
			err = cmp.Or(a.row(out, a.input, a.input.Row(a.next-1)), overload.Checkpoint(ctx))
		case a.next < a.input.Len():
			a.fetchedEnd, err = a.prefetch(ctx, a.input, a.next)
		case out.len() > 0:
			return out.batch(), nil
		default:
			a.next, a.fetchedEnd = 0, 0
			a.input, err = a.left.Next(ctx)
		}
	}
	if err != nil {
		return executor.Batch{}, err
	}
	return out.batch(), overload.Checkpoint(ctx)
}

// row appends what one left row gives.
func (a *applyOp) row(out *rowSink, b executor.Batch, i int) error {
	res, binds, err := a.right(b, i)
	if err == nil {
		err = a.joinRow(out, b, i, res.rows, binds)
	}
	if err != nil || a.p.Node.Failure == nil {
		return err
	}
	return out.appendDatums(len(a.fields)-1, []datum.Datum{res.failure}) // such an apply has one row for each left row
}

// joinRow appends the join of a left row with the rows of its run. Pairs are left pending.
func (a *applyOp) joinRow(out *rowSink, b executor.Batch, i int, rows [][]datum.Datum, binds outerValues) error {
	left := func() error { return out.appendColumns(0, b.Cols, i) }
	switch a.p.Kind() {
	case logical.JoinSemi:
		if len(rows) == 0 {
			return nil
		}
		return left()
	case logical.JoinAnti:
		verdict, err := a.membership(rows, binds)
		if err != nil || verdict != isFalse {
			return err
		}
		return left()
	case logical.JoinMark:
		verdict, err := a.membership(rows, binds)
		if err != nil {
			return err
		}
		if err := left(); err != nil {
			return err
		}
		return out.appendDatums(len(b.Cols), []datum.Datum{verdict.datum()})
	}
	if a.pending = rows; len(rows) == 0 && a.p.Kind() == logical.JoinLeft {
		a.pending = [][]datum.Datum{make([]datum.Datum, len(a.p.Right.Basics().Cols))}
	}
	return nil
}

// isUnused reports whether left column k is a string or a document that only the right side reads. It is not repeated in each pair.
func (a *applyOp) isUnused(k int) bool {
	c := a.p.Left.Basics().Cols[k]
	return column.KindOf(c.Type) == column.Bytes && a.p.Node.Needed != nil && !a.p.Node.Needed[c]
}

// appendLeft appends the left columns of a pending pair, and returns the bytes of their strings.
func (a *applyOp) appendLeft(out *rowSink) (size int) {
	i := a.input.Row(a.next - 1)
	for k, c := range a.input.Cols {
		if a.isUnused(k) {
			out.cols[k].AppendZero()
			continue
		}
		size += out.repeat(k, c, i, a.o.env.Expr)
	}
	return size
}

// outerValues returns the values of a left row that the right side refers to, and a key that identifies them.
func (a *applyOp) outerValues(b executor.Batch, i int) (binds outerValues, key string) {
	binds = make(outerValues, len(a.refs))
	cols := a.p.Left.Basics().Cols
	for _, at := range a.refs {
		d := datum.FromColumn(b.Cols[at], i, a.left.Fields()[at]).Clone()
		e := scalar.Const(d, cols[at].Type)
		binds[cols[at]] = e
		key += e.Key()
	}
	return binds, key
}

// right runs the right side for a left row.
func (a *applyOp) right(b executor.Batch, i int) (applyResult, outerValues, error) {
	binds, key := a.outerValues(b, i)
	if res, ok := a.memo[key]; ok && a.o.env.Expr.Apply(optimization.SubqueryCache) {
		return res, binds, nil
	}
	res, err := a.run(binds, a.fetched[key])
	if size := int64(memoEntry+len(key)) + rowsSize(res.rows...); err == nil && a.held+size < memoMax {
		a.held += size
		a.memo[key] = res
	}
	return res, binds, err
}

// run runs the right side with the given outer values. fetched is nil unless its rows were read ahead.
func (a *applyOp) run(binds outerValues, fetched *fetchedRows) (applyResult, error) {
	n, limit := a.p.Node, math.MaxInt
	switch {
	case !n.Kind.RightColumns() && len(n.NullAware) == 0: // EXISTS
		limit = 1
	case n.Single:
		limit = 2
	}
	var rows [][]datum.Datum
	var err error
	if fetched != nil && a.p.Right == physical.Node(fetched.of) {
		rows = fetched.rows[:min(len(fetched.rows), limit)]
	} else {
		o := a.o.with(binds)
		o.fetched, o.takesAll = fetched, false
		rows, err = o.run(a.p.Right, limit)
	}
	if err == nil && n.Single && len(rows) > 1 {
		err = sqlerr.New(mysql.ErrSubqueryNo1Row)
	}
	if err != nil && n.Failure != nil {
		if number, ok := a.o.deferred.add(err); ok {
			return applyResult{failure: datum.NewInt64(scalar.FailureCode(number))}, nil
		}
	}
	return applyResult{rows: rows}, err
}

// verdict is the outcome of EXISTS or IN.
type verdict uint8

const (
	isFalse verdict = iota
	isTrue
	isUnknown
)

func (v verdict) datum() datum.Datum {
	if v == isUnknown {
		return datum.Datum{}
	}
	return datum.NewInt64(int64(v))
}

// membership decides IN by its equalities over the right rows; without any, a row is enough.
func (a *applyOp) membership(rows [][]datum.Datum, binds map[*scalar.Column]*scalar.Expr) (verdict, error) {
	if len(a.p.Node.NullAware) == 0 {
		if len(rows) > 0 {
			return isTrue, nil
		}
		return isFalse, nil
	}
	out := isFalse
	o := a.o.with(binds)
	for _, r := range rows {
		v, err := o.equalRow(a.p.Node.NullAware, a.p.Right.Basics().Cols, r)
		if err != nil || v == isTrue {
			return v, err
		}
		if v == isUnknown {
			out = isUnknown
		}
	}
	return out, nil
}

// equalRow evaluates the equalities for one right row.
func (o *opener) equalRow(eqs []*scalar.Expr, cols []*scalar.Column, row []datum.Datum) (verdict, error) {
	m := make(map[*scalar.Column]*scalar.Expr, len(cols))
	for i, c := range cols {
		m[c] = scalar.Const(row[i], c.Type)
	}
	out := isTrue
	for _, e := range eqs {
		d, err := o.constant(e.Substitute(m))
		switch {
		case err != nil:
			return isFalse, err
		case d.IsNull():
			out = isUnknown
		case d.Int64() == 0:
			return isFalse, nil
		}
	}
	return out, nil
}

// rowSink collects rows into a batch.
type rowSink struct {
	cols    []*column.Builder
	aliases map[int]arrow.Array // columns of a single row that replace their builders; see repeat
}

func newRowSink(fields []*tipb.FieldType) *rowSink {
	s := &rowSink{}
	for _, ft := range fields {
		s.cols = append(s.cols, column.NewBuilder(ft, 16))
	}
	return s
}

func (s *rowSink) appendColumns(at int, cols []arrow.Array, i int) error {
	for k, c := range cols {
		s.cols[at+k].AppendFrom(c, i)
	}
	return nil
}

// minAliasedBytes is the size from which a batch for each row costs less than a copy of a value.
const minAliasedBytes = 8 << 10

// repeat appends row i of c, an input column of a lateral join, to column k. It returns the bytes to count towards maxLateralBytes.
// A large value ends the batch. In the first row it is not copied, so the batch is valid only as long as c.
func (s *rowSink) repeat(k int, c arrow.Array, i int, x *expr.Context) (size int) {
	strings, ok := c.(*array.Binary)
	if ok && c.IsValid(i) {
		size = strings.ValueLen(i)
	}
	switch {
	case size < expr.Threshold(x, minAliasedBytes, 16):
		s.cols[k].AppendFrom(c, i)
		return size
	case s.cols[k].Len() > 0:
		s.cols[k].AppendFrom(c, i)
	default:
		if s.cols[k].AppendZero(); s.aliases == nil {
			s.aliases = map[int]arrow.Array{}
		}
		s.aliases[k] = column.Binary(1, []int32{0, int32(size)}, strings.Value(i), nil, 0)
	}
	return maxLateralBytes
}

func (s *rowSink) appendDatums(at int, row []datum.Datum) error {
	for k, d := range row {
		if d.IsNull() {
			s.cols[at+k].AppendNull()
		} else if err := d.AppendTo(s.cols[at+k]); err != nil {
			return err
		}
	}
	return nil
}

// len returns the number of rows in the first column.
func (s *rowSink) len() int {
	if len(s.cols) == 0 {
		return 0
	}
	return s.cols[0].Len()
}

// padTo appends NULLs until each column has the given number of rows.
func (s *rowSink) padTo(rows int) {
	for _, c := range s.cols {
		for c.Len() < rows {
			c.AppendNull()
		}
	}
}

func (s *rowSink) batch() executor.Batch {
	b := executor.Batch{Cols: make([]arrow.Array, len(s.cols))}
	for i, c := range s.cols {
		b.Rows = c.Len()
		b.Cols[i] = c.Detach()
	}
	for k, c := range s.aliases {
		b.Cols[k] = c
	}
	return b
}
