package session

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
)

// programHost runs the statements of stored programs in the session.
type programHost struct {
	s *Session
	// w receives the result sets of a procedure's queries. It is nil if there is no client to receive them.
	w       *wire.Writer
	routine string // the qualified name of the running procedure
	// outer is the statement that invoked the trigger or function. It is nil for procedures and events.
	outer *execution
	ctx   context.Context
	// converter is nil until a value is converted; see conversion.
	converter *execution
}

var _ interpreter.Host = (*programHost)(nil)

func (s *Session) programHost(ctx context.Context, w *wire.Writer, outer *execution) *programHost {
	s.admission.markIrreversible() // a program may change variables and take user-level locks
	return &programHost{s: s, ctx: ctx, w: w, outer: outer}
}

// idleExecution returns an execution that runs no statement. It has the current settings and the rules of a statement like node.
func (h *programHost) idleExecution(node ast.StmtNode) *execution {
	return h.s.newExecution(h.ctx, &statement{node: node}, new(measurement), nil, 1)
}

// conversion returns the execution that converts values by the rules of INSERT, in the current SQL mode and time zone.
func (h *programHost) conversion() *execution {
	if e := h.converter; e == nil || e.expr.SQLMode != planner.ExprMode(h.s.parser.mode) || e.expr.Location != h.s.location {
		h.converter = h.idleExecution(&ast.InsertStmt{})
	}
	return h.converter
}

// bind returns the statement for q, with the values of the variables that it reads as parameters. It prepares q on first use.
func (h *programHost) bind(q *program.SQL, args []interpreter.Value) *statement {
	p, ok := q.Kept.(*prepared)
	if !ok {
		p = &prepared{
			s: h.s, node: dialect.Upkeep(q.Node), text: q.Text, markers: len(q.Reads),
			digest: h.s.gw.Insight.Digest(q.Text, h.s.parser.mode),
		}
		p.kept.key = planKey{q.Key, h.s.parseSettings()}
		q.Kept = p
	}
	st := p.with(programParams(args))
	st.prepared, st.inProgram = false, true
	return st
}

func programParams(args []interpreter.Value) []wire.Param {
	params := make([]wire.Param, len(args))
	for i, v := range args {
		if v.Type == nil {
			v.Type = untypedNull
		}
		params[i] = wire.Param{Value: v.Datum, Type: v.Type}
	}
	return params
}

// Run implements interpreter.Host.
func (h *programHost) Run(ctx context.Context, q *program.SQL, args []interpreter.Value) error {
	st := h.bind(q, args)
	if h.w == nil {
		st.rowSink = func(res *result) error { return h.discard(ctx, res) }
		return h.s.runProgramStatement(ctx, st, wire.Inner(h.s.conn))
	}
	if !h.s.conn.Has(mysql.ClientMultiResults) {
		st.rowSink = func(res *result) error {
			return errors.Join(mysql.NewErr(mysql.ErrSpBadselect, h.routine), res.rows.Close())
		}
	}
	more := h.w.More
	h.w.More = true
	defer func() { h.w.More = more }()
	if err := h.s.runProgramStatement(ctx, st, h.w); err != nil {
		return err
	}
	h.w.Drop()
	return h.w.Finish()
}

// discard reads and drops a result set that has no recipient, as in an event. In a function or trigger, a result set is an error.
func (h *programHost) discard(ctx context.Context, res *result) error {
	if h.s.txn.Inner() {
		return errors.Join(mysql.NewErr(mysql.ErrSpNoRetset, h.s.programs.innermostKind), res.rows.Close())
	}
	rows := &programRows{}
	return errors.Join(rows.fill(ctx, h.s, res), rows.buffer.Close())
}

