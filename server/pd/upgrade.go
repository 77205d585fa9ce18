package pd

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/authz"
)

// This file shows the state of an upgrade, and finalizes it.

// supportedHeader is the gRPC metadata key under which a member answers GetClusterInfo with the newest version that it supports.
const supportedHeader = "scree-supported-version"

// supportedTimeout is how long a member has for that answer.
const supportedTimeout = 3 * time.Second

func (s *Server) upgradeRoutes() []route {
	return []route{
		{"GET upgrade", authz.Admin, func(c *Core, r *http.Request) (any, error) {
			return c.Upgrade(r.Context(), s.olderDrivers(r.Context()))
		}},
		{"POST upgrade/finalize", authz.Admin, func(c *Core, r *http.Request) (any, error) {
			u, err := c.FinalizeUpgrade(r.Context(), s.olderDrivers(r.Context()))
			if err == nil {
				u.Blockers, err = s.awaitGateways(r.Context(), u.Version)
				u.Finalized = len(u.Blockers) == 0
			}
			return u, err
		}},
	}
}

// Upgrade returns the state of the upgrade. drivers are the placement drivers that prevent its finalization.
func (c *Core) Upgrade(ctx context.Context, drivers []pdclient.Blocker) (pdclient.Upgrade, error) {
	if err := c.enter(); err != nil {
		return pdclient.Upgrade{}, err
	}
	defer c.mu.Unlock()
	return c.upgrade(ctx, drivers)
}

func (c *Core) upgrade(ctx context.Context, drivers []pdclient.Blocker) (pdclient.Upgrade, error) {
	v := c.features.Version()
	u := pdclient.Upgrade{Version: v, Latest: feature.Latest(), Finalized: v == feature.Latest()}
	if u.Finalized {
		return u, nil
	}
	gateways, err := c.olderGateways(ctx)
	if err != nil {
		return u, err
	}
	open, err := c.openProcesses(ctx)
	u.Inactive, u.Blockers = feature.Names(v, u.Latest), slices.Concat(drivers, c.olderStores(), gateways, open)
	return u, err
}

// openProcesses returns the processes that would not start again after a finalization.
func (c *Core) openProcesses(ctx context.Context) (open []pdclient.Blocker, err error) {
	pairs, err := c.state.Load(ctx, pdclient.OpenProcesses)
	for _, p := range pairs {
		open = append(open, pdclient.Blocker{Process: "process", Address: string(p.Value), Reason: admitsEverybody})
	}
	return open, err
}

// FinalizeUpgrade raises the cluster version to that of this release. It fails while a member may run an earlier release.
func (c *Core) FinalizeUpgrade(ctx context.Context, drivers []pdclient.Blocker) (pdclient.Upgrade, error) {
	if err := c.enter(); err != nil {
		return pdclient.Upgrade{}, err
	}
	defer c.mu.Unlock()
	u, err := c.upgrade(ctx, drivers)
	if err != nil || u.Finalized {
		return u, err
	}
	if len(u.Blockers) > 0 {
		advice := "Upgrade or remove these processes first"
		if u.Blockers[0].Reason == admitsEverybody { // these come last
			advice = "Stop all processes and start them with the same secret in SCREE_SECRET, or restart each with --insecure"
		}
		return u, fmt.Errorf("cannot finalize the upgrade to %s: %s. %s", u.Latest, joinBlockers(u.Blockers), advice)
	}
	if err := c.raiseVersion(ctx, u.Latest); err != nil {
		return u, err
	}
	c.log.Info("the upgrade is finalized; earlier releases are refused from now on", "from", u.Version, "to", u.Latest)
	return c.upgrade(ctx, nil)
}

func joinBlockers(list []pdclient.Blocker) string {
	reasons := make([]string, len(list))
	for i, b := range list {
		reasons[i] = b.String()
	}
	return strings.Join(reasons, "; ")
}

