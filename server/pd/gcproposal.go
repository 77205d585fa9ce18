package pd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/gcquery"
	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/storage/kvclient"
)

// Clients only propose safe points. A client knows neither the locks of other keyspaces nor the transactions of the gateways, so
// the leader does for it what a gateway's worker does for itself:
//
//	txn safe point   rises to the proposal, as far as the barriers and the gateways allow
//	locks            below it are resolved in all regions
//	gc safe point    rises to the same
//
// A response has the safe point that was reached. Nothing else of a proposal is kept: the client's next one continues from there.

const (
	// proposalAheadMax is by how much a client's clock may be ahead of the timestamps.
	proposalAheadMax = time.Minute
	// proposalStepMax bounds the wait for one step of a proposal.
	proposalStepMax = 10 * time.Second
)

// isOwn reports whether a request is from a gateway of any release. A gateway resolves all locks before it advances the
// GC safe point.
func isOwn(h *pdpb.RequestHeader) bool { return h.GetCallerComponent() == pdclient.Component }

// stepTime is how long a step of a proposal is waited for. It leaves time for the response.
func stepTime(ctx context.Context) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(time.Until(deadline)*2/3, proposalStepMax)
	}
	return proposalStepMax
}

// allowedByGateways lowers a proposal to the present, and to what the gateways need, but not below the txn safe point. blocker
// names the gateway that has lowered it.
func (s *Service) allowedByGateways(ctx context.Context, lead *leaderTerm, proposal uint64) (ts uint64, blocker string, err error) {
	reached := lead.GCState(false).TxnSafePoint
	if proposal <= reached {
		return proposal, "", nil
	}
	now, err := lead.timestamps(ctx, 1)
	if err != nil {
		return 0, "", err
	}
	if proposal > tso.Add(uint64(now), proposalAheadMax) {
		return 0, "", refuse(pdpb.ErrorType_INVALID_VALUE, "safe point %d is in the future: the current timestamp is %d", proposal, now)
	}
	ts, gateway, err := gcquery.Ask(ctx, s.etcd, min(proposal, uint64(now)), stepTime(ctx))
	if gateway != "" {
		blocker = fmt.Sprintf("gateway %q at %d", gateway, ts)
	}
	return max(ts, lead.GCState(false).TxnSafePoint), blocker, err
}

// proposeTxnSafePoint is Core.AdvanceTxnSafePoint for a client.
func (s *Service) proposeTxnSafePoint(
	ctx context.Context, lead *leaderTerm, proposal uint64,
) (old, effective uint64, blocker string, err error) {
	target, gateway, err := s.allowedByGateways(ctx, lead, proposal)
	if err != nil {
		return 0, 0, "", err
	}
	if old, effective, blocker, err = lead.AdvanceTxnSafePoint(ctx, target); blocker == "" {
		blocker = gateway
	}
	return old, effective, blocker, err
}

// proposeSafePoint takes all steps for a client that knows only one safe point.
func (s *Service) proposeSafePoint(ctx context.Context, lead *leaderTerm, proposal uint64) (effective uint64, err error) {
	target, _, err := s.allowedByGateways(ctx, lead, proposal)
	if err != nil {
		return 0, err
	}
	reached, err := lead.raiseTxnSafePoint(ctx, target)
	if err != nil {
		return 0, err
	}
	_, effective, err = lead.proposeGCSafePoint(ctx, min(target, reached))
	return effective, err
}

// gcProposal asks for the GC safe point to be raised to ts, which is not above the txn safe point.
type gcProposal struct {
	ts   uint64
	done chan error // capacity 1
}

// proposeGCSafePoint is Core.AdvanceGCSafePoint for a client. If the locks take longer than the client waits, it returns the old
// safe point, and the work continues.
func (r *leaderTerm) proposeGCSafePoint(ctx context.Context, ts uint64) (old, effective uint64, err error) {
	state := r.GCState(false)
	if old = state.GcSafePoint; ts <= old {
		return old, old, nil
	}
	if ts > state.TxnSafePoint {
		return old, old, errPastTxnSafePoint(ts, state.TxnSafePoint)
	}
	waiting, cancel := context.WithTimeout(ctx, stepTime(ctx))
	defer cancel()
	p := gcProposal{ts, make(chan error, 1)}
	select {
	case r.gcProposals <- p:
		select {
		case err = <-p.done:
		case <-waiting.Done():
		}
	case <-r.over:
		err = errNotLeader
	case <-waiting.Done():
	}
	return old, r.GCSafePoint(), err
}

// followGCProposals works on one proposal at a time, until ctx is done.
func (s *Server) followGCProposals(ctx context.Context, lead *leaderTerm) {
	for {
		select {
		case <-ctx.Done():
			return
		case p := <-lead.gcProposals:
			err := s.release(ctx, lead, p.ts)
			if ctx.Err() != nil {
				err = errNotLeader
			} else if err != nil {
				s.o.Logger.Warn("cannot advance the GC safe point that a client has proposed", "safe_point", p.ts, "err", err)
			}
			p.done <- err
		}
	}
}

// release resolves the locks below ts, and then lets the stores collect up to it.
func (s *Server) release(ctx context.Context, lead *leaderTerm, ts uint64) error {
	if ts <= lead.GCSafePoint() {
		return nil
	}
	router := channel.NewRouter(channel.RouterOptions{TLS: s.o.TLS, Dial: s.o.Dial})
	router.SetCluster(lead.ClusterID())
	stores := &storeDialer{channel.Pool{TLS: s.o.TLS, Router: router}}
	client := kvclient.New(ownPlacement{lead}, stores, kvclient.Options{Logger: s.o.Logger})
	locks, err := client.ResolveBelow(ctx, ts)
	if err = errors.Join(err, client.Close(), stores.Close(), router.Close()); err != nil {
		return fmt.Errorf("resolve locks below safe point %d: %w", ts, err)
	}
	_, effective, err := lead.AdvanceGCSafePoint(ctx, ts)
	if err == nil {
		s.o.Logger.Info("safe point moved at the proposal of a client", "safe_point", effective, "locks_resolved", locks)
	}
	return err
}

// storeDialer reaches the stores over gRPC.
type storeDialer struct{ channel.Pool }

// Dial implements kvclient.Dialer.
func (d *storeDialer) Dial(_ context.Context, addr string) (kvclient.Store, error) {
	conn, err := d.Conn(addr)
	if err != nil {
		return nil, err
	}
	return kvclient.NewRemote(conn), nil
}

// ownPlacement is the leader as the placement driver of a client in its own process.
type ownPlacement struct{ lead *leaderTerm }

// TS implements kvclient.Placement.
func (p ownPlacement) TS(ctx context.Context) (uint64, error) {
	ts, err := p.lead.timestamps(ctx, 1)
	return uint64(ts), err
}

// Region implements kvclient.Placement.
func (p ownPlacement) Region(_ context.Context, encodedKey []byte) (*metapb.Region, *metapb.Peer, error) {
	r, err := p.lead.Region(encodedKey)
	return r.GetRegion(), r.GetLeader(), err
}

// ScanRegions implements kvclient.Placement.
func (p ownPlacement) ScanRegions(_ context.Context, start, end []byte, limit int) ([]*pdpb.Region, error) {
	return p.lead.ScanRegions(start, end, limit)
}

// Store implements kvclient.Placement.
func (p ownPlacement) Store(_ context.Context, id uint64) (*metapb.Store, error) {
	store, _, err := p.lead.Store(id)
	return store, err
}
