package pd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/internal/net/zaplog"
)

// A new member joins as a learner, which receives the log but has no vote, so the quorum never depends on a member that has not
// started yet. It is promoted to voter as soon as it has caught up.

// The delays before a member retries joining, and before it retries promotion or an election.
const (
	joinRetry   = 500 * time.Millisecond
	memberRetry = 100 * time.Millisecond
)

// members lists the members that clients can contact.
type members struct {
	all                []*pdpb.Member
	leader, etcdLeader *pdpb.Member
}

// listMembers returns the voters that have started.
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

// leaderID returns the ID of the leader, or 0 if there is none. A member does not report itself once its lease may have expired,
// because clients would keep returning to it.
func (s *Server) leaderID() uint64 {
	id := s.elections.leader.Load()
	if id != s.elections.member {
		return id
	}
	if lead := s.service.lead.Load(); lead == nil || !lead.leadership.isValid() {
		return 0
	}
	return id
}

// MemberID identifies this member in its cluster.
func (s *Server) MemberID() uint64 { return s.elections.member }

// voters returns the number of voting members.
func (s *Server) voters() (n int) {
	for _, m := range s.etcd.Server.Cluster().Members() {
		if !m.IsLearner {
			n++
		}
	}
	return n
}

// HasData reports whether dir already holds a member's data.
func HasData(dir string) bool { return wal.Exist(datadir.ToWALDir(dir)) }

// join adds this member to the existing cluster as a learner, and returns the member list in etcd's initial-cluster format.
func (s *Server) join(ctx context.Context) (string, error) {
	dial := []grpc.DialOption{
		grpc.WithTransportCredentials(s.o.TLS.Credentials()), grpc.WithDefaultCallOptions(grpc.ForceCodecV2(channel.Codec())),
	}
	etcd, err := clientv3.New(clientv3.Config{Endpoints: s.o.Join, DialOptions: dial, Logger: zaplog.New(s.o.Logger)})
	if err != nil {
		return "", err
	}
	defer etcd.Close()
	if id := s.o.ClusterID; id != 0 {
		ctx = metadata.AppendToOutgoingContext(ctx, pdclient.ClusterHeader, strconv.FormatUint(id, 10))
	}
	peer := s.o.url(s.o.AdvertisePeerAddr)
	for {
		var list *clientv3.MemberAddResponse
		err := changeMembership(ctx, func(ctx context.Context) (err error) {
			list, err = etcd.MemberAddAsLearner(ctx, []string{peer.String()})
			return err
		})
		if err == nil {
			return s.initialCluster(list.Members), nil
		}
		switch {
		// A member's ID derives from its address and the second of its addition.
		case errors.Is(err, rpctypes.ErrPeerURLExist), errors.Is(err, rpctypes.ErrMemberExist):
			return s.rejoin(ctx, etcd, peer.String())
		// etcd admits one learner at a time, and only after the cluster has been healthy for a few seconds.
		case !errors.Is(err, rpctypes.ErrTooManyLearners) && !errors.Is(err, rpctypes.ErrUnhealthy):
			return "", err
		}
		// The member that is down may be this one, without its data. etcd does not get to check that while it is unhealthy.
		if _, err := s.rejoin(ctx, etcd, peer.String()); err != nil {
			return "", err
		}
		if late := clock.Sleep(ctx, joinRetry); late != nil {
			return "", errors.Join(late, err)
		}
	}
}

// rejoin resumes a join that an earlier, interrupted startup began. It also spreads further requests over all voters: each judges
// the cluster's health by itself, and one of them can count a working member as disconnected indefinitely.
func (s *Server) rejoin(ctx context.Context, etcd *clientv3.Client, peer string) (string, error) {
	list, err := etcd.MemberList(ctx)
	if err != nil {
		return "", err
	}
	endpoints := slices.Clone(s.o.Join)
	for _, m := range list.Members {
		if m.Name != "" && !m.IsLearner && !slices.Contains(endpoints, m.Name) {
			endpoints = append(endpoints, m.Name)
		}
		if slices.Contains(m.PeerURLs, peer) && m.Name != "" {
			return "", fmt.Errorf("%s is already a member, but its data is not in %s: "+
				"if it is lost, remove the member first: scree ctl remove-member %[1]s", m.Name, s.o.Dir)
		}
	}
	etcd.SetEndpoints(endpoints...) // the round robin restarts at random, or each addition would reach the same of two members
	return s.initialCluster(list.Members), nil
}

// initialCluster formats the member list for etcd. The member without a name is this one, which has not started yet.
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

// updateMembership publishes this member's current peer address, and promotes the member to voter if it is a learner.
func (s *Server) updateMembership(ctx context.Context) error {
	id := s.etcd.Server.MemberID()
	self := s.etcd.Server.Cluster().Member(id)
	if self == nil {
		return ErrRemoved
	}
	peer := s.o.url(s.o.AdvertisePeerAddr)
	if want := []string{peer.String()}; !slices.Equal(self.PeerURLs, want) {
		err := changeMembership(ctx, func(ctx context.Context) error {
			_, err := s.client.MemberUpdate(ctx, uint64(id), want)
			return err
		})
		if err != nil {
			return fmt.Errorf("update the peer address to %s: %w", want[0], err)
		}
	}
	for self.IsLearner {
		err := changeMembership(ctx, func(ctx context.Context) error {
			_, err := s.client.MemberPromote(ctx, uint64(id))
			return err
		})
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

// memberUpdateTimeout bounds one attempt of changeMembership.
const memberUpdateTimeout = 2 * time.Second

// changeMembership retries a change that times out until ctx ends. Raft silently drops a configuration change while an earlier
// one may be unapplied, which happens just after a start, and when members join at the same time.
func changeMembership(ctx context.Context, change func(context.Context) error) error {
	for {
		attempt, cancel := context.WithTimeout(ctx, memberUpdateTimeout)
		err := change(attempt)
		deadline, _ := attempt.Deadline() // the server can notice it first, and reports that with several codes
		timedOut := time.Until(deadline) < memberRetry || errors.Is(err, rpctypes.ErrTimeout) ||
			status.Code(err) == codes.DeadlineExceeded
		cancel()
		if err == nil || !timedOut || ctx.Err() != nil {
			return err
		}
	}
}
