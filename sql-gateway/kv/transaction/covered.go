package transaction

import (
	"context"

	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/storage/kvclient"
)

// KeepsRanges reports whether the ranges that the statement searches stay locked until the transaction ends.
func (s *Search) KeepsRanges() bool { return s != nil && s.how == lockRanges }

// AwaitRecords waits for the writers of records, and keeps no lock. It is for a shared search of a covering index, whose locked
// ranges protect all that it has read. They would miss a change by primary key whose intents are still on their way.
func (s *Search) AwaitRecords(ctx context.Context, keys *record.Keys, lock record.Lock) error {
	s.st.SetWaiting(true)
	defer s.st.SetWaiting(false)
	return keys.Each(func(keys [][]byte) error {
		locks := make([]kvclient.RangeLock, len(keys))
		for i, key := range keys {
			locks[i].KeyRange = kvclient.PointRange(key)
		}
		return s.locker.Await(ctx, locks, s.since, lock.Wait)
	})
}