// Query implements interpreter.Host.
func (h *programHost) Query(ctx context.Context, q *program.SQL, args []interpreter.Value) (interpreter.Rows, error) {
	st := h.bind(q, args)
	if st.selectsInto = q.Into != nil; st.selectsInto {
		st.intoDeclared = !slices.ContainsFunc(q.Into, func(to program.Place) bool { return to.Kind == program.UserVar })
	}
	rows := &programRows{}
	st.rowSink = func(res *result) error {
		if q.Into != nil && res.plan != nil {
			rows.fields = res.plan.Fields
		}
		return rows.fill(ctx, h.s, res)
	}
	if err := h.s.runProgramStatement(ctx, st, wire.Inner(h.s.conn)); err != nil {
		if rows.buffer != nil {
			err = errors.Join(err, rows.buffer.Close())
		}
		return nil, err
	}
	return rows, nil
}

// programRows buffers the result of a query that a stored program reads row by row.
type programRows struct {
	buffer *executor.RowBuffer
	types  []*tipb.FieldType
	fields []logical.Field // only of SELECT ... INTO: through a cursor, a hexadecimal literal is a string
	batch  column.Batch
	next   int
}

// fill reads all rows of a result into the buffer and closes the result.
func (r *programRows) fill(ctx context.Context, s *Session, res *result) (err error) {
	rows := res.rows
	res.rows = nil // the statement now ends with an OK, which is discarded
	defer func() { err = errors.Join(err, rows.Close()) }()
	for _, c := range res.columns {
		r.types = append(r.types, c.Type)
	}
	r.buffer = executor.NewRowBuffer(r.types, s.memory(), s.gw.Spill)
	n := uint64(0)
	err = executor.EachBatch(ctx, rows, func(b executor.Batch) error {
		n += uint64(b.Len())
		return r.buffer.Append(b)
	})
	if err != nil {
		return err
	}
	s.foundRows, res.ok.Affected = res.plan.foundRows(n), n
	return r.buffer.Finish()
}

