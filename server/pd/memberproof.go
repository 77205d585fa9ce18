package pd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"google.golang.org/grpc"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/net/channel"
)

// Before etcd starts, a member asks the others whether its directory is the current one. On an older copy etcd would panic or vote
// twice, and on a second copy it would take over the running member's address. A single member has no witness; see catchup.go.

const (
	// memberStampEvery is how often a member of a cluster of several advances memberFile.Stamp.
	memberStampEvery = 2 * time.Second
	// witnessTimeout bounds the wait for other members. One that is waiting for a quorum does not answer.
	witnessTimeout = time.Second
)

func memberKey(id uint64) string { return keyMembers + strconv.FormatUint(id, 16) }

// checkOwnDirectory fails unless etcd may start on the directory, and prepares it for that.
func (s *Server) checkOwnDirectory(ctx context.Context) (err error) {
	if s.file, err = loadMemberFile(s.o.Dir, s.o.Logger); err != nil {
		return err
	}
	f := &s.file
	if f.Discard {
		f.Discard = false
		if err := os.RemoveAll(datadir.ToMemberDir(s.o.Dir)); err != nil {
			return err
		}
		if err := f.save(s.o.Dir); err != nil {
			return err
		}
	}
	if !HasData(s.o.Dir) {
		s.o.Join = slices.DeleteFunc(slices.Clone(s.o.Join), func(addr string) bool { return addr == s.o.AdvertiseAddr })
		if len(s.o.Join) == 0 {
			s.o.Join = slices.Concat(f.Join, f.Peers)
		}
		return nil
	}
	if f.Solitary != "" && !s.o.SelfContained && f.Addr == s.o.AdvertiseAddr {
		if err := s.listenForPeers(ctx); err != nil {
			return err
		}
	}
	addrs := f.Peers
	if f.Addr != "" && f.Addr != s.o.AdvertiseAddr && (len(f.Peers) > 0 || !s.o.SelfContained) {
		addrs = append(slices.Clone(addrs), f.Addr)
	}
	if err := f.judge(s.askWitnesses(ctx, addrs), s.o.Dir); err != nil {
		return err
	}
	return s.adoptScheme()
}

// peerDialWait is long enough for a running member to dial a lost one several times.
const peerDialWait = 400 * time.Millisecond

// listenForPeers fails if members of this cluster dial the peer port. The directory is then from before they joined.
func (s *Server) listenForPeers(ctx context.Context) error {
	// The member file learns of a join only with its next stamp, so etcd's data decides whether there were other members.
	if _, stored, err := readMembers(s.o.Dir, s.o.Logger); err != nil || len(stored) > 1 {
		return err
	}
	l, err := net.Listen("tcp", s.o.PeerAddr)
	if err != nil {
		s.o.Logger.Debug("cannot listen for other members; etcd reports it if it cannot either", "err", err)
		return nil
	}
	if config := s.o.TLS.Server(); config != nil {
		l = tls.NewListener(l, config)
	}
	dialed := make(chan string, 1)
	server := &http.Server{ReadHeaderTimeout: peerDialWait, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Etcd-Cluster-ID") == s.file.Solitary {
			select {
			case dialed <- r.Header.Get("X-PeerURLs"):
			default:
			}
		}
		w.WriteHeader(http.StatusServiceUnavailable)
	})}
	served := make(chan error, 1)
	go func() { served <- server.Serve(l) }()
	select {
	case peer := <-dialed:
		err = olderCopyError(s.o.Dir, s.o.AdvertiseAddr, "the member whose peer address is "+peer)
	case <-time.After(peerDialWait):
	case <-ctx.Done():
		err = ctx.Err()
	}
	err = errors.Join(err, server.Close())
	<-served //nolint:errcheck // always http.ErrServerClosed
	return err
}

func olderCopyError(dir, addr, join string) error {
	return fmt.Errorf("%s is an older copy of this placement driver's directory. Use the current one, or run "+
		"scree ctl remove-member %s, and start with an empty directory and --join %s", dir, addr, join)
}

// testimony is a running placement driver's knowledge of this member.
type testimony struct {
	addr              string
	clusterID, member uint64 // of the witness
	listed            bool   // this member is in its cluster
	stamp             int64
	behind            bool // a majority has lost a stamp that it had committed
}

// judge returns an error if the testimonies show that the directory is not that of a current member.
func (f memberFile) judge(all []testimony, dir string) error {
	all = slices.DeleteFunc(all, func(t testimony) bool { return f.ClusterID != 0 && t.clusterID != f.ClusterID })
	for _, t := range all {
		if t.member == f.MemberID {
			return fmt.Errorf("%s is a copy of the directory of the placement driver that is running at %s: "+
				"to add a member, use an empty directory and --join", dir, t.addr)
		}
	}
	if f.ClusterID != 0 && len(all) > 0 && !slices.ContainsFunc(all, func(t testimony) bool { return t.listed }) {
		return ErrRemoved
	}
	confirmed := slices.ContainsFunc(all, func(t testimony) bool { return t.stamp >= f.Committed })
	for _, t := range all {
		if t.stamp > f.Stamp {
			return olderCopyError(dir, f.Addr, t.addr)
		}
		if t.behind && !confirmed {
			return fmt.Errorf("the other placement drivers run on older copies of their directories, and have gone on without the "+
				"later state in %s. Run scree ctl remove-member %s, and start with an empty directory and --join %s",
				dir, f.Addr, t.addr)
		}
	}
	return nil
}

