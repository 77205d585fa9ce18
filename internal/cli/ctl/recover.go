package ctl

import (
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	pdhttp "github.com/tikv/pd/client/http"
)

const (
	// recoveryBarrier keeps garbage collection from the last moment of which everything is there, for as long as recoveryKept.
	recoveryBarrier = "recovery"
	recoveryKept    = 24 * time.Hour
	recoveryPoll    = 500 * time.Millisecond
)

// Recovery is what is known while regions are brought back that have lost most of their replicas.
type Recovery struct {
	// Complete is the timestamp up to which nothing is missing, where replicas are left. 0: the stores do not know.
	Complete uint64
	Regions  int
	// Missing are stores that do not report, and may have some of the regions.
	Missing []uint64
}

// RecoverStores gives up stores that are lost for good, has the others go on without them, and returns when all regions are back. progress
// hears first what is lost, and then what is waited for, as it changes. The table has the regions that had lost a majority.
func (a *Admin) RecoverStores(ctx context.Context, ids []uint64, progress func(Recovery)) (*Table, error) {
	complete, err := a.completeUntil(ctx, ids)
	if err != nil {
		return nil, err
	}
	lost, err := a.pd.GiveUpStores(ctx, ids)
	if err != nil {
		return nil, err
	}
	if complete > 0 {
		if err := a.pd.SetGCBarrier(ctx, recoveryBarrier, complete, recoveryKept); err != nil { // it may be behind the safe point
			complete = 0
		}
	}
	told := Recovery{Complete: complete, Regions: len(lost)}
	progress(told)
	for {
		done, missing, err := a.pd.RescueStatus(ctx)
		if err != nil {
			return nil, err
		}
		if done {
			return a.lostTable(ctx, lost)
		}
		if !slices.Equal(missing, told.Missing) {
			told.Missing = missing
			progress(told)
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(recoveryPoll):
		}
	}
}

// completeUntil is the timestamp up to which the stores that are left have all that was committed in their regions; 0: one does not know.
func (a *Admin) completeUntil(ctx context.Context, lost []uint64) (complete uint64, err error) {
	stores, err := a.pd.StoreInfos(ctx)
	if err != nil {
		return 0, err
	}
	for _, s := range stores {
		id := uint64(s.Store.ID)
		if slices.Contains(lost, id) || s.Store.StateName != "Up" || s.Status.RegionCount == 0 {
			continue
		}
		ts, err := a.kv.StoreSafeTS(ctx, id)
		if err != nil {
			return 0, fmt.Errorf("store %d: %w", id, err)
		}
		if ts == 0 {
			return 0, nil
		}
		if complete == 0 || ts < complete {
			complete = ts
		}
	}
	return complete, nil
}

// lostTable lists regions with the tables at their bounds, and what was left of them.
func (a *Admin) lostTable(ctx context.Context, lost []pdhttp.RegionInfo) (*Table, error) {
	names, err := a.tableNames(ctx)
	if err != nil {
		return nil, fmt.Errorf("the regions are back, but their tables cannot be named: %w", err)
	}
	t := &Table{Columns: []string{"region", "from", "to", "data"}}
	for _, r := range lost {
		data := "kept"
		if len(r.Peers) == 0 {
			data = "lost"
		}
		var bounds []string
		for _, text := range []string{r.StartKey, r.EndKey} {
			encoded, err := hex.DecodeString(text)
			if err != nil {
				return nil, fmt.Errorf("bound of region %d: %w", r.ID, err)
			}
			bounds = append(bounds, names.place(decodedBound(encoded)))
		}
		t.add(uint64(r.ID), bounds[0], bounds[1], data)
	}
	return t, nil
}
