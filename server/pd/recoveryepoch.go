package pd

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/scree-db/scree/internal/historytoken"
	"github.com/scree-db/scree/internal/recoveryepoch"
	"github.com/scree-db/scree/server/pd/cluster"
)

// storeHeartbeatInterval is how long a store may have run after its last heartbeat.
const storeHeartbeatInterval = 10 * time.Second

// advanceEpoch notifies gateways that the catalog may be rolled back.
func (c *Core) advanceEpoch(ctx context.Context) error {
	pairs, err := c.state.Load(ctx, recoveryepoch.Key)
	if err != nil {
		return err
	}
	var last recoveryepoch.Epoch
	if len(pairs) > 0 {
		if err := json.Unmarshal(pairs[0].Value, &last); err != nil {
			return fmt.Errorf("stored %s: %w", recoveryepoch.Key, err)
		}
	}
	value, err := json.Marshal(recoveryepoch.Epoch{Count: last.Count + 1, Time: c.now().UnixNano()})
	if err != nil {
		return err
	}
	if err := c.state.Save(ctx, Pair{recoveryepoch.Key, value}); err != nil {
		return fmt.Errorf("save the recovery epoch: %w", err)
	}
	return nil
}

// revokeHistoryTokens notifies their holders that any table may lose rows.
func (c *Core) revokeHistoryTokens(ctx context.Context) error {
	pairs, err := c.state.Load(ctx, historytoken.Prefix)
	if err != nil {
		return err
	}
	for i := range pairs {
		pairs[i].Value = nil
	}
	for some := range slices.Chunk(pairs, saveMax) {
		if err := c.state.Save(ctx, some...); err != nil {
			return fmt.Errorf("revoke the history tokens: %w", err)
		}
	}
	return nil
}

// catalogKeepsQuorum reports whether all regions with keys of the catalog, which start with m, are known to have a quorum without
// the lost stores.
func (c *Core) catalogKeepsQuorum(lost []uint64) bool {
	next, end := []byte("m"), []byte("n")
	for _, r := range c.regions.Overlaps(next, end) {
		if _, quorum := survivingVoters(r, lost); !quorum || bytes.Compare(r.Meta.StartKey, next) > 0 {
			return false
		}
		if next = r.Meta.EndKey; cluster.EndsAfter(next, end) || bytes.Equal(next, end) {
			return true
		}
	}
	return false
}

// leasesExpireAt returns when the last schema lease expires that the failed stores can have committed.
func (c *Core) leasesExpireAt(failed []uint64) (at time.Time) {
	for _, id := range failed {
		if s := c.stores[id]; s != nil && s.LastHeartbeat.After(at) {
			at = s.LastHeartbeat
		}
	}
	if at = at.Add(storeHeartbeatInterval); at.After(c.now()) {
		at = c.now()
	}
	return at.Add(recoveryepoch.SchemaLease)
}
