package node

import (
	"sync/atomic"

	"github.com/scree-db/scree/server/hotspot"
	"github.com/scree-db/scree/storage/engine"
)

// Limits are the settings of a process's stores that can change while they run.
type Limits struct {
	// SnapshotRate is how many bytes of snapshots each store may send per second, and how many of backup files it may read and
	// write. 0 is unlimited.
	SnapshotRate int64
	// GCShare is garbage.Options.Share.
	GCShare float64
	Load    hotspot.Options
	// RequestMemory is coprocessor.Options.MemoryMax.
	RequestMemory int64
	// MemoryCut is how many bytes the stores together must stay below ClusterOptions.MemoryBytes.
	MemoryCut int64
	// DisabledFastPaths is for the engines that hold the data.
	DisabledFastPaths engine.FastPaths
}

// storeLimits holds the Limits that a Store applies itself.
type storeLimits struct{ snapshotRate, memoryCut atomic.Int64 }

// SetLimits changes the limits of the stores in this process.
func (c *Cluster) SetLimits(l Limits) {
	stores := int64(len(c.stores))
	for _, s := range c.stores {
		s.limits.snapshotRate.Store(l.SnapshotRate)
		s.limits.memoryCut.Store(l.MemoryCut / stores)
		s.collector.SetShare(l.GCShare)
		s.load.SetOptions(l.Load)
		s.endpoint.SetMemoryMax(l.RequestMemory)
	}
	c.DisableFastPaths(l.DisabledFastPaths)
	c.MakeRoom()
}

// DisableFastPaths changes only Limits.DisabledFastPaths.
func (c *Cluster) DisableFastPaths(set engine.FastPaths) {
	for _, s := range c.stores {
		s.data.DisableFastPaths(set)
	}
}

// AppliedFastPaths returns the fast paths that have answered a read in any store of this process.
func (c *Cluster) AppliedFastPaths() (set engine.FastPaths) {
	for _, s := range c.stores {
		set |= s.data.AppliedFastPaths()
	}
	return set
}
