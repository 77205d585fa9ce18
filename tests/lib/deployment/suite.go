// Package deployment runs SQL tests on processes of the scree binary, by default as the README recommends: three nodes without
// flags. It does not link the server.
//
// The seed chooses the configuration. Eight consecutive seeds share a cluster, and the table repeats:
//
//	 1 to  8  three nodes
//	 9 to 16  four nodes
//	17 to 24  three nodes, binary collations
//	25 to 32  one process
//	33 to 40  one process and a second gateway, binary collations
//	41 to 48  three nodes
//
// Odd seeds run while the timestamp node leads all regions, which allows commits in one phase. Even seeds run with spread leaders.
// Afterwards each optimization of transactions must have been used, and no process may have ended or leaked resources.
package deployment

import (
	"flag"
	"fmt"
	"strings"
	"testing"

	"github.com/scree-db/scree/executor/optimization"
)

// Config is a way to deploy Scree.
type Config struct {
	// Nodes is the number of nodes. Zero stands for a playground.
	Nodes int
	// Gateway adds a separate gateway.
	Gateway bool
	// Binary creates the cluster with binary default collations.
	Binary bool
}

// Recommended is the configuration of the README.
var Recommended = Config{Nodes: 3}

var configs = []Config{
	Recommended,
	{Nodes: 4},
	{Nodes: 3, Binary: true},
	{},
	{Gateway: true, Binary: true},
	Recommended,
}

// seedsPerCluster also bounds the regions and versions of dropped tables, which slow a cluster down.
const seedsPerCluster = 8

func (c Config) String() string {
	name := "playground"
	if c.Nodes > 0 {
		name = fmt.Sprint("nodes=", c.Nodes)
	}
	if c.Gateway {
		name += ",gateway"
	}
	if c.Binary {
		name += ",binary"
	}
	return name
}

// Collation returns the default collation of the cluster.
func (c Config) Collation() string {
	if c.Binary {
		return "utf8mb4_bin"
	}
	return "utf8mb4_0900_ai_ci"
}

// Suite is a seeded workload.
type Suite struct {
	// First and Seeds are the first seed and the number of seeds.
	First, Seeds uint64
	// Sufficient is the number of seeds on one cluster from which the workload must use the optimizations of transactions.
	Sufficient int
	// Exempt has the optimizations that the workload need not use, with the reasons.
	Exempt map[optimization.ID]string
}

// Run calls test in a subtest for each seed, whose name has the configuration. test may call t.Parallel.
func (s Suite) Run(t *testing.T, test func(t *testing.T, c *Cluster, seed uint64)) {
	for next, end := s.First, s.First+s.Seeds; next < end; {
		block := (next - 1) / seedsPerCluster
		var seeds []uint64
		for ; next < end && (next-1)/seedsPerCluster == block; next++ {
			seeds = append(seeds, next)
		}
		config := configs[block%uint64(len(configs))]
		t.Run(config.String(), func(t *testing.T) { s.runOn(t, Start(t, config), seeds, test) })
	}
}

func (s Suite) runOn(t *testing.T, c *Cluster, seeds []uint64, test func(*testing.T, *Cluster, uint64)) {
	run := func(t *testing.T, parity uint64) {
		for _, seed := range seeds {
			if seed%2 == parity && c.Alive() {
				t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { test(t, c, seed) })
			}
		}
	}
	before := c.optimizationUses(t)
	t.Run("leaders=gathered", func(t *testing.T) {
		c.gatherLeaders(t)
		run(t, 1)
	})
	t.Run("leaders=spread", func(t *testing.T) { run(t, 0) })
	gathered := len(seeds) > 1 || seeds[0]%2 == 1
	if !t.Failed() && gathered && len(seeds) >= s.Sufficient && !isPartialRun() {
		c.checkOptimizations(t, before, s.Exempt)
	}
}

// isPartialRun reports whether the flags of go test leave out subtests.
func isPartialRun() bool {
	return testing.Short() || strings.Contains(flag.Lookup("test.run").Value.String()+flag.Lookup("test.skip").Value.String(), "/")
}
