package stopcheck

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/server/authz"
)

// Path is the route at which every HTTP port of a process answers for the whole process. GET asks, and POST also reserves the stop.
const Path = "/can-stop"

// ReservationTime is how long a process that has reserved its stop, and still runs, counts as stopped for the others.
const ReservationTime = time.Minute

// Process answers for the process that it is in. It is safe for concurrent use. The zero value refuses until Start is called, and a
// nil Process is never stopping.
//
// Two processes that ask at the same time could both be told yes. A reservation prevents that without shared state: a process first
// announces its stop, and then surveys the others. Of two that do so, at least one sees the other's announcement and withdraws.
// The announcement ends with the process, which then counts again only when it has caught up.
type Process struct {
	check     atomic.Pointer[func(context.Context) (string, error)]
	reserving sync.Mutex                // serializes Reserve
	until     atomic.Pointer[time.Time] // the end of the announcement; nil if there is none
	stopping  atomic.Bool
}

// Start sets the function that checks the process's Target.
func (p *Process) Start(check func(context.Context) (warning string, err error)) {
	p.check.Store(&check)
}

// Check is Checker.Check for this process.
func (p *Process) Check(ctx context.Context) (warning string, err error) {
	check := p.check.Load()
	if check == nil {
		return "", errors.New("the process is starting")
	}
	return (*check)(ctx)
}

// Reserve is like Check. If it succeeds, other processes count this one as stopped for ReservationTime.
func (p *Process) Reserve(ctx context.Context) (warning string, err error) {
	p.reserving.Lock()
	defer p.reserving.Unlock()
	if _, err := p.Check(ctx); err != nil { // an announcement without a chance would only hold up the others
		return "", err
	}
	before := p.until.Swap(new(time.Now().Add(time.Hour))) // outlasts the check
	if warning, err = p.Check(ctx); err != nil {
		p.until.Store(before)
		return "", err
	}
	p.until.Store(new(time.Now().Add(ReservationTime)))
	return warning, nil
}

// BeginStop announces that the process is stopping, whatever the answer would be.
func (p *Process) BeginStop() { p.stopping.Store(true) }

// Stopping reports whether other processes must count this one as stopped.
func (p *Process) Stopping() bool {
	if p == nil {
		return false
	}
	until := p.until.Load()
	return p.stopping.Load() || until != nil && time.Now().Before(*until)
}

// ServeHTTP answers 200 for yes, and 503 with the reason for no. The line after a "yes", if any, is the warning.
func (p *Process) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ask := p.Check
	if r.Method == http.MethodPost {
		ask = p.Reserve
	}
	warning, err := ask(r.Context())
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(w, strings.TrimSpace("yes\n"+warning))
}

// Register adds the routes of Path to a mux. A nil Process adds none.
func (p *Process) Register(mux *authz.Mux) {
	if p != nil {
		mux.Handle(authz.Known, "GET "+Path, p)
		mux.Handle(authz.Admin, "POST "+Path, p)
	}
}
