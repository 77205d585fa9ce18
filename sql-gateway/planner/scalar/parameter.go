package scalar

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
)

// Parameter is where the value of a constant comes from that may differ in each execution of a plan: a ? marker, or what planning has computed of
// such constants.
//
// Planning looks at values for two reasons. To estimate, it peeks: the plan is right for other values, too. To decide what rows there are,
// it asks for the value, or tests it; then the plan holds for values that give the same answer. The parameter notes which of it happened, so that
// what planning does with constants need not know about parameters at all.
type Parameter struct {
	marker int // number of the statement's parameter; -1: computed
	// compute gives the constant for other values of the parameters before this one; nil if there is none.
	compute func(b *Builder, values []datum.Datum) *Expr
	first   *Expr // the constant that the plan was made with
	at      int   // among the parameters of the statement
	fixed   bool  // the plan holds for this value alone
	sized   bool  // the plan has types that come of this one's length
	tests   []valueTest
}

// valueTest is a question about a value that planning has asked, and the answer.
type valueTest struct {
	holds  func(datum.Datum) bool
	answer bool
}

// Value is a constant's value. A plan that depends on it holds for this value alone, see Parameter.
func (e *Expr) Value() datum.Datum {
	if e.param != nil {
		e.param.fixed = true
	}
	return e.val
}

// fixParameters has the plan hold for the values alone that e's parameters have.
func (e *Expr) fixParameters() {
	e.walk(func(x *Expr) bool {
		if x.param != nil {
			x.param.fixed = true
		}
		return true
	})
}

// Peek is a constant's value for those who estimate, or print it.
func (e *Expr) Peek() datum.Datum { return e.val }

// ValueIn is a constant's value in an execution with the given ones of parameters.
func (e *Expr) ValueIn(values []datum.Datum) datum.Datum {
	if e.param != nil {
		return values[e.param.at]
	}
	return e.val
}

// ValueKind is the kind of a constant's value: all values that a plan is used for have the same.
func (e *Expr) ValueKind() datum.Kind { return e.val.Kind() }

// Is reports whether a test holds for a constant's value. A plan holds for all values that give the same answer.
func (e *Expr) Is(test func(datum.Datum) bool) bool {
	answer := test(e.val)
	if e.param != nil {
		e.param.tests = append(e.param.tests, valueTest{test, answer})
	}
	return answer
}

// Marker makes the constant of a statement's parameter.
func (b *Builder) Marker(number int, d datum.Datum, ft *tipb.FieldType) *Expr {
	return b.parameter(b.ConstOf(d, ft), &Parameter{marker: number})
}

// parameter makes a constant that stands for a parameter.
func (b *Builder) parameter(e *Expr, p *Parameter) *Expr {
	c := *e
	c.param = p
	p.at, p.first = len(b.Params), &c
	b.Params = append(b.Params, p)
	return &c
}

// computed is f of e, a constant or nil. If e has parameters, so has what comes out: f computes it anew for other values.
func (b *Builder) computed(e *Expr, f func(b *Builder, e *Expr) *Expr) *Expr {
	if !e.hasParameter() {
		return f(b, e)
	}
	out := f(b, e.Plain())
	if out == nil || !out.IsConst() {
		return nil
	}
	return b.parameter(out, &Parameter{marker: -1, compute: func(b *Builder, values []datum.Datum) *Expr { return f(b, e.Bind(values)) }})
}

// FromSession makes a constant of what the session or the clock says. A plan asks again in each execution.
func (b *Builder) FromSession(ask func(*Builder, Vars) *Expr) *Expr {
	vars := b.Ctx.Vars
	if w, ok := vars.(interface{ Unwatched() Vars }); ok {
		vars = w.Unwatched()
	}
	e := ask(b, vars)
	if e == nil {
		return nil
	}
	return b.parameter(e, &Parameter{marker: -1, compute: func(b *Builder, _ []datum.Datum) *Expr { return ask(b, b.Ctx.Vars) }})
}

