package kvclient

import (
	"context"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
)

const (
	// exchangeAgeMax is how long the result of ExchangeStores is cached. exchangeWait is the timeout of a refresh, and the delay
	// before a failed one is retried.
	exchangeAgeMax = 30 * time.Second
	exchangeWait   = time.Second
)

// exchangeStores caches the result of ExchangeStores. mu guards all fields and is held during a refresh.
type exchangeStores struct {
	mu     sync.Mutex
	stores []*metapb.Store
	remote bool
	until  time.Time
}

// ExchangeStores returns the number of stores in the cluster if all of them can exchange query rows with each other, and 0
// otherwise. remote reports whether any store runs in another process than the client. The result is cached for 30 seconds.
func (c *Client) ExchangeStores(ctx context.Context) (n int, remote bool) {
	stores, remote := c.cachedExchangeStores(ctx)
	return len(stores), remote
}

// ExchangeMembers returns the stores that ExchangeStores counts. The caller must not modify the result.
func (c *Client) ExchangeMembers(ctx context.Context) []*metapb.Store {
	stores, _ := c.cachedExchangeStores(ctx)
	return stores
}

func (c *Client) cachedExchangeStores(ctx context.Context) (stores []*metapb.Store, remote bool) {
	cached := &c.exchange
	cached.mu.Lock()
	defer cached.mu.Unlock()
	if now := c.opts.Now(); !now.Before(cached.until) {
		ctx, cancel := context.WithTimeout(ctx, exchangeWait)
		defer cancel()
		cached.until = now.Add(exchangeWait)
		if stores, remote, err := c.findExchangeStores(ctx); err == nil { // on error, keep the cached result
			cached.stores, cached.remote, cached.until = stores, remote, now.Add(exchangeAgeMax)
		}
	}
	return cached.stores, cached.remote
}

func (c *Client) findExchangeStores(ctx context.Context) (stores []*metapb.Store, remote bool, err error) {
	lister, ok := c.placement.(storeLister)
	if !ok {
		return nil, false, nil
	}
	if stores, err = lister.Stores(ctx); err != nil {
		return nil, false, err
	}
	for _, meta := range stores {
		st, err := c.stores.get(ctx, meta.Id)
		locator, ok := st.(interface{ InProcess() bool })
		if err == nil && !ok { // the Dialer's stores do not support exchange
			return nil, false, nil
		}
		remote = remote || err == nil && !locator.InProcess()
	}
	return stores, remote, nil
}

// Store returns a connection to the store with the given ID.
func (c *Client) Store(ctx context.Context, id uint64) (Store, error) { return c.stores.get(ctx, id) }
