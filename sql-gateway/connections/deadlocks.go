package connections

import (
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/storage/kvclient"
)

// deadlocksMax is the capacity of the deadlock history, as in TiDB.
const deadlocksMax = 10

// deadlockHistory holds the most recent deadlocks that failed statements on this gateway, oldest first. All sessions share it; mu
// guards the other fields.
type deadlockHistory struct {
	mu   sync.Mutex
	last int64 // the id of the latest deadlock
	list []infoschema.Deadlock
}

// RecordDeadlock adds err to the history if it is a deadlock, along with the digests of the statements that the clients'
// transactions are running.
func (r *Registry) RecordDeadlock(err error) {
	found, ok := errors.AsType[*kvclient.DeadlockError](err)
	if !ok {
		return
	}
	d := infoschema.Deadlock{Time: time.Now(), Chain: found.Deadlock.GetWaitChain(), Digests: make(map[uint64]*insight.Digest)}
	for _, client := range r.all() {
		if p := client.info(r.digests); p.StartTS != 0 {
			d.Digests[p.StartTS] = p.Digest
		}
	}
	l := &r.deadlocks
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last++
	d.ID = l.last
	l.list = append(l.list, d)
	l.list = l.list[max(len(l.list)-deadlocksMax, 0):]
}

// Deadlocks returns the history of deadlocks, oldest first.
func (r *Registry) Deadlocks() []infoschema.Deadlock {
	l := &r.deadlocks
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.list)
}
