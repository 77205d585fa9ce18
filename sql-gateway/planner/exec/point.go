package exec

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// PointPlan is what of a Query can be used again for other parameters: one that gives columns of a single record, whose key
// columns equal a parameter each. It holds as long as Table is what the statement's table is. Read only.
type PointPlan struct {
	Table *schema.Table

	path    *access.Path
	types   []*tipb.FieldType // of the parameters, that the plan was made for
	markers []int             // of the path's parts: the numbers of their parameters
	columns []row.Column
}

// Point is the plan for other parameters, or nil if the query is not of that kind. Every parameter has to be the value of a key
// column: of one that took another part in the plan, nothing would be left to see.
func (q *Query) Point() *PointPlan {
	r, ok := q.Root.(*physical.Reader)
	if !ok || r.Order != nil || len(q.Scalars)+len(q.Shared) > 0 {
		return nil
	}
	scan, ok := r.Child.(*physical.Scan)
	if !ok || scan.Order != nil || !scan.Path.IsRecord() {
		return nil
	}
	p := &PointPlan{Table: scan.Path.Table, path: scan.Path, types: q.ParamTypes}
	for _, part := range scan.Path.Parts {
		ft := p.path.PartType(part)
		if part.Points[0] == nil {
			return nil
		}
		marker, ok := part.Points[0].MarkerNumber()
		if !ok || slices.Contains(p.markers, marker) || !plainKey(ft) {
			return nil
		}
		p.markers = append(p.markers, marker)
	}
	if len(p.markers) == 0 || len(p.markers) != q.Params {
		return nil
	}
	at := scalar.OffsetsOf(scan.Scan.Cols)
	for _, c := range r.Cols {
		p.columns = append(p.columns, record.Column(p.Table, scan.Scan.Offsets[at[c]]))
	}
	return p
}

// plainKey are the types whose values a parameter of the same kind equals just when their keys are equal: not YEAR, to which
// 24 is 2024.
func plainKey(ft *tipb.FieldType) bool {
	switch scalar.EvalOf(ft) {
	case scalar.EvalInt:
		return ft.Tp != column.TypeYear && ft.Tp != column.TypeBit
	case scalar.EvalString:
		return !scalar.IsEnumSet(ft)
	}
	return false
}

// Key is the record's key for n other parameters. ok is false where those are of other types, or no key comes of them: the
// statement has to be planned.
func (p *PointPlan) Key(n int, param func(i int) (datum.Datum, *tipb.FieldType)) (key []byte, ok bool) {
	if n != len(p.markers) {
		return nil, false
	}
	key = tablekey.AppendRecordPrefix(make([]byte, 0, tablekey.RecordPrefixLen+9*n), p.Table.ID) // room for integers
	for i, part := range p.path.Parts {
		m := p.markers[i]
		val, ft := param(m)
		if val.IsNull() || !alike(ft, p.types[m]) || !inCharset(val, p.path.PartType(part)) {
			return nil, false
		}
		var f keyrange.Fit
		if key, f = p.path.Form(part).AppendDatum(key, val); f != keyrange.Fits {
			return nil, false
		}
	}
	return p.path.Place(key)
}

// inCharset reports whether the character set of a column has all characters of a value.
func inCharset(val datum.Datum, ft *tipb.FieldType) bool {
	if val.Kind() != datum.Bytes || ft.Charset == "utf8mb4" {
		return true
	}
	set := charset.Find(ft.Charset)
	return set == nil || set.Has(val.Bytes())
}

// alike compares types of parameters. A literal that became one has none: the kind of its value tells all.
func alike(a, b *tipb.FieldType) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.Tp == b.Tp && a.Flag == b.Flag && a.Collate == b.Collate && a.Charset == b.Charset
}

// Columns are the result's, as records have them.
func (p *PointPlan) Columns() []row.Column { return p.columns }
