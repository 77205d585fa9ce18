package kvclient

import (
	"context"
	"sync"
	"time"

	"github.com/scree-db/scree/internal/feature"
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
	n      int
	remote bool
	until  time.Time
}

// ExchangeStores returns the number of stores in the cluster if all of them can exchange query rows with each other, and 0
// otherwise. remote reports whether any store runs in another process than the client. The result is cached for 30 seconds.
func (c *Client) ExchangeStores(ctx context.Context) (n int, remote bool) {
	cached := &c.exchange
	cached.mu.Lock()
	defer cached.mu.Unlock()
	if now := c.opts.Now(); !now.Before(cached.until) {
		ctx, cancel := context.WithTimeout(ctx, exchangeWait)
		defer cancel()
		cached.until = now.Add(exchangeWait)
		if n, remote, err := c.findExchangeStores(ctx); err == nil { // on error, keep the cached result
			cached.n, cached.remote, cached.until = n, remote, now.Add(exchangeAgeMax)
		}
	}
	return cached.n, cached.remote
}

func (c *Client) findExchangeStores(ctx context.Context) (n int, remote bool, err error) {
	lister, ok := c.placement.(storeLister)
	if !ok || !c.features.Active(feature.RowExchange) {
		return 0, false, nil
	}
	stores, err := lister.Stores(ctx)
	if err != nil {
		return 0, false, err
	}
	for _, meta := range stores {
		st, err := c.stores.get(ctx, meta.Id)
		locator, ok := st.(interface{ InProcess() bool })
		if err == nil && !ok { // the Dialer's stores do not support exchange
			return 0, false, nil
		}
		remote = remote || err == nil && !locator.InProcess()
	}
	return len(stores), remote, nil
}

// Store returns a connection to the store with the given ID.
func (c *Client) Store(ctx context.Context, id uint64) (Store, error) { return c.stores.get(ctx, id) }
