package raftstore

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/engine"
)

// splitter estimates region sizes, chooses split keys and proposes splits. It is safe for concurrent use.
type splitter struct {
	cfg       *Config
	log       *slog.Logger
	data      *engine.Engine
	placement Placement
	observer  Observer
	sup       *supervisor
	router    *router
}

// askSplitMax is how many ids the placement driver gives at once.
const askSplitMax = 10

// SplitRegion splits a region led here at encoded keys, or raw ones, which must lie in it; those at its start are ignored. The region
// keeps its id and the rightmost part, where a table grows; new regions take the parts to the left. They have their
// peers on the same stores, hold elections at once, and answer a little later. The regions are returned in key order, as of
// the split. Reads and writes go on meanwhile; those that meet the split get EpochNotMatch.
func (sp *splitter) SplitRegion(ctx context.Context, at storage.Region, encodedKeys [][]byte) ([]*metapb.Region, error) {
	p, region, err := sp.router.leaderFor(at)
	if err != nil {
		return nil, err
	}
	if at.Epoch != nil && at.Epoch.ConfVer != region.RegionEpoch.ConfVer { // what changes a region minds who its peers are
		return nil, sp.router.regions.epochNotMatch(region, at.Epoch.Version)
	}
	if err := checkFlashback(region, false, 0); err != nil {
		return nil, err
	}
	keys, err := splitKeysIn(region, encodedKeys)
	if err != nil {
		return nil, err
	}
	if len(keys) == 0 {
		return []*metapb.Region{region}, nil
	}
	parts, err := sp.askParts(ctx, region, keys)
	if err != nil {
		return nil, err
	}
	pr := &proposal{
		payload: encodeSplit(parts, region.RegionEpoch.Version, region.RegionEpoch.ConfVer),
		kind:    kindSplit, version: region.RegionEpoch.Version, wanted: at.Term,
	}
	if err := sp.proposeSplit(ctx, p, region, pr); err != nil {
		return nil, err
	}
	sp.placement.ReportSplit(ctx, pr.result)
	return pr.result, nil
}

// proposeSplit has the observer hand over to the regions of the split.
func (sp *splitter) proposeSplit(ctx context.Context, p *peer, region *metapb.Region, pr *proposal) error {
	resume, failure := sp.observer.HandOver(region.Id, p.role.Load().term)
	defer sp.sup.goRun(resume)
	err := sp.router.propose(ctx, p, pr)
	if err == nil {
		p.warnOfLoss("split", failure)
	}
	return err
}

// splitKeysIn sorts the keys and leaves out what would not split region. One between the versions of a user key is moved in
// front of them.
func splitKeysIn(region *metapb.Region, keys [][]byte) ([][]byte, error) {
	keys = slices.Clone(keys)
	for i, k := range keys {
		if b := userKeyBoundary(k); b != nil {
			keys[i] = b
		}
	}
	slices.SortFunc(keys, bytes.Compare)
	keys = slices.CompactFunc(keys, bytes.Equal)
	if len(keys) > splitPartsMax {
		return nil, fmt.Errorf("raftstore: split of region %d at %d keys, at most %d are possible", region.Id, len(keys), splitPartsMax)
	}
	out := keys[:0]
	for _, k := range keys {
		if !contains(region, k) {
			return nil, errKeyNotInRegion(k, region)
		}
		if !bytes.Equal(k, region.StartKey) {
			out = append(out, k)
		}
	}
	return out, nil
}

// askParts gets ids for the new regions.
func (sp *splitter) askParts(ctx context.Context, region *metapb.Region, keys [][]byte) ([]splitPart, error) {
	var ids []*pdpb.SplitID
	for len(ids) < len(keys) {
		n := min(len(keys)-len(ids), askSplitMax)
		more, err := sp.placement.AskBatchSplit(ctx, region, n)
		if err != nil {
			return nil, fmt.Errorf("raftstore: split region %d: %w", region.Id, err)
		}
		if len(more) != n {
			return nil, fmt.Errorf("raftstore: split region %d: asked for %d ids, got %d", region.Id, n, len(more))
		}
		ids = append(ids, more...)
	}
	parts := make([]splitPart, len(keys))
	for i, k := range keys {
		if len(ids[i].NewPeerIds) != len(region.Peers) {
			return nil, fmt.Errorf("raftstore: split region %d of %d peers: got %d peer ids", region.Id, len(region.Peers), len(ids[i].NewPeerIds))
		}
		parts[i] = splitPart{key: k, regionID: ids[i].NewRegionId, peerIDs: ids[i].NewPeerIds}
	}
	return parts, nil
}

