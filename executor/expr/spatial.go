package expr

import (
	"cmp"
	"fmt"
	"math"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/spatial"
)

// Signatures for geometries.
const (
	SigSpatial tipb.ScalarFuncSig = 1_000_080 // the name of one of SpatialFunctions as a constant, its arguments
	// SigInWindow filters the entries of a spatial index. Its arguments are the key, with the type of the indexed column, and a
	// geometry. It is false only if their bounding rectangles are disjoint.
	SigInWindow tipb.ScalarFuncSig = 1_000_081
)

func spatialSignatures() functions {
	return functions{
		SigSpatial:  {spec: "sx*:x", build: buildSpatial},
		SigInWindow: {spec: "ss:i", row: inWindowRow, cheap: true},
	}
}

func inWindowRow(f *frame, i int) error {
	w, err := parsedArg(f, 1, i, func(data []byte) (*spatial.Window, error) { return spatial.WindowOf(data, f.args[0]), nil })
	f.out.setBool(i, w == nil || w.MayMatch(f.a[0].str(i)))
	return err
}

// SpatialResult is the SQL type of a spatial function's result.
type SpatialResult byte

// The results. Each of them may be NULL.
const (
	SpatialGeometry SpatialResult = iota
	SpatialText
	SpatialKindName
	SpatialBytes
	SpatialJSON
	SpatialReal
	SpatialInteger
	SpatialTruth
)

var spatialResultTypes = [...]etype{etString, etString, etString, etString, etJSON, etReal, etInt, etInt}

// SpatialFunction describes a SQL function of geometries. It is NULL if an argument is.
type SpatialFunction struct {
	// Args has the letters of function.spec, and g for a geometry.
	Args   string
	Result SpatialResult
	// Kind is that of a geometry result.
	Kind spatial.Kind
	// Sets is true if a second argument makes the function return its first with that property changed.
	Sets bool
	// Intersecting is true for a predicate that only holds if the bounding rectangles of its arguments intersect, or both are empty.
	Intersecting bool

	row func(c spatialCall) error
}

// ResultFor returns the result of a call with n arguments.
func (f SpatialFunction) ResultFor(n int) SpatialResult {
	if f.Sets && n > 1 {
		return SpatialGeometry
	}
	return f.Result
}

func buildSpatial(s *callSite) (node, error) {
	constant, ok := s.args[0].(*constNode)
	if !ok {
		return nil, fmt.Errorf("expr: the name of a spatial function is not a constant")
	}
	name := spatial.Function(constant.out.str(0))
	def, ok := SpatialFunctions()[string(name)]
	if !ok {
		return nil, &UnsupportedError{What: fmt.Sprintf("spatial function %q", name)}
	}
	call := &callSite{compiler: s.compiler, args: s.args[1:]}
	call.expr = &tipb.Expr{Tp: s.expr.Tp, Sig: s.expr.Sig, FieldType: s.expr.FieldType, Children: s.expr.Children[1:]}
	meter := &workMeter{ctx: s.ctx}
	budget := (*spatial.Budget)(meter.budget())
	call.fn = &function{
		spec: strings.ReplaceAll(def.Args, "g", "s") + ":" + string(spatialResultTypes[def.ResultFor(len(call.args))]),
		row: func(f *frame, i int) error {
			err := def.row(spatialCall{f, i, name, budget})
			return cmp.Or(meter.finish(), err)
		},
	}
	if !call.fn.accepts(len(call.args)) || !resultFits(call.fn.result(), s.expr.FieldType) {
		return nil, fmt.Errorf("expr: %s with %d arguments and a result of type %d", name, len(call.args), s.expr.FieldType.Tp)
	}
	for k, arg := range call.args {
		var err error
		if call.args[k], err = coerce(arg, call.fn.letter(k)); err != nil {
			return nil, fmt.Errorf("expr: argument %d of %s: %w", k+1, name, err)
		}
	}
	return call.node()
}

// spatialCall is the evaluation of a spatial function at one row.
type spatialCall struct {
	f      *frame
	row    int
	name   spatial.Function
	budget *spatial.Budget
}

func (c spatialCall) has(k int) bool { return k < len(c.f.a) }

// geometry returns argument k. A constant is decoded once for all rows.
func (c spatialCall) geometry(k int) (spatial.Value, error) {
	if _, isConst := c.f.nums[k].(*constNode); !isConst {
		v, err := c.name.Parse(c.f.a[k].str(c.row))
		return v.WithBudget(c.budget), err
	}
	return parsedArg(c.f, k, c.row, func(data []byte) (spatial.Value, error) {
		v, err := c.name.Parse(data)
		return v.WithBudget(c.budget).Cached(), err
	})
}

// text returns the optional argument k, or "".
func (c spatialCall) text(k int) string {
	if !c.has(k) {
		return ""
	}
	return string(c.f.a[k].str(c.row))
}

// integer returns the optional argument k, or missing. An unsigned number beyond BIGINT becomes the greatest one.
func (c spatialCall) integer(k int, missing int64) int64 {
	if !c.has(k) {
		return missing
	}
	return c.f.a[k].clamped(c.row, math.MinInt64, math.MaxInt64)
}

// srid returns the optional argument k, or 0.
func (c spatialCall) srid(k int) (uint32, error) {
	n := c.integer(k, 0)
	if n < 0 || n > math.MaxUint32 {
		return 0, c.name.ErrRange("SRID")
	}
	return uint32(n), nil
}

func (c spatialCall) putNull() error { return c.f.setNull(c.row) }

// putBytes sets the result unless err is set. nil is NULL.
func (c spatialCall) putBytes(data []byte, err error) error {
	switch {
	case err != nil:
		return err
	case data == nil:
		return c.putNull()
	}
	return c.f.put(c.row, data)
}

func (c spatialCall) putReal(x float64, err error) error {
	c.f.out.f64[c.row] = x
	return err
}

func (c spatialCall) putInt(n int) error { return c.f.setInt(c.row, n) }

func (c spatialCall) putTruth(holds bool, err error) error {
	c.f.out.setBool(c.row, holds)
	return err
}
