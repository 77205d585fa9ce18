package pdclient

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	"github.com/pingcap/kvproto/pkg/metapb"
	"google.golang.org/grpc/metadata"
)

// A process avoids slow stores, and the placement drivers in their nodes, where others can serve. It learns of them from the
// placement driver with each list of stores. A node also learns of them from its own store, which is sooner, and works while the
// leading placement driver is the slow one.

// SlowStoresHeader is the gRPC metadata key under which a response to GetAllStores has SlowStores, as JSON.
const SlowStoresHeader = "scree-slow-stores"

// SlowStores is the placement driver's view of slow stores.
type SlowStores struct {
	IDs []uint64 `json:"ids,omitempty"`
	// EvictionPaused is set while the operator wants leaders to stay on them.
	EvictionPaused bool `json:"eviction_paused,omitempty"`
}

// slowMembers is the client's knowledge of slow members. mu guards all fields.
type slowMembers struct {
	mu       sync.RWMutex
	reported SlowStores
	all      []*metapb.Store
	// stores and drivers are the arguments of SetSlow.
	stores  []uint64
	drivers []string
}

func (s *slowMembers) hasStore(id uint64) bool {
	return slices.Contains(s.stores, id) || slices.Contains(s.reported.IDs, id)
}

// IsSlowStore reports whether a store is known to be slow.
func (c *Client) IsSlowStore(id uint64) bool {
	c.slow.mu.RLock()
	defer c.slow.mu.RUnlock()
	return c.slow.hasStore(id)
}

// KnownAddress returns the address of a store in the last list of stores. It sends no request.
func (c *Client) KnownAddress(id uint64) (addr string, ok bool) {
	c.slow.mu.RLock()
	defer c.slow.mu.RUnlock()
	for _, s := range c.slow.all {
		if s.Id == id {
			return s.Address, true
		}
	}
	return "", false
}

// EvictsSlowStores reports whether leaders are to leave slow stores.
func (c *Client) EvictsSlowStores() bool {
	c.slow.mu.RLock()
	defer c.slow.mu.RUnlock()
	return !c.slow.reported.EvictionPaused
}

// SetSlow sets the stores that this node has found to be slow, and the addresses of the placement drivers in their nodes.
func (c *Client) SetSlow(stores []uint64, drivers []string) {
	c.slow.mu.Lock()
	c.slow.stores, c.slow.drivers = stores, drivers
	c.slow.mu.Unlock()
	c.etcds.setEndpoints(c.etcdURLs)
}

// isSlowAddress reports whether an address is that of a slow store, or of the placement driver in its node.
func (c *Client) isSlowAddress(addr string) bool {
	c.slow.mu.RLock()
	defer c.slow.mu.RUnlock()
	return slices.Contains(c.slow.drivers, addr) ||
		slices.ContainsFunc(c.slow.all, func(s *metapb.Store) bool { return s.Address == addr && c.slow.hasStore(s.Id) })
}

// etcdURLs returns the URLs of the members, without the slow ones if the others are a majority.
func (c *Client) etcdURLs() []string {
	all := c.urls()
	healthy := slices.DeleteFunc(slices.Clone(all), func(url string) bool { return c.isSlowAddress(hosts([]string{url})[0]) })
	if len(healthy) > len(all)/2 {
		return healthy
	}
	return all
}

// readSlowStores records a response to GetAllStores.
func (c *Client) readSlowStores(header metadata.MD, all []*metapb.Store) error {
	var reported SlowStores
	if values := header.Get(SlowStoresHeader); len(values) > 0 {
		if err := json.Unmarshal([]byte(values[0]), &reported); err != nil {
			return fmt.Errorf("header %s: %w", SlowStoresHeader, err)
		}
	}
	c.slow.mu.Lock()
	defer c.slow.mu.Unlock()
	c.slow.reported, c.slow.all = reported, slices.Clone(all)
	return nil
}