// MarkerNumber is the number of the ? whose value a constant is; ok is false for others.
func (e *Expr) MarkerNumber() (n int, ok bool) {
	if e.param == nil || e.param.marker < 0 {
		return 0, false
	}
	return e.param.marker, true
}

// sizes notes that the length of e's value has a part in the types of a plan.
func (e *Expr) sizes() {
	if e.param != nil {
		e.param.sized = true
	}
}

// hasParameter reports whether e has a constant whose value may change.
func (e *Expr) hasParameter() bool {
	if e.param != nil {
		return true
	}
	for _, a := range e.Args {
		if a.hasParameter() {
			return true
		}
	}
	return false
}

// Plain is e with the values that its parameters have now.
func (e *Expr) Plain() *Expr {
	if !e.hasParameter() {
		return e
	}
	return e.Rewrite(func(x *Expr) *Expr {
		if x.param == nil {
			return x
		}
		c := *x
		c.param = nil
		return &c
	})
}

// Bind gives e the values of an execution, as BindParameters returns them.
func (e *Expr) Bind(values []datum.Datum) *Expr {
	if !e.hasParameter() {
		return e
	}
	return e.Rewrite(func(x *Expr) *Expr {
		if x.param == nil {
			return x
		}
		c := *x
		c.val, c.param = values[x.param.at], nil
		return &c
	})
}

// FirstValues are the values that a plan was made with.
func FirstValues(list []*Parameter) []datum.Datum {
	out := make([]datum.Datum, len(list))
	for i, p := range list {
		out[i] = p.first.val
	}
	return out
}

// BindParameters gives the values of parameters for an execution with other markers; ok is false if a plan that was made with the
// parameters does not hold for them.
func (b *Builder) BindParameters(list []*Parameter, markers []datum.Datum, types []*tipb.FieldType) (values []datum.Datum, ok bool) {
	values = make([]datum.Datum, len(list))
	for i, p := range list {
		if p.compute == nil && p.takesInt(markers[p.marker]) {
			values[i] = markers[p.marker]
			continue
		}
		var now *Expr
		if p.compute != nil {
			now = p.compute(b, values)
		} else {
			var ft *tipb.FieldType
			if p.marker < len(types) {
				ft = types[p.marker]
			}
			now = b.ConstOf(markers[p.marker], ft)
		}
		if now == nil || !now.IsConst() || !p.admits(now) {
			return nil, false
		}
		values[i] = now.val
	}
	return values, true
}

// takesInt is admits for a number in the place of another, which is by far the most frequent case: their types differ in length alone.
func (p *Parameter) takesInt(d datum.Datum) bool {
	return d.Kind() == datum.Int64 && p.first.val.Kind() == datum.Int64 && !p.fixed && !p.sized && p.answersAlike(d)
}

// admits reports whether a plan holds for another value.
func (p *Parameter) admits(now *Expr) bool {
	was := p.first
	if now.val.Kind() != was.val.Kind() || !p.sameType(now.Type) || p.fixed && !sameDatum(now, was) {
		return false
	}
	return p.answersAlike(now.val)
}

func (p *Parameter) answersAlike(d datum.Datum) bool {
	for _, t := range p.tests {
		if t.holds(d) != t.answer {
			return false
		}
	}
	return true
}

func (p *Parameter) sameType(ft *tipb.FieldType) bool {
	was := p.first.Type
	return ft == was || ft.Tp == was.Tp && ft.Flag == was.Flag && ft.Collate == was.Collate && ft.Charset == was.Charset &&
		ft.Decimal == was.Decimal && slices.Equal(ft.Elems, was.Elems) &&
		(ft.Flen == was.Flen || !p.sized && EvalOf(ft) != EvalDecimal)
}

func sameDatum(a, b *Expr) bool {
	return string(a.val.AppendText(nil, a.Type)) == string(b.val.AppendText(nil, b.Type))
}
