package claim

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

// Peers is the placement driver's knowledge of all stores. It returns this for each claim. Stores keep it and send it back, so that
// it outlives the placement driver's own state.
type Peers struct {
	// Stamps has the latest Run and Seq of each store.
	Stamps map[uint64]Stamp `json:"stamps,omitempty"`
	// Removed lists the stores that have left the cluster, in order.
	Removed []uint64 `json:"removed,omitempty"`
}

// Merge returns the union of p and other, with the later stamp of each store.
func (p Peers) Merge(other Peers) Peers {
	removed := slices.Sorted(slices.Values(slices.Concat(p.Removed, other.Removed)))
	all := Peers{Stamps: map[uint64]Stamp{}, Removed: slices.Compact(removed)}
	maps.Copy(all.Stamps, p.Stamps)
	for id, s := range other.Stamps {
		if all.Stamps[id].Before(s) {
			all.Stamps[id] = s
		}
	}
	for _, id := range all.Removed {
		delete(all.Stamps, id)
	}
	return all
}

// SameRuns reports whether p and other differ at most in Seq.
func (p Peers) SameRuns(other Peers) bool {
	return slices.Equal(p.Removed, other.Removed) &&
		maps.EqualFunc(p.Stamps, other.Stamps, func(a, b Stamp) bool { return a.Run == b.Run })
}

const peersKey = "scree-store-peers"

// Reply adds p to the response header of the gRPC call that ctx belongs to.
func (p Peers) Reply(ctx context.Context) error {
	text, err := json.Marshal(p)
	if err != nil {
		return fmt.Errorf("encode the stamps of stores: %w", err)
	}
	return grpc.SetHeader(ctx, metadata.Pairs(peersKey, string(text)))
}

// PeersFromHeader returns what Reply has sent.
func PeersFromHeader(header metadata.MD) (p Peers, err error) {
	for _, text := range header.Get(peersKey) {
		if err := json.Unmarshal([]byte(text), &p); err != nil {
			return p, fmt.Errorf("decode the stamps of stores: %w", err)
		}
	}
	return p, nil
}
