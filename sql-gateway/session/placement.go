package session

import (
	"context"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// placementCheck is how often a gateway compares the placement driver's rules with the schema: another gateway may have died between the two.
const placementCheck = 30 * time.Second

// keepPlacement runs until the server closes.
func (s *Server) keepPlacement(ctx context.Context) {
	if s.cfg.Placement == nil {
		return
	}
	tick := time.NewTicker(placementCheck)
	defer tick.Stop()
	for {
		if err := s.placement.Check(ctx, s.catalog.Current()); err != nil && ctx.Err() == nil {
			s.log.Debug("cannot check placement rules", "err", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// checkPlacement refuses placement policies where the placement driver does not know them.
func (s *Server) checkPlacement(ctx context.Context, node ast.StmtNode) error {
	switch node.(type) {
	case *ast.CreatePlacementPolicyStmt, *ast.AlterPlacementPolicyStmt:
	default:
		return nil
	}
	if s.cfg.Placement == nil {
		return schema.NotSupported("placement policies without a placement driver")
	}
	if _, err := s.cfg.Placement.Placement(ctx); err != nil {
		return schema.NotSupported("placement policies while the placement driver runs an older release or does not respond (%v)", err)
	}
	return nil
}

// syncPlacement sends the rules that follow from a change of the schema. What fails is done later, by keepPlacement.
func (c schemaChange) syncPlacement() {
	srv := c.s.srv
	if srv.cfg.Placement == nil {
		return
	}
	now := srv.catalog.Current()
	if err := srv.placement.Do(c.ctx, now); err != nil && now.HasPlacement() {
		srv.log.Warn("cannot send placement rules", "err", err)
		c.Warn(schema.Warnf(mysql.ErrUnknown, "placement policies take effect later: %v", err))
	}
}
