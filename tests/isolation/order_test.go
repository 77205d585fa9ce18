package isolation

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
)

type clientState int

const (
	running clientState = iota // or waiting for a lock
	ready
	finished
)

type event struct {
	client *client
	state  clientState
}

// run is an execution of an idiom in one order. A client that waits for a lock loses its turns meanwhile.
type run struct {
	*fixture
	order   string
	clients []*client
	states  map[*client]clientState
	events  chan event
	settled bool // the running clients were seen to wait, and no client has moved since
	// message passes a value between clients outside the database.
	message atomic.Int64

	mu    sync.Mutex
	trace []string
}

// play runs the idiom in an order, and checks its invariant.
func (fx *fixture) play(order string) {
	fx.resetRows()
	r := &run{fixture: fx, order: order, states: map[*client]clientState{}, events: make(chan event, 2*len(fx.clients))}
	r.start()
	faultAt := fx.random.IntN(min(len(order), 3*len(r.clients))) // most programs have few statements
	for i, letter := range order {
		r.grantTurn(r.clients[letter-'A'], i == faultAt)
	}
	r.finish()
	fx.totals.orders.Add(1)
	undecided := false
	for _, c := range r.clients {
		if errors.Is(c.err, errUndecided) {
			undecided = true
		} else if c.err != nil {
			r.fail(fmt.Sprintf("%c fails: %v", 'A'+c.number-1, c.err))
		}
	}
	if undecided {
		fx.totals.undecided.Add(1)
	} else if fx.administer("SELECT " + fx.invariant)[0] != "1" {
		r.fail(fmt.Sprintf("the invariant is broken: %s\n%s", fx.invariant, fx.contents()))
	}
}

// start starts the programs. Each order assigns the links in another way.
func (r *run) start() {
	for i, link := range r.random.Perm(len(r.links)) {
		c := &client{link: r.links[link], run: r, number: i + 1, turn: make(chan struct{}, 1)}
		r.clients, r.states[c] = append(r.clients, c), running
		r.programs.Go(func() {
			r.idiom.clients[i](c)
			r.events <- event{c, finished}
		})
	}
}

// grantTurn lets a client run a statement, unless it waits or has finished. A fault comes before the statement or beside it.
func (r *run) grantTurn(c *client, fault bool) {
	r.settle()
	var inject func()
	if fault {
		inject = r.faults.await(r)
	}
	early := fault && r.random.IntN(2) == 0
	if early {
		inject()
	}
	if r.states[c] == ready {
		r.states[c], r.settled = running, false
		c.turn <- struct{}{}
	}
	if fault && !early {
		inject()
	}
}

// finish runs each client for as long as it can proceed, until all have finished.
func (r *run) finish() {
	for {
		for _, c := range r.clients {
			for r.settle(); r.states[c] == ready; r.settle() {
				r.grantTurn(c, false)
			}
		}
		switch {
		case len(r.in(finished)) == len(r.clients):
			return
		case len(r.in(ready)) == 0 && !r.receive(launch.Patience):
			r.fail("all clients wait")
		}
	}
}

func (r *run) in(state clientState) []*client {
	return slices.DeleteFunc(slices.Clone(r.clients), func(c *client) bool { return r.states[c] != state })
}

// receive applies the next event, and reports whether one has come in time.
func (r *run) receive(timeout time.Duration) bool {
	select {
	case e := <-r.events:
		r.states[e.client], r.settled = e.state, false
		return true
	case <-time.After(timeout):
		return false
	}
}

// waiterPoll lets the idioms that run in parallel share their queries for the waiting connections.
type waiterPoll struct {
	begun   atomic.Int64 // counts the queries
	mu      sync.Mutex
	threads []string
	err     error
}

// list returns the result of a query that has begun after the call.
func (p *waiterPoll) list(admin *link) ([]string, error) {
	// Without a blocking thread, the holder's transaction has just ended or its gateway has died.
	const waiters = "SELECT requesting_thread_id FROM performance_schema.data_lock_waits WHERE blocking_thread_id IS NOT NULL"
	before := p.begun.Load()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.begun.CompareAndSwap(before, before+1) {
		p.threads, p.err = admin.query(waiters)
	}
	return p.threads, p.err
}

// settle returns when every running client waits for a lock.
func (r *run) settle() {
	const maxInterval = 200 * time.Millisecond // the query costs more than most statements
	interval := 2 * pollInterval
	for deadline := time.Now().Add(launch.Patience); len(r.in(running)) > 0 && (!r.settled || len(r.events) > 0); {
		if r.receive(interval) {
			continue
		}
		interval = min(2*interval, maxInterval)
		threads, err := r.waiters.list(r.admin)
		if !r.faults.kills() { // the table needs the answers of all nodes
			require.NoError(r, err)
		}
		proceeds := func(c *client) bool { return !slices.Contains(threads, fmt.Sprint(c.thread.Load())) }
		if len(r.events) == 0 && !slices.ContainsFunc(r.in(running), proceeds) {
			r.totals.waits.Add(1)
			r.settled = true
			return
		}
		if time.Now().After(deadline) {
			r.fail("a statement neither ends nor waits for a lock")
		}
	}
}

// record adds a line to the trace. The client is nil for a fault.
func (r *run) record(c *client, text string) {
	who := '*'
	if c != nil {
		who = rune('A' + c.number - 1)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.trace = append(r.trace, fmt.Sprintf("%s %c %s", time.Now().Format("15:04:05.000"), who, text))
}

func (r *run) fail(reason string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Fatalf("order %s: %s\n%s", r.order, reason, strings.Join(r.trace, "\n"))
}
