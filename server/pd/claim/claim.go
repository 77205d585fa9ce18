// Package claim lets a store prove to the placement driver that its directory is the current one.
//
// Raft relies on a replica never forgetting a vote or an acknowledged entry. A store on an older copy of its directory has
// forgotten both, and a second process on a copy votes twice. A store therefore writes a Stamp beside its raft log at each start,
// and every second while the log changes, and reports it once it is durable. The placement driver keeps the newest stamp, and
// refuses older ones:
//
//	register with the stored stamp -> Directory.Begin -> report the new stamp -> start raft -> Directory.Advance, report, ...
//
// A start that is refused writes nothing, so a copy cannot catch up by retrying.
//
// A Claim also works in the other direction. It has the greatest id and timestamp that the store has seen, so that a placement
// driver on an older copy of its own directory can move past them.
//
// Stores also check each other, for a placement driver that has lost their stamps: see Witness.
//
// Claims travel as gRPC metadata.
package claim

import (
	"context"
	"encoding/json"
	"fmt"

	"google.golang.org/grpc/metadata"

	"github.com/scree-db/scree/internal/feature"
)

// Stamp identifies a point in the history of a store's directory. The zero Stamp is that of a directory that has never been
// admitted, or only by an earlier release.
type Stamp struct {
	// Run is a timestamp from the start of the process, and Seq counts the stamps of that process.
	Run uint64 `json:"run"`
	Seq uint64 `json:"seq"`
	// Time is the latest timestamp, and SafePoint the GC safe point, that the store knew.
	Time      uint64 `json:"time,omitempty"`
	SafePoint uint64 `json:"safe_point,omitempty"`
}

// Before reports whether s is older than other.
func (s Stamp) Before(other Stamp) bool {
	return s.Run < other.Run || s.Run == other.Run && s.Seq < other.Seq
}

// Claim is a store's report on its directory.
type Claim struct {
	Stamp Stamp `json:"stamp"`
	// From is the stamp before the first one of a process. It is nil in later claims, and after AcceptOld.
	From *Stamp `json:"from,omitempty"`
	// Starting is set by a process that asks to be admitted.
	Starting bool `json:"starting,omitempty"`
	// AcceptOld is set if the operator has declared the directory current although its stamp is older.
	AcceptOld bool `json:"accept_old,omitempty"`
	// Embedded is set if the store runs in the process of a placement driver.
	Embedded bool `json:"embedded,omitempty"`
	// CanWait is set by a starting store that is alone in its process, so that no other store or placement driver waits for it.
	CanWait bool `json:"can_wait,omitempty"`
	// ClusterVersion is the latest one that the store has seen.
	ClusterVersion feature.Version `json:"cluster_version,omitempty"`

	// Peers accompanies an Inventory.
	Peers Peers `json:"peers,omitzero"`
	// Inventory is nil in routine reports, because it takes a pass over all regions.
	Inventory *Inventory `json:"inventory,omitempty"`
	// Complete is set before an unsafe recovery forces replicas to go on. They have every commit up to this timestamp; 0 is unknown.
	Complete *uint64 `json:"complete,omitempty"`
}

// Inventory summarizes the regions of a store.
type Inventory struct {
	// MaxID is the greatest id of a region, peer or store in them; 0 if there are no regions.
	MaxID uint64 `json:"max_id"`
	// Stores are the stores that have replicas of them.
	Stores []uint64 `json:"stores"`
}

const metadataKey = "scree-store-claim"

// Attach returns a context whose gRPC calls carry the claim.
func (c Claim) Attach(ctx context.Context) (context.Context, error) {
	text, err := json.Marshal(c)
	if err != nil {
		return nil, fmt.Errorf("encode the store's claim: %w", err)
	}
	return metadata.AppendToOutgoingContext(ctx, metadataKey, string(text)), nil
}

// FromContext returns the claim of an incoming gRPC call, or nil if it has none.
func FromContext(ctx context.Context) (*Claim, error) {
	values := metadata.ValueFromIncomingContext(ctx, metadataKey)
	if len(values) == 0 {
		return nil, nil
	}
	c := new(Claim)
	if err := json.Unmarshal([]byte(values[0]), c); err != nil {
		return nil, fmt.Errorf("decode the store's claim: %w", err)
	}
	return c, nil
}
