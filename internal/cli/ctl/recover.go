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
	// recoveryBarrier names the GC barrier that keeps the last complete timestamp (Recovery.Complete) readable for
	// recoveryBarrierTTL.
	recoveryBarrier      = "recovery"
	recoveryBarrierTTL   = 24 * time.Hour
	recoveryPollInterval = 500 * time.Millisecond
)

// Recovery is the progress of an unsafe recovery, which restores regions that have lost a majority of their replicas.
type Recovery struct {
	// Complete is the timestamp up to which no commit is missing in regions that have a surviving replica. It is 0 if unknown.
	Complete uint64
	Regions  int
	// Missing lists the stores that have not reported and may hold replicas of the affected regions.
	Missing []uint64
}

// RecoverStores runs an unsafe recovery: it declares the given stores permanently lost and makes the other stores continue without
// them. It returns when all regions are available again. progress is called once at the start, and again whenever Recovery.Missing
// changes. The returned table lists the regions that had lost their quorum.
func (a *Admin) RecoverStores(ctx context.Context, ids []uint64, progress func(Recovery)) (*Table, error) {
	complete, err := a.minSafeTS(ctx, ids)
	if err != nil {
		return nil, err
	}
	lost, err := a.pd.GiveUpStores(ctx, ids)
	if err != nil {
		return nil, err
	}
	if complete > 0 {
		// it may be older than the GC safe point
		if err := a.pd.SetGCBarrier(ctx, recoveryBarrier, complete, recoveryBarrierTTL); err != nil {
			complete = 0
		}
	}
	reported := Recovery{Complete: complete, Regions: len(lost)}
	progress(reported)
	for {
		done, missing, err := a.pd.RescueStatus(ctx)
		if err != nil {
			return nil, err
		}
		if done {
			return a.lostTable(ctx, lost)
		}
		if !slices.Equal(missing, reported.Missing) {
			reported.Missing = missing
			progress(reported)
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(recoveryPollInterval):
		}
	}
}

// minSafeTS returns the lowest safe timestamp of the surviving stores. Up to it, they have every commit of their regions. It
// returns 0 if a store does not know its safe timestamp.
func (a *Admin) minSafeTS(ctx context.Context, lost []uint64) (complete uint64, err error) {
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

// lostTable lists the lost regions with the tables at their boundaries, and whether a replica survived.
func (a *Admin) lostTable(ctx context.Context, lost []pdhttp.RegionInfo) (*Table, error) {
	names, err := a.tableNames(ctx)
	if err != nil {
		return nil, fmt.Errorf("regions recovered, but reading table names failed: %w", err)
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
				return nil, fmt.Errorf("boundary key of region %d: %w", r.ID, err)
			}
			bounds = append(bounds, names.place(decodedBound(encoded)))
		}
		t.add(uint64(r.ID), bounds[0], bounds[1], data)
	}
	return t, nil
}
