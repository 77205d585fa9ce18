package node

import (
	"context"
	"time"

	"github.com/pingcap/kvproto/pkg/raft_serverpb"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/ratelimit"
	"github.com/scree-db/scree/raftstore"
)

// pacedTransport limits the bytes per second of all snapshots that a store sends. Raft messages are not delayed.
type pacedTransport struct {
	raftstore.BatchingTransport
	ctx    context.Context // ends the waits
	rate   func() int64    // bytes per second; 0 is unlimited
	now    func() time.Time
	sleep  func(context.Context, time.Duration) error
	bucket ratelimit.Bucket
}

// pacingStep is the longest sleep, after which a changed rate takes effect. It is also the time's worth of bytes in a burst.
const pacingStep = 100 * time.Millisecond

func (s *Store) paceSnapshots(t raftstore.BatchingTransport) raftstore.Transport {
	return &pacedTransport{BatchingTransport: t, ctx: s.ctx, rate: s.limits.snapshotRate.Load, now: time.Now, sleep: clock.Sleep}
}

// SendSnapshot implements raftstore.Transport.
func (t *pacedTransport) SendSnapshot(msg *raft_serverpb.RaftMessage, src raftstore.SnapshotSource, done func(error)) {
	t.BatchingTransport.SendSnapshot(msg, pacedSource{src, t}, done)
}

// wait returns when n more bytes may be sent.
func (t *pacedTransport) wait(n int) error {
	for cost := float64(n); ; cost = 0 {
		rate := float64(t.rate())
		if rate == 0 {
			return nil
		}
		debt := t.bucket.Consume(t.now(), ratelimit.Limit{Rate: rate, Burst: rate * pacingStep.Seconds()}, cost)
		if debt == 0 {
			return nil
		}
		if err := t.sleep(t.ctx, min(debt, pacingStep)); err != nil {
			return err
		}
	}
}

type pacedSource struct {
	raftstore.SnapshotSource
	t *pacedTransport
}

// Next implements raftstore.SnapshotSource.
func (s pacedSource) Next() ([]byte, error) {
	chunk, err := s.SnapshotSource.Next()
	if err != nil {
		return nil, err
	}
	return chunk, s.t.wait(len(chunk))
}
