package expr

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
)

// Session is the state that functions with side effects act on. Expressions with such functions are evaluated in the gateway, one
// row at a time.
type Session interface {
	// UserVar returns the value and type of a user variable, or NULL if it was never set. name is in lower case.
	UserVar(name string) (datum.Datum, *tipb.FieldType)
	SetUserVar(name string, val datum.Datum, ft *tipb.FieldType)
	// Call runs a function with a side effect, such as SLEEP or GET_LOCK.
	Call(name string, args []datum.Datum) (datum.Datum, error)
}

// sessionFunctions returns the functions that need Context.Session. Without it, their evaluation fails with an *UnsupportedError.
// Their first argument is the name of the variable or function, or the number of the subquery.
func sessionFunctions() functions {
	return functions{
		tipb.ScalarFuncSig_GetVar: {spec: "s:s", row: getVarRow, volatile: true},
		tipb.ScalarFuncSig_SetVar: {spec: "sx:x", build: buildSetVar, volatile: true},
		tipb.ScalarFuncSig_Lock:   {spec: "sx*:i", row: sessionCallRow, nulls: true, volatile: true},
		// This signature is otherwise unused, and stands for a call of a stored function.
		tipb.ScalarFuncSig_GetParamString: {spec: "sx*:x", row: storedCallRow, nulls: true, volatile: true},

		SigSubquery: {spec: "ix*:x", row: subqueryRow, nulls: true, volatile: true},
	}
}

func (c *Context) session(e *tipb.Expr) (Session, error) {
	if c.Session == nil {
		return nil, &UnsupportedError{What: e.Sig.String() + " without a session"}
	}
	return c.Session, nil
}

// getVarRow returns the value of a user variable as text, because its type may change from row to row.
func getVarRow(f *frame, i int) error {
	s, err := f.ctx.session(f.expr)
	if err != nil {
		return err
	}
	val, ft := s.UserVar(string(f.a[0].str(i)))
	if val.IsNull() {
		return f.setNull(i)
	}
	return f.putAppended(i, val.AppendText(f.out.data, ft))
}

// setVarNode implements @name := value.
type setVarNode struct {
	node // the value
	name node
	call *callSite
}

func buildSetVar(s *callSite) (node, error) {
	return &setVarNode{node: s.args[1], name: s.args[0], call: s}, nil
}

// eval assigns the value of the last row to the variable.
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
	out, err := s.Call(string(f.a[0].str(i)), f.datumArgs(i))
	if err != nil {
		return err
	}
	return f.out.setDatum(i, out)
}

// datumArgs returns copies of the arguments after the first, which names what is called.
func (f *frame) datumArgs(i int) []datum.Datum {
	args := make([]datum.Datum, len(f.a)-1)
	for k := range args {
		args[k] = datumAt(f.a[k+1], f.args[k+1], i)
	}
	return args
}

// datumAt returns a copy of the value in row i.
func datumAt(v *vec, ft *tipb.FieldType, i int) datum.Datum { return v.datum(i, ft).Of(ft).Clone() }
