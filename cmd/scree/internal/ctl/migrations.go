package ctl

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/sql-gateway/cluster/migration"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
)

const (
	// migrationsWait is how long a finalization waits for the migrations, which is enough for small tables.
	migrationsWait = 20 * time.Second
	migrationsPoll = 250 * time.Millisecond
	// listTimeout bounds one reading of the schema.
	listTimeout = 30 * time.Second
)

// migrations notifies of each table that needs a migration, and returns their number. It first waits, at most for wait, until only
// tables remain whose migration has failed. The result is "unknown" if the schema cannot be read, as while stores are down.
func (a *Admin) migrations(ctx context.Context, version feature.Version, wait time.Duration) any {
	for deadline := time.Now().Add(wait); ; {
		limited, cancel := context.WithTimeout(ctx, listTimeout)
		list, err := migration.List(limited, catalog.FromClient(a.KV), version)
		cancel()
		if err != nil {
			a.Notify("cannot list the migrations: " + err.Error())
			return "unknown"
		}
		isBusy := slices.ContainsFunc(list, func(p migration.Pending) bool { return p.Error == "" || p.Running })
		if isBusy && time.Now().Before(deadline) && clock.Sleep(ctx, migrationsPoll) == nil {
			continue
		}
		for _, p := range list {
			a.Notify(describeMigration(p))
		}
		if isBusy && wait > 0 {
			a.Notify("the migrations continue in the background: scree ctl upgrade shows their progress")
		}
		return len(list)
	}
}

func describeMigration(p migration.Pending) string {
	parts := slices.Clone(p.Now)
	if len(p.Later) > 0 {
		parts = append(parts, "after the finalization: "+strings.Join(p.Later, "; "))
	}
	switch {
	case p.Running:
		parts = append(parts, fmt.Sprintf("running, %d rows so far", p.Rows))
	case p.Error != "":
		parts = append(parts, fmt.Sprintf("FAILED, no row has changed: %q", p.Error))
	}
	return fmt.Sprintf("table %q: %s", p.Table.DB+"."+p.Table.Name, strings.Join(parts, "; "))
}
