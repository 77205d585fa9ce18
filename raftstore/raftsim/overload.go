package raftsim

import (
	"math/bits"
	"time"

	"github.com/scree-db/scree/internal/overload"
)

// Slowdown returns the overload factor of the machine. Its store stretches timeouts by it, and its steps take that much longer.
func (m *Machine) Slowdown() int { return m.slowdown }

// Overload sets the overload factor of the machine.
func (m *Machine) Overload(factor int) { m.slowdown = factor }

// anySlowdown draws one of the values of overload.Factor.
func (c *Cluster) anySlowdown() int { return 1 << c.w.rng.IntN(bits.Len(overload.FactorMax)) }

// overload gives all machines the same random factor, or each its own.
func (c *Cluster) overload() {
	common, differ := c.anySlowdown(), c.w.rng.IntN(2) == 0
	for _, m := range c.machines {
		if m.slowdown = common; differ {
			m.slowdown = c.anySlowdown()
		}
		c.w.Note("store %d: overload factor %d", m.ID, m.slowdown)
	}
	c.overloads++
}

// overloadBriefly overloads the machines for a while. A lasting overload would leave the chaos time for few elections.
func (c *Cluster) overloadBriefly(Mischief) {
	c.overload()
	current := c.overloads
	c.w.After(time.Duration(c.w.rng.Int64N(int64(5*time.Second))), func() {
		if c.overloads != current {
			return
		}
		c.w.Note("the overload ends")
		for _, m := range c.machines {
			m.slowdown = 1
		}
	})
}
