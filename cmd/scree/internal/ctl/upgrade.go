package ctl

import (
	"context"
	"errors"
	"strings"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/net/pdclient"
)

// Upgrade shows the cluster version. It notifies of the inactive features, of the processes that prevent a finalization, and of the
// tables that need migrations.
func (a *Admin) Upgrade(ctx context.Context) (*Table, error) {
	u, err := a.PD.Upgrade(ctx)
	if err != nil {
		return nil, err
	}
	if !u.Finalized {
		a.Notify("inactive features: " + strings.Join(u.Inactive, "; "))
		for _, b := range u.Blockers {
			a.Notify(b.String())
		}
		a.Notify("to activate the features, " + feature.FinalizeHint)
	}
	return upgradeTable(u, a.migrations(ctx, u.Version, 0)), nil
}

// finalizeAttempts of 6 seconds each outlast the lease of a dead gateway, even if an election in etcd restarts that.
const finalizeAttempts = 10

// Finalize raises the cluster version, and waits until all gateways use it. It then waits a while for the migrations.
func (a *Admin) Finalize(ctx context.Context) (*Table, error) {
	for range finalizeAttempts {
		u, err := a.PD.FinalizeUpgrade(ctx)
		if err != nil {
			return nil, err
		}
		if u.Finalized {
			return upgradeTable(u, a.migrations(ctx, u.Version, migrationsWait)), nil
		}
		for _, b := range u.Blockers {
			a.Notify("waiting: " + b.String())
		}
	}
	return nil, errors.New("the cluster has the new version, but not all gateways use it: restart them, and repeat the command")
}

func upgradeTable(u pdclient.Upgrade, migrations any) *Table {
	t := &Table{Columns: []string{"cluster_version", "latest_version", "finalized", "blockers", "migrations"}}
	t.add(u.Version.String(), u.Latest.String(), u.Finalized, len(u.Blockers), migrations)
	return t
}
