package catalog

import (
	"cmp"
	"context"
	"time"

	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/sql-gateway/cluster/liveness"
)

// A schema lease belongs to an epoch of its gateway (package liveness), which its member record names. It ends with that epoch, or
// at member.Expires.

// isGone reports whether a member can no longer commit under the lease in its record. Call it only while waiting for the member;
// see liveness.Lease.Ended.
func (lm *leaseManager) isGone(m member, now uint64) bool {
	return m.Expires <= now || lm.liveness.Ended(m.Epoch)
}

// AwaitEpoch returns a valid epoch in which this gateway has read the schema, and DDL waits for it. The result is nil without
// Options.Lease.
func (lm *leaseManager) AwaitEpoch(ctx context.Context) (*liveness.Epoch, error) {
	if lm.liveness == nil {
		return nil, nil
	}
	var timeout <-chan time.Time
	for {
		epoch, err := lm.liveness.Await(ctx)
		if err != nil || lm.hasJoined(epoch) {
			return epoch, err
		}
		renewed, first := lm.members.nextRenewal()
		if lm.hasJoined(epoch) {
			return epoch, nil
		}
		if first {
			lm.Wake()
		}
		if timeout == nil {
			timeout = time.After(leaseWait)
		}
		select {
		case <-renewed:
		case <-epoch.Context().Done():
		case <-timeout:
			return nil, errSchemaChanged
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

func (lm *leaseManager) hasJoined(epoch *liveness.Epoch) bool {
	return lm.members == nil || lm.members.current().owner == epoch
}

// HasValidEpoch reports whether AwaitEpoch would return at once.
func (lm *leaseManager) HasValidEpoch() bool {
	epoch := lm.liveness.Current()
	return epoch == nil || epoch.Valid() && lm.hasJoined(epoch)
}

// briefWait is enough for a gateway that was paused to begin an epoch and read the schema.
const briefWait = 3 * time.Second

// AwaitEpochBriefly is AwaitEpoch for work that has to go on without the cluster. Once a call has waited in vain, the next ones
// return at once, until the lease has been renewed.
func (lm *leaseManager) AwaitEpochBriefly(ctx context.Context) {
	if lm.HasValidEpoch() || lm.abandonedAt.Load() == lm.LastEpoch().Expiry() {
		return
	}
	brief, cancel := context.WithTimeout(ctx, overload.Stretch(briefWait))
	defer cancel()
	if _, err := lm.AwaitEpoch(brief); err != nil && ctx.Err() == nil {
		lm.abandonedAt.Store(lm.LastEpoch().Expiry())
	}
}

// LastEpoch returns the last epoch in which this gateway has read the schema and the accounts. Options.Lease must be set.
func (lm *leaseManager) LastEpoch() *liveness.Epoch {
	return cmp.Or(lm.members.current().owner, lm.liveness.Current())
}

// lastCommitTS returns the last timestamp at which a transaction may commit under the lease, unless it is renewed.
func (l lease) lastCommitTS() uint64 {
	if l.owner == nil {
		return l.until
	}
	return min(l.until, l.owner.Expiry())
}
