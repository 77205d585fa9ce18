package session

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// checkPlacement rejects statements that define placement policies if the placement driver does not support them.
func (c schemaChange) checkPlacement() error {
	switch c.node.(type) {
	case *ast.CreatePlacementPolicyStmt, *ast.AlterPlacementPolicyStmt:
	default:
		return nil
	}
	if c.s.gw.Placement.Driver == nil {
		return schema.NotSupported("placement policies without a placement driver")
	}
	if _, err := c.s.gw.Placement.Driver.Placement(c.ctx); err != nil {
		return schema.NotSupported("placement policies while the placement driver runs an older release or does not respond (%v)", err)
	}
	return nil
}

// syncPlacement sends the placement rules to the placement driver after a schema change. If that fails, a background job sends them
// later.
func (c schemaChange) syncPlacement() {
	if c.s.gw.Placement.Driver == nil {
		return
	}
	now := c.s.gw.Catalog.Current()
	if err := c.s.gw.Placement.Do(c.ctx, now); err != nil && now.HasPlacement() {
		c.s.gw.Log.Warn("cannot send placement rules", "err", err)
		c.Warn(schema.Warnf(mysql.ErrUnknown, "placement policies take effect later: %v", err))
	}
}
