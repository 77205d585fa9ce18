package ddl

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/placement"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// changeCluster runs the statements that name no database or object in one.
func (s *Statement) changeCluster(ctx context.Context) ([]schema.Warning, error) {
	read := func(name string, options []*ast.PlacementOption) (*schema.Policy, error) {
		p, err := schema.NewPolicy(name, options)
		if err == nil {
			_, err = placement.Rules(p)
		}
		return p, err
	}
	switch stmt := s.Node.(type) {
	case *ast.CreatePlacementPolicyStmt:
		p, err := read(stmt.PolicyName.O, stmt.PlacementOptions)
		if err != nil {
			return nil, err
		}
		return s.Catalog.CreatePolicy(ctx, p, stmt.OrReplace, stmt.IfNotExists)
	case *ast.AlterPlacementPolicyStmt:
		p, err := read(stmt.PolicyName.O, stmt.PlacementOptions)
		if err != nil {
			return nil, err
		}
		return s.Catalog.AlterPolicy(ctx, p, stmt.IfExists)
	case *ast.DropPlacementPolicyStmt:
		return s.Catalog.DropPolicy(ctx, stmt.PolicyName.O, stmt.IfExists)
	case *ast.CreateResourceGroupStmt:
		return s.Catalog.CreateResourceGroup(ctx, stmt)
	case *ast.AlterResourceGroupStmt:
		return s.Catalog.AlterResourceGroup(ctx, stmt)
	case *ast.DropResourceGroupStmt:
		return s.Catalog.DropResourceGroup(ctx, stmt)
	case *ast.FlashBackToTimestampStmt:
		return s.flashback(ctx, stmt)
	}
	return nil, sqlerr.StatementNotSupported(s.Text)
}
