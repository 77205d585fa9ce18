package node

import (
	"context"
	"fmt"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/files/durable"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/admission"
	"github.com/scree-db/scree/server/pd/claim"
)

// This file runs package admission on the real clock, files and network.

// ErrStoreRemoved is wrapped by the error of a store that is no longer a member.
var ErrStoreRemoved = admission.ErrStoreRemoved

// claimClient implements admission.Driver. It carries claims as gRPC metadata.
type claimClient struct{ *pdclient.Client }

// Admit implements admission.Driver.
func (p claimClient) Admit(ctx context.Context, store *metapb.Store, c claim.Claim) error {
	ctx, err := c.Attach(ctx)
	if err != nil {
		return err
	}
	return p.PutStore(ctx, store)
}

// ReportClaim implements admission.Driver.
func (p claimClient) ReportClaim(ctx context.Context, store uint64, c claim.Claim) (claim.Peers, error) {
	ctx, err := c.Attach(ctx)
	if err != nil {
		return claim.Peers{}, err
	}
	reply, err := p.ReportStore(ctx, store)
	if err != nil {
		return claim.Peers{}, err
	}
	return claim.PeersFromHeader(reply)
}

// identify reads the identity of the store, or has an id allocated.
func (s *Store) identify(ctx context.Context) (err error) {
	if err := durable.MakeDir(s.opts.Dir); err != nil {
		return fmt.Errorf("store directory: %w", err)
	}
	s.member, err = admission.Open(ctx, admission.Deps{
		FS: vfs.Default, Dir: s.opts.Dir, Driver: claimClient{s.opts.PD}, API: s.opts.API.Version, Embedded: s.opts.Embedded,
		Features: s.opts.PD.Features(), Waiting: s.opts.Waiting, Exposed: s.onExposed, Now: time.Now, Sleep: clock.Sleep,
		Logger: s.log,
	})
	if err != nil {
		return err
	}
	s.id, s.clusterID = s.member.Ident().StoreID, s.member.Ident().ClusterID
	s.log = s.log.With("store", s.id)
	return nil
}

// join makes the store a member of the cluster.
func (s *Store) join(ctx context.Context) error { return s.member.Join(ctx, s.describe()) }

func (s *Store) onExposed(store uint64) {
	if store != s.id {
		s.log.Error("another store runs on an older copy of its directory; its raft messages are dropped", "other", store)
	}
}

// announce identifies the store on its heartbeat stream, so that the placement driver notices at once when the process ends.
func (s *Store) announce() {
	s.beats.Send(&pdpb.RegionHeartbeatRequest{Leader: &metapb.Peer{StoreId: s.id}})
}

// onReconnect runs when the heartbeat stream is open again. The placement driver may now have an older state, or none.
func (s *Store) onReconnect() {
	s.announce()
	s.raft.ReportRegions()
	s.member.RequestFullClaim()
}

// keepStamping writes and reports stamps until ctx ends or the store is refused. It may hang with the disk.
func (s *Store) keepStamping(ctx context.Context) {
	ticker := clock.NewTicker(admission.StepEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.member.Wake():
		case <-ticker.C:
		}
		if refusal := s.member.Step(ctx, s.raftLog.Changes(), s.locks.SafePoint()); refusal != nil {
			s.stopRefused(refusal)
			return
		}
	}
}

// stopRefused stops serving after the store was removed, or another process has replaced this one. Other stores may go on with
// regions that this one believes it leads.
func (s *Store) stopRefused(refusal error) {
	s.log.Error("this store stops serving", "err", refusal)
	s.stopServing()
	if s.opts.Refused != nil {
		s.opts.Refused(refusal)
	}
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
		id, err := admission.AcceptOldCopy(vfs.Default, o.storeDir(i))
		switch {
		case err != nil:
			return nil, err
		case id == 0 && i == 0:
			return nil, fmt.Errorf("%s contains no store", dir)
		case id == 0:
			return stores, nil
		}
		stores = append(stores, id)
	}
}
