package kvclient

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/storage"
)

// A transaction renews and releases its range locks with one request to each store that has granted some. Locks move with their
// leader, so the request names the regions; see storage.SetLeaderCheck. If the store no longer leads them all, or does not answer,
// the client sends the request to the present leader of each.

// lockSite is the keys for which a transaction has asked the leader of one region for range locks. It spans all those requests.
type lockSite struct {
	region *Region
	KeyRange
}

// renewalMax bounds the back-off of a renewal, which has to end before the locks expire.
const renewalMax = lockTTLMax / 4

// noteRequest records that the leader of r may grant ascending ranges.
func (s *rangeLocks) noteRequest(r *Region, ranges []storage.ReadRange) {
	s.requested.Store(true)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unreplaced = s.unreplaced || ranges[0].Mode != storage.RangeIntent
	start, end := ranges[0].Start, ranges[len(ranges)-1].End
	i, known := slices.BinarySearchFunc(s.sites, r.Meta.GetId(), func(site lockSite, id uint64) int {
		return cmp.Compare(site.region.Meta.GetId(), id)
	})
	if known {
		s.sites[i] = lockSite{r, KeyRange{storage.MinKey(s.sites[i].Start, start), storage.MaxKey(s.sites[i].End, end)}}
	} else {
		s.sites = slices.Insert(s.sites, i, lockSite{r, KeyRange{start, end}})
	}
	if s.stopBeat == nil {
		t, life := s.t, txnLifeMax
		if t.pess == nil { // a bulk write is optimistic
			life = bulkLifeMax
		}
		s.stopBeat = t.c.startHeartbeat(&heartbeat{startTS: t.startTS, renew: s.renew}, t.c.opts.Now().Sub(t.began), lockTTLMax, life)
	}
}

// noteUnreplaced records that the stores may have locks that neither a prewrite nor the check of a commit meets.
func (s *rangeLocks) noteUnreplaced() {
	if s.requested.Load() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.unreplaced, s.stray = true, true
	}
}

func (s *rangeLocks) renew(ctx context.Context) {
	sent := s.t.c.opts.Now()
	s.mu.Lock()
	sites := slices.Clone(s.sites)
	s.mu.Unlock()
	if err := s.broadcast(ctx, sites, storage.OpRenewRanges, renewalMax); err == nil {
		s.lease.renew(sent, s.t.c.opts.Now())
	} else if ctx.Err() == nil {
		s.warnUnreached(err)
	}
}

// release removes all range locks of the transaction.
func (s *rangeLocks) release() {
	s.stopFlush()
	s.releaseSites(s.forget())
}

// releaseCommitted is release after a commit, which may have removed the locks already. store has committed it in one phase, unless
// it is 0.
func (s *rangeLocks) releaseCommitted(store uint64) {
	s.mu.Lock()
	unreplaced, stray := s.unreplaced, s.stray
	s.mu.Unlock()
	if sites := s.forget(); unreplaced {
		s.releaseSites(slices.DeleteFunc(sites, func(site lockSite) bool { return site.store() == store && !stray }))
	}
}

// releaseSites removes the locks of an ended transaction. Others may wait for them, so they are gone when it returns, unless that
// would take long. It then goes on in the background.
func (s *rangeLocks) releaseSites(sites []lockSite) {
	if len(sites) == 0 {
		return
	}
	if c := s.t.c; s.broadcast(c.ctx, sites, storage.OpReleaseRanges, releaseMax/8) != nil {
		c.addToBacklog(len(sites), func(ctx context.Context) {
			s.warnUnreached(s.sendByRegion(ctx, storage.OpReleaseRanges, rangesOf(sites), renewalMax))
		})
	}
}

func (s *rangeLocks) warnUnreached(err error) {
	if err != nil {
		s.t.c.opts.Logger.Warn("cannot reach a region about range locks; they will expire", "start_ts", s.t.startTS, "err", err)
	}
}

// forget returns the sites that may have locks, and ends their renewal.
func (s *rangeLocks) forget() (sites []lockSite) {
	if !s.requested.Load() {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopBeat != nil {
		s.stopBeat()
	}
	sites, s.sites, s.stopBeat = s.sites, nil, nil
	return sites
}

func (site lockSite) store() uint64 { return site.region.Leader.GetStoreId() }

// rangesOf returns the normalized keys of sites.
func rangesOf(sites []lockSite) []storage.ReadRange {
	ranges := make([]storage.ReadRange, len(sites))
	for i, site := range sites {
		ranges[i] = storage.ReadRange{Start: site.Start, End: site.End, Mode: storage.RangeIntent}
	}
	return normalize(ranges)
}

// broadcast sends a renewal or a release to the stores of sites concurrently, and reorders sites. budget bounds the back-off for
// locks that have moved.
func (s *rangeLocks) broadcast(ctx context.Context, sites []lockSite, op kvrpcpb.Op, budget time.Duration) error {
	slices.SortFunc(sites, func(a, b lockSite) int {
		return cmp.Or(cmp.Compare(a.store(), b.store()), bytes.Compare(a.Start, b.Start))
	})
	send := func(sites []lockSite) error {
		if ranges := rangesOf(sites); !s.sendToStore(ctx, sites[0].region, op, ranges) {
			return s.sendByRegion(ctx, op, ranges, budget)
		}
		return nil
	}
	var others errgroup.Group
	for len(sites) > 0 {
		n := slices.IndexFunc(sites, func(site lockSite) bool { return site.store() != sites[0].store() })
		if n < 0 {
			return errors.Join(send(sites), others.Wait())
		}
		part := sites[:n]
		others.Go(func() error { return send(part) })
		sites = sites[n:]
	}
	return nil
}

// sendToStore makes one attempt at the leader of first, and reports whether that store still leads all ranges.
func (s *rangeLocks) sendToStore(ctx context.Context, first *Region, op kvrpcpb.Op, ranges []storage.ReadRange) bool {
	c := s.t.c
	ctx, cancel := context.WithTimeout(ctx, c.stretch(releaseMax))
	defer cancel()
	st, err := c.stores.get(ctx, first.Leader.GetStoreId())
	if err != nil {
		return false
	}
	req := s.request(op, ranges)
	req.Context = first.Context()
	s.lease.request(c.opts.Now(), req)
	resp, err := st.KvPessimisticLock(ctx, req)
	return err == nil && resp.GetRegionError() == nil
}

// sendByRegion sends an operation that waits for no lock to the present leaders of normalized ranges.
func (s *rangeLocks) sendByRegion(ctx context.Context, op kvrpcpb.Op, ranges []storage.ReadRange, budget time.Duration) error {
	c := s.t.c
	ctx, cancel := context.WithTimeout(ctx, c.stretch(max(budget, releaseMax)))
	defer cancel()
	return s.newCall(op, -1).all(ctx, c.newBackoff(budget), ranges)
}
