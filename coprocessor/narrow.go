package coprocessor

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/storage/columnar"
)

var _ executor.Narrower = (*columnScan)(nil)

// Narrow implements executor.Narrower: blocks that have none of the keys between their bounds are passed over, unless the selection above
// the scan has conditions that could fail on their rows.
func (s *columnScan) Narrow(col int, keys *executor.KeySet) {
	if !s.x.Enabled(optimization.ZoneMaps) || !s.mayPassOver(col) {
		return
	}
	if s.zones == nil {
		s.zones = &zoneFilter{}
	}
	s.zones.joined = append(s.zones.joined, joinedColumn{col, keys})
}

// mayPassOver tells whether blocks may be left out for their bounds of a column: not if the selection above has conditions that could fail on
// their rows.
func (s *columnScan) mayPassOver(col int) bool {
	if isLocal(s.Fields()[col], s.run.env.Expr.Location) {
		return false
	}
	above := parentOf(s.run.root, s.scan)
	return above == nil || above.Tp != tipb.ExecType_TypeSelection ||
		!slices.ContainsFunc(conjuncts(above.Selection.GetConditions(), zoneDepthMax), func(e *tipb.Expr) bool { return !isPlain(e) })
}

// meets tells whether a block may have rows with one of the keys. A NULL is none.
func (j joinedColumn) meets(b *columnar.Block) bool {
	zone := b.Zone(j.col)
	switch {
	case zone.Nulls == zone.Rows:
		return false
	case !zone.Bounded:
		return true
	case zone.Kind == column.Int64 || zone.Kind == column.Decimal64:
		return j.keys.MeetsInt64(zone.Min.Int64, zone.Max.Int64)
	case zone.Kind == column.Uint64:
		return j.keys.MeetsUint64(zone.Min.Uint64, zone.Max.Uint64)
	}
	return true
}
