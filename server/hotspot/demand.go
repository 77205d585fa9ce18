package hotspot

import (
	"context"
	"encoding/json"
	"fmt"

	"google.golang.org/grpc/metadata"
)

// Demand is a node's report of the regions that its own sessions use, wherever these are led. It travels with the heartbeat of the
// node's store, as gRPC metadata.
type Demand struct {
	// Member is the address of the node's placement driver, if it has one.
	Member string `json:"member,omitempty"`
	// CPU is the fraction of its processors that the node has used.
	CPU float64 `json:"cpu"`
	// Queries counts its requests per second to all regions. Regions has only the busiest.
	Queries float64        `json:"queries,omitempty"`
	Regions []RegionDemand `json:"regions,omitempty"`
	Commits CommitSample   `json:"commits,omitzero"`
}

// RegionDemand is a node's traffic to one region, per second.
type RegionDemand struct {
	ID      uint64  `json:"id"`
	Queries float32 `json:"queries"`
	Bytes   float32 `json:"bytes"`
	// Commits counts the small transactions that have written this region and others. Only placement drivers of 0.6 use it.
	Commits float32 `json:"commits,omitempty"`
}

const (
	// DemandMin is the minimum cost per second of a region in a Demand.
	DemandMin = 5
	// DominantShare is the fraction of all requests from which they count as one node's.
	DominantShare = 0.75

	demandKey = "scree-demand"
)

// RecordCommit counts a commit that spans a region and others, for Demand. A node records all its requests as reads, so commits
// use the counter of writes.
func (r *Recorder) RecordCommit(region uint64) { r.region(region).write.queries.Add(1) }

// Demand returns the requests and the hottest regions since the last call, which was the given number of seconds ago. A Recorder is
// used either for this or for Report.
func (r *Recorder) Demand(seconds float64) (d Demand) {
	list, all := r.hottest(DemandMin*seconds, func(uint64) bool { return true })
	d.Queries = all.Read.Queries / seconds
	for _, e := range list {
		commits := e.Write.Queries
		queries := max(e.Read.Queries, commits) // a one-phase commit is a request to only one of its regions
		d.Regions = append(d.Regions,
			RegionDemand{e.id, float32(queries / seconds), float32(e.Read.Bytes / seconds), float32(commits / seconds)})
	}
	return d
}

// Attach returns a context whose outgoing gRPC calls carry d.
func (d *Demand) Attach(ctx context.Context) (context.Context, error) {
	text, err := json.Marshal(d)
	if err != nil {
		return nil, fmt.Errorf("encode the node's demand: %w", err)
	}
	return metadata.AppendToOutgoingContext(ctx, demandKey, string(text)), nil
}

// DemandFromContext returns the Demand of an incoming gRPC call, or nil if it has none.
func DemandFromContext(ctx context.Context) (*Demand, error) {
	values := metadata.ValueFromIncomingContext(ctx, demandKey)
	if len(values) == 0 {
		return nil, nil
	}
	d := new(Demand)
	if err := json.Unmarshal([]byte(values[0]), d); err != nil {
		return nil, fmt.Errorf("decode the node's demand: %w", err)
	}
	return d, nil
}
