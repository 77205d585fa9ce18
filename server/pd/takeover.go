package pd

import (
	"context"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// etcd restarts all leases when its own leader changes, which more than doubles the wait if one member has led both. The followers
// therefore measure the leader's lease too. The leader writes keyRenewal with each renewal, and counts the TTL from before that
// write. A follower counts it from when it sees the write, and then deletes the leader record unless there has been another.

// renewal returns the write that announces a grant or renewal of l.
func (o *leadership) renewal(l lease) clientv3.Op {
	return clientv3.OpPut(keyRenewal, l.ttl.String(), clientv3.WithLease(l.id))
}

// takeoverPause returns how long a new leader waits for the clock to reach its first timestamp. Commits would otherwise get times
// in the future, and a restore or a historical read of the present would miss them. The pause ends when the lease is due for
// renewal, which suffices for the default lease and synchronized clocks.
func (o *leadership) takeoverPause(oracle *Oracle) time.Duration {
	return min(oracle.standstill(), o.lease.ttl/renewalsPerTTL)
}

// awaitVacancy waits until the leader record is deleted, or may have been.
func (e *elections) awaitVacancy(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	resp, err := e.etcd.Get(ctx, keyLeader, clientv3.WithPrefix())
	if err != nil || len(resp.Kvs) == 0 || string(resp.Kvs[0].Key) != keyLeader {
		return err
	}
	leader := recordedLeader(resp.Kvs[0])
	if leader == e.member { // left over from a partly failed attempt
		return nil
	}
	e.leader.Store(leader)
	var last lastRenewal
	for _, kv := range resp.Kvs {
		last.observe(kv)
	}
	changes := e.etcd.Watch(ctx, keyLeader, clientv3.WithPrefix(), clientv3.WithRev(resp.Header.Revision+1))
	for {
		select {
		case change, open := <-changes:
			if !open {
				return ctx.Err()
			}
			for _, event := range change.Events {
				if event.Type == mvccpb.PUT {
					last.observe(event.Kv)
				} else if string(event.Kv.Key) == keyLeader {
					e.leader.Store(0)
					return nil
				}
			}
		case <-last.expired:
			if e.depose(ctx, last.kv) != nil { // etcd has no leader yet
				last.expired = time.After(memberRetry)
			}
		}
	}
}

// lastRenewal is the latest value of keyRenewal that a follower has seen.
type lastRenewal struct {
	kv      *mvccpb.KeyValue
	expired <-chan time.Time // nil if there is none
}

func (r *lastRenewal) observe(kv *mvccpb.KeyValue) {
	if ttl, err := time.ParseDuration(string(kv.Value)); err == nil && string(kv.Key) == keyRenewal {
		r.kv, r.expired = kv, time.After(ttl)
	}
}

// depose deletes the leader record if an expired renewal is the last one, and is that of the record's lease.
func (e *elections) depose(ctx context.Context, renewal *mvccpb.KeyValue) error {
	ctx, cancel := context.WithTimeout(ctx, e.config.attemptTimeout())
	defer cancel()
	_, err := e.etcd.Txn(ctx).If(
		clientv3.Compare(clientv3.ModRevision(keyRenewal), "=", renewal.ModRevision),
		clientv3.Compare(clientv3.LeaseValue(keyLeader), "=", renewal.Lease),
	).Then(clientv3.OpDelete(keyLeader)).Commit()
	return err
}
