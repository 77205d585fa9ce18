package flightsql

import (
	"context"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// An upload is a call that executes statements while it reads a stream: an ingestion, or an update with rows of parameters. It
// occupies its session until the stream ends. Arrow's clients leave the stream open when their source of rows fails, so the
// client's next request must be able to end an upload.

// stallMax is how long an upload may wait for a message while another request waits for its session.
const stallMax = 5 * time.Second

var (
	errRolledBack = status.Error(codes.Aborted, "the transaction was rolled back before the stream ended")

	errStalled = status.Errorf(codes.Aborted, "no record batch arrived for %v while another request waited for the session: "+
		"end or cancel the stream first, or use another connection", stallMax)
)

// trackUpload lets a rollback of txn cancel the call of ctx, until the returned function is called.
func (c *client) trackUpload(ctx context.Context, txn string) (done func()) {
	upload := callOf(ctx)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.uploads[upload] = txn
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.uploads, upload)
	}
}

// cancelUploads ends the uploads of a transaction that is about to be rolled back.
func (c *client) cancelUploads(txn string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for upload, its := range c.uploads {
		if its == txn {
			upload.cancel(errRolledBack)
		}
	}
}

// RecvMsg implements grpc.ServerStream.
func (s *callStream) RecvMsg(m any) error { return receive(s.ctx, m, s.ServerStream.RecvMsg) }

// receive reads the next message of the call of ctx into m. It returns early if the call is cancelled, or has stalled while it
// occupies a session. The handler then fails without using m, and the end of the call ends the read.
func receive(ctx context.Context, m any, read func(any) error) error {
	c := callOf(ctx)
	return c.charged(m, func() error {
		received := make(chan error, 1)
		go func() { received <- read(m) }()
		var ticks <-chan time.Time
		if c.occupies != nil {
			ticks = time.Tick(stallMax)
		}
		for {
			select {
			case err := <-received:
				return err
			case <-ctx.Done():
				return context.Cause(ctx)
			case <-ticks:
				if c.occupies.lock.waiters.Load() > 0 || c.occupies.txnLock.waiters.Load() > 0 {
					return errStalled
				}
			}
		}
	})
}
