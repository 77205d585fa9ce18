package exec

import (
	"context"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
)

// gatherBuildSide is gather for the build side of p. It also stops if the sides are to change roles, and then sets g.reversed; see
// physical/role_reversal.go.
func (g *gatherer) gatherBuildSide(ctx context.Context, p *physical.Join, rows int, bytes int64) (all bool, err error) {
	if p.ReversalRows == 0 {
		return g.gather(ctx, rows, bytes)
	}
	if all, err = g.gather(ctx, min(rows, p.ReversalRows), bytes); err == nil && !all && g.rows > p.ReversalRows {
		g.reversed = true
		g.o.stats.noteReversal(p)
		optimization.RoleReversal.Applied()
	}
	return all, err
}

func (s *RunStats) noteReversal(p *physical.Join) {
	if s != nil {
		s.reversed[p] = true
	}
}
