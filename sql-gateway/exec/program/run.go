package program

import (
	"context"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Frame is what a run of a program begins with.
type Frame struct {
	// Params are the values of the parameters, and at the end of the run what they are then.
	Params []Value
	// Old and New are the row that a trigger is about. It may change New.
	Old, New []datum.Datum
}

// run is a program under way.
type run struct {
	*Program
	*Frame
	host    Host
	locals  []Value
	cursors []Rows
	blocks  []*Block    // around the statement that runs, whose handlers hold for it
	handled *Diagnostic // the condition that the running handler is for
	cause   error       // of which it comes; nil: it is a warning
	result  Value
}

// end says how a statement has ended.
type end struct {
	how   way
	label string // of leaves and repeats
	block *Block // of exits
}

type way uint8

const (
	proceeds way = iota
	leaves       // a block or loop
	repeats      // a loop
	exits        // the block of a handler
	returns
)

// Run runs the program, and gives the result of a function.
func (p *Program) Run(ctx context.Context, host Host, f *Frame) (_ Value, err error) {
	r := &run{Program: p, Frame: f, host: host, locals: make([]Value, len(p.Variables)), cursors: make([]Rows, p.cursors)}
	copy(r.locals, f.Params)
	defer r.closeCursors()
	e, err := r.do(ctx, p.Body)
	if err != nil {
		return Value{}, err
	}
	copy(f.Params, r.locals)
	if p.Kind == Function && e.how != returns {
		return Value{}, sqlerr.New(mysql.ErrSpNoreturnend, p.Name)
	}
	return r.result, nil
}

func (r *run) closeCursors() {
	for i := range r.cursors {
		r.closeCursor(i)
	}
}

func (r *run) closeCursor(i int) {
	if r.cursors[i] != nil {
		_ = r.cursors[i].Close() // all rows are there: closing gives memory back
		r.cursors[i] = nil
	}
}

// do runs a statement. An error that it returns is one that no handler of the program handles.
func (r *run) do(ctx context.Context, s Statement) (end, error) {
	switch s := s.(type) {
	case *Block:
		return r.block(ctx, s)
	case Sequence:
		return r.all(ctx, s)
	case *If:
		return r.choose(ctx, s)
	case *Loop:
		return r.loop(ctx, s)
	case *Jump:
		if s.Again {
			return end{how: repeats, label: s.Label}, nil
		}
		return end{how: leaves, label: s.Label}, nil
	case *Return:
		v, err := r.evaluate(ctx, s.Value)
		if err == nil {
			r.result, err = r.host.Convert(ctx, r.Returns, v)
		}
		if err != nil {
			return r.handle(ctx, err)
		}
		return end{how: returns}, nil
	}
	if err := r.step(ctx, s); err != nil {
		return r.handle(ctx, err)
	}
	return r.warned(ctx)
}

// step runs a statement that has no others in it.
func (r *run) step(ctx context.Context, s Statement) error {
	switch s := s.(type) {
	case *SQL:
		return r.sql(ctx, s)
	case *Assign:
		v, err := r.evaluate(ctx, s.Value)
		if err != nil {
			return err
		}
		return r.assign(ctx, s.To, v)
	case *Call:
		return r.call(ctx, s)
	case *Open:
		return r.open(ctx, s.Cursor)
	case *Fetch:
		return r.fetch(ctx, s)
	case *Close:
		if r.cursors[s.slot] == nil {
			return sqlerr.New(mysql.ErrSpCursorNotOpen)
		}
		r.closeCursor(s.slot)
		return nil
	case *Signal:
		return r.signal(ctx, s)
	case *Diagnostics:
		return r.diagnostics(ctx, s)
	default:
		return sqlerr.NotSupported("a statement of type %T", s)
	}
}

func (r *run) all(ctx context.Context, list []Statement) (end, error) {
	for _, s := range list {
		if e, err := r.do(ctx, s); e.how != proceeds || err != nil {
			return e, err
		}
	}
	return end{}, nil
}

func (r *run) block(ctx context.Context, b *Block) (end, error) {
	for _, v := range b.Variables {
		if err := r.declare(ctx, v); err != nil {
			return r.handle(ctx, err)
		}
	}
	outer := r.blocks
	r.blocks = append(outer[:len(outer):len(outer)], b)
	e, err := r.all(ctx, b.Body)
	r.blocks = outer
	for _, c := range b.Cursors {
		r.closeCursor(c.slot)
	}
	if e.how == leaves && b.Label != "" && strings.EqualFold(e.label, b.Label) || e.how == exits && e.block == b {
		return end{}, err
	}
	return e, err
}

func (r *run) declare(ctx context.Context, v *Variable) error {
	r.locals[v.slot] = Value{Type: v.Type}
	if v.Default == nil {
		return nil
	}
	val, err := r.evaluate(ctx, v.Default)
	if err != nil {
		return err
	}
	return r.assign(ctx, Place{Index: v.slot}, val)
}

func (r *run) choose(ctx context.Context, s *If) (end, error) {
	for _, b := range s.Branches {
		holds, err := r.holds(ctx, b.Condition)
		if err != nil {
			return r.handle(ctx, err)
		}
		if holds {
			return r.all(ctx, b.Body)
		}
	}
	if s.Case {
		return r.handle(ctx, sqlerr.New(mysql.ErrSpCaseNotFound))
	}
	return r.all(ctx, s.Else)
}

func (r *run) loop(ctx context.Context, l *Loop) (end, error) {
	for {
		if ctx.Err() != nil {
			return end{}, context.Cause(ctx)
		}
		if l.While != nil {
			if holds, err := r.holds(ctx, l.While); err != nil {
				return r.handle(ctx, err)
			} else if !holds {
				return end{}, nil
			}
		}
		e, err := r.all(ctx, l.Body)
		own := l.Label != "" && strings.EqualFold(e.label, l.Label)
		switch {
		case err != nil:
			return e, err
		case e.how == leaves && own:
			return end{}, nil
		case e.how == repeats && own:
			continue // UNTIL is at the end of the body, which is left out
		case e.how != proceeds:
			return e, nil
		}
		if l.Until != nil {
			if holds, err := r.holds(ctx, l.Until); err != nil {
				return r.handle(ctx, err)
			} else if holds {
				return end{}, nil
			}
		}
	}
}

// evaluate computes an expression.
func (r *run) evaluate(ctx context.Context, s *SQL) (Value, error) {
	return r.host.Evaluate(ctx, s, r.values(s))
}

// holds computes a condition, which is 0 or 1.
func (r *run) holds(ctx context.Context, s *SQL) (bool, error) {
	v, err := r.evaluate(ctx, s)
	if err != nil || v.IsNull() {
		return false, err
	}
	return v.Int64() != 0, nil
}

// values are those that a statement reads.
func (r *run) values(s *SQL) []Value {
	args := make([]Value, len(s.Reads))
	for i, at := range s.Reads {
		args[i] = r.read(at)
	}
	return args
}

func (r *run) read(at Place) Value {
	switch at.Kind {
	case NewRow:
		return Value{r.New[at.Index], r.Columns[at.Index].Type}
	case OldRow:
		return Value{r.Old[at.Index], r.Columns[at.Index].Type}
	case UserVar:
		return r.host.UserVar(at.User)
	default:
		return r.locals[at.Index]
	}
}

func (r *run) assign(ctx context.Context, at Place, v Value) (err error) {
	switch at.Kind {
	case UserVar:
		r.host.SetUserVar(at.User, v)
	case NewRow:
		if v, err = r.host.Convert(ctx, r.Columns[at.Index], v); err == nil {
			r.New[at.Index] = v.Datum
		}
	default:
		if v, err = r.host.Convert(ctx, r.Variables[at.Index], v); err == nil {
			r.locals[at.Index] = v
		}
	}
	return err
}