// askWitnesses returns the testimonies of those that answer.
func (s *Server) askWitnesses(ctx context.Context, addrs []string) (all []testimony) {
	ctx, cancel := context.WithTimeout(ctx, witnessTimeout)
	defer cancel()
	var mu sync.Mutex
	var calls sync.WaitGroup
	for _, addr := range addrs {
		calls.Go(func() {
			t, err := s.askWitness(ctx, addr)
			if err != nil {
				s.o.Logger.Debug("placement driver does not answer", "address", addr, "err", err)
				return
			}
			mu.Lock()
			defer mu.Unlock()
			all = append(all, t)
		})
	}
	calls.Wait()
	return all
}

// askWitness needs no quorum, and uses only calls that earlier releases answer.
func (s *Server) askWitness(ctx context.Context, addr string) (testimony, error) {
	t, self := testimony{addr: addr}, s.file.MemberID
	conn, err := channel.Dial(addr, grpc.WithTransportCredentials(s.o.TLS.Credentials()))
	if err != nil {
		return t, err
	}
	defer conn.Close()
	members, err := pdpb.NewPDClient(conn).GetMembers(ctx, &pdpb.GetMembersRequest{})
	if err != nil {
		return t, err
	}
	t.clusterID = members.GetHeader().GetClusterId()
	t.listed = slices.ContainsFunc(members.Members, func(m *pdpb.Member) bool { return m.MemberId == self })
	if t.member, t.stamp, err = readStamp(ctx, conn, self, false); err != nil || t.stamp >= s.file.Committed {
		return t, err
	}
	_, agreed, err := readStamp(ctx, conn, self, true) // the witness may only be lagging
	if err != nil {
		s.o.Logger.Debug("placement driver has no quorum", "address", addr, "err", err)
	}
	t.behind = err == nil && agreed < s.file.Committed
	return t, nil
}

// readStamp returns the id of the member at conn, and its or its quorum's record of the stamp of member id.
func readStamp(ctx context.Context, conn *grpc.ClientConn, id uint64, quorum bool) (witness uint64, stamp int64, err error) {
	read := &etcdserverpb.RangeRequest{Key: []byte(memberKey(id)), Serializable: !quorum}
	resp, err := etcdserverpb.NewKVClient(conn).Range(ctx, read)
	if err == nil && len(resp.Kvs) > 0 {
		stamp, err = strconv.ParseInt(string(resp.Kvs[0].Value), 10, 64)
	}
	return resp.GetHeader().GetMemberId(), stamp, err
}

// currentFile returns the member file for the present membership, with the last stamp.
func (s *Server) currentFile() memberFile {
	f := memberFile{ClusterID: s.service.clusterID, MemberID: s.elections.member, Stamp: s.file.Stamp, Addr: s.o.AdvertiseAddr}
	if f.MemberID == s.file.MemberID {
		f.Committed = s.file.Committed
	}
	for _, m := range s.listMembers().all {
		if m.MemberId != f.MemberID {
			f.add(m.MemberId, m.ClientUrls)
		}
	}
	if len(f.Peers) == 0 && (s.file.Solitary != "" || s.file.MemberID == 0) {
		f.Solitary = s.etcd.Server.Cluster().ID().String()
	}
	return f
}

// stamp advances the stamp, in the file and then in etcd. A single member only keeps the file's addresses up to date.
func (s *Server) stamp(ctx context.Context) error {
	s.fileMu.Lock()
	defer s.fileMu.Unlock()
	f := s.currentFile()
	if s.refused || len(f.Peers)+len(s.file.Peers) == 0 && f.Addr == s.file.Addr && f.ClusterID == s.file.ClusterID {
		return nil
	}
	f.Stamp = max(f.Stamp+1, s.clocks().agreed().UnixMilli())
	if err := f.save(s.o.Dir); err != nil {
		return err
	}
	s.file = f
	ctx, cancel := context.WithTimeout(ctx, memberStampEvery)
	defer cancel()
	// A request that has timed out may still be applied, after later ones. Stamps have equally many digits.
	key, value := memberKey(f.MemberID), strconv.FormatInt(f.Stamp, 10)
	_, err := s.client.Txn(ctx).If(clientv3.Compare(clientv3.Value(key), ">", value)).Else(clientv3.OpPut(key, value)).Commit()
	if err != nil {
		return err
	}
	if s.file.Committed = f.Stamp; f.Committed == 0 { // later values wait for the next stamp
		return s.file.save(s.o.Dir)
	}
	return nil
}

// watchMembers stamps the directory and, on the leader, checks the other members' addresses, until ctx is done.
func (s *Server) watchMembers(ctx context.Context) {
	foreign := map[string]bool{}
	for clock.Sleep(ctx, memberStampEvery) == nil {
		if err := s.stamp(ctx); err != nil && ctx.Err() == nil {
			s.o.Logger.Warn("cannot stamp the placement driver's directory", "err", err)
		}
		if s.Core() == nil {
			continue
		}
		for _, m := range s.listMembers().all {
			if m.MemberId == s.elections.member {
				continue
			}
			err := s.claimAddress(ctx, m)
			if errors.Is(err, errForeignCluster) && !foreign[m.Name] {
				s.o.Logger.Error("another cluster is using the address of a member: stop that process",
					"address", strings.Join(m.ClientUrls, ","))
			}
			foreign[m.Name] = errors.Is(err, errForeignCluster) // other errors mean that the member is down
		}
	}
}
