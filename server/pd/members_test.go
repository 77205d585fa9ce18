package pd_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/server/hotspot"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/tests/lib/ports"
)

// startMembers starts n placement drivers that join the first. The third has to wait until the first two have been healthy for 5
// seconds.
func startMembers(t *testing.T, n int) []*pd.Server {
	t.Helper()
	servers := []*pd.Server{startServer(t, t.TempDir())}
	for len(servers) < n {
		s, err := pd.Start(context.Background(), pd.Options{
			Dir: t.TempDir(), ClientAddr: "127.0.0.1:0", PeerAddr: "127.0.0.1:0", Join: []string{servers[0].Addr()},
		})
		require.NoError(t, err)
		servers = append(servers, s)
	}
	return servers
}

// leaderOf waits until there is a leader and returns its index.
func leaderOf(t *testing.T, servers []*pd.Server) int {
	t.Helper()
	leader := -1
	require.Eventually(t, func() bool {
		leader = slices.IndexFunc(servers, func(s *pd.Server) bool { return s != nil && s.Core() != nil })
		return leader >= 0
	}, time.Minute, time.Millisecond, "no member leads")
	return leader
}

// One of three members is the leader, and the followers report it. When it stops, another member takes over with the same cluster
// state. Every timestamp is greater than all those issued before it was requested.
func TestLeaderFailover(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for elections")
	}
	servers := startMembers(t, 3)
	first := leaderOf(t, servers)
	ctx := context.Background()
	core := servers[first].Core()
	require.NoError(t, core.Bootstrap(ctx, store(1), region(2, 3, 1)))

	follower := pdpb.NewPDClient(dial(t, servers[(first+1)%3]))
	members, err := follower.GetMembers(ctx, &pdpb.GetMembersRequest{})
	require.NoError(t, err)
	require.Len(t, members.Members, 3)
	require.Equal(t, []string{"http://" + servers[first].Addr()}, members.Leader.ClientUrls)
	header := &pdpb.RequestHeader{ClusterId: members.Header.ClusterId}
	_, err = follower.AllocID(ctx, &pdpb.AllocIDRequest{Header: header})
	require.Equal(t, codes.Unavailable, status.Code(err))
	require.ErrorContains(t, err, "not leader")

	var greatest atomic.Uint64
	stop, clients := make(chan struct{}), new(sync.WaitGroup)
	for range 4 {
		clients.Go(func() { requestTimestamps(t, servers, &greatest, stop) })
	}
	require.NoError(t, servers[first].Close())
	next := leaderOf(t, append(append([]*pd.Server{}, servers[:first]...), servers[first+1:]...))
	if next >= first {
		next++
	}
	got, _, err := servers[next].Core().Store(1)
	require.NoError(t, err)
	require.EqualValues(t, 1, got.Id)
	seen := greatest.Load()
	require.Eventually(t, func() bool { return greatest.Load() > seen }, time.Minute, time.Millisecond, "timestamps of the new leader")
	close(stop)
	clients.Wait()
	for i, s := range servers {
		if i != first {
			require.NoError(t, s.Close())
		}
	}
}

// A leader whose record has expired, as after a long pause, can no longer write. After it is re-elected, it allocates IDs above
// those that it issued before.
func TestDeposedLeaderCannotWrite(t *testing.T) {
	s := startServer(t, t.TempDir())
	defer func() { require.NoError(t, s.Close()) }()
	ctx := context.Background()
	before := s.Core()
	id, err := before.AllocID(ctx, 1)
	require.NoError(t, err)
	_, err = etcdserverpb.NewKVClient(dial(t, s)).DeleteRange(ctx, &etcdserverpb.DeleteRangeRequest{Key: []byte("/scree/pd/leader")})
	require.NoError(t, err)
	_, err = before.AllocID(ctx, 10_000) // more than it had reserved
	require.ErrorContains(t, err, "not leader")
	require.Eventually(t, func() bool { return s.Core() != nil && s.Core() != before }, time.Minute, time.Millisecond)
	next, err := s.Core().AllocID(ctx, 1)
	require.NoError(t, err)
	require.Greater(t, next, id)
}

