package deployment

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/optimization"
)

// counterOf returns the series that counts the uses of an optimization of transactions.
func counterOf(id optimization.ID) string {
	switch id {
	case optimization.LocalReads:
		return `scree_local_reads_total{result="served"}`
	case optimization.PiggybackedTimestamps:
		return `scree_txn_optimizations_total{type="piggybacked_commit_timestamp"}`
	}
	return `scree_txn_optimizations_total{type="` + id.String() + `"}`
}

// optimizationUses sums the counters over all servers. Each optimization of transactions must have one.
func (c *Cluster) optimizationUses(t *testing.T) map[optimization.ID]int {
	uses := map[optimization.ID]int{}
	for _, s := range c.Servers {
		metrics, err := s.Metrics()
		require.NoError(t, err)
		for _, id := range optimization.All() {
			if id.InTransactionClient() {
				n, ok := metrics[counterOf(id)]
				require.True(t, ok, "the optimization %s lacks the counter %s", id, counterOf(id))
				uses[id] += int(n)
			}
		}
	}
	return uses
}

// exemption returns why a configuration need not use an optimization, or "".
func (c Config) exemption(id optimization.ID) string {
	switch id {
	case optimization.LocalReads, optimization.FollowerAcknowledgement, optimization.PiggybackedTimestamps,
		optimization.DeferredSnapshot, optimization.MultiRegionCommit:
		if c.Nodes == 0 {
			return "it saves round trips between nodes"
		}
	}
	if c.Nodes > replicas && (id == optimization.MultiRegionCommit || id == optimization.OnePhaseValidation) {
		return "regions have the same stores and leader only by chance"
	}
	return ""
}

// checkOptimizations fails the test for each optimization of transactions that has neither been used nor an exemption.
func (c *Cluster) checkOptimizations(t *testing.T, before map[optimization.ID]int, exempt map[optimization.ID]string) {
	uses := c.optimizationUses(t)
	for id := range uses {
		if uses[id] -= before[id]; exempt[id] == "" && c.exemption(id) == "" {
			assert.Positive(t, uses[id], "the workload has not used the optimization %s", id)
		}
	}
	t.Log("uses of optimizations:", uses)
}
