package monitor

import (
	"fmt"

	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/observe/history"
)

func nameOf(s *node.Store) string { return fmt.Sprintf("store %d at %s", s.ID(), s.Addr()) }

type diskWatch struct {
	*Monitor
	store       *node.Store
	hangs, full condition
}

func (w *diskWatch) poll() {
	health, name := w.store.Health(), nameOf(w.store)
	w.hangs.set(w.History, history.Fault, health.SlowScore == raftstore.SlowScoreMax,
		"The disk of %s hangs.", "The disk of %s responds again.", name)
	w.full.set(w.History, history.Fault, health.DiskFull,
		"The disk of %s is full.", "The disk of %s has free space again.", name)
}

// slowSyncSeconds is the mean time of a sync from which a disk counts as slow.
const slowSyncSeconds = 0.1

type storeWatch struct {
	*Monitor
	store         *node.Store
	last          node.Vitals
	led           map[uint64]bool // by the ID of each region of the store
	slow, stalled condition
}

func (w *storeWatch) poll() {
	v, err := w.store.Vitals()
	if err != nil {
		w.Log.Debug("cannot measure a store", "store", w.store.ID(), "err", err)
		return
	}
	h, name := w.History, nameOf(w.store)
	h.Metric(history.ReadAmplification, float64(v.ReadAmplification))
	h.Metric(history.DiskFree, float64(v.DiskFreeBytes))
	if syncs := v.LogSyncs - w.last.LogSyncs; syncs > 0 {
		mean := (v.LogSyncSeconds - w.last.LogSyncSeconds) / float64(syncs)
		h.Metric(history.LogSync, mean)
		w.slow.set(h, history.Pressure, mean >= slowSyncSeconds*float64(overload.Factor()), // a sync also waits for a CPU
			"The disk of %s is slow to sync.", "The disk of %s syncs quickly again.", name)
	}
	w.stalled.set(h, history.Pressure, v.WriteStalls > w.last.WriteStalls,
		"Writes to %s stall, because flushes or compactions are behind.", "Writes to %s no longer stall.", name)
	w.recordRegions(v.Regions)
	w.last, w.last.Regions = v, nil
}

func (w *storeWatch) recordRegions(regions []raftstore.RegionStatus) {
	led := make(map[uint64]bool, len(regions))
	var leaders, elected, lag uint64
	for _, r := range regions {
		id := r.Region.GetId()
		led[id] = r.IsLeader
		lag += r.LastIndex - min(r.AppliedIndex, r.LastIndex)
		if r.IsLeader {
			leaders++
			if before, known := w.led[id]; known && !before {
				elected++
			}
		}
	}
	w.led = led
	w.History.Metric(history.Leaders, float64(leaders))
	w.History.Metric(history.RaftLag, float64(lag))
	if elected > 0 {
		w.History.Event(history.Election, "Store %d became the leader of %d of its %d regions.", w.store.ID(), elected, len(regions))
	}
}