// applySplit applies a split command, whose epoch holds: the new descriptors go into the batch, and the new peers are
// made when it is committed. If the command makes no sense, outcome says so and nothing changes.
func (l *applyLoop) applySplit(a *applier, term uint64, body []byte) (regions []*metapb.Region, outcome, err error) {
	parts, err := decodeSplit(body)
	if err != nil {
		return nil, nil, err
	}
	parent := cloneRegion(a.current)
	parent.RegionEpoch.Version += uint64(len(parts))
	for _, part := range parts {
		child := childRegion(parent, part)
		if child == nil {
			return nil, fmt.Errorf("raftstore: region %d cannot be split at %x", a.current.Id, part.key), nil
		}
		regions = append(regions, child)
		parent.StartKey = child.EndKey
	}
	cut, err := l.store.disk.cutCommitMap(a.current, regions)
	if err != nil {
		return nil, nil, err
	}
	l.batch.Apply(cut)
	l.remapped = len(cut) > 0
	state, brokenAt := l.succeedInEpoch(a, parent, nil, nil)
	for _, child := range regions {
		if err := l.createChild(a, child, state, brokenAt); err != nil {
			return nil, nil, err
		}
	}
	if err := l.setRegion(a, parent); err != nil {
		return nil, nil, err
	}
	a.report.split = true
	regions = append(regions, parent)
	l.splits = append(l.splits, Split{RegionID: parent.Id, Term: term, Regions: regions, FirstTerm: initialTerm + 1})
	return regions, nil, nil
}

// childRegion is the new region that takes the left end of parent, nil if the part does not fit.
func childRegion(parent *metapb.Region, part splitPart) *metapb.Region {
	if !contains(parent, part.key) || bytes.Equal(part.key, parent.StartKey) || len(part.peerIDs) != len(parent.Peers) {
		return nil
	}
	epoch := *parent.RegionEpoch
	child := &metapb.Region{
		Id: part.regionID, StartKey: parent.StartKey, EndKey: bytes.Clone(part.key), RegionEpoch: &epoch,
	}
	for i, m := range parent.Peers {
		child.Peers = append(child.Peers, &metapb.Peer{Id: part.peerIDs[i], StoreId: m.StoreId, Role: m.Role})
	}
	return child
}

// createChild puts a new region into the batch and its peer among those to be made. Its first leader gets the state
// that the parent has handed over.
func (l *applyLoop) createChild(a *applier, child *metapb.Region, state []byte, brokenAt time.Time) error {
	start := initialApplied
	if err := putRegion(l.batch, child, start); err != nil {
		return err
	}
	p := l.store.newPeer(child.Id, peerOnStore(child, l.store.cfg.StoreID).Id)
	p.at, p.current = start, child
	p.inheritDivergence(a.p)
	p.lineage.begin(brokenAt, time.Time{})
	p.lineage.set(p.leadership(), state)
	p.applied.Store(start.index)
	p.safe.ts = a.p.safeTS() // what is committed there at or below it was so in the parent
	l.created = append(l.created, &createdPeer{p: p, region: child, campaign: a.p.role.Load().isLeader || len(child.Peers) == 1})
	return nil
}

// handleOperator splits a region at the given keys, or in the middle.
func (sp *splitter) handleOperator(p *peer, region *metapb.Region, order *pdpb.SplitRegion) {
	r := p.role.Load()
	sp.sup.enqueue(func() {
		var err error
		if order.Policy == pdpb.CheckPolicy_USEKEY {
			_, err = sp.SplitRegion(sp.sup.ctx, storage.Region{ID: region.Id, Epoch: region.RegionEpoch}, order.Keys)
		} else {
			var largest storage.CF
			if _, largest, err = sp.regionBytes(region); err == nil {
				err = sp.splitEvenly(p, region, r, largest, 2)
			}
		}
		if err != nil && sp.sup.ctx.Err() == nil {
			sp.log.Warn("cannot split region as ordered", "region", region.Id, "err", err)
		}
	})
}
