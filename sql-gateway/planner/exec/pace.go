package exec

import (
	"math"

	"github.com/scree-db/scree/sql-gateway/planner/physical"
)

// pace sizes the batches of an operator that must not read far ahead; see physical.Planner.Pace. The zero value sets no bound.
type pace struct{ needed, taken int }

// readAheadShare is the fraction of the rows so far, 1/8, that a batch takes beyond those that are surely needed. Three levels of
// operators then read less than half as much again.
const readAheadShare = 8

// paceOf returns the pace of p in this execution.
func (o *opener) paceOf(p physical.Node) pace {
	if o.takesAll || p.Basics().Needed == 0 || !o.locksAny(p) {
		return pace{}
	}
	return pace{needed: int(min(p.Basics().Needed, math.MaxInt32))}
}

func (p pace) applies() bool { return p.needed > 0 }

// next returns the number of rows in the next batch, which is at most limit.
func (p *pace) next(limit int) int {
	n := min(max(p.needed-p.taken, p.taken/readAheadShare, 1), limit)
	p.taken += n
	return n
}

// locksAny reports whether p has a scan whose ranges are locked. That depends on the isolation level too.
func (o *opener) locksAny(p physical.Node) (locks bool) {
	eachScan(p, func(s *physical.Scan) { locks = locks || o.locksRanges(s) })
	return locks
}

// rowByRowMax is the number of outer rows up to which a locking subquery runs for each of them, and so stops at its first match.
// Further rows are read together, which locks all their matches.
const rowByRowMax = 256