const (
	runsOlderRelease = "runs an earlier release"
	admitsEverybody  = "admits everybody"
	releaseUnknown   = "does not answer, so its release is unknown"
)

// olderStores includes stores that are down, because they may return. The caller holds the lock.
func (c *Core) olderStores() (older []pdclient.Blocker) {
	for _, id := range slices.Sorted(maps.Keys(c.stores)) {
		s := c.stores[id]
		b := olderStore(s.Meta)
		if !isRegistered(s) {
			b.Reason = releaseUnknown
		}
		if feature.IsMember(s.Meta) && feature.OfTiKV(s.Meta.Version) < feature.Latest() {
			older = append(older, b)
		}
	}
	return older
}

func olderStore(s *metapb.Store) pdclient.Blocker {
	return pdclient.Blocker{Process: fmt.Sprint("store ", s.Id), Address: s.Address, Reason: runsOlderRelease}
}

// gatewayRecord is part of what a gateway keeps under its lease.
type gatewayRecord struct {
	Addr       string          `json:"addr"`
	StatusAddr string          `json:"status_addr"`
	Supports   feature.Version `json:"supported_version"`
}

func parseGateway(key string, value []byte) (g gatewayRecord, err error) {
	if err := json.Unmarshal(value, &g); err != nil {
		return g, fmt.Errorf("stored %s: %w", key, err)
	}
	return g, nil
}

func (g gatewayRecord) older() pdclient.Blocker {
	return pdclient.Blocker{Process: "gateway", Address: g.Addr, Reason: runsOlderRelease}
}

func (c *Core) olderGateways(ctx context.Context) (older []pdclient.Blocker, err error) {
	pairs, err := c.state.Load(ctx, gatewayRecords)
	if err != nil {
		return nil, err
	}
	for _, p := range pairs {
		g, err := parseGateway(p.Key, p.Value)
		if err != nil {
			return nil, err
		}
		if p.Key != gatewayGuard && g.Supports < feature.Latest() {
			older = append(older, g.older())
		}
	}
	return older, nil
}

// olderDrivers asks the other members. A record in etcd would outlive the return of a member to an earlier release.
func (s *Server) olderDrivers(ctx context.Context) []pdclient.Blocker {
	ctx, cancel := context.WithTimeout(ctx, supportedTimeout)
	defer cancel()
	all := s.listMembers().all
	list := make([]pdclient.Blocker, len(all))
	var calls sync.WaitGroup
	for i, m := range all {
		if m.MemberId == s.elections.member {
			continue
		}
		calls.Go(func() {
			_, addr, _ := strings.Cut(m.ClientUrls[0], "://")
			list[i] = pdclient.Blocker{Process: "placement driver", Address: addr}
			if v, err := s.askSupported(ctx, addr); err != nil {
				s.o.Logger.Debug("placement driver does not answer", "address", addr, "err", err)
				list[i].Reason = releaseUnknown
			} else if v < feature.Latest() {
				list[i].Reason = runsOlderRelease
			}
		})
	}
	calls.Wait()
	return slices.DeleteFunc(list, func(b pdclient.Blocker) bool { return b.Reason == "" })
}

// askSupported returns the newest version that the member at addr supports, or 0 if its release does not tell.
func (s *Server) askSupported(ctx context.Context, addr string) (v feature.Version, err error) {
	conn, err := channel.Dial(addr, grpc.WithTransportCredentials(s.o.TLS.Credentials()))
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	var header metadata.MD
	if _, err := pdpb.NewPDClient(conn).GetClusterInfo(ctx, &pdpb.GetClusterInfoRequest{}, grpc.Header(&header)); err != nil {
		return 0, err
	}
	if values := header.Get(supportedHeader); len(values) > 0 {
		err = v.UnmarshalText([]byte(values[0]))
	}
	return v, err
}

// sendVersion adds a version to the metadata of the response to a gRPC call.
func sendVersion(ctx context.Context, key string, v feature.Version) error {
	return grpc.SetHeader(ctx, metadata.Pairs(key, v.String()))
}
