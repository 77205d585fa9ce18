package interpreter

import (
	"github.com/scree-db/scree/sql-gateway/parse/program"
)

// Checker examines the parts of a program that a Host would run.
type Checker interface {
	// SQL checks a statement or an expression. args are NULLs with the types of s.Reads.
	SQL(s *program.SQL, args []Value) error
	// Call checks a procedure, and returns its parameters.
	Call(c *program.Call) ([]program.Param, error)
}

// Check visits all branches and handlers of a program without running it, and authorizes the uses of OLD and NEW as Run does. It
// returns the first error, even if a handler would catch it.
func Check(p *program.Program, checker Checker, f *Frame) error {
	c := &check{run: interpreter{Program: p, Frame: f, locals: make([]Value, len(p.Variables))}, checker: checker}
	for i, v := range p.Variables {
		c.run.locals[i].Type = v.Type
	}
	c.visit(p.Body)
	return c.err
}

type check struct {
	run     interpreter // has no host
	checker Checker
	err     error // the first one, which ends the check
}

func (c *check) visit(list ...program.Statement) {
	for _, s := range list {
		if c.err == nil {
			c.statement(s)
		}
	}
}

func (c *check) statement(s program.Statement) {
	switch s := s.(type) {
	case *program.SQL:
		c.sql(s)
	case *program.Block:
		for _, v := range s.Variables {
			c.visit(v.Default)
		}
		c.visit(s.Body...)
		for _, h := range s.Handlers {
			c.visit(h.Body)
		}
	case program.Sequence:
		c.visit(s...)
	case *program.If:
		for _, b := range s.Branches {
			c.visit(b.Condition, program.Sequence(b.Body))
		}
		c.visit(s.Else...)
	case *program.Loop:
		c.visit(s.While, program.Sequence(s.Body), s.Until)
	case *program.Return:
		c.visit(s.Value)
	case *program.Assign:
		c.visit(s.Value)
		c.assign(s.To)
	case *program.Call:
		c.call(s)
	case *program.Open:
		c.visit(s.Query)
	case *program.Fetch:
		c.assign(s.Into...)
	case *program.Signal:
		for _, item := range s.Items {
			c.visit(item.Value)
		}
	case *program.Diagnostics:
		c.visit(s.Number)
		for _, item := range s.Items {
			c.assign(item.To)
		}
	}
}

// sql checks s, which is nil for an omitted expression.
func (c *check) sql(s *program.SQL) {
	if s == nil {
		return
	}
	var args []Value
	if args, c.err = c.run.values(s); c.err == nil {
		c.err = c.checker.SQL(s, args)
	}
	c.assign(s.Into...)
}

func (c *check) call(s *program.Call) {
	var params []program.Param
	params, c.err = c.checker.Call(s)
	for i, param := range params[:min(len(params), len(s.Args))] {
		if param.In {
			c.visit(s.Args[i])
		}
		if param.Out && s.Out[i] != nil {
			c.assign(*s.Out[i])
		}
	}
}

func (c *check) assign(places ...program.Place) {
	for _, at := range places {
		if c.err == nil {
			c.err = c.run.authorize(at, true)
		}
	}
}
