package ddl

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/placement"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// changePolicy creates, alters or drops a placement policy.
func (s *Statement) changePolicy(ctx context.Context) ([]schema.Warning, error) {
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
	}
	return nil, nil
}
