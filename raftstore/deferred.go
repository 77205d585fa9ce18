package raftstore

import "github.com/scree-db/scree/storage"

// Deferred writes. A write that no client waits for (storage.WriteOptions.Deferrable) starts no round of replication. It is
// proposed in the next turn that proposes another write in any region of the loop, and shares that write's network messages and
// syncs. A tick or FlushDeferred proposes it at the latest. Regions without other replicas defer nothing.

var _ storage.DeferringStore = (*Store)(nil)

// submitDeferred is like submit, but does not wake the write loop.
func (rt *router) submitDeferred(p *peer, pr *proposal) {
	if !p.loop.deferred.put(event{p: p, proposal: pr}) {
		pr.finish(rt.sup.stoppedError())
	}
}

// FlushDeferred implements storage.DeferringStore.
func (rt *router) FlushDeferred() {
	for _, l := range rt.writeLoops {
		if !l.deferred.empty() {
			l.post((*writeLoop).queueDeferred)
		}
	}
}

// queueDeferred moves the deferred proposals to the queues of their peers.
func (l *writeLoop) queueDeferred() {
	l.spareDeferred = l.deferred.take(l.spareDeferred)
	for i := range l.spareDeferred {
		l.dispatch(&l.spareDeferred[i])
	}
}
