package pdclient

import (
	"context"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
)

// heartbeatRetry is how long a broken stream rests before it is opened again.
const heartbeatRetry = 500 * time.Millisecond

// Heartbeats is the stream of a store's region heartbeats, reopened as often as it breaks. Of each region the newest report
// waits until it is sent, so that none is lost to a slow placement driver, and the memory is bounded by the number of regions.
type Heartbeats struct {
	c       *Client
	onOrder func(*pdpb.RegionHeartbeatResponse)
	cancel  context.CancelFunc
	done    sync.WaitGroup

	mu       sync.Mutex
	newest   map[uint64]*pdpb.RegionHeartbeatRequest // not yet sent, by region
	queue    []uint64                                // their regions, in the order of the first report
	wake     chan struct{}                           // of capacity 1: full while the queue may hold something
	onReopen func()
}

// Heartbeats opens the stream. onOrder receives the placement driver's orders, one at a time; it must not block, for
// Close waits for it.
func (c *Client) Heartbeats(onOrder func(*pdpb.RegionHeartbeatResponse)) *Heartbeats {
	ctx, cancel := context.WithCancel(context.Background())
	h := &Heartbeats{
		c: c, onOrder: onOrder, cancel: cancel,
		newest: map[uint64]*pdpb.RegionHeartbeatRequest{}, wake: make(chan struct{}, 1),
	}
	h.done.Add(1)
	go h.run(ctx)
	return h
}

// OnReopen sets what is called whenever the stream is open again after it broke: the placement driver may have been replaced
// by one that knows no leaders, and has to be told of all regions. It must not block.
func (h *Heartbeats) OnReopen(report func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.onReopen = report
}

// Send queues a heartbeat in place of an earlier one of the same region, and fills in its header. It never blocks.
func (h *Heartbeats) Send(req *pdpb.RegionHeartbeatRequest) {
	req.Header = h.c.header()
	id := req.GetRegion().GetId()
	h.mu.Lock()
	if h.newest[id] == nil {
		h.queue = append(h.queue, id)
	}
	h.newest[id] = req
	h.mu.Unlock()
	select {
	case h.wake <- struct{}{}:
	default:
	}
}

// next takes the first heartbeat that waits, nil if there is none.
func (h *Heartbeats) next() *pdpb.RegionHeartbeatRequest {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.queue) == 0 {
		h.queue = nil
		return nil
	}
	id := h.queue[0]
	h.queue = h.queue[1:]
	req := h.newest[id]
	delete(h.newest, id)
	return req
}

// Close ends the stream.
func (h *Heartbeats) Close() {
	h.cancel()
	h.done.Wait()
}

func (h *Heartbeats) run(ctx context.Context) {
	defer h.done.Done()
	for reopened := false; ; reopened = true {
		err := h.stream(ctx, reopened)
		if ctx.Err() != nil {
			return
		}
		h.c.log.Warn("region heartbeat stream failed", "err", err)
		h.c.lib().GetServiceDiscovery().ScheduleCheckMemberChanged()
		select {
		case <-ctx.Done():
			return
		case <-time.After(heartbeatRetry):
		}
	}
}

// stream sends and receives until the stream breaks.
func (h *Heartbeats) stream(ctx context.Context, reopened bool) error {
	rpc, err := h.c.leader()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	s, err := rpc.RegionHeartbeat(ctx)
	if err != nil {
		cancel()
		return err
	}
	h.mu.Lock()
	report := h.onReopen
	h.mu.Unlock()
	if reopened && report != nil {
		report()
	}
	received := make(chan error, 1)
	go func() { received <- h.receive(s) }()
	err = h.send(ctx, s, received)
	cancel()
	if err == nil {
		err = <-received // send stopped because of ctx: the receiver follows
	}
	return err
}

// send forwards the queue until ctx is done (nil) or the stream breaks.
func (h *Heartbeats) send(ctx context.Context, s pdpb.PD_RegionHeartbeatClient, received <-chan error) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case err := <-received:
			return err
		case <-h.wake:
		}
		for req := h.next(); req != nil; req = h.next() {
			if err := s.Send(req); err != nil {
				return <-received // carries the stream's status
			}
		}
	}
}

func (h *Heartbeats) receive(s pdpb.PD_RegionHeartbeatClient) error {
	for {
		resp, err := s.Recv()
		if err != nil {
			return err
		}
		if e := resp.GetHeader().GetError(); e != nil {
			h.c.log.Debug("region heartbeat refused", "err", e.Message)
			continue
		}
		h.onOrder(resp)
	}
}
