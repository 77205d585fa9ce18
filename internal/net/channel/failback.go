package channel

import (
	"context"
	"net"
	"path"
	"time"
)

// This file moves a gRPC connection from a tunnel back to the direct link. It closes the tunnel at a moment when that interrupts no
// request, and gRPC connects again.
const (
	failbackPoll = 2 * time.Millisecond
	// failbackPatience is how long a tunnel is kept for unary calls that always overlap. Their callers retry them.
	failbackPatience = 30 * time.Second
)

// isPermanent reports whether a stream has no end of its own. Its owner reopens it when it breaks.
func isPermanent(method string) bool {
	switch path.Base(method) {
	case "AcquireTokenBuckets", "BatchRaft", "Detect", "LeaseKeepAlive", "RegionHeartbeat", "Tso", "Watch":
		return true
	}
	return false
}

// failBack closes a tunnel once the direct link works again. It never interrupts a stream that holds the result of a request.
func (p *livePeer) failBack(t *tunnel) {
	select {
	case <-t.restored:
	case <-t.ctx.Done():
		return
	}
	poll := time.NewTicker(failbackPoll)
	defer poll.Stop()
	for since := time.Now(); p.transfers.Load() > 0 || p.calls.Load() > p.permanent.Load() && time.Since(since) < failbackPatience; {
		select {
		case <-poll.C:
		case <-t.ctx.Done():
			return
		}
	}
	_ = t.Close() // its reader gets the error
}

// ConnectUntilRestored is Connect for a connection that is kept open, and whose requests may be interrupted. A tunnel is closed as
// soon as the direct link works again.
func (r *Router) ConnectUntilRestored(ctx context.Context, addr string) (net.Conn, error) {
	conn, err := r.Connect(ctx, addr)
	if t, ok := conn.(*tunnel); ok {
		go func() {
			select {
			case <-t.restored:
				_ = t.Close() // its reader gets the error
			case <-t.ctx.Done():
			}
		}()
	}
	return conn, err
}
