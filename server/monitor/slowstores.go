package monitor

import (
	"context"
	"fmt"
	"slices"

	"github.com/scree-db/scree/raftstore/slowstore"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/observe/history"
)

// slowWatch records which peers of a store are slow. Peers do that because the history of a slow store may be out of reach.
type slowWatch struct {
	*Monitor
	store    *node.Store
	slow     map[uint64]*slowPeer
	restarts restarts
}

type slowPeer struct {
	condition
	begins string // the format of the event
}

func (w *slowWatch) poll(ctx context.Context) {
	verdicts := w.store.SlowStores()
	if w.restarts.refresh(ctx, len(verdicts) > 0); ctx.Err() != nil {
		return
	}
	for _, v := range verdicts {
		if v.Store == w.store.ID() || w.slow[v.Store] != nil || w.restarts.has(v.Store) {
			continue
		}
		cause := "its network is faulty, or its process does not run"
		if v.Disk {
			cause = "its disk is slow to sync"
		}
		w.slow[v.Store] = &slowPeer{begins: "%s replicates much more slowly than its peers: " + cause + "."}
	}
	for id, p := range w.slow {
		name := fmt.Sprintf("Store %d", id)
		if addr, ok := w.Cluster.PD().KnownAddress(id); ok {
			name += " at " + addr
		}
		lasts := slices.ContainsFunc(verdicts, func(v slowstore.Verdict) bool { return v.Store == id })
		if lasts && w.restarts.has(id) {
			continue
		}
		if p.set(w.History, history.Fault, lasts, p.begins, "%s is no longer slower than its peers.", name); !lasts {
			delete(w.slow, id)
		}
	}
}
