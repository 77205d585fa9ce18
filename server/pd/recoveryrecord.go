package pd

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"
)

// recoveryRecord is the persistent summary of the latest unsafe recovery. It has no region boundaries, which are user data.
type recoveryRecord struct {
	Stores []uint64 `json:"stores"`
	// Regions is the number of regions that lost their quorum, and Lost the number of those that lost all replicas.
	Regions int `json:"regions"`
	Lost    int `json:"lost"`
	// Complete is the lowest timestamp that stores have reported for the replicas that they forced to go on; 0 if none has.
	Complete uint64 `json:"complete"`
	// Unknown is set if a store could not report that timestamp.
	Unknown bool `json:"unknown"`
	Done    bool `json:"done"`
	// NotBefore is when the schema leases have expired, if the catalog may be rolled back. Stores get no plan until then.
	NotBefore time.Time `json:"not_before,omitzero"`
}

func (c *Core) loadRecovery(ctx context.Context) error {
	pairs, err := c.state.Load(ctx, keyRecovery)
	if err != nil || len(pairs) == 0 {
		return err
	}
	if err := json.Unmarshal(pairs[0].Value, &c.recovery); err != nil {
		return fmt.Errorf("stored %s: %w", keyRecovery, err)
	}
	return nil
}

func (c *Core) saveRecovery(ctx context.Context, r recoveryRecord) error {
	value, err := json.Marshal(r)
	if err != nil {
		return err
	}
	if err := c.state.Save(ctx, Pair{keyRecovery, value}); err != nil {
		return fmt.Errorf("save the state of the recovery: %w", err)
	}
	c.recovery = r
	return nil
}

// endRecovery marks the recovery, if there is one, as done.
func (c *Core) endRecovery(ctx context.Context) error {
	r := c.recovery
	if r.Done || len(r.Stores) == 0 {
		return nil
	}
	if err := c.revokeHistoryTokens(ctx); err != nil { // a newer replica may have replaced one that had already served
		return err
	}
	r.Done = true
	return c.saveRecovery(ctx, r)
}

// noteComplete records a store's claim.Claim.Complete.
func (c *Core) noteComplete(ctx context.Context, ts uint64) error {
	r := c.recovery
	switch {
	case ts == 0 && !r.Unknown:
		r.Unknown = true
	case ts != 0 && (r.Complete == 0 || ts < r.Complete):
		r.Complete = ts
	default:
		return nil
	}
	return c.saveRecovery(ctx, r)
}

// allReportComplete reports whether every store except the given ones is known to run a release that reports claim.Claim.Complete.
func (c *Core) allReportComplete(except []uint64) bool {
	for id := range c.stores {
		if !c.isRemoved(id) && !slices.Contains(except, id) && !c.makesClaims(id) {
			return false
		}
	}
	return true
}
