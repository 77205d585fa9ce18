package ctl

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	pdhttp "github.com/tikv/pd/client/http"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/recoveryepoch"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

const (
	// recoveryBarrier names the GC barrier that keeps the last complete timestamp (Recovery.Complete) readable for
	// recoveryBarrierTTL.
	recoveryBarrier      = "recovery"
	recoveryBarrierTTL   = 24 * time.Hour
	recoveryPollInterval = 500 * time.Millisecond
	// recoveryHold names the barrier of holdSafePoint. It expires if the command is interrupted.
	recoveryHold, recoveryHoldTTL = "recovery-in-progress", 10 * time.Minute
)

// Recovery is the outcome of an unsafe recovery, which restores regions that have lost a majority of their replicas.
type Recovery struct {
	// Regions is the number of those regions, and Lost the number of them that had no surviving replica.
	Regions, Lost int
	// Complete is the timestamp up to which no commit is missing in regions that have a surviving replica. It is 0 if unknown.
	// It is a whole millisecond, so that its printed time denotes the same snapshot.
	Complete uint64
	// Collected is set if garbage collection has passed Complete. It may have destroyed tables and indexes that the recovered schema
	// has again.
	Collected bool
	// Unreadable is the reason why the data cannot be read as of Complete, or nil.
	Unreadable error
	// Changes are the schema changes since Complete. They are unknown if Complete is, if SchemaLost is set, or if Unchecked is not
	// nil.
	Changes   catalog.SchemaChanges
	Unchecked error
	// UnmetPolicies describes the placement policies that the remaining stores cannot satisfy.
	UnmetPolicies []string
	// SchemaLost is set if the catalog was in a lost region.
	SchemaLost bool
	// Unaware are the addresses of running gateways that have not loaded the recovered schema.
	Unaware []string
}

// RecoverStores runs an unsafe recovery: it declares the given stores permanently lost and makes the other stores continue without
// them. It returns when all regions are available again. It reports what it waits for, whenever that
// changes. The table lists the regions that had lost their quorum. A repeated call reports the same
// recovery again; its table is empty if another placement driver leads by then.
func (a *Admin) RecoverStores(ctx context.Context, ids []uint64) (*Table, Recovery, error) {
	etcd, err := a.PD.Etcd()
	if err != nil {
		return nil, Recovery{}, err
	}
	defer etcd.Close()
	regions, err := a.PD.GiveUpStores(ctx, ids)
	if err != nil {
		return nil, Recovery{}, err
	}
	a.holdSafePoint(ctx)
	status, err := a.awaitRecovery(ctx)
	if err != nil {
		return nil, Recovery{}, err
	}
	lost := slices.DeleteFunc(slices.Clone(regions), func(r pdhttp.RegionInfo) bool { return len(r.Peers) > 0 })
	r := Recovery{Regions: max(status.Regions, len(regions)), Lost: max(status.Lost, len(lost))}
	r.Complete = tso.At(tso.Time(status.Complete))
	if r.Complete > 0 {
		r.Unreadable = a.PD.SetGCBarrier(ctx, recoveryBarrier, r.Complete, recoveryBarrierTTL)
	}
	if err := a.PD.DeleteGCBarrier(ctx, recoveryHold); err != nil {
		a.Notify(fmt.Sprintf("garbage collection stays paused for up to %v: %v", recoveryHoldTTL, err))
	}
	if r.Unreadable != nil {
		state, err := a.PD.GCState(ctx)
		if err != nil {
			return nil, r, fmt.Errorf("regions recovered, but reading the safe point failed; run the command again: %w", err)
		}
		r.Collected = state.GetTxnSafePoint() > r.Complete
	}
	names, err := a.checkCatalog(ctx, etcd, lost)
	if r.SchemaLost = errors.Is(err, catalog.ErrLost); r.SchemaLost {
		names.schema, err = schema.NewSnapshot(), catalog.MarkLost(ctx, catalog.FromClient(a.KV))
	}
	if err != nil {
		return nil, r, fmt.Errorf("regions recovered, but checking the schema failed; run the command again: %w", err)
	}
	if !r.SchemaLost {
		if r.Unaware, err = a.repairCatalog(ctx, etcd); err != nil {
			return nil, r, fmt.Errorf("regions recovered, but advancing the id counters failed; run the command again: %w", err)
		}
		if r.Complete > 0 {
			r.Changes, r.Unchecked = catalog.ChangesSince(ctx, catalog.FromClient(a.KV), r.Complete)
		}
		r.UnmetPolicies = policiesOf(names.schema, status.UnmetGroups)
	}
	t, err := regionsTable(regions, names)
	return t, r, err
}

