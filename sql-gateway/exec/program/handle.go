package program

import (
	"context"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Classes of SQLSTATEs.
const (
	warningState  = "01"
	notFoundState = "02"
)

// rank says how well a condition describes what was raised: a code more exactly than a state, and this more than a class; 0 is not at all.
func (c Condition) rank(d *Diagnostic) int {
	switch {
	case c.Code != 0 && c.Code == d.Code:
		return 3
	case c.State != "" && c.State == d.State:
		return 2
	case c.Class == NotFound && strings.HasPrefix(d.State, notFoundState),
		c.Class == SQLWarning && (d.Level == "Warning" || strings.HasPrefix(d.State, warningState)), // SELECT INTO without a row warns
		c.Class == SQLException && d.Level == "Error" && !strings.HasPrefix(d.State, notFoundState) && !strings.HasPrefix(d.State, warningState):
		return 1
	}
	return 0
}

// find finds the handler of a condition, and how many blocks are around that of the handler: the innermost that has one.
func (r *run) find(d *Diagnostic) (h *Handler, outside int) {
	for i := len(r.blocks) - 1; i >= 0; i-- {
		best := 0
		for _, other := range r.blocks[i].Handlers {
			for _, c := range other.Conditions {
				if rank := c.rank(d); rank > best {
					h, best = other, rank
				}
			}
		}
		if h != nil {
			return h, i
		}
	}
	return nil, 0
}

// handle runs the handler for an error, or returns the error if there is none.
func (r *run) handle(ctx context.Context, err error) (end, error) {
	d, ok := r.host.Diagnose(ctx, err)
	if !ok || ctx.Err() != nil {
		return end{}, err
	}
	h, outside := r.find(&d)
	if h == nil {
		return end{}, err
	}
	return r.runHandler(ctx, h, outside, d, err)
}

// warned runs the handler for the last warning of the statement that has ended, if there is one.
func (r *run) warned(ctx context.Context) (end, error) {
	if len(r.blocks) == 0 {
		return end{}, nil
	}
	list := r.host.Diagnostics()
	for i := len(list) - 1; i >= 0; i-- {
		if h, outside := r.find(&list[i]); h != nil {
			return r.runHandler(ctx, h, outside, list[i], nil)
		}
	}
	return end{}, nil
}

// runHandler runs a handler. Handlers of its own block do not hold for it.
func (r *run) runHandler(ctx context.Context, h *Handler, outside int, d Diagnostic, cause error) (end, error) {
	blocks, handled, before := r.blocks, r.handled, r.cause
	r.blocks, r.handled, r.cause = blocks[:outside], &d, cause
	r.host.SetDiagnostics([]Diagnostic{d})
	e, err := r.do(ctx, h.Body)
	r.blocks, r.handled, r.cause = blocks, handled, before
	if e.how != proceeds || err != nil {
		return e, err
	}
	r.host.SetDiagnostics(nil)
	if h.Exit {
		return end{how: exits, block: blocks[outside]}, nil
	}
	return end{}, nil
}

// signal is SIGNAL and RESIGNAL.
func (r *run) signal(ctx context.Context, s *Signal) error {
	d := Diagnostic{Level: "Error"}
	if s.Again {
		if r.handled == nil {
			return sqlerr.New(mysql.ErrResignalWithoutActiveHandler)
		}
		if s.Condition == nil && len(s.Items) == 0 && r.cause != nil {
			return r.cause
		}
		d = *r.handled
	}
	if s.Condition != nil {
		d.State = s.Condition.State
		if !s.Again || s.Condition.State != r.handled.State {
			d.Code, d.Message = signalled(d.State)
		}
	}
	if err := r.describe(ctx, &d, s.Items); err != nil {
		return err
	}
	if strings.HasPrefix(d.State, warningState) {
		d.Level = "Warning"
		r.host.SetDiagnostics(append(r.host.Diagnostics(), d))
		return nil
	}
	d.Level = "Error"
	return &Raised{d}
}

// signalled is the code and the text of a condition about which SIGNAL says nothing but the SQLSTATE.
func signalled(state string) (uint16, string) {
	code := uint16(mysql.ErrSignalException)
	switch state[:2] {
	case warningState:
		code = mysql.ErrSignalWarn
	case notFoundState:
		code = mysql.ErrSignalNotFound
	}
	return code, mysql.MySQLErrName[code].Raw
}

// describe adds what SET says.
func (r *run) describe(ctx context.Context, d *Diagnostic, items []SignalItem) error {
	for _, item := range items {
		v, err := r.evaluate(ctx, item.Value)
		if err != nil {
			return err
		}
		if v.IsNull() {
			return sqlerr.New(mysql.ErrWrongValueForVar, item.Name, "NULL")
		}
		text := v.text()
		switch item.Name {
		case "MESSAGE_TEXT":
			d.Message = truncate(text, messageMax)
		case "MYSQL_ERRNO":
			code, ok := errorCode(text)
			if !ok {
				return sqlerr.New(mysql.ErrWrongValueForVar, item.Name, text)
			}
			d.Code = code
		default:
			more := map[string]string{item.Name: truncate(text, itemMax)}
			for name, val := range d.Items {
				if name != item.Name {
					more[name] = val
				}
			}
			d.Items = more
		}
	}
	return nil
}

// Lengths of what SIGNAL can say, in characters.
const (
	messageMax = 128
	itemMax    = 64
)

func truncate(s string, most int) string {
	if chars := []rune(s); len(chars) > most {
		return string(chars[:most])
	}
	return s
}

func errorCode(text string) (code uint16, ok bool) {
	n := 0
	for _, c := range []byte(text) {
		if !isDigit(c) || n > 1<<16 {
			return 0, false
		}
		n = 10*n + int(c-'0')
	}
	return uint16(n), n > 0 && n < 1<<16
}

// Raised is the error of a condition that a program has raised.
type Raised struct{ Diagnostic }

func (e *Raised) Error() string { return e.Message }

// MySQLCode is the code that clients see.
func (e *Raised) MySQLCode() uint16 { return e.Code }

// SQLState is the SQLSTATE that clients see.
func (e *Raised) SQLState() string { return e.State }
