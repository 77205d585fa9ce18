package ctl

import (
	"context"
	"strings"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/net/pdclient"
)

// Upgrade shows the cluster version. It notifies of the inactive features, and of the processes that prevent a finalization.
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
	return upgradeTable(u), nil
}

// Finalize raises the cluster version.
func (a *Admin) Finalize(ctx context.Context) (*Table, error) {
	u, err := a.PD.FinalizeUpgrade(ctx)
	if err != nil {
		return nil, err
	}
	return upgradeTable(u), nil
}

func upgradeTable(u pdclient.Upgrade) *Table {
	t := &Table{Columns: []string{"cluster_version", "latest_version", "finalized", "blockers"}}
	t.add(u.Version.String(), u.Latest.String(), u.Finalized, len(u.Blockers))
	return t
}
