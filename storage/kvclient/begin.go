package kvclient

import (
	"context"
	"sync/atomic"
)

// TxnOptions are the settings of a transaction that cannot change once it has begun. All but Pessimistic are optimizations.
// They are for the processes of a Scree cluster, and have no effect until the cluster version supports them.
type TxnOptions struct {
	// Pessimistic makes Lock acquire locks at once, and not at Commit.
	Pessimistic bool
	// PiggybackTimestamps gets timestamps along with other requests, from the store that shares its process with the leading
	// placement driver.
	PiggybackTimestamps bool
	// LocalReads lets the replicas of Options.LocalStore serve reads, with the same results as their leaders.
	LocalReads bool
	// FollowerAcknowledgement lets a small commit return once its leaders and the followers on Options.LocalStore have synced it.
	FollowerAcknowledgement bool
	// MultiRegionCommit lets a transaction commit in one phase if its regions have the same leader store and replica stores. Regions
	// with a single replica do so without it.
	MultiRegionCommit bool
	// OnePhaseValidation lets a transaction with shared locks or serializable reads commit in one phase, if one store leads
	// all that it has read and written.
	OnePhaseValidation bool
	// WritePrepared lets a large transaction write each key once: stores keep its versions in place of locks, and commit those of a
	// region together.
	WritePrepared bool
	// AlwaysLarge is for tests. With WritePrepared, it makes a transaction of any size take that path.
	AlwaysLarge bool
	// DeferSnapshot lets the transaction begin without a request, if PiggybackTimestamps has left an unused timestamp. It then has
	// no snapshot until it reads a key that it has not locked, and may never need one. The caller must call EnsureSnapshot before
	// it reads through Snapshot or at ReadTS, stores StartTS, or calls SetSerializable.
	DeferSnapshot bool
	// StartTS, if not nil, receives the start timestamp whenever that is set.
	StartTS *atomic.Uint64
}

// Begin starts an optimistic transaction.
func (c *Client) Begin(ctx context.Context) (*Txn, error) { return c.BeginWith(ctx, TxnOptions{}) }

// BeginPessimistic starts a transaction that takes locks when Lock is called, and not at Commit alone.
func (c *Client) BeginPessimistic(ctx context.Context) (*Txn, error) {
	return c.BeginWith(ctx, TxnOptions{Pessimistic: true})
}

// BeginWith starts a transaction with options.
func (c *Client) BeginWith(ctx context.Context, o TxnOptions) (*Txn, error) {
	o.LocalReads = o.LocalReads && c.opts.LocalStore.ID != 0
	o.FollowerAcknowledgement = o.FollowerAcknowledgement && c.opts.LocalStore.ID != 0
	t := &Txn{c: c, opts: o, first: Snapshot{c: c}}
	t.ranges.t = t
	var start issuedTS
	if o.DeferSnapshot && o.PiggybackTimestamps {
		start, t.first.deferred = c.oracle.popUnused(c.opts.Now)
	}
	if !t.first.deferred {
		ts, err := t.newReadTS(ctx)
		if err != nil {
			return nil, err
		}
		start = issuedTS{ts, c.opts.Now()}
	} else {
		c.metrics.deferredSnapshots.Inc()
	}
	t.setStart(start)
	t.first.ts, t.first.from, t.snap = start.ts, t.replicasAt(start.ts), &t.first
	if o.Pessimistic {
		t.pess = &pessimism{forUpdateTS: start.ts}
	}
	return t, nil
}

func (t *Txn) setStart(start issuedTS) {
	t.ranges.release() // those of a failed commit belong to the former start
	t.startTS, t.began = start.ts, start.received
	if t.opts.StartTS != nil {
		t.opts.StartTS.Store(start.ts)
	}
}
