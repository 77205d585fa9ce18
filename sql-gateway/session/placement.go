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

// placementCheckInterval is how often a gateway compares the placement driver's rules with the schema. They can differ if a gateway
// crashed after it changed the schema but before it sent the rules.
const placementCheckInterval = 30 * time.Second

// placementJob keeps the placement driver's rules consistent with the schema.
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
	tick := time.NewTicker(placementCheckInterval)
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

// checkSupported rejects statements that define placement policies if the placement driver does not support them.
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

// syncPlacement sends the placement rules to the placement driver after a schema change. If that fails, placementJob.run sends them
// later.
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
