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

// Narrow implements executor.Narrower. It applies a join's runtime filter to zone maps (optimization.ZoneMaps).
//
//	HashJoin(scan, build)  =>  HashJoin(scan of the blocks whose [min, max] may contain a build key, build)
//
// See canSkipBlocks for the precondition.
func (s *columnScan) Narrow(col int, keys *executor.KeySet) {
	if !s.x.Enabled(optimization.ZoneMaps) || !s.canSkipBlocks(col) {
		return
	}
	if s.zones == nil {
		s.zones = &zoneFilter{}
	}
	s.zones.joined = append(s.zones.joined, joinedColumn{col, keys})
}

// canSkipBlocks reports whether blocks may be skipped by their zone map for col. The column must not need time zone conversion. A
// selection above the scan must have no condition that can fail, because skipping rows would hide its error.
func (s *columnScan) canSkipBlocks(col int) bool {
	if dependsOnTimeZone(s.Fields()[col], s.run.env.Expr.Location) {
		return false
	}
	above := parentOf(s.run.root, s.scan)
	return above == nil || above.Tp != tipb.ExecType_TypeSelection ||
		!slices.ContainsFunc(conjuncts(above.Selection.GetConditions(), zoneDepthMax), func(e *tipb.Expr) bool { return !isPlain(e) })
}

// mayMatch reports whether b may contain one of the join keys. NULL matches no key.
func (j joinedColumn) mayMatch(b *columnar.Block) bool {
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
