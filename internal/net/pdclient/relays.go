package pdclient

import (
	"context"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/net/channel"
)

// Router returns the router of the client's connections, which knows the members of the cluster. The process uses it for its
// connections to stores too. It is closed with the client.
func (c *Client) Router() *channel.Router { return c.router }

// IsMember reports whether a placement driver or a store of the cluster has the address.
func (c *Client) IsMember(ctx context.Context, addr string) bool {
	if !c.router.IsMember(addr) {
		c.refreshStores(ctx) // the store may be new
	}
	return c.router.IsMember(addr)
}

// followStores keeps the router's list of stores up to date until ctx ends. The list must be there before it is needed: the link
// that breaks may be the one to the placement driver.
func (c *Client) followStores(ctx context.Context) {
	// Processes often start together, so the first polls come early.
	for pause := membersPoll / 8; ; pause = min(2*pause, membersPoll) {
		c.refreshStores(ctx)
		if clock.Sleep(ctx, pause) != nil {
			return
		}
	}
}

func (c *Client) refreshStores(ctx context.Context) {
	if _, err := c.Stores(ctx); err != nil {
		c.log.Debug("cannot list the stores; keeping the known relays", "err", err)
	}
}

// setRelays passes the addresses of the stores to the router.
func (c *Client) setRelays(stores []*metapb.Store) {
	addrs := make([]string, len(stores))
	for i, s := range stores {
		addrs[i] = s.Address
	}
	c.router.SetStores(addrs)
}
