package pd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/scree-db/scree/internal/clock"
)

// This file lets members that were all started with the same list of addresses agree on the one that founds their cluster.
//
// A member without data asks the listed addresses. If a placement driver runs at one, it joins that. Otherwise it answers that it
// is waiting too. The smallest address founds the cluster once all others are waiting with the same list. Silence is not enough: a
// member that has lost its disk must not found a second cluster while the others are down or cut off.

const (
	// foundersHeader is set in the responses of a waiting member. It has the sorted list.
	foundersHeader = "Scree-Founders"
	foundersPoll   = 100 * time.Millisecond
)

// founder is the answer from one listed address.
type founder struct {
	addr    string
	running bool
	list    string // of a waiting member
	err     error
}

// awaitFounders returns the members to join, or none if this one is to found the cluster.
func (s *Server) awaitFounders(ctx context.Context) (join []string, err error) {
	all := slices.Compact(slices.Sorted(slices.Values(s.o.Join)))
	list := strings.Join(all, ",")
	stop, err := s.serveWaiting(list)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, stop()) }()
	others := slices.DeleteFunc(slices.Clone(all), func(addr string) bool { return addr == s.o.AdvertiseAddr })
	for {
		var missing []string
		for _, f := range s.askFounders(ctx, others) {
			switch {
			case f.running:
				join = append(join, f.addr)
			case f.err != nil:
				missing = append(missing, fmt.Sprintf("%s (%v)", f.addr, f.err))
			case f.list != list:
				missing = append(missing, fmt.Sprintf("%s (it was started with --join %s)", f.addr, f.list))
			}
		}
		if len(join) > 0 || len(missing) == 0 && all[0] == s.o.AdvertiseAddr {
			return join, nil
		}
		if len(missing) > 0 && s.o.Waiting != nil {
			s.o.Waiting(strings.Join(missing, ", "))
		}
		if err := clock.Sleep(ctx, foundersPoll); err != nil {
			return nil, fmt.Errorf("wait for the nodes at %s: %w", list, err)
		}
	}
}

// serveWaiting answers on the client port that this member has no cluster yet, until stop is called.
func (s *Server) serveWaiting(list string) (stop func() error, err error) {
	l, err := net.Listen("tcp", s.o.ClientAddr)
	if err != nil {
		return nil, fmt.Errorf("placement driver: %w", err)
	}
	if config := s.o.TLS.Server(); config != nil {
		l = tls.NewListener(l, config)
	}
	server := &http.Server{ReadHeaderTimeout: healthTimeout, Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set(foundersHeader, list)
		http.Error(w, "this node is waiting for the others of a new cluster", http.StatusServiceUnavailable)
	})}
	served := make(chan error, 1)
	go func() { served <- server.Serve(l) }()
	return func() error {
		err := server.Close()
		<-served //nolint:errcheck // always http.ErrServerClosed
		return err
	}, nil
}

func (s *Server) askFounders(ctx context.Context, addrs []string) []founder {
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	answers := make([]founder, len(addrs))
	var calls sync.WaitGroup
	for i, addr := range addrs {
		calls.Go(func() { answers[i] = s.askFounder(ctx, addr) })
	}
	calls.Wait()
	return answers
}

func (s *Server) askFounder(ctx context.Context, addr string) founder {
	target := s.url(addr)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, target.String()+apiPrefix+"members", nil)
	if err != nil {
		return founder{addr: addr, err: err}
	}
	resp, err := s.httpClient().Do(req)
	if err != nil {
		if op, ok := errors.AsType[*net.OpError](err); ok { // without the ephemeral port, so that the same failure has the same text
			err = op.Err
		}
		return founder{addr: addr, err: err}
	}
	defer resp.Body.Close()
	f := founder{addr: addr, running: resp.StatusCode == http.StatusOK, list: resp.Header.Get(foundersHeader)}
	if !f.running && f.list == "" {
		f.err = errors.New(resp.Status)
	}
	return f
}
