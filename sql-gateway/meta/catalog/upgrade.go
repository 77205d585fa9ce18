package catalog

import (
	"context"
	"log/slog"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/feature"
)

// A gateway that cannot decode one schema record cannot load any later schema either, so it loses its lease and all its
// transactions. A change therefore collects the features that its records need, and commits only if they are active.

// Features reports which features the cluster version allows.
func (ch *schemaChanger) Features() *feature.Gate { return ch.features }

// requireFeatures returns an error unless all of needs are active.
func (ch *schemaChanger) requireFeatures(ctx context.Context, needs []feature.Feature) error {
	for _, f := range needs {
		if err := ch.features.Require(ctx, f); err != nil {
			return err
		}
	}
	return nil
}

// expiredLeases detects gateways that have permanently lost their schema lease. A gateway cannot load the schema if it came to need
// a later release while the gateway was stalled. The gateway then rewrites its member record continually with a lease that it never
// gets to use, so none of its transactions commit. A healthy gateway rewrites its record only when half of its lease has passed or
// the contents have changed.
type expiredLeases struct {
	log  *slog.Logger
	seen map[string]leaseHistory
}

// leaseHistory is the last member record of a gateway and the number of consecutive leases that it has not used.
type leaseHistory struct {
	record member
	count  int
}

// unusedLeasesMax is the number of consecutive unused leases after which DDL stops waiting for a gateway.
const unusedLeasesMax = 3

// isLost records the latest member record of a gateway and reports whether the gateway has permanently lost its lease.
func (l expiredLeases) isLost(id string, m member) bool {
	last, known := l.seen[id]
	if known && m.Expires == last.record.Expires {
		return last.count >= unusedLeasesMax
	}
	now := leaseHistory{record: m}
	if known && m.equal(last.record) && m.Expires < tso.Add(last.record.Expires, leaseTime/2) {
		now.count = last.count + 1
	}
	if now.count == unusedLeasesMax {
		l.log.Warn("DDL no longer waits for a gateway that cannot load the schema; upgrade or stop it", "gateway", id)
	}
	l.seen[id] = now
	return now.count >= unusedLeasesMax
}
