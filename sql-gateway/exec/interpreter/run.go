// Package interpreter compiles stored programs with the settings and types of the schema, and runs them. It calls a Host for
// everything that needs the session, such as executing a SQL statement.
package interpreter

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Frame holds the inputs and outputs of one execution of a program.
type Frame struct {
	// Params holds the argument values. Run overwrites them with the final values of the parameters.
	Params []Value
	// Old and New are a trigger's OLD and NEW rows. The trigger may modify New.
	Old, New []datum.Datum
	// Authorize, if not nil, is called before a column of Old or New is read or assigned.
	Authorize func(column int, assigns bool) error
	// Assigned, if not nil, is called after a column of New has been assigned.
	Assigned func(column int)
}

// interpreter is the state of one execution of a program.
type interpreter struct {
	*program.Program
	*Frame
	host    Host
	locals  []Value
	cursors []Rows
	blocks  []*program.Block // enclosing blocks whose handlers are active, outermost first
	handled *Diagnostic      // the condition that activated the running handler
	cause   error            // the error behind handled; nil for a warning
	result  Value
	zone    *time.Location // that of the TIMESTAMP values in locals
}

// completion describes where control goes after a statement.
type completion struct {
	flow  controlFlow
	label string         // target of flowLeave and flowIterate
	block *program.Block // target of flowExit
}

// controlFlow is the kind of a completion.
type controlFlow uint8

const (
	flowNext    controlFlow = iota // continue with the next statement
	flowLeave                      // LEAVE a block or loop
	flowIterate                    // ITERATE a loop
	flowExit                       // leave the block that declares an EXIT handler
	flowReturn                     // RETURN from a function
)

// Run executes the program. For a function, it returns the result.
func Run(ctx context.Context, p *program.Program, host Host, f *Frame) (_ Value, err error) {
	if overload.Checkpoint(ctx) != nil { // calls can multiply without any loop
		return Value{}, context.Cause(ctx)
	}
	r := &interpreter{Program: p, Frame: f, host: host, locals: make([]Value, len(p.Variables)), cursors: make([]Rows, p.Cursors)}
	copy(r.locals, f.Params)
	r.zone = host.Zone()
	defer r.closeCursors()
	e, err := r.execute(ctx, p.Body)
	if err != nil {
		return Value{}, err
	}
	copy(f.Params, r.locals)
	if p.Kind == program.Function && e.flow != flowReturn {
		return Value{}, sqlerr.New(mysql.ErrSpNoreturnend, p.Name)
	}
	return r.result, nil
}

func (r *interpreter) closeCursors() {
	for i := range r.cursors {
		r.closeCursor(i)
	}
}

func (r *interpreter) closeCursor(i int) {
	if r.cursors[i] != nil {
		_ = r.cursors[i].Close() // the rows are materialized, so Close only frees them
		r.cursors[i] = nil
	}
}

// execute executes a statement. It returns an error only if no handler of the program catches it.
func (r *interpreter) execute(ctx context.Context, s program.Statement) (completion, error) {
	switch s := s.(type) {
	case *program.Block:
		return r.block(ctx, s)
	case program.Sequence:
		return r.executeList(ctx, s)
	case *program.If:
		return r.executeIf(ctx, s)
	case *program.Loop:
		return r.loop(ctx, s)
	case *program.Jump:
		if s.Again {
			return completion{flow: flowIterate, label: s.Label}, nil
		}
		return completion{flow: flowLeave, label: s.Label}, nil
	case *program.Return:
		v, err := r.evaluate(ctx, s.Value, true)
		if err == nil {
			r.result, err = r.host.Convert(ctx, r.Returns, v)
		}
		if err != nil {
			return r.handle(ctx, err)
		}
		return completion{flow: flowReturn}, nil
	}
	if err := cmp.Or(r.executeSimple(ctx, s), r.followZone()); err != nil {
		return r.handle(ctx, err)
	}
	return r.handleWarnings(ctx)
}

