package raftsim

import (
	"math/rand/v2"
	"time"

	"github.com/scree-db/scree/raftstore"
)

// applyLoopCounts are the choices of RandomConfig. With few loops, regions share batches. With many, the parts of a split or a
// merge nearly always apply independently.
var applyLoopCounts = []int{1, 2, 2, 3, 4, 8, 16, 64}

// RandomConfig draws the configuration of stores, so that no test depends on how their periods and limits relate to each other.
// The raft logs are limited to between half and twice logBytes.
func RandomConfig(rng *rand.Rand, logBytes int64) raftstore.Config {
	around := func(n int64) int64 { return n/2 + rng.Int64N(n*3/2) }
	cfg := raftstore.Config{
		TickInterval:      50 * time.Millisecond,
		ElectionTicks:     8,
		ApplyLoops:        applyLoopCounts[rng.IntN(len(applyLoopCounts))],
		HibernateAfter:    time.Duration(around(300)) * time.Millisecond,
		HousekeepInterval: time.Duration(around(200)) * time.Millisecond,
		LogBytesMax:       around(logBytes),
		LogKeepBytes:      around(logBytes / 2),
	}
	if rng.IntN(2) == 0 { // the other half has the timeouts of production
		cfg.ElectionTicks += 1 + rng.IntN(5)
	}
	cfg.HeartbeatTicks = cfg.ElectionTicks / 4
	return cfg
}
