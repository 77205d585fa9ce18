package session

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/sql-gateway/cluster/instances"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/observe/audit"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Configs implements show.Source.
func (src source) Configs(ctx context.Context) ([]instances.Config, error) {
	cluster := src.e.s.gw.Instances
	if cluster == nil {
		return nil, sqlerr.NotSupported("SHOW CONFIG in an embedded cluster")
	}
	return cluster.Configs(ctx)
}

// setConfig runs SET CONFIG. As in TiDB, an instance that does not apply the change causes a warning.
func (e command) setConfig(stmt *ast.SetConfigStmt) error {
	cluster := e.s.gw.Instances
	if cluster == nil {
		return sqlerr.NotSupported("SET CONFIG in an embedded cluster")
	}
	change := setting.Override{Type: stmt.Type, Instance: stmt.Instance, Name: stmt.Name}
	switch v := stmt.Value.(type) {
	case *ast.DefaultExpr:
	case *ast.ColumnNameExpr: // a bare word, as in SET GLOBAL
		change.Value = &v.Name.Name.O
	default:
		text, null, err := evaluator(e).valueText(v)
		if err != nil {
			return err
		}
		if null {
			return sqlerr.Errorf(mysql.ErrUnknown, "cannot set %s to NULL; DEFAULT restores the value of the configuration file", stmt.Name)
		}
		change.Value = &text
	}
	results, err := cluster.SetConfig(e.ctx, change)
	for _, r := range results {
		if r.Err != nil {
			e.s.warn("Warning", mysql.ErrUnknown, r.Err.Error())
		}
	}
	return err
}

// Administer runs action if the session's user has the privilege SUPER, and records it in the audit log under the given
// description. It is for actions that have no SQL statement. The connection must be idle, and must have just run a statement, which
// has refreshed its privileges.
func (s *Session) Administer(ctx context.Context, description string, action func() error) error {
	err := privilege.Lacks("SUPER")
	if access := s.cachedAccess; access != nil && access.Has(account.Super) {
		err = action()
	}
	s.auditCommand(ctx, audit.Admin, description, err)
	return err
}
