package pd

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/scree-db/scree/internal/clusterclock"
	"github.com/scree-db/scree/server/authz"
)

// Timestamps follow the cluster's time, so a leader with a wrong clock does not move them. It still leaves the leadership to a
// member with a right clock, as a slow member does; see evictslow.go.
//
// A sole member starts before any store can compare clocks with it, and cannot distinguish a long downtime from a wrong clock. Its
// first timestamp therefore waits briefly for another machine. If none answers, timestamps continue from the stored bound.
//
// Two clocks that differ widely after a downtime leave the time open. Timestamps from the earlier one would jump once a majority
// agrees, and everything that has been written meanwhile would age at once. The first timestamp therefore waits for a decision.
const (
	// clocksWait bounds that wait. Processes send their clocks every second.
	clocksWait = 2 * time.Second
	// soleJumpMax is how far timestamps may jump by this machine's clock alone, if the cluster has others.
	soleJumpMax = time.Minute
)

var errClocksTied = fmt.Errorf("no timestamps are issued: %w", clusterclock.ErrTie)

// checkClock returns an error if this machine's clock is wrong, or if it leads and waits for the end of a tie.
func (s *Server) checkClock() error {
	if term := s.service.lead.Load(); term != nil && term.tied.Load() {
		return errClocksTied
	}
	return s.o.Clock.Check()
}

func (s *Server) clocks() Clock {
	c := ClockOf(s.o.Now)
	c.Cluster, c.isLocal = s.o.Clock, s.o.IsLocalStore
	return c
}

// handleClock adds the route at which other processes compare their clocks with this one's.
func (o *Options) handleClock(mux *authz.Mux) {
	if o.Clock != nil {
		mux.Handle(authz.Member, "POST "+clusterclock.Path, o.Clock)
	}
}

// OtherMembers returns the client addresses of the voters, without this one's.
func (s *Server) OtherMembers() (addrs []string) {
	for _, m := range s.etcd.Server.Cluster().Members() {
		if !m.IsLearner && len(m.ClientURLs) > 0 && uint64(m.ID) != s.elections.member {
			addrs = append(addrs, m.Name)
		}
	}
	return addrs
}

// hasWrongClock reports whether this member is an outlier, and can leave the leadership to one that is not.
func (s *Server) hasWrongClock() bool {
	return s.o.Clock.State() == clusterclock.Outlier && slices.ContainsFunc(s.OtherMembers(), func(addr string) bool {
		agrees, _ := s.o.Clock.MemberAgrees(addr)
		return agrees
	})
}

// remoteStores reports whether the cluster has stores on other machines, and whether one of them has reported to this leader.
func (c *Core) remoteStores() (exist, heard bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for id, s := range c.stores {
		if !c.isRemoved(id) && !c.clock.isLocal(s.Meta.Address) {
			exist, heard = true, heard || s.Heard
		}
	}
	return exist, heard
}

// expectClocks prepares a new leader that has yet to hear from the other machines of its cluster. It reports whether the first
// timestamp has to wait for them. If mayHold is set, a long jump also waits after that.
func (c *Core) expectClocks(mayHold bool) bool {
	state := c.clock.Cluster.State()
	if c.clock.Cluster == nil || state != clusterclock.Alone {
		return c.clock.Cluster != nil && state != clusterclock.Confirmed
	}
	exist, _ := c.remoteStores()
	if exist && mayHold && c.oracle.firstJump() > soleJumpMax {
		c.log.Warn("no other machine has confirmed this one's clock yet; timestamps continue from the last one until then")
		c.clock.held.Store(true)
	}
	return exist
}

// reviewHold ends the distrust of this machine's clock if no other clock will come: the other stores have been removed, or they
// are running and send none. Only Tick calls it.
func (c *Core) reviewHold() {
	if !c.clock.held.Load() {
		return
	}
	exist, heard := c.remoteStores()
	if heard {
		c.heardTicks++
	}
	if !exist || c.heardTicks > int(clocksWait/tickInterval) {
		c.clock.held.Store(false)
	}
}

// awaitClocks waits for another machine's clock if one is due or timestamps are about to jump, and for the end of a tie.
func (r *leaderTerm) awaitClocks(ctx context.Context) error {
	if r.clock.Cluster.State() == clusterclock.Unknown || r.oracle.firstJump() > clusterclock.MaxOffset {
		waiting, cancel := context.WithTimeout(ctx, clocksWait)
		defer cancel()
		r.clock.Cluster.AwaitOthers(waiting)
	}
	if r.clock.Cluster.Undecidable() && r.tied.CompareAndSwap(false, true) {
		r.log.Error(errClocksTied.Error())
	}
	if r.tied.Load() {
		r.clock.Cluster.AwaitDecision(ctx)
	}
	if ctx.Err() == nil {
		r.tied.Store(false)
		r.expectsClocks.Store(false)
	}
	return ctx.Err()
}
