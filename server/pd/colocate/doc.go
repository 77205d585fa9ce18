// Package colocate finds the regions that are written together. A transaction commits in one phase only if its regions share their
// leader and their replica stores, so the scheduler places each such group as a unit.
//
// Nodes report samples of their commits (Window). These form a hypergraph, with a vertex for each region and an edge for each
// commit (Graph). Graph.Partition divides it in two steps:
//
//  1. Agglomerative clustering merges strongly connected regions, up to a bound on size and load. Many clusters of moderate load
//     can be spread evenly over the stores.
//  2. A workload without such structure leaves clusters that share many of their commits with others. Those are united if one
//     store that commits in one phase would be less busy than several that commit in two.
//
// Each run starts from single regions, so groups follow splits and changes of the workload. It first rebuilds the previous
// clusters under relaxed conditions. That hysteresis keeps sampling noise from moving data.
//
// The package has no clock, no randomness and no knowledge of stores other than their number.
package colocate
