package pd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/pingcap/kvproto/pkg/pdpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/net/pdclient"
)

// A member that starts on an empty directory without Options.Join cannot know that it was a member, and founds a new cluster. The
// leader of the real cluster therefore claims the addresses of its members periodically. A founder whose cluster has no store yet
// gives it up, stops, and from then on starts as if it had been told to join. A member on a copy from before the others joined
// stops too.

const claimPath = "members/claim"

// addressClaim is the body of a request to claimPath.
type addressClaim struct {
	ClusterID uint64   `json:"cluster_id"`
	Members   []string `json:"members"` // client addresses, without the claimed one
	// MemberID is the member that has the address, and Stamp its last memberFile.Stamp.
	MemberID uint64 `json:"member_id"`
	Stamp    int64  `json:"stamp"`
}

// claimMax bounds an addressClaim, in bytes.
const claimMax = 64 << 10

var errForeignCluster = errors.New("this placement driver belongs to another cluster, which has stores")

// claimAddress informs whatever runs at a member's address that the address belongs to this cluster.
func (s *Server) claimAddress(ctx context.Context, to *pdpb.Member) error {
	others := memberFile{MemberID: to.MemberId}
	for _, m := range s.listMembers().all {
		others.add(m.MemberId, m.ClientUrls)
	}
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	c := addressClaim{ClusterID: s.service.clusterID, Members: others.Peers, MemberID: to.MemberId}
	stored, err := s.client.Get(ctx, memberKey(to.MemberId), clientv3.WithSerializable())
	if err == nil && len(stored.Kvs) > 0 {
		c.Stamp, err = strconv.ParseInt(string(stored.Kvs[0].Value), 10, 64)
	}
	if err != nil {
		return err
	}
	body, err := json.Marshal(c)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, to.ClientUrls[0]+apiPrefix+claimPath, bytes.NewReader(body))
	if err != nil {
		return err
	}
	resp, err := s.o.httpClient().Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusConflict {
		return errForeignCluster
	}
	return nil
}

// serveClaim answers claimAddress.
func (s *Server) serveClaim(w http.ResponseWriter, r *http.Request) {
	c, ok := readClaim(w, r)
	if !ok {
		return
	}
	handle := s.yield
	if c.ClusterID == s.service.clusterID {
		handle = s.checkStamp
	}
	switch err := handle(c); {
	case errors.Is(err, errForeignCluster):
		http.Error(w, err.Error(), http.StatusConflict)
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

// readClaim decodes the body of a request, or answers that it is invalid.
func readClaim(w http.ResponseWriter, r *http.Request) (c addressClaim, ok bool) {
	if err := json.NewDecoder(io.LimitReader(r.Body, claimMax)).Decode(&c); err != nil || c.ClusterID == 0 || len(c.Members) == 0 {
		http.Error(w, "want cluster_id and members", http.StatusBadRequest)
		return c, false
	}
	return c, true
}

// yield gives up this member's cluster, unless it has been bootstrapped.
func (s *Server) yield(c addressClaim) error {
	core := s.Core()
	if core == nil {
		return errNotLeader
	}
	if s.o.SelfContained || !core.preventBootstrap() {
		return errForeignCluster
	}
	s.fileMu.Lock()
	defer s.fileMu.Unlock()
	return s.refuse(memberFile{Join: c.Members, Discard: true}, fmt.Errorf(
		"%s is a member of the cluster at %s, but its data is not in %s. Start it with its data; "+
			"if that is lost, run scree ctl remove-member %[1]s --pd %[2]s, and start it again as before",
		s.o.AdvertiseAddr, strings.Join(c.Members, ","), s.o.Dir))
}

// checkStamp stops this member if its cluster knows a later stamp than its directory has.
func (s *Server) checkStamp(c addressClaim) error {
	s.fileMu.Lock()
	defer s.fileMu.Unlock()
	f := s.file
	if c.MemberID != f.MemberID || c.Stamp <= f.Stamp {
		return nil
	}
	f.Peers, f.Solitary = c.Members, "" // the next start asks them
	return s.refuse(f, olderCopyError(s.o.Dir, s.o.AdvertiseAddr, c.Members[0]))
}

// refuse writes the final member file and reports the reason, once. The caller holds fileMu.
func (s *Server) refuse(f memberFile, reason error) error {
	if s.refused {
		return nil
	}
	if err := f.save(s.o.Dir); err != nil {
		return err
	}
	s.refused = true
	s.mistaken <- reason
	return nil
}

// Mistaken delivers an error when this member has learned that it started on the wrong directory. The caller must then close it.
func (s *Server) Mistaken() <-chan error { return s.mistaken }

// preventBootstrap reports whether the cluster has not been bootstrapped, and ensures that it will not be.
func (c *Core) preventBootstrap() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.abandoned = c.cluster == nil
	return c.abandoned
}

// clusterCheck returns interceptors that reject calls meant for another cluster. Clients retry them at other members.
func (s *Server) clusterCheck() []grpc.ServerOption {
	check := func(ctx context.Context) error {
		for _, id := range metadata.ValueFromIncomingContext(ctx, pdclient.ClusterHeader) {
			if s.service != nil && id != strconv.FormatUint(s.service.clusterID, 10) {
				return status.Errorf(codes.Unavailable, "this placement driver belongs to cluster %d, not %s", s.service.clusterID, id)
			}
		}
		return nil
	}
	unary := func(ctx context.Context, req any, _ *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
		if err := check(ctx); err != nil {
			return nil, err
		}
		return handle(ctx, req)
	}
	stream := func(srv any, ss grpc.ServerStream, _ *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
		if err := check(ss.Context()); err != nil {
			return err
		}
		return handle(srv, ss)
	}
	return []grpc.ServerOption{grpc.ChainUnaryInterceptor(unary), grpc.ChainStreamInterceptor(stream)}
}
