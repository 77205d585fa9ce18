package pd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"google.golang.org/grpc"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/internal/net/zaplog"
)

// A member joins as a learner, which is sent everything and has no vote: the others never wait for one that has not started yet. It
// becomes a voter as soon as it has caught up.

// How long a member waits before it asks again to be taken in, and to vote.
const (
	joinRetry   = 500 * time.Millisecond
	memberRetry = 100 * time.Millisecond
)

// members are those that clients can ask.
type members struct {
	all                []*pdpb.Member
	leader, etcdLeader *pdpb.Member
}

// listMembers lists the voters that have started.
func (s *Server) listMembers() (m members) {
	leader := s.leaderID()
	for _, v := range s.etcd.Server.Cluster().Members() {
		if v.IsLearner || len(v.ClientURLs) == 0 {
			continue
		}
		member := &pdpb.Member{Name: v.Name, MemberId: uint64(v.ID), ClientUrls: v.ClientURLs, PeerUrls: v.PeerURLs}
		m.all = append(m.all, member)
		if member.MemberId == leader {
			m.leader = member
		}
		if v.ID == s.etcd.Server.Leader() {
			m.etcdLeader = member
		}
	}
	slices.SortFunc(m.all, func(a, b *pdpb.Member) int { return strings.Compare(a.Name, b.Name) })
	return m
}

// leaderID is the member that leads, 0 if there is none. This one does not say so of itself once another may have taken over: clients
// would come back to it.
func (s *Server) leaderID() uint64 {
	id := s.elections.leader.Load()
	if id != s.elections.member {
		return id
	}
	if lead := s.service.lead.Load(); lead == nil || !lead.office.holds() {
		return 0
	}
	return id
}

// voters is the number of members that elections and writes depend on.
func (s *Server) voters() (n int) {
	for _, m := range s.etcd.Server.Cluster().Members() {
		if !m.IsLearner {
			n++
		}
	}
	return n
}

// hasData reports whether a directory belongs to a member already.
func hasData(dir string) bool { return wal.Exist(datadir.ToWALDir(dir)) }

// join has the others take this member in, and returns them all as etcd wants to be told.
func (s *Server) join(ctx context.Context) (string, error) {
	dial := []grpc.DialOption{
		grpc.WithTransportCredentials(s.o.TLS.Credentials()), grpc.WithDefaultCallOptions(grpc.ForceCodecV2(channel.Codec())),
	}
	etcd, err := clientv3.New(clientv3.Config{Endpoints: s.o.Join, DialOptions: dial, Logger: zaplog.New(s.o.Logger)})
	if err != nil {
		return "", err
	}
	defer etcd.Close()
	peer := s.url(s.o.AdvertisePeerAddr)
	for {
		list, err := etcd.MemberAddAsLearner(ctx, []string{peer.String()})
		if err == nil {
			return s.initialCluster(list.Members), nil
		}
		switch {
		case errors.Is(err, rpctypes.ErrPeerURLExist):
			return s.rejoin(ctx, etcd, peer.String())
		// One joins at a time, when the others have been well for some seconds.
		case !errors.Is(err, rpctypes.ErrTooManyLearners) && !errors.Is(err, rpctypes.ErrUnhealthy):
			return "", err
		}
		if late := clock.Sleep(ctx, joinRetry); late != nil {
			return "", errors.Join(late, err)
		}
	}
}

// rejoin goes on where an earlier start was interrupted.
func (s *Server) rejoin(ctx context.Context, etcd *clientv3.Client, peer string) (string, error) {
	list, err := etcd.MemberList(ctx)
	if err != nil {
		return "", err
	}
	for _, m := range list.Members {
		if slices.Contains(m.PeerURLs, peer) && m.Name != "" {
			return "", fmt.Errorf("%s is a member whose data is not in %s: if it is lost, remove the member first: scree ctl remove-member %[1]s", m.Name, s.o.Dir)
		}
	}
	return s.initialCluster(list.Members), nil
}

// initialCluster names the members: the one without a name is this one, which has not started.
func (s *Server) initialCluster(list []*etcdserverpb.Member) string {
	var all []string
	for _, m := range list {
		name := m.Name
		if name == "" {
			name = s.o.AdvertiseAddr
		}
		for _, u := range m.PeerURLs {
			all = append(all, name+"="+u)
		}
	}
	return strings.Join(all, ",")
}

// settle makes this member a voter, and tells the others where it listens now.
func (s *Server) settle(ctx context.Context) error {
	id := s.etcd.Server.MemberID()
	self := s.etcd.Server.Cluster().Member(id)
	if self == nil {
		return ErrRemoved
	}
	peer := s.url(s.o.AdvertisePeerAddr)
	if want := []string{peer.String()}; !slices.Equal(self.PeerURLs, want) {
		if _, err := s.client.MemberUpdate(ctx, uint64(id), want); err != nil {
			return fmt.Errorf("tell the other members of the address %s: %w", want[0], err)
		}
	}
	for self.IsLearner {
		_, err := s.client.MemberPromote(ctx, uint64(id))
		if err == nil || errors.Is(err, rpctypes.ErrMemberNotLearner) {
			return nil
		}
		if !errors.Is(err, rpctypes.ErrMemberLearnerNotReady) {
			return fmt.Errorf("become a voting member: %w", err)
		}
		if err := clock.Sleep(ctx, memberRetry); err != nil {
			return err
		}
	}
	return nil
}
