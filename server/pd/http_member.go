package pd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/pprof"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/server/authz"
)

// readyPath is PD's path for readiness probes.
const readyPath = "/pd/api/v2/ready"

// readyTimeout bounds a readiness check.
const readyTimeout = 2 * time.Second

// gatewayRecords is the etcd prefix under which gateways register themselves; see package sql-gateway/cluster/coordination.
const gatewayRecords = "/scree/sql/gateway/"

// handleMember adds the routes that each member answers itself, also while there is no leader.
func (s *Server) handleMember(mux *authz.Mux) {
	mux.Handle(authz.Public, "GET "+readyPath, http.HandlerFunc(s.serveReady))
	s.o.StopCheck.Register(mux)
	s.o.handleClock(mux)
	admin := func(pattern string, h http.Handler) {
		method, path, _ := strings.Cut(pattern, " ")
		mux.Handle(authz.Admin, method+" "+apiPrefix+path, http.StripPrefix(strings.TrimSuffix(apiPrefix, "/"), h))
	}
	admin("GET debug/pprof/", http.HandlerFunc(pprof.Index))
	admin("GET debug/pprof/profile", http.HandlerFunc(pprof.Profile))
	admin("GET debug/pprof/trace", http.HandlerFunc(pprof.Trace))
	admin("GET gateways", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.answer(w, r, s.listGateways)
	}))
	if p := s.o.Process; p != nil {
		for _, pattern := range []string{"GET config", "GET config/items", "POST config/reload", "GET debug/log", "GET debug/history"} {
			admin(pattern, p)
		}
	}
}

func (s *Server) serveReady(w http.ResponseWriter, r *http.Request) {
	if s.o.StopCheck.Stopping() { // this is how other processes learn of it
		http.Error(w, "this placement driver is about to stop", http.StatusServiceUnavailable)
		return
	}
	err := s.checkClock()
	if err == nil {
		err = s.Ready(r.Context())
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(w, "ready")
}

// Ready returns an error unless this member votes, has applied all that etcd has committed, and the cluster has a leader.
func (s *Server) Ready(ctx context.Context) error {
	if s.etcd.Server.IsLearner() {
		return errors.New("this placement driver is still joining")
	}
	ctx, cancel := context.WithTimeout(ctx, overload.Stretch(readyTimeout))
	defer cancel()
	resp, err := s.client.Get(ctx, keyLeader) // linearizable: it needs a quorum, and waits for this member to catch up
	switch {
	case err != nil:
		return fmt.Errorf("this placement driver has not caught up with a majority: %w", err)
	case len(resp.Kvs) == 0:
		return errors.New("the placement drivers have no leader")
	}
	return nil
}

// listGateways answers with the gateways' records, for administrators, who may not read etcd.
func (s *Server) listGateways(r *http.Request) (any, error) {
	resp, err := s.client.Get(r.Context(), gatewayRecords+"0", clientv3.WithRange(gatewayRecords+":")) // without gatewayGuard
	if err != nil {
		return nil, fmt.Errorf("list the gateways: %w", err)
	}
	list := make([]json.RawMessage, len(resp.Kvs))
	for i, kv := range resp.Kvs {
		list[i] = kv.Value
	}
	return list, nil
}
