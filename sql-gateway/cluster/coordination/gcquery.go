package coordination

import (
	"context"
	"encoding/json"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/gcquery"
)

// AnswerGCQueries reports to the placement driver which versions this gateway needs, whenever it asks, until ctx is done.
func (m *Member) AnswerGCQueries(ctx context.Context, answer func(context.Context) (gcquery.Answer, error)) {
	for {
		if err := m.watchGCQueries(ctx, answer); err != nil && ctx.Err() == nil {
			m.log.Debug("cannot answer a query of garbage collection; retrying", "err", err)
		}
		if clock.Sleep(ctx, retryEvery) != nil {
			return
		}
	}
}

// watchGCQueries answers for the life of one watch, which ends with the lease at the latest. The first answer follows the creation
// of the watch, so that no query is missed.
func (m *Member) watchGCQueries(ctx context.Context, answer func(context.Context) (gcquery.Answer, error)) error {
	l := m.lease.Load()
	ctx, cancel := context.WithTimeout(ctx, rewatchEvery)
	defer cancel()
	defer context.AfterFunc(l.ctx, cancel)()
	for range m.etcd.Watch(ctx, gcquery.QueryKey, clientv3.WithCreatedNotify()) {
		a, err := answer(ctx)
		if err != nil {
			return err
		}
		text, err := json.Marshal(a)
		if err != nil {
			return err
		}
		if _, err := m.etcd.Put(ctx, gcquery.AnswerPrefix+m.o.Gateway.ID, string(text), clientv3.WithLease(l.id)); err != nil {
			return err
		}
	}
	return nil
}
