package raftstore

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/scree-db/scree/storage/engine"
)

// A checkpoint is a raft entry at which each replica keeps a view of its data, so that the replicas of a region that is being
// written can be compared at one applied index. It is a write without changes whose conf_ver, which writes do not use, is
// checkpointConfVer.

const (
	checkpointConfVer = math.MaxUint64
	// checkpointLife is how long a view waits for the request to read it.
	checkpointLife = 30 * time.Second
)

func (h header) isCheckpoint() bool { return h.kind == kindWrite && h.confVer == checkpointConfVer }

// checkpoints holds the views that have not been read yet. It is safe for concurrent use.
type checkpoints struct {
	clock Clock
	log   *slog.Logger
	data  *engine.Engine

	mu    sync.Mutex
	views []checkpointView // oldest first
}

type checkpointView struct {
	p     *peer
	index uint64
	view  *engine.Snapshot
	taken time.Time
}

// proposeCheckpoint replicates a checkpoint and returns its index, or that of a later one.
func (c *checker) proposeCheckpoint(ctx context.Context, p *peer, version uint64) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	payload := appendHeader(nil, header{kind: kindWrite, version: version, confVer: checkpointConfVer})
	if err := c.router.propose(ctx, p, &proposal{payload: payload, kind: kindWrite, version: version, alone: true}); err != nil {
		return 0, err
	}
	return p.checkpoint.Load(), nil
}

// capture keeps a view of a peer that has just committed the batch that ends with a checkpoint. It is called by the apply loop.
//
// It ignores checkpoints that were in the log before a restart: the data may already contain SSTables of later entries.
func (c *checkpoints) capture(p *peer) {
	if p.checkpoint.Store(p.at.index); p.at.index <= p.replayEnd.Load() {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.views = append(c.views, checkpointView{p, p.at.index, c.data.NewSnapshot(), c.clock.Now()})
}

// claim returns a peer's view at an index, or nil. The caller closes it.
func (c *checkpoints) claim(p *peer, index uint64) *engine.Snapshot {
	c.mu.Lock()
	defer c.mu.Unlock()
	at := slices.IndexFunc(c.views, func(v checkpointView) bool { return v.p == p && v.index == index })
	if at < 0 {
		return nil
	}
	view := c.views[at].view
	c.views = slices.Delete(c.views, at, at+1)
	return view
}

// expire closes the views that have waited too long.
func (c *checkpoints) expire() {
	if err := c.closeOlder(checkpointLife); err != nil {
		c.log.Warn("cannot close the view of a checkpoint", "err", err)
	}
}

func (c *checkpoints) closeOlder(age time.Duration) (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(c.views) > 0 && c.clock.Now().Sub(c.views[0].taken) >= age {
		err = errors.Join(err, c.views[0].view.Close())
		c.views = slices.Delete(c.views, 0, 1)
	}
	return err
}

func (c *checkpoints) close() error { return c.closeOlder(math.MinInt64) }