// executeSimple executes a statement that contains no other statements.
func (r *interpreter) executeSimple(ctx context.Context, s program.Statement) error {
	switch s := s.(type) {
	case *program.SQL:
		return r.sql(ctx, s)
	case *program.Assign:
		assigned := s.To.Kind != program.UserVar
		if s.To.Kind == program.Local && r.Variables[s.To.Index].Type == nil { // the operand of a CASE
			assigned = r.host.StrictConditions()
		}
		v, err := r.evaluate(ctx, s.Value, assigned)
		if err != nil {
			// MySQL opens the tables before it begins to assign.
			if d, _ := r.host.Diagnose(ctx, err); s.To.Kind == program.Local && d.Code != mysql.ErrNoSuchTable {
				r.setNull(s.To.Index)
			}
			return err
		}
		if s.To.Kind == program.UserVar { // as in MySQL, this is a SQL statement, and the assignment of a local variable is not
			r.host.ResetRowCount()
		}
		return r.assign(ctx, s.To, v)
	case *program.Call:
		return r.call(ctx, s)
	case *program.Open:
		return r.open(ctx, s.Cursor)
	case *program.Fetch:
		return r.fetch(ctx, s)
	case *program.Close:
		if r.cursors[s.Slot] == nil {
			return sqlerr.New(mysql.ErrSpCursorNotOpen)
		}
		r.closeCursor(s.Slot)
		return nil
	case *program.Signal:
		return r.signal(ctx, s)
	case *program.Diagnostics:
		return r.diagnostics(ctx, s)
	default:
		return sqlerr.NotSupported("statement type %T", s)
	}
}

func (r *interpreter) executeList(ctx context.Context, list []program.Statement) (completion, error) {
	if overload.Checkpoint(ctx) != nil { // each iteration of a loop passes here
		return completion{}, context.Cause(ctx)
	}
	for _, s := range list {
		if e, err := r.execute(ctx, s); e.flow != flowNext || err != nil {
			return e, err
		}
	}
	return completion{}, nil
}

func (r *interpreter) block(ctx context.Context, b *program.Block) (completion, error) {
	for _, v := range b.Variables {
		if err := r.declare(ctx, v); err != nil {
			return r.handle(ctx, err)
		}
	}
	outer := r.blocks
	r.blocks = append(outer[:len(outer):len(outer)], b)
	e, err := r.executeList(ctx, b.Body)
	r.blocks = outer
	for _, c := range b.Cursors {
		r.closeCursor(c.Slot)
	}
	if e.flow == flowLeave && b.Label != "" && strings.EqualFold(e.label, b.Label) || e.flow == flowExit && e.block == b {
		return completion{}, err
	}
	return e, err
}

func (r *interpreter) declare(ctx context.Context, v *program.Variable) error {
	r.locals[v.Slot] = Value{Type: v.Type}
	if v.Default == nil {
		return nil
	}
	val, err := r.evaluate(ctx, v.Default, true)
	if err != nil {
		return err
	}
	return r.assign(ctx, program.Place{Index: v.Slot}, val)
}

func (r *interpreter) executeIf(ctx context.Context, s *program.If) (completion, error) {
	for _, b := range s.Branches {
		holds, err := r.evaluateCondition(ctx, b.Condition)
		if err != nil {
			return r.handle(ctx, err)
		}
		if holds {
			return r.executeList(ctx, b.Body)
		}
	}
	if s.Case {
		return r.handle(ctx, sqlerr.New(mysql.ErrSpCaseNotFound))
	}
	return r.executeList(ctx, s.Else)
}

