package agg

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
)

// narrowKeys implements narrow decimals for group keys. The type of FLOOR(t / 60) * 60 has more than 18 digits, but its values do
// not. Such columns are grouped by their 64-bit coefficients, which can be packed, until a value does not fit.
type narrowKeys struct {
	inner *Grouper
	cols  []arrow.Array
	words [][]int64 // by column
}

func (c keyColumn) isWideDecimal() bool {
	return c.kind == column.Decimal128 || c.kind == column.Decimal256
}

// newNarrowKeys returns nil if no key is a wide decimal.
func (g *Grouper) newNarrowKeys() *narrowKeys {
	if !slices.ContainsFunc(g.cols, keyColumn.isWideDecimal) || !g.x.Enabled(optimization.NarrowDecimals) {
		return nil
	}
	types := make([]*tipb.FieldType, len(g.cols))
	for i, c := range g.cols {
		if types[i] = c.ft; c.isWideDecimal() {
			types[i] = bigint()
		}
	}
	inner, err := NewGrouperFor(types, g.x)
	if err != nil { // g has the same collations
		return nil
	}
	inner.NameStrings()
	return &narrowKeys{inner: inner, cols: make([]arrow.Array, len(types)), words: make([][]int64, len(types))}
}

// setBatch narrows the columns of a batch. It returns false if a value does not fit.
func (n *narrowKeys) setBatch(cols []arrow.Array) bool {
	for c, a := range cols {
		switch n.cols[c] = a; a.(type) {
		case *array.Decimal128, *array.Decimal256:
			n.words[c] = resize(n.words[c], a.Len())
			if !narrowCoefficients(n.words[c], a) {
				return false
			}
			n.cols[c] = column.Primitive(column.Int64, a.Len(), arrow.Int64Traits.CastToBytes(n.words[c]), column.NullBits(a), a.NullN())
		}
	}
	return true
}

// narrowCoefficients copies the coefficients of wide decimals to out. It returns false if one does not fit.
func narrowCoefficients(out []int64, a arrow.Array) bool {
	valid := column.NullBits(a)
	switch a := a.(type) {
	case *array.Decimal128:
		for i, v := range a.Values() {
			if out[i] = int64(v.LowBits()); v.HighBits() != out[i]>>63 && column.IsValid(valid, i) {
				return false
			}
		}
	case *array.Decimal256:
		for i, v := range a.Values() {
			var fits bool
			if out[i], fits = column.CoefInt64(v); !fits && column.IsValid(valid, i) {
				return false
			}
		}
	}
	return true
}

// widenedKeys is Keys while there are narrowKeys.
func (g *Grouper) widenedKeys(from, to int) []arrow.Array {
	keys := g.narrow.inner.Keys(from, to)
	for c, a := range keys {
		if g.cols[c].isWideDecimal() {
			keys[c] = wideDecimals(a.(*array.Int64), g.cols[c].kind)
		}
	}
	return keys
}

// useNarrowKeys reports whether this batch, like all before it, has narrow keys. If only the earlier ones had, it moves their keys
// to the regular table.
func (g *Grouper) useNarrowKeys(cols []arrow.Array) bool {
	if g.narrow == nil {
		return false
	}
	if g.narrow.setBatch(cols) {
		g.usage.Record(optimization.NarrowDecimals)
		return true
	}
	kept, n := g.widenedKeys(0, g.count), g.count
	if g.narrow, g.count = nil, 0; n > 0 {
		g.Group(kept, n, nil)
	}
	return false
}
