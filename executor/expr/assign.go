package expr

import (
	"fmt"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// SigAssign converts a value to the call's field type as the assignment to a variable does. A value that does not fit is an error
// if the SQL mode is strict, whatever the statement's flags, and otherwise a warning. The arguments are the value and a constant:
// the name that messages give the target.
const SigAssign tipb.ScalarFuncSig = 1_000_050

func assignFunctions() functions {
	return functions{SigAssign: {spec: "xs:x", build: buildAssign}}
}

// CanAssign reports whether SigAssign supports a pair of types. A TIME becomes a date or year only with the session's clock.
func CanAssign(from, to *tipb.FieldType) bool {
	const longestChar = 255
	switch source, target := evalType(from), evalType(to); {
	case source == etVector || target == etVector:
		return false
	case source == etDuration && (target == etTime || to.Tp == column.TypeYear):
		return false
	case target == etTime || target == etDuration:
		return to.Decimal <= value.MaxFsp
	}
	return to.Tp != column.TypeString || to.Flen <= longestChar
}

// assignNode evaluates SigAssign. The rules are those of package assign; the fast paths only recognize the values for which their
// outcome is obvious. Its result is never a constant vec.
type assignNode struct {
	arg    node
	from   *tipb.FieldType // of arg
	ft     *tipb.FieldType
	target assign.Target
	ctx    *Context
	// unchanged reports whether all rows of v are values of the target type as they are. nil means that the types differ too much.
	unchanged func(v *vec, rows rowset) bool
	// fast converts a row that is not NULL, or returns false without any effect. It may be nil.
	fast      func(v *vec, i int) bool
	out, view vec
}

func buildAssign(s *callSite) (node, error) {
	n := &assignNode{arg: s.args[0], from: sourceType(s), ft: s.expr.FieldType, ctx: s.ctx}
	name, ok := s.args[1].(*constNode)
	if !ok {
		return nil, fmt.Errorf("expr: the name of an assignment's target is not a constant")
	}
	if !CanAssign(n.from, n.ft) {
		return nil, &UnsupportedError{What: fmt.Sprintf("assignment of type %d to type %d", n.from.Tp, n.ft.Tp)}
	}
	var err error
	if n.target, err = assign.NewTarget(string(name.out.str(0)), n.ft); err != nil {
		return nil, err
	}
	n.out.scale = scaleOf(n.ft)
	n.chooseFastPaths()
	return n, nil
}

// sourceType returns the type of the value to assign. The columns of a scan have no character set, but references to them do.
func sourceType(s *callSite) *tipb.FieldType {
	ft := *s.args[0].typ()
	if ft.Charset == "" {
		ft.Charset = s.expr.Children[0].GetFieldType().GetCharset()
	}
	return &ft
}

func (n *assignNode) typ() *tipb.FieldType { return n.ft }

func (n *assignNode) eval(in *input) (*vec, error) {
	v, err := n.evalArgument(in)
	if err != nil {
		return nil, err
	}
	if n.unchanged != nil && !v.isConst() && n.unchanged(v, in.rowset) {
		n.view = *v
		n.view.kind = column.KindOf(n.ft)
		return &n.view, nil
	}
	n.out.reset(column.KindOf(n.ft), in.n)
	if err := n.ctx.cover(&n.out, v.bytesAt(in.rowset)); err != nil {
		return nil, err
	}
	if err := n.convert(v, in.rowset); err != nil {
		return nil, err
	}
	n.out.finish(in.n)
	return &n.out, nil
}

// evalArgument prefers 64-bit arithmetic for a decimal argument, as the type of a product is wider than most of its values.
func (n *assignNode) evalArgument(in *input) (*vec, error) {
	if call, ok := n.arg.(*callNode); ok && call.kind != column.Decimal64 {
		if v, ok, err := call.evalNarrow(in); ok || err != nil {
			return v, err
		}
	}
	return n.arg.eval(in)
}

func (n *assignNode) convert(v *vec, rows rowset) error {
	converter := assign.New(n.ctx.Location, n.ctx.SQLMode, n.ctx.Warnings, nil, n.ctx.strict())
	for k := range rows.len() {
		i := rows.at(k)
		if v.null(i) {
			n.out.setNull(i)
			continue
		}
		if n.fast != nil && n.fast(v, i) {
			continue
		}
		d, err := converter.Assign(&n.target, v.datum(i, n.from), n.from)
		if err != nil {
			return err
		}
		if err := n.out.setDatum(i, d); err != nil {
			return err
		}
	}
	return nil
}

// datum returns row i as a value of type ft. It aliases v.
func (v *vec) datum(i int, ft *tipb.FieldType) datum.Datum {
	switch class := evalType(ft); {
	case v.null(i):
		return datum.Datum{}
	case class == etTime:
		return datum.NewTime(v.time(i))
	case class == etDuration:
		return datum.NewDuration(v.dur(i))
	case class == etDecimal:
		return datum.NewDecimal(v.dec(i))
	case class == etJSON:
		return datum.NewJSON(v.str(i))
	}
	switch v.kind {
	case column.Int64:
		return datum.NewInt64(v.int(i))
	case column.Uint64:
		return datum.NewUint64(v.uint(i))
	case column.Float64:
		return datum.NewFloat64(v.real(i))
	}
	return datum.NewBytes(v.str(i))
}

// setDatum stores a value of the result's type at row i.
func (v *vec) setDatum(i int, d datum.Datum) error {
	switch {
	case d.IsNull():
		v.setNull(i)
	case v.kind == column.Bytes:
		if v.setStr(i, d.Bytes()); len(v.data) > maxBatchBytes {
			return tooLarge()
		}
	case v.kind == column.Float64:
		v.f64[i] = d.Float64()
	case v.kind == column.Int64 || v.kind == column.Uint64:
		v.i64[i] = d.Int64()
	case !v.setDec(i, d.Decimal()):
		return outOfRange("DECIMAL", "%s", d.Decimal())
	}
	return nil
}
