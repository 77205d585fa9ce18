package session

import (
	"context"
	"log/slog"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/placement"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// placementCheck is how often a gateway compares the placement driver's rules with the schema: another gateway may have died between the two.
const placementCheck = 30 * time.Second

// placementJob keeps the placement driver's rules in line with the schema.
type placementJob struct {
	rules   placement.Sync // Driver is nil without a placement driver
	catalog *catalog.Catalog
	log     *slog.Logger
}

// run checks the rules periodically until ctx ends.
func (j *placementJob) run(ctx context.Context) {
	if j.rules.Driver == nil {
		return
	}
	tick := time.NewTicker(placementCheck)
	defer tick.Stop()
	for {
		if err := j.rules.Check(ctx, j.catalog.Current()); err != nil && ctx.Err() == nil {
			j.log.Debug("cannot check placement rules", "err", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// checkSupported refuses placement policies where the placement driver does not know them.
func (j *placementJob) checkSupported(ctx context.Context, node ast.StmtNode) error {
	switch node.(type) {
	case *ast.CreatePlacementPolicyStmt, *ast.AlterPlacementPolicyStmt:
	default:
		return nil
	}
	if j.rules.Driver == nil {
		return schema.NotSupported("placement policies without a placement driver")
	}
	if _, err := j.rules.Driver.Placement(ctx); err != nil {
		return schema.NotSupported("placement policies while the placement driver runs an older release or does not respond (%v)", err)
	}
	return nil
}

// syncPlacement sends the rules that follow from a change of the schema. What fails is done later, by placementJob.run.
func (c schemaChange) syncPlacement() {
	j := &c.s.srv.jobs.placement
	if j.rules.Driver == nil {
		return
	}
	now := j.catalog.Current()
	if err := j.rules.Do(c.ctx, now); err != nil && now.HasPlacement() {
		j.log.Warn("cannot send placement rules", "err", err)
		c.Warn(schema.Warnf(mysql.ErrUnknown, "placement policies take effect later: %v", err))
	}
}
