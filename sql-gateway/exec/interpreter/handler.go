package interpreter

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// SQLSTATE classes, which are the first two characters of an SQLSTATE.
const (
	warningState  = "01"
	notFoundState = "02"
)

// rank returns the precedence with which c matches d: 3 for an error code, 2 for an SQLSTATE, 1 for a class and 0 for no match.
func rank(c program.Condition, d *Diagnostic) int {
	switch {
	case c.Code != 0 && c.Code == d.Code:
		return 3
	case c.State != "" && c.State == d.State:
		return 2
	case c.Class == program.NotFound && strings.HasPrefix(d.State, notFoundState),
		// SELECT ... INTO without a row raises a warning whose SQLSTATE is not in the warning class, so the level counts too.
		c.Class == program.SQLWarning && (d.Level == "Warning" || strings.HasPrefix(d.State, warningState)),
		c.Class == program.SQLException && d.Level == "Error" &&
			!strings.HasPrefix(d.State, notFoundState) && !strings.HasPrefix(d.State, warningState):
		return 1
	}
	return 0
}

// findHandler returns the most specific handler for d in the innermost block that has one, and the index of that block in r.blocks.
// h is nil if no handler matches.
func (r *interpreter) findHandler(d *Diagnostic) (h *program.Handler, outside int) {
	for i := len(r.blocks) - 1; i >= 0; i-- {
		best := 0
		for _, other := range r.blocks[i].Handlers {
			for _, c := range other.Conditions {
				if rank := rank(c, d); rank > best {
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

// handle runs the handler for err, or returns err if there is none.
func (r *interpreter) handle(ctx context.Context, err error) (completion, error) {
	d, ok := r.host.Diagnose(ctx, err)
	if !ok || ctx.Err() != nil {
		return completion{}, err
	}
	h, outside := r.findHandler(&d)
	if h == nil {
		return completion{}, err
	}
	return r.runHandler(ctx, h, outside, d, err)
}

// handleWarnings runs the handler for the last warning of the previous statement that has a handler, if any.
func (r *interpreter) handleWarnings(ctx context.Context) (completion, error) {
	if len(r.blocks) == 0 {
		return completion{}, nil
	}
	list := r.host.Diagnostics()
	for i := len(list) - 1; i >= 0; i-- {
		if h, outside := r.findHandler(&list[i]); h != nil {
			return r.runHandler(ctx, h, outside, list[i], nil)
		}
	}
	return completion{}, nil
}

// runHandler runs h, which is declared in r.blocks[outside]. Only the handlers of enclosing blocks are active while it runs.
func (r *interpreter) runHandler(
	ctx context.Context, h *program.Handler, outside int, d Diagnostic, cause error,
) (completion, error) {
	blocks, handled, before := r.blocks, r.handled, r.cause
	r.blocks, r.handled, r.cause = blocks[:outside], &d, cause
	r.host.SetDiagnostics(conditions(d, cause))
	e, err := r.execute(ctx, h.Body)
	r.blocks, r.handled, r.cause = blocks, handled, before
	if e.flow != flowNext || err != nil {
		return e, err
	}
	r.host.SetDiagnostics(nil)
	if h.Exit {
		return completion{flow: flowExit, block: blocks[outside]}, nil
	}
	return completion{}, nil
}

// signal executes SIGNAL or RESIGNAL.
func (r *interpreter) signal(ctx context.Context, s *program.Signal) error {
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
			d.Code, d.Message = signalDefaults(d.State)
		}
	}
	if err := r.applySignalItems(ctx, &d, s.Items); err != nil {
		return err
	}
	if strings.HasPrefix(d.State, warningState) {
		d.Level = "Warning"
		r.host.SetDiagnostics(append(r.host.Diagnostics(), d))
		return nil
	}
	d.Level = "Error"
	raised := &Raised{Diagnostic: d}
	if s.Again {
		if raised.earlier = conditions(*r.handled, r.cause); s.Condition == nil { // d replaces the last one
			raised.earlier = raised.earlier[:len(raised.earlier)-1]
		}
	}
	return raised
}

// conditions returns the diagnostics area in which a handler finds d. cause is the error behind d, or nil.
func conditions(d Diagnostic, cause error) []Diagnostic {
	if raised, ok := errors.AsType[*Raised](cause); ok {
		return append(slices.Clip(raised.earlier), d)
	}
	return []Diagnostic{d}
}

// signalDefaults returns the default error code and message of a condition that SIGNAL raises with the given SQLSTATE.
func signalDefaults(state string) (uint16, string) {
	code := uint16(mysql.ErrSignalException)
	switch state[:2] {
	case warningState:
		code = mysql.ErrSignalWarn
	case notFoundState:
		code = mysql.ErrSignalNotFound
	}
	return code, mysql.MySQLErrName[code].Raw
}

// applySignalItems applies the assignments of SIGNAL ... SET to d.
func (r *interpreter) applySignalItems(ctx context.Context, d *Diagnostic, items []program.SignalItem) error {
	for _, item := range items {
		v, err := r.evaluate(ctx, item.Value, false)
		if err != nil {
			return err
		}
		if v.IsNull() {
			return sqlerr.New(mysql.ErrWrongValueForVar, item.Name, "NULL")
		}
		text := r.host.ConditionText(v.text()).text()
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

// Maximum lengths, in characters, of MESSAGE_TEXT and of the other items of SIGNAL.
const (
	messageMax = 128
	itemMax    = 64
)

func truncate(s string, limit int) string {
	if chars := []rune(s); len(chars) > limit {
		return string(chars[:limit])
	}
	return s
}

func errorCode(text string) (code uint16, ok bool) {
	n, err := strconv.ParseUint(text, 10, 16)
	return uint16(n), err == nil && n > 0
}

// Raised is the error for a condition that a program raised.
type Raised struct {
	Diagnostic
	// earlier are the conditions that a RESIGNAL with a SQLSTATE leaves before this one.
	earlier []Diagnostic
}

func (e *Raised) Error() string { return e.Message }

// MySQLCode returns the error code that is sent to the client.
func (e *Raised) MySQLCode() uint16 { return e.Code }

// SQLState returns the SQLSTATE that is sent to the client.
func (e *Raised) SQLState() string { return e.State }