func (r *interpreter) loop(ctx context.Context, l *program.Loop) (completion, error) {
	for {
		if l.While != nil {
			if holds, err := r.evaluateCondition(ctx, l.While); err != nil {
				return r.handle(ctx, err)
			} else if !holds {
				return completion{}, nil
			}
		}
		e, err := r.executeList(ctx, l.Body)
		own := l.Label != "" && strings.EqualFold(e.label, l.Label)
		switch {
		case err != nil:
			return e, err
		case e.flow == flowLeave && own:
			return completion{}, nil
		case e.flow == flowIterate && own:
			continue // ITERATE skips the rest of the body, including UNTIL
		case e.flow != flowNext:
			return e, nil
		}
		if l.Until != nil {
			if holds, err := r.evaluateCondition(ctx, l.Until); err != nil {
				return r.handle(ctx, err)
			} else if holds {
				return completion{}, nil
			}
		}
	}
}

func (r *interpreter) evaluate(ctx context.Context, s *program.SQL, assigned bool) (Value, error) {
	args, err := r.values(s)
	if err != nil {
		return Value{}, err
	}
	v, err := r.host.Evaluate(ctx, s, args, assigned)
	return v, cmp.Or(err, r.followZone())
}

// followZone keeps the instants of TIMESTAMP variables after the session's time zone has changed.
func (r *interpreter) followZone() error {
	from, to := r.zone, r.host.Zone()
	if from == to {
		return nil
	}
	r.zone = to
	for i, v := range r.locals {
		if v.IsNull() || r.Variables[i].Type.Tp != column.TypeTimestamp {
			continue
		}
		utc, err := v.Time().UTC(from, v.ComesAgain())
		if err != nil {
			return err
		}
		local, again, err := utc.Local(to)
		if err != nil {
			return err
		}
		r.locals[i].Datum = datum.NewLocalTime(local, again)
	}
	return nil
}

// evaluateCondition reports whether the condition s is true. The compiler has wrapped it in IS TRUE, so it evaluates to 0 or 1.
func (r *interpreter) evaluateCondition(ctx context.Context, s *program.SQL) (bool, error) {
	v, err := r.evaluate(ctx, s, r.host.StrictConditions())
	if err != nil || v.IsNull() {
		return false, err
	}
	return v.Int64() != 0, nil
}

// values returns the current values of s.Reads.
func (r *interpreter) values(s *program.SQL) ([]Value, error) {
	args := make([]Value, len(s.Reads))
	for i, at := range s.Reads {
		if err := r.authorize(at, false); err != nil {
			return nil, err
		}
		args[i] = r.read(at)
	}
	return args, nil
}

func (r *interpreter) authorize(at program.Place, assigns bool) error {
	if r.Authorize == nil || at.Kind != program.NewRow && at.Kind != program.OldRow {
		return nil
	}
	return r.Authorize(at.Index, assigns)
}

func (r *interpreter) read(at program.Place) Value {
	switch at.Kind {
	case program.NewRow:
		return Value{Datum: r.New[at.Index], Type: r.Columns[at.Index].Type}
	case program.OldRow:
		return Value{Datum: r.Old[at.Index], Type: r.Columns[at.Index].Type}
	case program.UserVar:
		return r.host.UserVar(at.User)
	default:
		return r.locals[at.Index]
	}
}

func (r *interpreter) assign(ctx context.Context, at program.Place, v Value) (err error) {
	if err := r.authorize(at, true); err != nil {
		return err
	}
	if err := r.followZone(); err != nil { // v may come from a routine that has changed the zone
		return err
	}
	switch at.Kind {
	case program.UserVar:
		r.host.SetUserVar(at.User, v)
	case program.NewRow:
		if v, err = r.host.Convert(ctx, r.Columns[at.Index], v); err == nil {
			r.New[at.Index] = v.Datum
			if r.Assigned != nil {
				r.Assigned(at.Index)
			}
		}
	default:
		if r.locals[at.Index], err = r.host.Convert(ctx, r.Variables[at.Index], v); err != nil {
			r.setNull(at.Index)
		}
	}
	return err
}

// setNull clears a local variable. As in MySQL, an assignment that fails does so.
func (r *interpreter) setNull(slot int) { r.locals[slot] = Value{Type: r.Variables[slot].Type} }