// holdSafePoint keeps garbage collection where it is until the recovery knows its complete timestamp. A gateway that starts after
// a long outage would otherwise pass that timestamp at once. The recovery does not depend on it.
func (a *Admin) holdSafePoint(ctx context.Context) {
	state, err := a.PD.GCState(ctx)
	if err == nil {
		err = a.PD.SetGCBarrier(ctx, recoveryHold, max(state.GetTxnSafePoint(), 1), recoveryHoldTTL)
	}
	if err != nil {
		a.Notify(fmt.Sprintf("cannot hold back garbage collection during the recovery: %v", err))
	}
}

// repairCatalog advances the id counters if the catalog may have been rolled back, and waits for the running gateways to load it.
// It returns the addresses of those that have not done so within a schema lease.
func (a *Admin) repairCatalog(ctx context.Context, etcd *clientv3.Client) (unaware []string, err error) {
	store := catalog.FromClient(a.KV)
	err = catalog.RepairRollback(ctx, store, func(ctx context.Context) (recoveryepoch.Epoch, error) {
		return coordination.RecoveryEpoch(ctx, etcd)
	})
	if err != nil {
		return nil, err
	}
	for range recoveryepoch.SchemaLease / recoveryPollInterval {
		gateways, err := coordination.ListGateways(ctx, etcd)
		if err != nil {
			return nil, err
		}
		addrs := make(map[string]string)
		for _, g := range gateways {
			addrs[g.ID] = g.Addr
		}
		unaware, err = catalog.UnawareOfRepair(ctx, store, slices.Sorted(maps.Keys(addrs)))
		if err != nil || len(unaware) == 0 {
			return nil, err
		}
		for i, id := range unaware {
			unaware[i] = addrs[id]
		}
		if err := clock.Sleep(ctx, recoveryPollInterval); err != nil {
			return nil, err
		}
	}
	return unaware, nil
}

// checkCatalog returns the names of the tables. It fails with catalog.ErrLost if the cluster has had a catalog, and that is gone or
// was partly in the lost regions.
func (a *Admin) checkCatalog(ctx context.Context, etcd *clientv3.Client, lost []pdhttp.RegionInfo) (names, error) {
	had, err := coordination.HadGateway(ctx, etcd)
	if err != nil {
		return names{}, err
	}
	vital := catalog.VitalRange()
	for _, r := range lost {
		start, end, err := regionBounds(r)
		if err != nil {
			return names{}, err
		}
		if had && bytes.Compare(start, vital.End) < 0 && (len(end) == 0 || bytes.Compare(vital.Start, end) < 0) {
			return names{}, catalog.ErrLost
		}
	}
	n, err := a.tableNames(ctx)
	if err == nil && had && n.schema.Version == 0 {
		err = catalog.ErrLost
	}
	return n, err
}

// regionBounds returns the decoded boundary keys of a region.
func regionBounds(r pdhttp.RegionInfo) (start, end []byte, err error) {
	if start, err = hex.DecodeString(r.StartKey); err == nil {
		end, err = hex.DecodeString(r.EndKey)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("boundary key of region %d: %w", r.ID, err)
	}
	return decodedBound(start), decodedBound(end), nil
}

// regionsTable lists regions with the tables at their boundaries, and whether a replica survived.
func regionsTable(lost []pdhttp.RegionInfo, names names) (*Table, error) {
	t := &Table{Columns: []string{"region", "from", "to", "data"}}
	for _, r := range lost {
		data := "kept"
		if len(r.Peers) == 0 {
			data = "lost"
		}
		start, end, err := regionBounds(r)
		if err != nil {
			return nil, err
		}
		t.add(uint64(r.ID), names.place(start), names.place(end), data)
	}
	return t, nil
}
