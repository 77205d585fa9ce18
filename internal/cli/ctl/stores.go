package ctl

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	pdhttp "github.com/tikv/pd/client/http"
)

// Stores lists the stores with their state and the regions that they hold and lead.
func (a *Admin) Stores(ctx context.Context) (*Table, error) {
	stores, err := a.pd.StoreInfos(ctx)
	if err != nil {
		return nil, err
	}
	t := &Table{Columns: []string{"id", "address", "status_address", "state", "version", "regions", "leaders", "labels"}}
	for _, s := range stores {
		t.add(uint64(s.Store.ID), s.Store.Address, s.Store.StatusAddress, s.Store.StateName, s.Store.Version, int(s.Status.RegionCount), int(s.Status.LeaderCount), labelText(s.Store.Labels))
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

// LabelStore changes labels of a store. Those with an empty value are removed.
func (a *Admin) LabelStore(ctx context.Context, id uint64, labels map[string]string) (*Table, error) {
	if err := a.pd.LabelStore(ctx, id, labels); err != nil {
		return nil, err
	}
	return a.Stores(ctx)
}

// Removal is how far a store is on its way out.
type Removal struct {
	Regions, Leaders int // that it still has
	// Stuck is the number of its regions that no store leads: a majority of their replicas is down.
	Stuck int
}

const (
	// removalPoll is how often RemoveStore looks.
	removalPoll = time.Second
	// removalPatience is how many times it sees no change before it looks for the reason.
	removalPatience = 10
)

// RemoveStore has a store leave the cluster, and returns when it is out. progress hears how far it is whenever that has changed. The store
// goes on leaving if ctx is done before.
func (a *Admin) RemoveStore(ctx context.Context, id uint64, progress func(Removal)) (*Table, error) {
	if err := a.pd.RemoveStore(ctx, id); err != nil {
		return nil, err
	}
	told := Removal{Regions: -1}
	for idle := 0; ; idle++ {
		left, out, err := a.removal(ctx, id)
		if left.Regions != told.Regions {
			idle = 0
		} else if err == nil && !out && idle%removalPatience == removalPatience-1 {
			left.Stuck, err = a.pd.LeaderlessRegions(ctx, id)
		} else {
			left.Stuck = told.Stuck
		}
		switch {
		case err != nil:
			return nil, err
		case out:
			t := &Table{Columns: []string{"removed"}}
			t.add(id)
			return t, nil
		case left != told:
			progress(left)
			told = left
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(removalPoll):
		}
	}
}

// removal looks how far a store is on its way out.
func (a *Admin) removal(ctx context.Context, id uint64) (left Removal, out bool, err error) {
	stores, err := a.pd.StoreInfos(ctx)
	if err != nil {
		return left, false, err
	}
	i := slices.IndexFunc(stores, func(s pdhttp.StoreInfo) bool { return uint64(s.Store.ID) == id })
	if i < 0 {
		return left, true, nil
	}
	if stores[i].Store.StateName == "Up" {
		return left, false, fmt.Errorf("store %d stays: its removal has been cancelled", id)
	}
	left.Regions, left.Leaders = int(stores[i].Status.RegionCount), int(stores[i].Status.LeaderCount)
	return left, false, nil
}

// KeepStore takes RemoveStore back.
func (a *Admin) KeepStore(ctx context.Context, id uint64) (*Table, error) {
	if err := a.pd.KeepStore(ctx, id); err != nil {
		return nil, err
	}
	t := &Table{Columns: []string{"kept"}}
	t.add(id)
	return t, nil
}
