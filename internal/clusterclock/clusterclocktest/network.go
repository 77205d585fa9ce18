// Package clusterclocktest runs the clocks of several processes over a network in memory. It is meant for a synctest bubble.
package clusterclocktest

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/clusterclock"
)

// Machine is a wall clock that can be set. The zero value is right.
type Machine struct{ skew, lost atomic.Int64 }

// Suspend makes both clocks miss a time of length d.
func (m *Machine) Suspend(d time.Duration) { m.lost.Add(int64(d)) }

// Set makes the clock wrong by d.
func (m *Machine) Set(d time.Duration) { m.skew.Store(int64(d)) }

// Source returns the clocks of a process that starts on the machine now.
func (m *Machine) Source() clusterclock.Source {
	start := time.Now()
	return func() (time.Time, time.Duration) {
		now := time.Now().Add(-time.Duration(m.lost.Load()))
		return now.Round(0).Add(time.Duration(m.skew.Load())), now.Sub(start)
	}
}

// Network connects processes. Its exported fields must be set before the first one starts.
type Network struct {
	// Members are the addresses of the placement drivers.
	Members []string
	// Delay, if not nil, returns the time that a request or a response takes. It is called concurrently.
	Delay func() time.Duration

	processes sync.Map // *Process by address
}

// Process is a process on a Network.
type Process struct {
	*clusterclock.Clock
	Machine
	// Stop ends the process. The end of the test does so too. Resume continues it with its memory.
	Stop, Resume func()
}

// Start starts a process at host:port, whose clock is wrong by skew.
func (n *Network) Start(t testing.TB, addr string, skew time.Duration) *Process {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		t.Fatal(err)
	}
	p := new(Process)
	p.Set(skew)
	p.Clock = clusterclock.New(clusterclock.Options{Host: host, Process: port, Source: p.Source()})
	p.SetMembers(slices.DeleteFunc(slices.Clone(n.Members), func(member string) bool { return member == addr }))
	var running sync.WaitGroup
	var cancel context.CancelFunc
	p.Resume = func() {
		var ctx context.Context
		ctx, cancel = context.WithCancel(context.Background())
		n.processes.Store(addr, p)
		running.Go(func() { p.Run(ctx, clusterclock.Network{Client: &http.Client{Transport: n}, Scheme: "http"}) })
	}
	p.Stop = func() {
		n.processes.CompareAndDelete(addr, p)
		cancel()
		running.Wait()
	}
	p.Resume()
	t.Cleanup(p.Stop)
	return p
}

// RoundTrip implements http.RoundTripper.
func (n *Network) RoundTrip(req *http.Request) (*http.Response, error) {
	if err := n.travel(req.Context()); err != nil {
		return nil, err
	}
	found, ok := n.processes.Load(req.URL.Host)
	if !ok {
		return nil, errors.New("connection refused")
	}
	p, w := found.(*Process), httptest.NewRecorder()
	p.ServeHTTP(w, req)
	if err := n.travel(req.Context()); err != nil {
		return nil, err
	}
	return w.Result(), nil
}

func (n *Network) travel(ctx context.Context) error {
	if n.Delay == nil {
		return nil
	}
	return clock.Sleep(ctx, n.Delay())
}
