package physical

import (
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// Role reversal (role_reversal) limits the cost of an underestimated join. Its result becomes the build side of the next join, and
// of each one after that, so the gateway would copy and hash all of its rows again for every table. The gateway gathers a build
// side before an index join, a runtime filter or a broadcast. If that side outgrows the probe side, the gateway stops gathering,
// builds the hash table from the other side, and streams the rows through it.
//
// The probe side must be a single table, whose estimate does not depend on other joins.

const (
	// A reversal gives up the runtime filters and the join in the stores. The build side must therefore have reversalRatio times
	// the rows of the probe side, 1/reversalScanRatio of those that its scan reads, and reversalRowsMin.
	reversalRatio     = 2
	reversalScanRatio = 16
	reversalRowsMin   = 8 << 10
)

// reversalRows returns the Join.ReversalRows of j, whose sides are still those of n.
func (pl *Planner) reversalRows(j *Join, n *logical.Join) int {
	probe := plainScan(n.Left)
	if j.BuildLeft {
		probe = plainScan(n.Right)
	}
	if probe == nil || j.Kind != logical.JoinInner || len(j.LeftKeys) == 0 || pl.wantsHash(n) ||
		!pl.Enabled(optimization.RoleReversal) {
		return 0
	}
	scanned, _ := pl.TableRows(probe.Table)
	return int(max(reversalRatio*pl.Estimate(probe).Rows, scanned/reversalScanRatio, pl.MinRows(reversalRowsMin)))
}
