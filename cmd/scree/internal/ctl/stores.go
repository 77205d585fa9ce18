package ctl

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	pdhttp "github.com/tikv/pd/client/http"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/net/pdclient"
)

// Stores lists the stores with their state and their region and leader counts.
func (a *Admin) Stores(ctx context.Context) (*Table, error) {
	stores, err := a.PD.StoreInfos(ctx)
	if err != nil {
		return nil, err
	}
	t := &Table{Columns: []string{"id", "address", "status_address", "state", "version", "regions", "leaders", "labels"}}
	for _, s := range stores {
		t.add(uint64(s.Store.ID), s.Store.Address, s.Store.StatusAddress, s.Store.StateName, s.Store.Version,
			int(s.Status.RegionCount), int(s.Status.LeaderCount), labelText(s.Store.Labels))
	}
	return t, nil
}

func labelText(labels []pdhttp.StoreLabel) string {
	var out []string
	for _, l := range labels {
		out = append(out, l.Key+"="+l.Value)
	}
	slices.Sort(out)
	return strings.Join(out, ",")
}

// LabelStore sets labels of a store. An empty value removes the label.
func (a *Admin) LabelStore(ctx context.Context, id uint64, labels map[string]string) (*Table, error) {
	if err := a.PD.LabelStore(ctx, id, labels); err != nil {
		return nil, err
	}
	return a.Stores(ctx)
}

// Removal is the progress of a store's removal.
type Removal struct {
	Regions, Leaders int // remaining on the store
	// Stuck is the number of the store's regions that have no leader because a majority of their replicas is down.
	Stuck int
	// Obstacle describes the cause of a stall.
	Obstacle string
}

const (
	// removalPollInterval is how often RemoveStore checks the progress.
	removalPollInterval = time.Second
	// removalStallPolls is the number of polls without progress after which RemoveStore looks for the reason.
	removalStallPolls = 10
)

// RemoveStore decommissions a store and returns when it has left the cluster. progress is called whenever the progress changes. The
// removal continues if ctx is cancelled.
func (a *Admin) RemoveStore(ctx context.Context, id uint64, progress func(Removal)) (*Table, error) {
	if err := a.PD.RemoveStore(ctx, id); err != nil {
		return nil, err
	}
	ctx = pdclient.WaitForLeader(ctx) // the removal of a node may itself cause an election
	reported := Removal{Regions: -1}
	for idle := 0; ; idle++ {
		left, out, err := a.removalProgress(ctx, id)
		if left.Regions != reported.Regions {
			idle = 0
		} else if err == nil && !out && idle%removalStallPolls == removalStallPolls-1 {
			if left.Stuck, err = a.PD.LeaderlessRegions(ctx, id); err == nil {
				left.Obstacle, err = a.PD.RemovalObstacle(ctx, id)
			}
		} else {
			left.Stuck, left.Obstacle = reported.Stuck, reported.Obstacle
		}
		switch {
		case err != nil:
			return nil, err
		case out:
			return &Table{Columns: []string{"removed"}, Rows: [][]any{{id}}}, nil
		case left != reported:
			progress(left)
			reported = left
		}
		if clock.Sleep(ctx, removalPollInterval) != nil {
			return nil, ctx.Err()
		}
	}
}

// removalProgress returns what remains on a store that is being removed, and whether the removal has finished.
func (a *Admin) removalProgress(ctx context.Context, id uint64) (left Removal, out bool, err error) {
	stores, err := a.PD.StoreInfos(ctx)
	if err != nil {
		return left, false, err
	}
	i := slices.IndexFunc(stores, func(s pdhttp.StoreInfo) bool { return uint64(s.Store.ID) == id })
	if i < 0 {
		return left, true, nil
	}
	if stores[i].Store.StateName == "Up" {
		return left, false, fmt.Errorf("removal of store %d has been cancelled", id)
	}
	left.Regions, left.Leaders = int(stores[i].Status.RegionCount), int(stores[i].Status.LeaderCount)
	return left, false, nil
}

// KeepStore cancels the removal of a store.
func (a *Admin) KeepStore(ctx context.Context, id uint64) (*Table, error) {
	if err := a.PD.KeepStore(ctx, id); err != nil {
		return nil, err
	}
	return &Table{Columns: []string{"kept"}, Rows: [][]any{{id}}}, nil
}
