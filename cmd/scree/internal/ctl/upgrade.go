package ctl

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/sql-gateway/cluster/instances"
)

// Upgrade shows the cluster version. It notifies of the inactive features, of the processes that prevent a finalization, and of
// the triggers that can fail.
func (a *Admin) Upgrade(ctx context.Context) (*Table, error) {
	u, err := a.PD.Upgrade(ctx)
	if errors.Is(err, pdclient.ErrOldRelease) { // nodes upgrade their gateways before the leading placement driver
		a.notifyOfTriggers(ctx)
	}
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
	a.notifyOfTriggers(ctx)
	return upgradeTable(u), nil
}

func (a *Admin) notifyOfTriggers(ctx context.Context) {
	failures, err := a.failingTriggers(ctx)
	if err != nil { // which is normal until a gateway is upgraded
		a.Notify("triggers are not checked: " + err.Error())
	}
	for _, f := range failures {
		a.Notify(fmt.Sprintf("trigger %q of table %q can fail with error %d: %s", f.Trigger, f.Database+"."+f.Table, f.Code, f.Message))
	}
}

// triggerFailure is an item of a gateway's /debug/triggers.
type triggerFailure struct {
	Database, Table, Trigger, Message string
	Code                              uint16
}

// triggersTimeout bounds the wait for one gateway's check of all triggers.
const triggersTimeout = time.Minute

// failingTriggers returns the answer of the first gateway that gives one.
func (a *Admin) failingTriggers(ctx context.Context) (failures []triggerFailure, _ error) {
	all, problems := a.Instances.List(ctx)
	for _, in := range all {
		if in.Type != setting.Gateway || in.StatusAddr == "" {
			continue
		}
		limited, cancel := context.WithTimeout(ctx, triggersTimeout)
		err := FetchJSON(limited, a.Instances, in, "/debug/triggers", &failures)
		cancel()
		if err == nil {
			return failures, nil
		}
		if !errors.Is(err, instances.ErrOldRelease) {
			problems = errors.Join(problems, err)
		}
	}
	if problems == nil {
		problems = errors.New("no gateway runs a release after 0.6.0")
	}
	return nil, problems
}

// finalizeAttempts of 6 seconds each outlast the lease of a dead gateway, even if an election in etcd restarts that.
const finalizeAttempts = 10

// Finalize raises the cluster version, and waits until all gateways use it.
func (a *Admin) Finalize(ctx context.Context) (*Table, error) {
	for range finalizeAttempts {
		u, err := a.PD.FinalizeUpgrade(ctx)
		if err != nil {
			return nil, err
		}
		if u.Finalized {
			return upgradeTable(u), nil
		}
		for _, b := range u.Blockers {
			a.Notify("waiting: " + b.String())
		}
	}
	return nil, errors.New("the cluster has the new version, but not all gateways use it: restart them, and repeat the command")
}

func upgradeTable(u pdclient.Upgrade) *Table {
	t := &Table{Columns: []string{"cluster_version", "latest_version", "finalized", "blockers"}}
	t.add(u.Version.String(), u.Latest.String(), u.Finalized, len(u.Blockers))
	return t
}
