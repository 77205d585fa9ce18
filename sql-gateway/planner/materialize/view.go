package materialize

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// View is the definition of a materialized view in normal form, for one version of its tables. It is immutable.
type View struct {
	Table *schema.Table
	// Storage describes the stored rows: the keys, then the columns of the measures. It has the view's ID and is in no schema.
	Storage *schema.Table
	// Fingerprint covers all that the stored rows depend on, except the versions of the tables' rows.
	Fingerprint string
	// Grouped is false for a view without aggregation. Its keys identify the rows of all tables, so each group is one row.
	Grouped bool
	// Keys begins with the number of the part, if there are several.
	Keys []Key
	// Measures begins with COUNT(*).
	Measures []Measure

	exprs  *scalar.Builder
	parts  []*part
	tables []*source // of all parts
}

// Key is a column by which the stored rows are grouped.
type Key struct {
	Type *tipb.FieldType

	suitsHandle bool
}

// MeasureKind is the way in which a partial aggregate is kept.
type MeasureKind uint8

// The kinds of measures.
const (
	Count   MeasureKind = iota
	Sum                 // of integers or decimals
	RealSum             // of floating-point numbers, without rounding
	Min
	Max
	Moments // of floating-point numbers, for variances: their sum and that of their squares, without rounding
)

// Measure is a partial aggregate.
type Measure struct {
	Kind MeasureKind
	Arg  *scalar.Expr
	// Count is the index of the measure that counts the values of a sum, or of Moments.
	Count int
	// Offset is that of its first column in View.Storage; see Measure.storedColumns.
	Offset int

	part   *part      // whose rows have it; nil for COUNT(*), which all have
	digits realDigits // of a RealSum or Moments
}

func unsupported(construct string) error {
	return sqlerr.NotSupported("%s in a materialized view", construct)
}

// compile returns the normal form of a view over the tables of s. x has the view's settings.
func compile(view *schema.Table, s *schema.Snapshot, x *expr.Context) (*View, error) {
	stmt, err := dialect.ParseStored(view.View.Select)
	if err != nil {
		return nil, err
	}
	bound, err := bindDefinition(view, stmt, s, x)
	if err != nil {
		return nil, err
	}
	v := &View{Table: view, exprs: bound.Exprs, Measures: []Measure{{Kind: Count, Arg: scalar.IntConst(1)}}}
	roots := partsOf(bound.Node)
	if len(roots) > 1 {
		v.Keys = []Key{{scalar.IntType(), true}}
	}
	for _, root := range roots {
		if err := v.addPart(root, len(roots) > 1); err != nil {
			return nil, err
		}
	}
	v.describeStorage()
	for i, p := range v.parts {
		if r, _ := (&Query{p.block, roots[i]}).matchPart(v, p, v.builder(bound.Context)); r == nil {
			return nil, unsupported("AVG of decimals with so many digits")
		}
	}
	return v, nil
}

// Tables returns the tables that the view reads. A table appears once for each reference to it.
func (v *View) Tables() []*schema.Table {
	tables := make([]*schema.Table, len(v.tables))
	for i, s := range v.tables {
		tables[i] = s.scan.Table
	}
	return tables
}
