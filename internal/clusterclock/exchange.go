package clusterclock

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/scree-db/scree/internal/clock"
)

// Path is the route of placement drivers at which processes exchange readings, with the method POST.
const Path = "/pd/api/v1/clock"

const (
	exchangeInterval = time.Second
	messageBytesMax  = 4 << 10
)

// message is a request or a response. Both sides learn the other's clock from an exchange.
type message struct {
	Voter string `json:"voter"`
	// Wall is the sender's wall clock, as a Unix time.
	Wall time.Duration `json:"wall"`
	opinion
	// Run and Elapsed refer to the server's process and its monotonic clock. A response has the present time. A request has that of
	// the last response, plus the time for which the client has had it: Wall was not read before then.
	Run     int64         `json:"run"`
	Elapsed time.Duration `json:"elapsed"`
}

// reading returns the reading of a message whose clock was read between two times of the monotonic clock.
func (m *message) reading(from, to time.Duration) reading {
	return reading{clock: span{m.Wall - to, m.Wall - from}, opinion: m.opinion, at: to}
}

// peer is an address that this process sends requests to. Clock.mu guards the fields.
type peer struct {
	busy     bool
	last     message // the last response; zero before the first
	received time.Duration
}

// voterAt returns the voter of the placement driver at addr. The caller holds mu.
func (c *Clock) voterAt(addr string) string {
	if p := c.peers[addr]; p != nil && p.last.Voter != "" {
		return p.last.Voter
	}
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return addr
	}
	return voterOf(host, port)
}

// newMessage decides, so that the opinion belongs to the wall clock that is sent. The caller holds mu.
func (c *Clock) newMessage() message {
	c.decide()
	v := c.verdict.Load()
	_, elapsed := c.source()
	return message{
		Voter: c.voter, Wall: c.own + elapsed, Run: c.run, Elapsed: elapsed,
		opinion: opinion{State: v.state, Correction: -v.offset, Lag: v.now - v.reached, Agreed: v.agreed, Votes: v.votes},
	}
}

// answer records a request and returns the response.
func (c *Clock) answer(request message) message {
	c.mu.Lock()
	defer c.mu.Unlock()
	if request.Run == c.run {
		_, elapsed := c.source()
		// The client's monotonic clock may be slightly faster.
		c.record(request.Voter, request.reading(min(request.Elapsed, elapsed), elapsed))
	}
	return c.newMessage()
}

// ServeHTTP serves Path.
func (c *Clock) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var request message
	if err := json.NewDecoder(io.LimitReader(r.Body, messageBytesMax)).Decode(&request); err != nil || request.Voter == "" {
		http.Error(w, "invalid clock reading: want a JSON object with a voter", http.StatusBadRequest)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(c.answer(request)); err != nil {
		c.log.Debug("the client of a clock comparison has left", "err", err)
	}
}

// Network reaches the placement drivers.
type Network struct {
	Client *http.Client
	Scheme string
	// Seeds are addresses to try besides those of the members. They let nodes compare their clocks before they have a cluster.
	Seeds []string
}

// Run exchanges readings until ctx is done. Each address has at most one exchange in progress, so a silent one delays no other.
func (c *Clock) Run(ctx context.Context, n Network) {
	var exchanges sync.WaitGroup
	defer exchanges.Wait()
	tick := clock.NewTicker(exchangeInterval)
	defer tick.Stop()
	for {
		for addr, p := range c.beginRound(n.Seeds) {
			exchanges.Go(func() {
				if err := c.exchange(ctx, n, addr, p); err != nil && ctx.Err() == nil {
					c.log.Debug("cannot compare clocks", "with", addr, "err", err)
				}
			})
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-c.wake:
		}
	}
}

func (c *Clock) wakeUp() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// beginRound marks the idle peers as busy, and returns them.
func (c *Clock) beginRound(seeds []string) map[string]*peer {
	c.mu.Lock()
	defer c.mu.Unlock()
	addrs, due := slices.Concat(c.members, seeds), map[string]*peer{}
	maps.DeleteFunc(c.peers, func(addr string, _ *peer) bool { return !slices.Contains(addrs, addr) })
	for _, addr := range addrs {
		if c.peers[addr] == nil {
			c.peers[addr] = new(peer)
		}
		if p := c.peers[addr]; !p.busy {
			p.busy, due[addr] = true, p
		}
	}
	c.rounds++
	c.decide()
	return due
}

// Compare has Run begin a round. It returns when a majority has decided, all peers have answered or failed, or ctx is done.
func (c *Clock) Compare(ctx context.Context) {
	c.mu.Lock()
	before := c.rounds
	c.mu.Unlock()
	c.wakeUp()
	c.await(ctx, func() bool {
		busy := slices.ContainsFunc(slices.Collect(maps.Values(c.peers)), func(p *peer) bool { return p.busy })
		return c.verdict.Load().agreed || c.rounds > before && !busy
	})
}

// exchange compares clocks with a busy peer, and makes it idle. A server can use a request only if it refers to a response of the
// same run, so the first contact takes two round trips.
func (c *Clock) exchange(ctx context.Context, n Network, addr string, p *peer) error {
	ctx, cancel := context.WithTimeout(ctx, MaxOffset)
	defer cancel()
	s, err := c.roundTrip(ctx, n, addr, p)
	if err == nil && s.first {
		s, err = c.roundTrip(ctx, n, addr, p)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	p.busy = false
	own, _ := c.readOwn()
	switch member := slices.Contains(c.members, addr); {
	case err != nil || (own-s.own).Abs() >= stepMin || p.last.Run == c.run:
	case !member && p.last.Voter == "": // it may be another name of a member, which must not count twice
	default:
		c.record(c.voterAt(addr), s.reading)
		if member && p.last.Voter == c.voter {
			c.local = &s.reading
		}
	}
	c.decide()
	return err
}

// sample is the result of a round trip.
type sample struct {
	reading
	own   origin // at its beginning
	first bool   // the server has not used the request
}

func (c *Clock) roundTrip(ctx context.Context, n Network, addr string, p *peer) (s sample, err error) {
	c.mu.Lock()
	request := c.newMessage()
	sent := request.Elapsed
	s.own, request.Run, request.Elapsed = c.own, p.last.Run, p.last.Elapsed+sent-p.received
	c.mu.Unlock()
	response, err := n.send(ctx, addr, request)
	if err != nil {
		return s, err
	}
	_, received := c.source()
	s.reading, s.first = response.reading(sent, received), response.Voter != "" && response.Run != request.Run
	c.mu.Lock()
	defer c.mu.Unlock()
	p.last, p.received = response, received
	if s.first { // the next request must not claim an old majority
		c.noticeLead(response.Voter, s.reading)
	}
	return s, nil
}

// send returns the response to a request.
func (n Network) send(ctx context.Context, addr string, request message) (response message, err error) {
	body, err := json.Marshal(request)
	if err != nil {
		return response, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, n.Scheme+"://"+addr+Path, bytes.NewReader(body))
	if err != nil {
		return response, err
	}
	resp, err := n.Client.Do(req)
	if err != nil {
		return response, err
	}
	defer resp.Body.Close()
	if body, err = io.ReadAll(io.LimitReader(resp.Body, messageBytesMax)); err != nil {
		return response, err
	}
	if resp.StatusCode != http.StatusOK {
		return response, fmt.Errorf("%s answers %s", addr, resp.Status)
	}
	err = json.Unmarshal(body, &response)
	return response, err
}
