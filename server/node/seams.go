package node

import (
	"context"
	"log/slog"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/server/deadlock"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/txn"
)

// placement is raftstore's view of the placement driver.
type placement struct {
	pd    *pdclient.Client
	beats *pdclient.Heartbeats
	log   *slog.Logger
}

var _ raftstore.Placement = (*placement)(nil)

func (p *placement) RegionHeartbeat(req *pdpb.RegionHeartbeatRequest) { p.beats.Send(req) }

func (p *placement) AskBatchSplit(ctx context.Context, region *metapb.Region, n int) ([]*pdpb.SplitID, error) {
	return p.pd.AskBatchSplit(ctx, region, n)
}

func (p *placement) RegionByID(ctx context.Context, id uint64) (*metapb.Region, error) {
	return p.pd.RegionByID(ctx, id)
}

func (p *placement) ScanRegions(ctx context.Context, start, end []byte) ([]*pdpb.Region, error) {
	return p.pd.ScanRegions(ctx, start, end, 0)
}

func (p *placement) ReportSplit(ctx context.Context, regions []*metapb.Region) {
	if err := p.pd.ReportSplit(ctx, regions); err != nil {
		p.log.Warn("cannot report a split to the placement driver; heartbeats will", "err", err)
	}
}

// observer tells the transaction layer what becomes of regions, and the columnar segments what becomes of their rows.
type observer struct {
	ctx     context.Context // done when the store stops
	pd      *pdclient.Client
	locks   *txn.Concurrency
	txn     *txn.Manager // set before replication starts
	columns *columnar.Store
	log     *slog.Logger
}

var _ raftstore.Observer = (*observer)(nil)

const (
	observerRetry = 200 * time.Millisecond
	// handOverLimit is how long a transfer of leadership waits for locks to be replicated. A leader that cannot
	// write is better replaced than kept for their sake.
	handOverLimit = 10 * time.Second
)

// OnLeader makes a new leader fit for async commit and one-phase commit: these must not commit below a timestamp that the
// former leader has served a read at, and a fresh timestamp lies above all of those.
func (o *observer) OnLeader(region *metapb.Region, term uint64) {
	for !o.locks.Synced(region.GetId(), term) {
		ts, err := o.pd.TS(o.ctx)
		if err == nil {
			o.locks.SetSynced(region.GetId(), term, ts)
			return
		}
		o.log.Warn("cannot get a timestamp for a new leader; retrying", "region", region.GetId(), "err", err)
		select {
		case <-o.ctx.Done():
			return
		case <-time.After(observerRetry):
		}
	}
}

func (o *observer) HandOver(regionID, term uint64) (func(), error) {
	ctx, cancel := context.WithTimeout(o.ctx, handOverLimit)
	defer cancel()
	resume, err := o.txn.HandOver(ctx, regionID, term)
	return func() { resume(o.ctx) }, err
}

func (o *observer) OnSuccession(s storage.Succession) { o.txn.Succeed(s) }

func (o *observer) OnSplit(s raftstore.Split) {
	o.txn.Split(s.RegionID, s.Term, s.Regions, s.FirstTerm)
}

func (o *observer) OnMerge(_, target *metapb.Region) { o.txn.Merge(target.GetId()) }

// OnApplied passes changes to the columnar segments.
func (o *observer) OnApplied(w storage.AppliedWrite) { o.columns.Applied(w) }

// OnExpire reports to the columnar segments that versions change their timestamps.
func (o *observer) OnExpire(spans storage.CommitMap) { o.columns.Expiring(spans) }

// OnErase reports removed records to the columnar segments.
func (o *observer) OnErase(removals []storage.Modify) (erased func()) {
	return o.columns.Erasing(removals)
}

func (o *observer) OnLoss(regionID uint64, left *metapb.Region) {
	o.txn.Lose(regionID, left)
}

// detectorRoles tell the deadlock detector who leads the first region.
type detectorRoles struct {
	raft *raftstore.Store
	pd   *pdclient.Client
}

var _ deadlock.Roles = (*detectorRoles)(nil)

func (r *detectorRoles) Leading() (region, term uint64, ok bool) {
	first, here := r.raft.RegionAt(nil)
	if !here || !first.IsLeader {
		return 0, 0, false
	}
	return first.Region.GetId(), first.Term, true
}

func (r *detectorRoles) Leader(ctx context.Context) (storeID uint64, err error) {
	_, leader, err := r.pd.Region(ctx, nil)
	return leader.GetStoreId(), err
}