// Next implements interpreter.Rows.
func (r *programRows) Next() ([]interpreter.Value, error) {
	for r.next >= r.batch.Len() {
		b, err := r.buffer.Next()
		if errors.Is(err, io.EOF) {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		r.batch, r.next = b, 0
	}
	row := make([]interpreter.Value, len(r.types))
	for i, ft := range r.types {
		v := varFromColumn(r.batch.Cols[i], r.batch.Row(r.next), ft)
		row[i] = interpreter.Value{Datum: v.val, Type: v.ft, Hex: i < len(r.fields) && r.fields[i].Hex}
	}
	r.next++
	return row, nil
}

// Close implements interpreter.Rows.
func (r *programRows) Close() error { return r.buffer.Close() }

// Evaluate implements interpreter.Host.
func (h *programHost) Evaluate(
	ctx context.Context, q *program.SQL, args []interpreter.Value, assigned bool,
) (interpreter.Value, error) {
	s, isHex := h.s, assigned && convert.HexLiteral(q.Expr) != nil
	s.warnings, s.previous = nil, conditionCounts{}
	if q.Pure {
		v, err := h.evalPure(q, args, assigned)
		v.Hex = isHex
		return v, err
	}
	st := &statement{node: doStmt(q.Expr), text: q.Text, params: programParams(args), inProgram: true}
	m := new(measurement)
	defer m.buffers.Release()
	for {
		e := s.newExecution(ctx, st, m, nil, 1)
		m.buffers.Release()
		e.chargeBuffers()
		if assigned {
			e.assignResult()
		}
		v, err := evaluator{e}.programValue(q, args)
		if err != nil {
			if err = e.undo(err); e.retypesFiles(err) {
				err = e.resetForRetry()
			}
			if err != nil {
				return interpreter.Value{}, err
			}
			continue
		}
		e.collectWarnings()
		if !s.txn.MultiStatement() && s.txn.Current() != nil {
			err = s.txn.Commit(ctx)
		}
		return interpreter.Value{Datum: v.val, Type: v.ft, Hex: isHex}, err
	}
}

// StrictConditions implements interpreter.Host. As in MySQL, the conditions of a strict program only warn of lost data, unless it
// runs for a statement that would fail for that.
func (h *programHost) StrictConditions() bool {
	isStrict := func(e *execution) bool { return e.expr.Flags&dag.FlagTruncateAsWarning == 0 }
	return slices.ContainsFunc(h.s.programs.enclosing, isStrict) && h.s.assignsStrictly()
}

func doStmt(x ast.ExprNode) *ast.DoStmt { return &ast.DoStmt{Exprs: []ast.ExprNode{x}} }

// Convert implements interpreter.Host.
func (h *programHost) Convert(_ context.Context, to *program.Variable, v interpreter.Value) (interpreter.Value, error) {
	if to.Type == nil || v.Type == to.Type {
		return v, nil
	}
	if v.Hex && !v.IsNull() && column.EvalOf(to.Type) <= column.EvalDecimal {
		if n, fits := assign.BigEndian(v.Bytes()); fits {
			v = interpreter.Value{Datum: datum.NewUint64(n)}
		}
	}
	if v.Kind() == datum.Int64 && to.Type.Tp == column.TypeLongLong && to.Type.Flag&column.FlagUnsigned == 0 {
		return interpreter.Value{Datum: v.Datum, Type: to.Type}, nil
	}
	e := h.conversion()
	converter := convert.New(&e.expr, functions{e}, h.s.parser.mode.HasStrictMode())
	d, err := convert.Variable(converter, to.Name, to.Type, v.Datum, v.Type)
	e.collectWarnings()
	return interpreter.Value{Datum: d, Type: to.Type}, err
}

// UserVar implements interpreter.Host.
func (h *programHost) UserVar(name string) interpreter.Value {
	v := h.s.userVar(name)
	return interpreter.Value{Datum: v.val, Type: v.ft}
}

// SetUserVar implements interpreter.Host.
func (h *programHost) SetUserVar(name string, v interpreter.Value) {
	if h.outer != nil { // the outer statement may be retried, which must undo the assignment
		functions{h.outer}.SetUserVar(name, v.Datum, v.Type)
		return
	}
	h.s.setUserVar(name, newUserVar(v.Datum, v.Type))
}

// ConditionText implements interpreter.Host. The text is utf8mb3.
func (h *programHost) ConditionText(text string) interpreter.Value {
	ft := scalar.FixedText(scalar.FromCondition, len(text))
	held, _ := charset.Find(ft.Charset).AppendEncoded(nil, []byte(text))
	return interpreter.Value{Datum: datum.NewBytes(held), Type: ft}
}

// Diagnose implements interpreter.Host. It returns false for errors that condition handlers must not catch, because they end the
// whole statement or the connection.
func (h *programHost) Diagnose(ctx context.Context, err error) (interpreter.Diagnostic, bool) {
	if raised := (*interpreter.Raised)(nil); errors.As(err, &raised) {
		return raised.Diagnostic, true
	}
	e := clienterr.Of(ctx, err)
	endsEnclosing := h.s.txn.Inner() && (clienterr.IsRetryable(err) || e.Code == mysql.ErrLockWaitTimeout)
	if ctx.Err() != nil || kvutil.IsUndetermined(err) || wire.IsBroken(err) || endsEnclosing {
		return interpreter.Diagnostic{}, false
	}
	return interpreter.Diagnostic{Level: "Error", Code: e.Code, State: e.State, Message: e.Message}, true
}

// Diagnostics implements interpreter.Host.
func (h *programHost) Diagnostics() []interpreter.Diagnostic {
	list := slices.Clone(h.s.warnings)
	for i, w := range list {
		if w.State == "" {
			list[i].State = sqlerr.Errorf(w.Code, "").State
		}
	}
	return list
}

// SetDiagnostics implements interpreter.Host.
func (h *programHost) SetDiagnostics(list []interpreter.Diagnostic) {
	h.s.warnings = slices.Clone(list)
}

// RowCount implements interpreter.Host.
func (h *programHost) RowCount() int64 { return h.s.rowCount }

// ResetRowCount implements interpreter.Host.
func (h *programHost) ResetRowCount() { h.s.rowCount = 0 }

// Zone implements interpreter.Host.
func (h *programHost) Zone() *time.Location { return h.s.location }
