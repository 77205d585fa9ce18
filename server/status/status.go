// Package status serves what people and monitoring ask a process over HTTP: /status (JSON), /metrics (Prometheus),
// /ready, /can-stop, /config, /debug/log, /debug/history and /debug/pprof.
package status

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/pprof"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/crosssite"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/server/authz"
	"github.com/scree-db/scree/server/stopcheck"
)

// Options say what to serve.
type Options struct {
	// Addr is host:port; port 0 takes a free one.
	Addr string
	// Status gives the document of /status.
	Status func() any
	// Stopping has /status answer with 503, for load balancers to send new clients elsewhere; nil: it never does.
	// With it, /status is public.
	Stopping func() bool
	// Ready returns the reason why /ready must answer with 503, or nil if the process serves and has caught up. If Ready is nil,
	// there is no such path.
	Ready func(context.Context) error
	// StopCheck serves /can-stop. It may be nil.
	StopCheck *stopcheck.Process
	// Admin serves /config, the paths below it, /debug/log and /debug/history to administrators. It may be nil.
	Admin http.Handler
	// Metrics are gathered for /metrics beside those of the Go runtime and the process.
	Metrics []prometheus.Collector
	// Registry has /metrics show what is in the process's registry, too: libraries' and the placement driver's.
	Registry bool
	// Handlers are further paths, which authenticate their clients themselves.
	Handlers map[string]http.Handler
	// ForMembers are further paths for the cluster's own processes.
	ForMembers map[string]http.Handler
	// Hosts are the names of the process; see package crosssite.
	Hosts []string
	// Guard says which clients may read what; nil: all of them.
	Guard  *authz.Guard
	TLS    *certificate.Mutual // nil: plain text
	Logger *slog.Logger        // nil: discard
}

// Server runs until Close.
type Server struct {
	http *http.Server
	mux  *authz.Mux
	addr string
	done chan struct{}
}

// closeGrace is how long requests under way may take when the server closes; a profile is cut short.
const closeGrace = time.Second

// Start listens and serves.
func Start(o Options) (*Server, error) {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	mux, err := newMux(o)
	if err != nil {
		return nil, err
	}
	l, err := net.Listen("tcp", o.Addr)
	if err != nil {
		return nil, fmt.Errorf("status server: %w", err)
	}
	if secure := o.Guard.HTTPConfig(o.TLS); secure != nil {
		l = tls.NewListener(l, secure)
	}
	s := &Server{
		http: &http.Server{
			Handler: crosssite.NewGuard(o.Hosts...).Protect(mux), ReadHeaderTimeout: 10 * time.Second,
			ErrorLog: slog.NewLogLogger(o.Logger.Handler(), slog.LevelDebug),
		},
		mux: mux, addr: l.Addr().String(), done: make(chan struct{}),
	}
	go func() {
		defer close(s.done)
		if err := s.http.Serve(l); !errors.Is(err, http.ErrServerClosed) {
			o.Logger.Error("status server", "err", err)
		}
	}()
	return s, nil
}

// Addr is the address that it listens on.
func (s *Server) Addr() string { return s.addr }

// Routes returns the rules of the server's routes.
func (s *Server) Routes() map[string]authz.Need { return s.mux.Routes() }

// Close stops serving.
func (s *Server) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), closeGrace)
	defer cancel()
	err := s.http.Shutdown(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		err = s.http.Close()
	}
	<-s.done
	return err
}

func newMux(o Options) (*authz.Mux, error) {
	metrics, err := metricsHandler(o)
	if err != nil {
		return nil, err
	}
	mux := o.Guard.NewMux()
	handle := mux.Handle
	handle(authz.Public, "GET /metrics", metrics)
	statusNeed := authz.Known
	if o.Stopping != nil {
		statusNeed = authz.Public
	}
	handle(statusNeed, "GET /status", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if o.Stopping != nil && o.Stopping() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		enc := json.NewEncoder(w)
		enc.SetIndent("", "  ")
		if err := enc.Encode(o.Status()); err != nil {
			o.Logger.Debug("write status", "err", err)
		}
	}))
	handle(authz.Admin, "GET /debug/pprof/", http.HandlerFunc(pprof.Index))
	handle(authz.Admin, "GET /debug/pprof/cmdline", http.HandlerFunc(pprof.Cmdline))
	handle(authz.Admin, "GET /debug/pprof/profile", http.HandlerFunc(pprof.Profile))
	handle(authz.Admin, "GET /debug/pprof/symbol", http.HandlerFunc(pprof.Symbol))
	handle(authz.Admin, "GET /debug/pprof/trace", http.HandlerFunc(pprof.Trace))
	if o.Ready != nil {
		handle(authz.Public, "GET /ready", readyHandler(o.Ready))
	}
	o.StopCheck.Register(mux)
	if o.Admin != nil {
		for _, pattern := range []string{
			"GET /config", "GET /config/items", "POST /config/reload", "GET /debug/log", "GET /debug/history",
		} {
			handle(authz.Admin, pattern, o.Admin)
		}
	}
	for path, h := range o.Handlers {
		handle(authz.Public, path, h)
	}
	for path, h := range o.ForMembers {
		handle(authz.Member, path, h)
	}
	return mux, nil
}

// readyTimeout bounds a readiness check.
const readyTimeout = 2 * time.Second

func readyHandler(check func(context.Context) error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), overload.Stretch(readyTimeout))
		defer cancel()
		if err := check(ctx); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ready")
	})
}

// metricsHandler gathers the collectors of this server, and on demand those of the process's registry.
func metricsHandler(o Options) (http.Handler, error) {
	registry := prometheus.NewRegistry()
	all := prometheus.Gatherers{registry}
	own := o.Metrics
	if o.Registry {
		all = append(all, prometheus.DefaultGatherer) // which has these two
	} else {
		own = append(slices.Clone(own), collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	}
	for _, c := range own {
		if err := registry.Register(c); err != nil {
			return nil, fmt.Errorf("register metrics: %w", err)
		}
	}
	return promhttp.HandlerFor(all, promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError}), nil
}
