package kvclient

import (
	"context"
	"sync"
	"time"
)

const (
	// functionsVersion is the wire version of the first release whose stores evaluate user-defined functions.
	functionsVersion = "v8.5.4"
	// functionsAgeMax is how long the result of CanRunFunctions is cached. functionsWait is the timeout of a refresh, and the delay
	// before a failed one is retried.
	functionsAgeMax = 10 * time.Second
	functionsWait   = time.Second
)

// functionSupport caches the result of CanRunFunctions. mu guards all fields and is held during a refresh.
type functionSupport struct {
	mu        sync.Mutex
	supported bool
	until     time.Time
}

// CanRunFunctions reports whether all stores run a release that evaluates user-defined functions in DAG requests. The result is
// cached for 10 seconds.
func (c *Client) CanRunFunctions(ctx context.Context) bool {
	lister, ok := c.placement.(storeLister)
	if !ok { // a placement driver in memory, whose stores are in this process
		return true
	}
	cached := &c.functions
	cached.mu.Lock()
	defer cached.mu.Unlock()
	if now := c.opts.Now(); !now.Before(cached.until) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), functionsWait)
		defer cancel()
		cached.until = now.Add(functionsWait)
		if stores, err := lister.Stores(ctx); err == nil { // on error, keep the cached result
			cached.supported, cached.until = allAtLeastVersion(stores, functionsVersion), now.Add(functionsAgeMax)
		}
	}
	return cached.supported
}
