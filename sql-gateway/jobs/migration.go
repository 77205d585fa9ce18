package jobs

import (
	"context"

	"github.com/scree-db/scree/sql-gateway/cluster/migration"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/session"
)

// NewMigrationRunner returns the runner of a gateway's migrations.
func NewMigrationRunner(g *session.Gateway) *migration.Runner {
	compareRows := func(ctx context.Context, t *schema.Table) (differing []int, err error) {
		err = (&DDLRunner{Gateway: g}).checkRows(ctx, func(env *dml.Env) (err error) {
			differing, err = dml.CompareRows(ctx, env, t)
			return err
		})
		return differing, err
	}
	return &migration.Runner{
		Catalog: g.Catalog, Leads: campaign(g, migrationLock), CompareRows: compareRows, Now: g.Clock.Now, Log: g.Log,
	}
}
