package sim

import (
	"math/rand/v2"
	"time"
)

// linkFaults are the faults that raftsim does not know: those of the links to clients and to the placement driver, and of the
// placement driver's wall clock. The simulation has no relays, so a link is down for as long as it is cut.
type linkFaults struct {
	// clients has the fate of the clients' requests to a store: lostBefore or lostAfter, for a partition in one direction.
	clients map[uint64]fate
	drivers map[uint64]bool // stores that cannot reach the placement driver
	skew    time.Duration   // of the placement driver's clock
}

const (
	cutMax  = 4 * time.Second
	jumpMax = 20 * time.Second
)

// breakLinks cuts single links and moves the placement driver's clock at random, until end is called.
func (c *cluster) breakLinks() (end func()) {
	c.links.clients, c.links.drivers = map[uint64]fate{}, map[uint64]bool{}
	over, rng := false, c.w.Fork()
	acts := []func(*rand.Rand, uint64){c.cutClients, c.cutDriver, c.jumpDriverClock, c.moveOracle}
	c.w.Every(func() time.Duration { return upTo(rng, 2*cutMax) }, func() {
		if !over && !c.planned {
			acts[rng.IntN(len(acts))](rng, 1+rng.Uint64N(uint64(c.machines)))
		}
	})
	return func() {
		over = true
		clear(c.links.clients)
		clear(c.links.drivers)
	}
}

func upTo(rng *rand.Rand, d time.Duration) time.Duration { return time.Duration(rng.Int64N(int64(d))) }

func (c *cluster) cutClients(rng *rand.Rand, store uint64) {
	c.links.clients[store] = lostBefore + fate(rng.IntN(2))
	c.w.Note("store %d: cut from clients, fate %d", store, c.links.clients[store])
	c.w.After(upTo(rng, cutMax), func() { delete(c.links.clients, store) })
}

func (c *cluster) cutDriver(rng *rand.Rand, store uint64) {
	c.w.Note("store %d: cut from the placement driver", store)
	c.links.drivers[store] = true
	c.w.After(upTo(rng, cutMax), func() { delete(c.links.drivers, store) })
}

func (c *cluster) jumpDriverClock(rng *rand.Rand, _ uint64) {
	d := upTo(rng, 2*jumpMax) - jumpMax
	c.w.Note("the placement driver's clock jumps by %v", d)
	c.links.skew += d
}

// lacksDriver reports whether nothing passes between a store and the placement driver.
func (c *cluster) lacksDriver(store uint64) bool { return c.silent || c.links.drivers[store] }
