package access

import (
	"bytes"
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/internal/inline"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// RecordsMost is the maximum number of records that are read with point gets instead of a range scan.
const RecordsMost = 64

// RowsMost returns an upper bound on the rows of a path that has point values for all columns of the record key: the number of
// value combinations. ok is false for other paths, and if there are too many combinations.
func (p *Path) RowsMost() (n int, ok bool) {
	if p.Index != nil || len(p.Parts) != p.keyWidth() {
		return 0, false
	}
	n = 1
	for _, step := range p.Steps() {
		if step.Points == nil || n > keyrange.PointsMax {
			return 0, false
		}
		n *= len(step.Points)
	}
	return n, true
}

// Records returns the sorted record keys of a path that has a few point values for each column of the record key. ok is false for
// other paths, if a value has no key encoding, and if the keys do not determine their partitions.
func (p *Path) Records() (keys [][]byte, ok bool) {
	if p.Index != nil {
		return nil, false
	}
	return p.points()
}

// IntegerRecords is a shortcut for Records of the path whose parameters have the given values. It binds no expressions. ok is false
// unless the table has no partitions, and all values are integers that their columns can hold. The result is in room if it fits.
func (p *Path) IntegerRecords(room [][]byte, values []datum.Datum) (keys [][]byte, ok bool) {
	n := p.integerRecordCount()
	if n == 0 {
		return nil, false
	}
	const integerKeyLen = 1 + tablekey.IntHandleLen // with its flag
	buf := make([]byte, 0, n*(tablekey.RecordPrefixLen+len(p.Parts)*integerKeyLen))
	keys = inline.Make(room, n)
	for k := range keys {
		start := len(buf)
		buf = tablekey.AppendRecordPrefix(buf, p.Table.ID)
		rest, tuple := k, 0 // k has one digit for each step
		for i, part := range p.Parts {
			var point *scalar.Expr
			if c := p.combined; c.has(i) {
				if i == c.first {
					rest, tuple = rest/len(c.values), rest%len(c.values)
				}
				point = c.values[tuple][i-c.first]
			} else {
				rest, point = rest/len(part.Points), part.Points[rest%len(part.Points)]
			}
			if buf, ok = appendInteger(buf, p.Form(part), point, values); !ok {
				return nil, false
			}
		}
		keys[k] = buf[start:len(buf):len(buf)]
	}
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal), true
}

// integerRecordCount returns the number of combinations of the path's values, or 0 if IntegerRecords does not apply.
func (p *Path) integerRecordCount() int {
	if p.Index != nil || p.Pruning != nil || len(p.Parts) != p.keyWidth() {
		return 0
	}
	n := 1
	for i, part := range p.Parts {
		switch c := p.combined; {
		case c.has(i) && i == c.first:
			n *= len(c.values)
		case c.has(i):
		case part.IsPoint():
			n *= len(part.Points)
		default:
			return 0
		}
		if n > RecordsMost {
			return 0
		}
	}
	return n
}

// appendInteger appends the key of point, if it is a signed integer constant that fits an integer column.
func appendInteger(key []byte, f keyrange.Form, point *scalar.Expr, values []datum.Datum) (_ []byte, ok bool) {
	if point == nil || !point.IsConst() || point.ValueKind() != datum.Int64 || scalar.EvalOf(f.Type) != scalar.EvalInt {
		return nil, false
	}
	key, fit := f.AppendDatum(key, point.ValueIn(values))
	return key, fit == keyrange.Fits
}

// EntryKeys is Records for a unique index of an unpartitioned table: it returns one index key per row. ok is also false if a value
// is NULL, because a unique index may contain NULL several times.
func (p *Path) EntryKeys() (keys [][]byte, ok bool) {
	if p.Index == nil || !p.Index.Unique || p.Pruning != nil || p.allowsNull() {
		return nil, false
	}
	return p.points()
}

// allowsNull reports whether NULL is among the point values of a part.
func (p *Path) allowsNull() bool {
	return slices.ContainsFunc(p.Parts, func(part Part) bool { return slices.Contains(part.Points, nil) })
}

// points returns the sorted, distinct keys of a path that has point values for all key columns. ok is false for other paths, and if
// there are more than RecordsMost keys.
func (p *Path) points() (keys [][]byte, ok bool) {
	if len(p.Parts) != p.keyWidth() {
		return nil, false
	}
	if p.combined == nil && slices.ContainsFunc(p.Parts, func(part Part) bool { return !part.IsPoint() }) {
		return nil, false
	}
	keys = [][]byte{p.KeyPrefix()}
	for _, step := range p.Steps() {
		if step.Points == nil || len(keys)*len(step.Points) > RecordsMost {
			return nil, false
		}
		if keys, ok = step.extend(keys, p.Form); !ok {
			return nil, false
		}
	}
	if p.Pruning != nil {
		if keys, ok = p.placeAll(keys); !ok {
			return nil, false
		}
	}
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal), true
}

// keyWidth returns the length of the path's KeyColumns.
func (p *Path) keyWidth() int {
	switch {
	case p.Index != nil:
		return len(p.Index.Columns)
	case p.Table.CommonHandle:
		return len(p.Table.PrimaryKey().Columns)
	}
	return 1
}
