// Package clusterclock provides the time on which a majority of a cluster's machines agree, so that one wrong clock does no harm.
//
// Every process exchanges readings with every placement driver once a second (exchange.go), and then counts the clocks that agree
// (vote.go). A reading is the interval in which the other clock must have been. Delays and pauses widen it, and so never look like
// skew.
//
// The time that a majority has confirmed is kept as an offset from the monotonic clock. A step of the wall clock therefore has no
// effect until a majority confirms it too, and the time stays right while no majority can be reached.
//
// The agreed time is not that of timestamps. Those follow it, but never go back, and so can be ahead of it.
package clusterclock

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// MaxOffset is the greatest difference between two clocks that agree.
const MaxOffset = 5 * time.Second

// Source reads a machine's wall clock, and its monotonic clock as the time since a fixed moment.
type Source func() (wall time.Time, elapsed time.Duration)

// System returns the clocks of this machine.
func System() Source {
	start := time.Now()
	return func() (time.Time, time.Duration) {
		now := time.Now()
		return now, now.Sub(start)
	}
}

// State is the result of comparing this machine's clock with the others.
type State int

// The states of a Clock.
const (
	// Unknown means that the cluster has other machines, and none has answered yet.
	Unknown State = iota
	// Alone means that no other machine is known. The wall clock counts, steps included.
	Alone
	// Confirmed means that a majority agrees with the wall clock.
	Confirmed
	// Unconfirmed means that no majority agrees on a time at present.
	Unconfirmed
	// Outlier means that the wall clock is known to be wrong.
	Outlier
)

// Options configure a Clock.
type Options struct {
	// Host is the name under which others reach this machine, and Process identifies the process on it, also across restarts. A
	// process that may run a placement driver uses that one's port.
	Host, Process string
	Source        Source       // nil: System
	Logger        *slog.Logger // nil: discard
}

// Clock is the cluster's time in one process. It is safe for concurrent use. A nil *Clock is the wall clock, in the state
// Alone.
type Clock struct {
	voter   string
	source  Source
	run     int64 // distinguishes this process from its predecessors, and from others on its machine
	log     *slog.Logger
	verdict atomic.Pointer[verdict]
	wake    chan struct{} // capacity 1; asks Run for an exchange with all peers

	mu        sync.Mutex
	own       origin // at the last decision
	members   []string
	peers     map[string]*peer   // by address
	readings  map[string]reading // by voter; never this one's
	local     *reading           // of a placement driver on this machine; may be nil
	heard     time.Duration      // when the last reading arrived
	rounds    int                // of exchanges that Run has begun
	timestamp func() time.Time   // see UseTimestamps; may be nil
	changed   chan struct{}      // closed and replaced by each decision
}

// origin stands for a clock: it is the Unix time that the clock showed when this process's monotonic clock showed 0. It changes
// only if the clock steps or drifts.
type origin = time.Duration

func originOf(wall time.Time, elapsed time.Duration) origin { return origin(wall.UnixNano()) - elapsed }

// New returns a Clock that is Alone until it learns of other machines.
func New(o Options) *Clock {
	c := &Clock{
		voter: voterOf(o.Host, o.Process), source: o.Source, log: cmp.Or(o.Logger, slog.New(slog.DiscardHandler)),
		wake: make(chan struct{}, 1), peers: map[string]*peer{}, readings: map[string]reading{}, changed: make(chan struct{}),
	}
	if c.source == nil {
		c.source = System()
	}
	c.own, _ = c.readOwn()
	c.run = int64(c.own) ^ int64(crc32.ChecksumIEEE([]byte(o.Host+o.Process)))
	c.verdict.Store(&verdict{state: Alone, now: c.own, reached: c.own})
	return c
}

// voterOf names the clock of a process. A machine has one vote, however many processes it runs. On the loopback interface, where
// processes stand in for machines, each has its own.
func voterOf(host, process string) string {
	if !IsMachine(host) {
		return net.JoinHostPort(host, process)
	}
	return host
}

// IsMachine reports whether the processes at a host share one vote.
func IsMachine(host string) bool { return host != "localhost" && !net.ParseIP(host).IsLoopback() }

// readOwn reads this machine's clocks. A pause between the two parts of a reading makes the origin too early, so it takes the
// later of two.
func (c *Clock) readOwn() (own origin, elapsed time.Duration) {
	first := originOf(c.source())
	wall, elapsed := c.source()
	return max(first, originOf(wall, elapsed)), elapsed
}

// Now returns the best estimate of the time, for what is recorded or shown. It is the wall clock unless that is known to be
// wrong or has stepped.
func (c *Clock) Now() time.Time {
	if c == nil {
		return time.Now()
	}
	v := c.verdict.Load()
	return c.at(v, v.now)
}

// Reached returns the latest time that a majority of the clocks have reached. Whatever deletes by age uses it. It differs from Now
// only if no majority has ever agreed, and is the zero time while the state is Unknown.
func (c *Clock) Reached() time.Time {
	if c == nil {
		return time.Now()
	}
	v := c.verdict.Load()
	if v.state == Unknown {
		return time.Time{}
	}
	return c.at(v, v.reached)
}

// at returns the present time of a clock, or that of the wall clock if the two agree.
func (c *Clock) at(v *verdict, o origin) time.Time {
	wall, elapsed := c.source()
	if v.state == Alone || (originOf(wall, elapsed)-o).Abs() <= MaxOffset {
		return wall
	}
	return time.Unix(0, int64(o+elapsed))
}

// State returns the result of the last comparison.
func (c *Clock) State() State {
	if c == nil {
		return Alone
	}
	return c.verdict.Load().state
}

// Check returns an error that describes the offset if this machine's clock is an outlier.
func (c *Clock) Check() error {
	if c == nil {
		return nil
	}
	v := c.verdict.Load()
	if v.state != Outlier {
		return nil
	}
	direction := "ahead of"
	if v.offset < 0 {
		direction = "behind"
	}
	return fmt.Errorf("this machine's clock is %s %s the cluster's time", v.offset.Abs().Round(time.Second), direction)
}

// MemberAgrees reports whether the clock of the placement driver at addr agrees with Now. Without a reading, known is false.
func (c *Clock) MemberAgrees(addr string) (agrees, known bool) {
	if c == nil {
		return false, false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	r, ok := c.readings[c.voterAt(addr)]
	if !ok || r.void {
		return false, false
	}
	return r.clock.agrees(exactly(c.verdict.Load().now)), true
}

// SetMembers sets the client addresses of the placement drivers in other processes. They count as voters even while they are down.
func (c *Clock) SetMembers(addrs []string) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.members = addrs
	c.decide()
	for _, addr := range addrs {
		if c.peers[addr] == nil {
			c.wakeUp()
		}
	}
}

// UseTimestamps sets the source of the time of a recent timestamp, which returns the zero time if there is none. Where no majority
// decides, a clock that is behind that time is an outlier.
func (c *Clock) UseTimestamps(latest func() time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.timestamp = latest
}

// AwaitOthers returns when this process has a reading of another machine, or ctx is done.
func (c *Clock) AwaitOthers(ctx context.Context) {
	if c != nil {
		c.await(ctx, func() bool { return len(c.readings) > 0 })
	}
}

// await returns when done reports true, or ctx is done. It calls done with mu held.
func (c *Clock) await(ctx context.Context, done func() bool) {
	for {
		c.mu.Lock()
		finished, changed := done(), c.changed
		c.mu.Unlock()
		if finished {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}
