package scalar

import (
	"math"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/spatial"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

func spatialFunctions() map[string]fnDef {
	defs := map[string]fnDef{}
	for name, f := range expr.SpatialFunctions() {
		defs[name] = fnDef{f.Args, (*Builder).spatialCall}
	}
	return defs
}

func isSpatialFunction(name string) bool {
	_, ok := expr.SpatialFunctions()[name]
	return ok
}

// spatialCall makes a call of a spatial function. Its type does not depend on the lengths of the arguments, so one plan serves all
// texts of a parameter.
func (b *Builder) spatialCall(name string, args []*Expr) (*Expr, error) {
	f := expr.SpatialFunctions()[name]
	if err := CheckVectorArguments(name, args); err != nil {
		return nil, err
	}
	e := &Expr{Kind: KindFunc, Sig: expr.SigSpatial, Name: name, Coercion: 5}
	e.Args = append([]*Expr{Const(datum.NewString(name), BinaryType(len(name)))}, args...)
	switch f.ResultFor(len(args)) {
	case expr.SpatialGeometry:
		e.Type, e.Coercion = f.Kind.Type(), 4
	case expr.SpatialText:
		e.Type, e.Coercion = StringType(-1, b.ConnType), 4
	case expr.SpatialKindName:
		e.Type, e.Coercion = StringType(len(spatial.MultiLineString.String()), b.ConnType), 4
	case expr.SpatialBytes:
		e.Type, e.Coercion = BinaryType(-1), 4
	case expr.SpatialJSON:
		e.Type = JSONType()
	case expr.SpatialReal:
		e.Type = RealType()
	case expr.SpatialInteger:
		e.Type = IntType()
	case expr.SpatialTruth:
		e.Type = BoolType()
	}
	return b.Fold(e)
}

// Intersecting returns the arguments of a predicate that only holds if their bounding rectangles intersect, or both are empty. It
// returns nil for any other expression.
func (e *Expr) Intersecting() []*Expr {
	isOne := func(d datum.Datum) bool { return d.Kind() == datum.Int64 && d.Int64() == 1 }
	switch {
	case e.Kind != KindFunc:
	case e.Sig == expr.SigSpatial && expr.SpatialFunctions()[e.Name].Intersecting:
		return e.Args[1:]
	case e.Name == "istrue":
		return e.Args[0].Intersecting()
	case e.Sig == tipb.ScalarFuncSig_EQInt && e.Args[1].IsConst():
		if args := e.Args[0].Intersecting(); args != nil && e.Args[1].Is(isOne) {
			return args
		}
	}
	return nil
}

// InWindow returns the condition that the entry of a spatial index may intersect a geometry.
func InWindow(entry *Column, window *Expr) *Expr {
	args := []*Expr{Ref(entry), window}
	return &Expr{Kind: KindFunc, Type: BoolType(), Sig: expr.SigInWindow, Name: "in_window", Args: args, Coercion: 5}
}

// castGeometry is Cast from a geometry to anything but a string, which gets its bytes. JSON gets its GeoJSON.
func (b *Builder) castGeometry(e *Expr, ft *tipb.FieldType) (*Expr, error) {
	if EvalOf(ft) != EvalJSON {
		return nil, sqlerr.New(mysql.ErrWrongArguments, "a function or operator: a geometry is not a number or a time")
	}
	if !b.Frozen { // MySQL 8.4 omits the reference system
		return b.spatialCall("st_asgeojson", []*Expr{e})
	}
	return b.spatialCall("st_asgeojson", []*Expr{e, IntConst(math.MaxInt32), IntConst(spatial.WithLongCRS)})
}

// mergeGeometries is MergeTypes for two geometry types.
func mergeGeometries(a, b *tipb.FieldType) *tipb.FieldType {
	if kind := spatial.KindOf(a); kind == spatial.KindOf(b) {
		return kind.Type()
	}
	return spatial.Any.Type()
}

// orderingFuncs are the functions that would compare geometries by their bytes, which MySQL refuses.
var orderingFuncs = map[string]bool{"lt": true, "le": true, "gt": true, "ge": true, "min": true, "max": true}

// CheckGeometryArguments refuses geometries as arguments of a function that needs an order.
func CheckGeometryArguments(name string, args []*Expr) error {
	if slices.ContainsFunc(args, isGeometry) && orderingFuncs[name] {
		return sqlerr.New(mysql.ErrWrongArguments, name)
	}
	return nil
}

func isGeometry(e *Expr) bool { return column.IsGeometry(e.Type) }

// geometryText prints a constant for EXPLAIN. A long text is cut.
func geometryText(data []byte) string {
	const maxLen = 100
	var text []byte
	v, err := spatial.Function("st_astext").Parse(data)
	if err == nil {
		text, err = v.AppendWKT(nil, "")
	}
	switch {
	case err != nil:
		return "<geometry>"
	case len(text) > maxLen:
		return string(text[:maxLen]) + "..."
	}
	return string(text)
}
