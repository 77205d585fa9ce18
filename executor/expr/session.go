package expr

import (
	"bytes"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
)

// Session is what functions with effects act on. Expressions that have them are evaluated in the gateway, one row at a time.
type Session interface {
	// UserVar returns the value of a user variable, in lower case, and its type; of one that was never set, NULL.
	UserVar(name string) (datum.Datum, *tipb.FieldType)
	SetUserVar(name string, val datum.Datum, ft *tipb.FieldType)
	// Call runs SLEEP, GET_LOCK or another function of user-level locks.
	Call(name string, args []datum.Datum) (datum.Datum, error)
}

// sessionFunctions need Context.Session; without it they fail with an *UnsupportedError when they are evaluated. The first argument
// is the name of the variable or function.
func sessionFunctions() functions {
	return functions{
		tipb.ScalarFuncSig_GetVar: {spec: "s:s", row: getVarRow, volatile: true},
		tipb.ScalarFuncSig_SetVar: {spec: "sx:x", build: buildSetVar, volatile: true},
		tipb.ScalarFuncSig_Lock:   {spec: "sx*:i", row: sessionCallRow, nulls: true, volatile: true},
		// no other expression has this signature: it stands for stored functions
		tipb.ScalarFuncSig_GetParamString: {spec: "sx*:x", row: storedCallRow, nulls: true, volatile: true},
	}
}

func (c *Context) session(e *tipb.Expr) (Session, error) {
	if c.Session == nil {
		return nil, &UnsupportedError{What: e.Sig.String() + " without a session"}
	}
	return c.Session, nil
}

// getVarRow gives the text of a variable's value: its type may change from row to row.
func getVarRow(f *frame, i int) error {
	s, err := f.ctx.session(f.expr)
	if err != nil {
		return err
	}
	val, ft := s.UserVar(string(f.a[0].str(i)))
	if val.IsNull() {
		return f.setNull(i)
	}
	f.out.data = val.AppendText(f.out.data, ft)
	f.out.end(i)
	return nil
}

// setVarNode is @name := value.
type setVarNode struct {
	node // the value
	name node
	call *callSite
}

func buildSetVar(s *callSite) (node, error) {
	return &setVarNode{node: s.args[1], name: s.args[0], call: s}, nil
}

// eval leaves the variable with the value of the last row.
func (n *setVarNode) eval(in *input) (*vec, error) {
	v, err := n.node.eval(in)
	if err != nil || in.len() == 0 {
		return v, err
	}
	name, err := n.name.eval(in)
	if err != nil {
		return nil, err
	}
	s, err := n.call.ctx.session(n.call.expr)
	if err != nil {
		return nil, err
	}
	last := in.at(in.len() - 1)
	s.SetUserVar(string(name.str(last)), datumAt(v, n.typ(), last), n.typ())
	return v, nil
}

func sessionCallRow(f *frame, i int) error {
	s, err := f.ctx.session(f.expr)
	if err != nil {
		return err
	}
	args := make([]datum.Datum, len(f.a)-1)
	for k := range args {
		args[k] = datumAt(f.a[k+1], f.args[k+1], i)
	}
	out, err := s.Call(string(f.a[0].str(i)), args)
	switch {
	case err != nil:
		return err
	case out.IsNull():
		return f.setNull(i)
	}
	f.out.i64[i] = out.Int64()
	return nil
}

// datumAt copies the value of a row.
func datumAt(v *vec, ft *tipb.FieldType, i int) datum.Datum {
	if v.null(i) {
		return datum.Datum{}
	}
	switch evalType(ft) {
	case etInt:
		return datum.NewInt64(v.int(i)).Of(ft)
	case etReal:
		return datum.NewFloat64(v.real(i))
	case etDecimal:
		return datum.NewDecimal(v.dec(i))
	case etTime:
		return datum.NewTime(v.time(i))
	case etDuration:
		return datum.NewDuration(v.dur(i))
	case etJSON:
		return datum.NewJSON(bytes.Clone(v.str(i)))
	}
	return datum.NewBytes(bytes.Clone(v.str(i)))
}
