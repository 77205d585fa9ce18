package coprocessor

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/zonemap"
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
	s.zones = s.zones.Narrow(col, keys)
}

// canSkipBlocks reports whether blocks may be skipped by their zone map for col. The column must not need time zone conversion. A
// selection above the scan must have no condition that can fail, because skipping rows would hide its error.
func (s *columnScan) canSkipBlocks(col int) bool {
	if dependsOnTimeZone(s.Fields()[col], s.run.env.Expr.Location) {
		return false
	}
	above := parentOf(s.run.root, s.scan)
	return above == nil || above.Tp != tipb.ExecType_TypeSelection || zonemap.CannotFail(above.Selection.GetConditions())
}
