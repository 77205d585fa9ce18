package pdclient

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/net/mux"
)

// TimestampMethod is the unary method of a placement driver's multiplexed connections that answers a pdpb.TsoRequest.
const TimestampMethod = "/pdpb.PD/Tso"

// errNoMux means that a timestamp has to be requested over gRPC.
var errNoMux = errors.New("no multiplexed connection to the leading placement driver")

// timestampBatcher gets timestamps with one request in flight. Callers that arrive meanwhile share the next request, so each
// timestamp is issued after its caller has asked for it. It is safe for concurrent use.
type timestampBatcher struct {
	// request reserves count consecutive timestamps and returns the last.
	request func(ctx context.Context, count uint32) (last uint64, err error)
	// lifetime is the context of requests that several callers share.
	lifetime context.Context

	mu   sync.Mutex
	busy bool
	next *timestampBatch // nil if no caller waits
}

type timestampBatch struct {
	count uint32
	done  chan struct{} // closed when last and err are set
	last  uint64
	err   error
}

func (b *timestampBatcher) get(ctx context.Context) (uint64, error) {
	b.mu.Lock()
	if !b.busy {
		b.busy = true
		b.mu.Unlock()
		ts, err := b.request(ctx, 1)
		if batch := b.advance(); batch != nil {
			go b.serve(batch)
		}
		return ts, err
	}
	if b.next == nil {
		b.next = &timestampBatch{done: make(chan struct{})}
	}
	batch := b.next
	batch.count++
	position := batch.count
	b.mu.Unlock()
	select {
	case <-batch.done:
		return batch.last - uint64(batch.count-position), batch.err
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}

// advance returns the batch to request next, or nil if the batcher is idle now.
func (b *timestampBatcher) advance() *timestampBatch {
	b.mu.Lock()
	defer b.mu.Unlock()
	batch := b.next
	b.next, b.busy = nil, batch != nil
	return batch
}

// serve requests batches for as long as callers wait.
func (b *timestampBatcher) serve(batch *timestampBatch) {
	for ; batch != nil; batch = b.advance() {
		batch.last, batch.err = b.request(b.lifetime, batch.count)
		close(batch.done)
	}
}

// requestTimestamps asks the leader over the multiplexed connection.
func (c *Client) requestTimestamps(ctx context.Context, count uint32) (last uint64, err error) {
	method, ok := c.timestampMethod()
	if !ok {
		return 0, errNoMux
	}
	var resp pdpb.TsoResponse
	err = method.Call(ctx, &pdpb.TsoRequest{Header: c.header(), Count: count}, &resp)
	if err := c.check(&resp, err); err != nil {
		return 0, err
	}
	if resp.Count != count || resp.Timestamp == nil {
		return 0, fmt.Errorf("the placement driver has returned %d timestamps instead of %d", resp.Count, count)
	}
	return tso.Compose(resp.Timestamp.Physical, uint64(resp.Timestamp.Logical)), nil
}

func (c *Client) timestampMethod() (m mux.Method, ok bool) {
	url := c.lib().GetLeaderURL()
	c.mu.Lock()
	defer c.mu.Unlock()
	if url == "" || c.running.Err() != nil {
		return m, false
	}
	if url != c.muxURL {
		c.closeMux()
		c.muxURL = url
		c.mux = mux.NewClient(hosts([]string{url})[0], mux.ClientOptions{TLS: c.tls, Dial: c.router.DialDirect, Logger: c.log})
	}
	return c.mux.Method(TimestampMethod)
}

// closeMux closes the multiplexed connection. The caller holds mu.
func (c *Client) closeMux() {
	if c.mux != nil {
		c.mux.Close()
	}
}
