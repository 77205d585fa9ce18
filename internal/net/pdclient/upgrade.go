package pdclient

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/scree-db/scree/internal/feature"
)

// Features reports which features are active. The cluster version comes with each list of stores, which the client polls.
func (c *Client) Features() *feature.Gate { return c.features }

// firstVersionWait bounds the wait of Connect for the cluster version. Some clients have to work without a leader.
const firstVersionWait = 2 * time.Second

// awaitVersion makes one attempt to learn the cluster version. It fails only for one below the floor. After another failure, no
// feature is active until a poll succeeds.
func (c *Client) awaitVersion(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, firstVersionWait)
	defer cancel()
	if _, err := c.lib().GetAllStores(ctx); err != nil {
		c.log.Debug("cannot read the cluster version; retrying", "err", err)
	}
	return c.checkFloor()
}

// checkFloor fails once a leader has had a cluster version below the floor.
func (c *Client) checkFloor() error {
	if c.belowFloor.Load() && !c.anyVersion {
		return fmt.Errorf("the placement driver that leads has an older cluster version: %w", feature.ErrBelowFloor)
	}
	return nil
}

func (c *Client) refreshVersion(ctx context.Context) error {
	_, err := c.Stores(ctx)
	return cmp.Or(c.checkFloor(), err)
}

// readVersion is an interceptor that takes the cluster version and the slow stores from the responses to GetAllStores.
func (c *Client) readVersion(
	ctx context.Context, method string, req, reply any, cc *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption,
) error {
	resp, ok := reply.(*pdpb.GetAllStoresResponse)
	if !ok {
		return invoke(ctx, method, req, reply, cc, opts...)
	}
	var header metadata.MD
	if err := invoke(ctx, method, req, reply, cc, append(opts[:len(opts):len(opts)], grpc.Header(&header))...); err != nil {
		return err
	}
	var v feature.Version
	values := header.Get(feature.Header)
	if len(values) > 0 {
		if err := v.UnmarshalText([]byte(values[0])); err != nil {
			return err
		}
	}
	if len(values) == 0 || v != 0 && v < feature.Floor { // 0.5.0 sends no version, and a new cluster has none
		c.belowFloor.Store(true)
	}
	c.features.Advance(v)
	if err := cmp.Or(c.checkFloor(), v.CheckSupported("the cluster")); err != nil && c.outdated != nil {
		c.outdated(err)
	}
	return c.readSlowStores(header, resp.Stores)
}

// Upgrade is the state of a cluster's upgrade.
type Upgrade struct {
	Version feature.Version `json:"cluster_version"`
	// Latest is the version to which the placement driver that leads can raise it.
	Latest    feature.Version `json:"latest_version"`
	Finalized bool            `json:"finalized"`
	// Inactive names the features that a finalization activates.
	Inactive []string  `json:"inactive_features,omitempty"`
	Blockers []Blocker `json:"blockers,omitempty"`
}

// Blocker is a process that prevents a finalization.
type Blocker struct {
	Process string `json:"process"`
	Address string `json:"address"` // empty for a process that has not registered
	Reason  string `json:"reason"`
}

func (b Blocker) String() string {
	if b.Address == "" {
		return b.Process + " " + b.Reason
	}
	return b.Process + " at " + b.Address + " " + b.Reason
}

// Upgrade returns the state of the upgrade.
func (c *Client) Upgrade(ctx context.Context) (u Upgrade, err error) {
	err = c.exchange(ctx, http.MethodGet, "upgrade", nil, nil, &u)
	return u, err
}

// FinalizeUpgrade raises the cluster version, which cannot be undone. It fails while a member may run an earlier release.
// Finalized is set once all gateways use that version. Until then, Blockers has the others, and the caller should call again.
func (c *Client) FinalizeUpgrade(ctx context.Context) (u Upgrade, err error) {
	if err = c.exchange(ctx, http.MethodPost, "upgrade/finalize", nil, nil, &u); err == nil {
		c.features.Advance(u.Version)
	}
	return u, err
}
