package txn

import (
	"context"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
)

// Deferred commits. Once a transaction is committed, turning its remaining locks into write records only cleans up. Such a write
// waits for the next other write of the store, and is replicated and synced with it. It holds its latches meanwhile, as any write
// does. A command that needs one of them ends the wait, and so does deferralMax.

// deferralMax bounds the delay of a deferred commit.
const deferralMax = 5 * time.Millisecond

// mayDefer reports whether the write of a commit can be deferred. The caller holds the latches, so no lock request can start to
// wait for the keys afterwards without asking for a latch.
func (m *Manager) mayDefer(c *command, req *kvrpcpb.CommitRequest) bool {
	return m.deferring != nil && req.Context.GetRequestSource() == storage.BackgroundCommitSource &&
		len(req.Keys) < largeWriteKeys && len(c.snap.Region().GetPeers()) > 1 &&
		(m.waits.waiting.Load() == 0 || !slices.ContainsFunc(req.Keys, m.waits.any))
}

// awaitDeferred waits for the outcome of a deferred write. If ok is false, the write has been flushed and is still in progress.
func (c *command) awaitDeferred(ctx context.Context, outcome <-chan error) (ok bool, err error) {
	if !slices.ContainsFunc(c.latch, c.m.latches.awaited) { // or a command has flushed before the write was submitted
		select {
		case err := <-outcome:
			return true, err
		case <-c.m.opts.After(deferralMax):
		case <-ctx.Done():
		}
	}
	c.m.deferring.FlushDeferred()
	return false, nil
}
