package pd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/server/authz"
)

const (
	// invitePath takes an addressClaim, like claimPath. Only a Standby serves it.
	invitePath = "members/invite"
	// invitationTTL is how long an invitation counts. Nodes repeat theirs every second.
	invitationTTL = 10 * time.Second
	// standbyLeaderTTL is how long a Standby names the leader that it was told.
	standbyLeaderTTL = 3 * time.Second
)

// Standby answers on the client port of a node that runs no placement driver, so that any node's address leads to the cluster. It
// names the members, and sends all other requests to them. Open and Close must not overlap; the rest is safe for concurrent use.
type Standby struct {
	o     Options
	close func() error // nil while it is closed

	mu        sync.Mutex
	clusterID uint64 // 0 while the node has no cluster
	members   []*pdpb.Member
	leader    *pdpb.Member
	updated   time.Time
	founders  string // see foundersHeader
	claim     addressClaim
	claimed   time.Time
}

// NewStandby returns a closed Standby for the addresses and credentials in o. clusterID is 0 if the node has no cluster yet.
func NewStandby(o Options, clusterID uint64) *Standby {
	o.setDefaults()
	return &Standby{o: o, clusterID: clusterID}
}

// Open starts to listen, unless it does already.
func (s *Standby) Open() error {
	if s.close != nil {
		return nil
	}
	l, err := net.Listen("tcp", s.o.ClientAddr)
	if err != nil {
		return fmt.Errorf("placement driver: %w", err)
	}
	unknown := []grpc.ServerOption{grpc.UnknownServiceHandler(refuseCall)}
	rpc := grpc.NewServer(slices.Concat(s.o.ServerOptions, handshaken(), s.o.Guard.ServerOptions(), unknown)...)
	rpc.RegisterService(&grpc.ServiceDesc{ServiceName: "pdpb.PD", Methods: []grpc.MethodDesc{s.getMembers()}}, nil)
	s.close = s.o.serveClients(l, rpc, s.routes()).Close
	return nil
}

// Close frees the port. The Standby can be opened again.
func (s *Standby) Close() error {
	stop := s.close
	if s.close = nil; stop == nil {
		return nil
	}
	return stop()
}

// refuseCall answers with the error that makes the caller try another member.
func refuseCall(_ any, stream grpc.ServerStream) error {
	if method, _ := grpc.MethodFromServerStream(stream); strings.HasPrefix(method, "/etcdserverpb.") {
		return errNotAttempted
	}
	return errNotLeader
}

// getMembers is the only method of pdpb.PD that a Standby serves.
func (s *Standby) getMembers() grpc.MethodDesc {
	answer := func(context.Context, any) (any, error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.clusterID == 0 {
			return nil, status.Error(codes.Unavailable, "this node has no cluster yet")
		}
		header := &pdpb.ResponseHeader{ClusterId: s.clusterID}
		return &pdpb.GetMembersResponse{Header: header, Members: s.members, Leader: s.currentLeader()}, nil
	}
	handle := func(_ any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor) (any, error) {
		req := new(pdpb.GetMembersRequest)
		if err := decode(req); err != nil {
			return nil, err
		}
		if intercept == nil {
			return answer(ctx, req)
		}
		return intercept(ctx, req, &grpc.UnaryServerInfo{FullMethod: "/pdpb.PD/GetMembers"}, answer)
	}
	return grpc.MethodDesc{MethodName: "GetMembers", Handler: handle}
}

func (s *Standby) routes() http.Handler {
	mux := s.o.Guard.NewMux()
	for _, path := range []string{claimPath, invitePath} {
		mux.Handle(authz.Member, "POST "+apiPrefix+path, http.HandlerFunc(s.serveInvitation))
	}
	s.o.StopCheck.Register(mux)
	s.o.handleClock(mux)
	mux.Handle(authz.Known, "/", http.HandlerFunc(s.redirect))
	return mux
}

// redirect sends requests for PD's HTTP interface to the leader.
func (s *Standby) redirect(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	leader, founders := s.currentLeader(), s.founders
	if s.clusterID != 0 || len(s.invitation()) > 0 {
		founders = ""
	}
	s.mu.Unlock()
	switch {
	case leader != nil && strings.HasPrefix(r.URL.Path, apiPrefix):
		http.Redirect(w, r, leader.ClientUrls[0]+r.URL.RequestURI(), http.StatusTemporaryRedirect)
	case founders != "":
		w.Header().Set(foundersHeader, founders)
		http.Error(w, "this node is waiting for the others of a new cluster", http.StatusServiceUnavailable)
	default:
		http.Error(w, "this node runs no placement driver", http.StatusServiceUnavailable)
	}
}

// currentLeader returns nil if the leader is unknown. The caller holds mu.
func (s *Standby) currentLeader() *pdpb.Member {
	if len(s.leader.GetClientUrls()) == 0 || s.leader.Name == s.o.AdvertiseAddr || time.Since(s.updated) > standbyLeaderTTL {
		return nil
	}
	return s.leader
}

// SetCluster records the node's cluster and its current members. leader may be nil.
func (s *Standby) SetCluster(id uint64, members []*pdpb.Member, leader *pdpb.Member) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.clusterID, s.members, s.leader, s.updated = id, members, leader, time.Now()
}

func (s *Standby) serveInvitation(w http.ResponseWriter, r *http.Request) {
	c, ok := readClaim(w, r)
	if !ok {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.clusterID != 0 && s.clusterID != c.ClusterID {
		http.Error(w, errForeignCluster.Error(), http.StatusConflict)
		return
	}
	s.claim, s.claimed = c, time.Now()
}

// Invitation returns addresses of a cluster that has recently said that this node's address belongs to it, or none.
func (s *Standby) Invitation() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.invitation()
}

func (s *Standby) invitation() []string {
	if time.Since(s.claimed) > invitationTTL {
		return nil
	}
	return s.claim.Members
}

// Invite informs a node that may be waiting at addr, without its disk, that it belongs to the cluster at addrs.
func (s *Standby) Invite(ctx context.Context, addr string, clusterID uint64, addrs []string) error {
	body, err := json.Marshal(addressClaim{ClusterID: clusterID, Members: addrs})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	target := s.o.url(addr)
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, target.String()+apiPrefix+invitePath, bytes.NewReader(body))
	if err != nil {
		return err
	}
	resp, err := s.o.httpClient().Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return errors.New(resp.Status)
	}
	return nil
}
