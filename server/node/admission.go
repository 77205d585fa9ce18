package node

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/pd/claim"
)

// This file proves to the placement driver that the store's directory is the current one. Package claim describes the protocol.

const (
	// addressWait is how long a store waits while another process seems to have its address or its identity: the placement driver may
	// not know yet that that process is dead.
	addressWait  = 30 * time.Second
	addressRetry = 200 * time.Millisecond
	// stampEvery is how often a store writes a stamp while its raft log changes.
	stampEvery = time.Second
)

// register has the placement driver admit the store. Raft must not start before.
func (s *Store) register(ctx context.Context, meta *metapb.Store) error {
	if err := s.awaitAdmission(ctx, meta); err != nil {
		return s.refusal(err)
	}
	ts, err := s.opts.PD.TS(ctx)
	for err != nil && clock.Sleep(ctx, addressRetry) == nil { // the placement drivers may be electing a leader
		ts, err = s.opts.PD.TS(ctx)
	}
	var first claim.Claim
	if !s.ident.AcceptOld {
		first.From = new(s.directory.Claim().Stamp)
	}
	if err == nil {
		err = s.directory.Begin(ts, s.ident.AcceptOld)
	}
	if err == nil {
		err = s.sendClaim(ctx, first)
	}
	if err != nil {
		return s.refusal(err)
	}
	s.meta = meta
	if !s.ident.AcceptOld {
		return nil
	}
	s.ident.AcceptOld = false
	return s.ident.save(s.opts.Dir)
}

// awaitAdmission registers a starting store, for as long as the placement driver makes it wait for other stores.
func (s *Store) awaitAdmission(ctx context.Context, meta *metapb.Store) error {
	c := s.fullClaim()
	c.Starting, c.AcceptOld, c.Embedded, c.CanWait = true, s.ident.AcceptOld, s.opts.Embedded, s.opts.Waiting != nil
	for last := ""; ; {
		err := s.putStore(ctx, meta, c)
		what, held := pdclient.IsHeldBack(err)
		if !held {
			return err
		}
		if what != last {
			s.log.Warn("the store waits before it starts", "for", what)
			s.opts.Waiting(what)
		}
		if last = what; clock.Sleep(ctx, addressRetry) != nil {
			return errors.Join(err, ctx.Err())
		}
	}
}

// fullClaim returns a claim with an inventory and with what the store knows of the others.
func (s *Store) fullClaim() claim.Claim {
	c := s.directory.FullClaim()
	c.Peers = s.witness.Knowledge().Peers
	return c
}

func (s *Store) putStore(ctx context.Context, meta *metapb.Store, c claim.Claim) error {
	ctx, err := c.Attach(ctx)
	if err != nil {
		return err
	}
	for since, logged := time.Now(), false; ; logged = true {
		err := s.opts.PD.PutStore(ctx, meta)
		if !pdclient.IsDuplicatedAddress(err) || time.Since(since) > addressWait {
			return err
		}
		if !logged {
			s.log.Info("waiting for another process to give up the address or the identity of the store", "err", err)
			if c.Starting && s.opts.Waiting != nil {
				s.opts.Waiting(fmt.Sprintf("another process to stop, at most %v: %v", addressWait, err))
			}
		}
		if clock.Sleep(ctx, addressRetry) != nil {
			return err
		}
	}
}

// ErrStoreRemoved is wrapped by the error of a store that is no longer a member.
var ErrStoreRemoved = errors.New("has been removed from the cluster")

func removedError(id uint64, dir string) error {
	return fmt.Errorf("store %d %w; delete %s to start a new store there", id, ErrStoreRemoved, dir)
}

// refusal adds the next step to an error of registration. It records a removal in the directory, so that a placement driver with an
// older state cannot admit the store again.
func (s *Store) refusal(err error) error {
	id, dir := s.ident.StoreID, s.opts.Dir
	switch {
	case pdclient.IsRemovedStore(err):
		removed := s.ident
		removed.Removed, removed.AcceptOld = true, false
		if err := removed.save(dir); err != nil {
			s.log.Warn("cannot record the removal in the directory", "err", err)
		}
		return removedError(id, dir)
	case isOutdated(err):
		return fmt.Errorf("%s is an older copy of the directory of store %d (%w). Use the current directory, or an empty one to start "+
			"a new store. If no other store has the data, accept the loss of later writes: scree ctl recover old-copy %s",
			dir, id, err, filepath.Dir(dir))
	}
	return fmt.Errorf("register store %d: %w", id, err)
}

