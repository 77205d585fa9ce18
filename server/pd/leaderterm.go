package pd

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/internal/clock"
)

// leaderTerm is the state of this member during one term as leader.
//
// The Server creates one after each election that it wins, publishes it to request handlers through Service.lead, and closes over
// when the term ends. It is never reused. mu guards streams only and is distinct from the Core's lock, which may be acquired while
// mu is held.
type leaderTerm struct {
	*Core
	leadership *leadership
	over       chan struct{} // closed when the term ends
	// gcProposals is unbuffered, and read by Server.followGCProposals.
	gcProposals chan gcProposal
	// expectsClocks is set until awaitClocks has waited. tied is set while it waits for the end of a tie.
	expectsClocks, tied atomic.Bool

	mu sync.Mutex
	// streams holds each store's current region heartbeat stream, for sending operators that are not replies to a heartbeat.
	streams map[uint64]*heartbeatStream
}

func newLeaderTerm(core *Core, o *leadership) *leaderTerm {
	return &leaderTerm{
		Core: core, leadership: o, over: make(chan struct{}), gcProposals: make(chan gcProposal),
		streams: make(map[uint64]*heartbeatStream),
	}
}

// timestamps reserves count timestamps and returns the last. It checks the lease after the reservation: if the lease is still valid
// then, any later leader issues greater timestamps.
func (r *leaderTerm) timestamps(ctx context.Context, count uint32) (Timestamp, error) {
	if r.expectsClocks.Load() {
		if err := r.awaitClocks(ctx); err != nil {
			return 0, err
		}
	}
	ts, err := r.oracle.Next(ctx, count)
	if err == nil && !r.leadership.isValid() {
		err = errNotLeader
	}
	return ts, err
}

// serveStream runs a stream handler until it returns or the term ends. In the latter case the caller ends the stream, which
// unblocks the handler.
func (r *leaderTerm) serveStream(handle func() error) error {
	done := make(chan error, 1)
	go func() { done <- handle() }()
	select {
	case err := <-done:
		return err
	case <-r.over:
		return errNotLeader
	}
}

func (r *leaderTerm) registerStream(store uint64, h *heartbeatStream) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.streams[store] = h
}

func (r *leaderTerm) unregisterStream(store uint64, h *heartbeatStream) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.streams[store] == h {
		delete(r.streams, store)
		r.storeDisconnected(store)
	}
}

const tickInterval = time.Second

// run performs periodic maintenance and region patrols until ctx is done.
func (r *leaderTerm) run(ctx context.Context, header func(error) *pdpb.ResponseHeader, log *slog.Logger) {
	var regrouping sync.WaitGroup
	defer regrouping.Wait()
	regrouping.Go(func() { eachTick(ctx, r.Regroup) }) // it takes seconds in a large cluster
	eachTick(ctx, func() {
		if err := errors.Join(r.Tick(ctx), r.patrol(ctx, header, log)); err != nil && ctx.Err() == nil {
			log.Warn("placement driver task failed", "err", err)
		}
	})
}

func eachTick(ctx context.Context, task func()) {
	ticker := clock.NewTicker(tickInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			task()
		}
	}
}

// patrol runs one patrol and sends its operators. An operator for a store without a stream is dropped, and a later patrol repeats
// it.
func (r *leaderTerm) patrol(ctx context.Context, header func(error) *pdpb.ResponseHeader, log *slog.Logger) error {
	orders, err := r.Patrol(ctx)
	for _, o := range orders {
		r.mu.Lock()
		h := r.streams[o.Store]
		r.mu.Unlock()
		if h == nil {
			continue
		}
		o.Message.Header = header(nil)
		if err := h.send(o.Message); err != nil {
			log.Debug("scheduling command not sent", "store", o.Store, "region", o.Message.RegionId, "err", err)
		}
	}
	return err
}
