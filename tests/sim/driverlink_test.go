package sim

import (
	"context"
	"errors"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/admission"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/server/pd/claim"
)

// driverLink is the connection of a store's process to the placement driver, for package admission. Its calls take no time.
type driverLink struct {
	d     *directories
	store uint64
	lost  func() bool // reports whether a claim gets lost now
}

var _ admission.Driver = driverLink{}

// asClientError converts a refusal to the form in which it arrives over gRPC.
func asClientError(err error) error {
	if refusal, ok := errors.AsType[*pd.Error](err); ok {
		return &pdclient.Error{Pb: &pdpb.Error{Type: refusal.Type, Message: err.Error()}}
	}
	return err
}

func (l driverLink) ClusterID() uint64 { return l.d.c.pd.ClusterID() }

// AllocID gives a new store the id of its machine. No store needs other ids, because newCluster makes the first region.
func (l driverLink) AllocID(_ context.Context, count uint32) (uint64, error) {
	if count != 1 {
		return 0, errors.New("a store bootstraps a cluster that has regions")
	}
	return l.store, nil
}

func (l driverLink) TS(context.Context) (uint64, error) { return l.d.now(), nil }

func (l driverLink) LatestTS() uint64 { return l.d.latest }

func (l driverLink) IsBootstrapped(context.Context) (bool, error) {
	return l.d.c.pd.IsBootstrapped(), nil
}

func (l driverLink) Bootstrap(ctx context.Context, store *metapb.Store, first *metapb.Region) error {
	return asClientError(l.d.c.pd.Bootstrap(ctx, store, first))
}

func (l driverLink) Region(_ context.Context, key []byte) (*metapb.Region, *metapb.Peer, error) {
	r, err := l.d.c.pd.Region(key)
	return r.GetRegion(), r.GetLeader(), asClientError(err)
}

func (l driverLink) Admit(ctx context.Context, store *metapb.Store, c claim.Claim) error {
	if l.lost() {
		return errSilent
	}
	return asClientError(l.d.c.pd.Admit(ctx, store, &c))
}

func (l driverLink) ReportClaim(ctx context.Context, store uint64, c claim.Claim) (claim.Peers, error) {
	if l.lost() {
		return claim.Peers{}, errSilent
	}
	if err := asClientError(l.d.c.pd.ReportClaim(ctx, store, c)); err != nil {
		if !pdclient.IsUnknownStore(err) { // a Member would retry most errors silently
			l.d.check(err)
		}
		return claim.Peers{}, err
	}
	return l.d.c.pd.Peers(), nil
}