// sendClaim reports a claim with the latest stamp. Reports are sequential, so that an older stamp always means an older directory.
func (s *Store) sendClaim(ctx context.Context, c claim.Claim) error {
	s.claiming.Lock()
	defer s.claiming.Unlock()
	c.Stamp = s.directory.Claim().Stamp
	c.Stamp.Time = max(c.Stamp.Time, s.opts.PD.LatestTS())
	ctx, err := c.Attach(ctx)
	if err != nil {
		return err
	}
	reply, err := s.opts.PD.ReportStore(ctx, s.ident.StoreID)
	if err != nil {
		return err
	}
	peers, err := claim.PeersFromHeader(reply)
	if err != nil {
		return err
	}
	s.witness.Learn(peers)
	s.saveKnowledge()
	return nil
}

// announce identifies the store on its heartbeat stream, so that the placement driver notices at once when the process ends.
func (s *Store) announce() {
	s.beats.Send(&pdpb.RegionHeartbeatRequest{Leader: &metapb.Peer{StoreId: s.ident.StoreID}})
}

// onReconnect runs when the heartbeat stream is open again. The placement driver may now have an older state, or none.
func (s *Store) onReconnect() {
	s.announce()
	s.raft.ReportRegions()
	s.requestFullClaim()
}

// requestFullClaim has keepStamping send a full claim. It does not block.
func (s *Store) requestFullClaim() {
	select {
	case s.fullClaimDue <- struct{}{}:
	default:
	}
}

// keepStamping writes and reports stamps until ctx ends or the store is refused. It may hang with the disk.
func (s *Store) keepStamping(ctx context.Context) {
	ticker := time.NewTicker(stampEvery)
	defer ticker.Stop()
	var stamped int64 // size of the raft log at the last stamp
	var reported time.Time
	for full := false; ; {
		select {
		case <-ctx.Done():
			return
		case <-s.fullClaimDue:
			full = true
		case <-ticker.C:
		}
		if s.stopIfRefused(s.checkPeers()) {
			return
		}
		if size := s.raftLog.Bytes(); size != stamped && !full {
			if err := s.directory.Advance(s.opts.PD.LatestTS(), s.locks.SafePoint()); err != nil {
				s.log.Warn("cannot stamp the directory", "err", err)
			}
			stamped, reported = size, time.Time{}
		}
		if !full && time.Since(reported) < heartbeatEvery {
			continue
		}
		err := s.reportStamp(ctx, full)
		if s.stopIfRefused(err) {
			return
		}
		if full, reported = err != nil, time.Now(); err != nil {
			s.log.Debug("cannot report the directory's stamp; retrying", "err", err)
		}
	}
}

// reportStamp sends a claim, and registers the store again if the placement driver does not know it.
func (s *Store) reportStamp(ctx context.Context, full bool) error {
	ctx, cancel := context.WithTimeout(ctx, heartbeatTimeout)
	defer cancel()
	c := s.directory.Claim()
	if full {
		c = s.fullClaim()
	}
	if err := s.sendClaim(ctx, c); !pdclient.IsUnknownStore(err) {
		return err
	}
	s.log.Warn("the placement driver does not know this store; registering again")
	if err := s.putStore(ctx, s.meta, s.fullClaim()); err != nil {
		return err
	}
	s.raft.ReportRegions()
	return s.sendClaim(ctx, c)
}

// stopIfRefused stops serving if err says that the store was removed, or that another process has replaced this one. Other stores
// may go on with regions that this one believes it leads.
func (s *Store) stopIfRefused(err error) (refused bool) {
	if !pdclient.IsRemovedStore(err) && !isOutdated(err) {
		return false
	}
	err = s.refusal(err)
	s.log.Error("this store stops serving", "err", err)
	s.stopServing()
	if s.opts.Refused != nil {
		s.opts.Refused(err)
	}
	return true
}

// watchRaft reports a fatal error of replication to the owner, so that the process ends instead of failing every request.
func (s *Store) watchRaft() {
	if err := s.raft.AwaitFailure(s.ctx); err != nil && s.opts.Refused != nil {
		s.opts.Refused(fmt.Errorf("%w. Start the store again; if it fails again, start a new store on an empty directory", err))
	}
}

// AcceptOldCopy marks the stores in a data directory, so that their next start is admitted even if the directory is an older copy.
// It returns their ids. The caller holds the directory's lock.
func AcceptOldCopy(dir string) (stores []uint64, err error) {
	o := ClusterOptions{Dir: dir}
	for i := 0; ; i++ {
		id, err := loadIdent(o.storeDir(i))
		switch {
		case err != nil:
			return nil, err
		case id.StoreID == 0 && i == 0:
			return nil, fmt.Errorf("%s contains no store", dir)
		case id.StoreID == 0:
			return stores, nil
		}
		id.AcceptOld, id.Removed = true, false
		if err := id.save(o.storeDir(i)); err != nil {
			return nil, err
		}
		stores = append(stores, id.StoreID)
	}
}