// requestTimestamps requests timestamps from the members in a loop, and checks each against the greatest one issued before.
func requestTimestamps(t *testing.T, servers []*pd.Server, greatest *atomic.Uint64, stop <-chan struct{}) {
	for i := 0; ; i++ {
		select {
		case <-stop:
			return
		case <-time.After(50 * time.Microsecond): // leaves CPU time for the members
		}
		before := greatest.Load()
		ts, ok, err := servers[i%len(servers)].TS(context.Background())
		if err != nil || !ok {
			continue
		}
		if ts <= before {
			t.Error(fmt.Errorf("timestamp %d after %d", ts, before))
			return
		}
		for old := greatest.Load(); old < ts && !greatest.CompareAndSwap(old, ts); {
			old = greatest.Load()
		}
	}
}

// All pods of a StatefulSet have the same arguments, so the first member is told to join itself.
func TestMemberThatJoinsItselfFoundsCluster(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	advertised, err := net.Listen("tcp", "127.0.0.1:0") // reserves an address at which no member answers
	require.NoError(t, err)
	defer advertised.Close()
	addr := advertised.Addr().String()
	s, err := pd.Start(ctx, pd.Options{
		Dir: t.TempDir(), ClientAddr: "127.0.0.1:0", PeerAddr: "127.0.0.1:0", AdvertiseAddr: addr, Join: []string{addr},
	})
	require.NoError(t, err)
	require.NotNil(t, s.Core())
	require.NoError(t, s.Close())
}

// Raft drops one of two concurrent membership changes.
func TestMembersJoinAtOnce(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for members to join")
	}
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	servers, errs := []*pd.Server{startServer(t, t.TempDir()), nil, nil}, make([]error, 3)
	var joining sync.WaitGroup
	for i := 1; i < len(servers); i++ {
		o := pd.Options{Dir: t.TempDir(), ClientAddr: "127.0.0.1:0", PeerAddr: "127.0.0.1:0", Join: []string{servers[0].Addr()}}
		joining.Go(func() { servers[i], errs[i] = pd.Start(ctx, o) })
	}
	joining.Wait()
	for i, s := range servers {
		require.NoError(t, errs[i])
		require.NoError(t, s.Close())
	}
}

// A member joins although the first one is behind at first: without the new member in its list, then without a cluster version.
func TestJoinMemberThatIsBehind(t *testing.T) {
	t.Parallel()
	var stale sync.Map
	stale.Store("/members", "[]")
	stale.Store("/version", `{"etcdserver":"3.6.0","etcdcluster":"not_decided"}`)
	peer := ports.Addr(t)
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: peer})
	forward.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if answer, found := stale.LoadAndDelete(r.URL.Path); found {
			w.Header().Set("X-Etcd-Cluster-ID", "1")
			fmt.Fprint(w, answer)
			return
		}
		forward.ServeHTTP(w, r)
	}))
	defer proxy.Close()
	first, err := pd.Start(t.Context(), pd.Options{
		Dir: t.TempDir(), ClientAddr: "127.0.0.1:0", PeerAddr: peer, AdvertisePeerAddr: proxy.Listener.Addr().String(),
	})
	require.NoError(t, err)
	defer func() { require.NoError(t, first.Close()) }()
	second, err := pd.Start(t.Context(), pd.Options{
		Dir: t.TempDir(), ClientAddr: "127.0.0.1:0", PeerAddr: "127.0.0.1:0", Join: []string{first.Addr()},
	})
	require.NoError(t, err)
	require.NoError(t, second.Close())
	for path := range stale.Range {
		t.Errorf("%s was not requested", path)
	}
}

// The leadership goes to the member in the node with most requests, and timestamps keep increasing.
func TestLeadershipFollowsTheWorkload(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for elections")
	}
	t.Parallel()
	servers := startMembers(t, 3)
	require.NoError(t, servers[leaderOf(t, servers)].Core().Bootstrap(t.Context(), store(1), region(2, 3, 1)))
	var greatest atomic.Uint64
	stop, clients := make(chan struct{}), new(sync.WaitGroup)
	clients.Go(func() { requestTimestamps(t, servers, &greatest, stop) })
	for _, step := range []int{1, 2, 2, 1} {
		from := leaderOf(t, servers)
		to, core := (from+step)%3, servers[from].Core()
		for range 3 {
			core.ReportDemand(1, &hotspot.Demand{Member: servers[to].Addr(), Regions: []hotspot.RegionDemand{{ID: 2, Queries: 1000}}}, false)
		}
		require.Eventually(t, func() bool { return servers[from].Core() != core }, time.Minute, time.Millisecond)
		require.Equal(t, to, leaderOf(t, servers))
	}
	close(stop)
	clients.Wait()
	for _, s := range servers {
		require.NoError(t, s.Close())
	}
}
