package pd

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"expvar"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/net/zaplog"
)

// startEtcd starts the embedded etcd member. It rejoins the cluster recorded in the data directory, joins the cluster in
// Options.Join, or forms a new cluster.
func (s *Server) startEtcd(ctx context.Context) error {
	o := s.o
	cfg := embed.NewConfig()
	cfg.Name, cfg.Dir = o.AdvertiseAddr, o.Dir
	cfg.ListenClientUrls, cfg.AdvertiseClientUrls = nil, []url.URL{o.url(o.AdvertiseAddr)}
	cfg.ListenPeerUrls, cfg.AdvertisePeerUrls = nil, []url.URL{o.url(o.AdvertisePeerAddr)}
	cfg.InitialCluster = cfg.InitialClusterFromName(cfg.Name)
	cfg.InitialClusterToken = rand.Text() // or a second cluster at the same address would have the same cluster and member ids
	s.restarted = HasData(o.Dir)
	cfg.TickMs, cfg.ElectionMs = uint(etcdTick.Milliseconds()), uint(o.Etcd.ElectionTimeout.Milliseconds())
	cfg.QuotaBackendBytes = o.Etcd.QuotaBytes
	cfg.AutoCompactionMode, cfg.AutoCompactionRetention = embed.CompactorModeRevision, "1000"
	cfg.SnapshotCount = snapshotEntries
	cfg.WarningUnaryRequestDuration = time.Second
	if f := o.TLS.Files(); f.Cert != "" { // for connections to other members; etcd reloads the certificate for each
		cfg.PeerTLSInfo = transport.TLSInfo{
			CertFile: f.Cert, KeyFile: f.Key, TrustedCAFile: f.CA, AllowedCNs: o.PeerNames, MinVersion: tls.VersionTLS12,
		}
	}
	logger, mute := zaplog.NewMutable(o.Logger.With("component", "etcd"))
	s.mute = mute
	cfg.ZapLoggerBuilder = embed.NewZapLoggerBuilder(logger)
	s.mux = s.newMux()
	if len(o.Join) > 0 && !s.restarted {
		return s.joinEtcd(ctx, cfg)
	}
	return s.runEtcd(cfg)
}

// runEtcd starts etcd, and lets other members reach it.
func (s *Server) runEtcd(cfg *embed.Config) (err error) {
	if s.etcd, err = embed.StartEtcd(cfg); err != nil {
		return fmt.Errorf("start etcd: %w", err)
	}
	s.servePeers()
	return nil
}

// joinAttempts bounds the starts of a new member, which are joinRetry apart.
const joinAttempts = 30

// joinEtcd starts a new member of an existing cluster. etcd compares it with the state of any one member, and gives up if that is
// behind: it may not have applied the addition yet, or in the first four seconds of a cluster have no version. A start that has
// not written a log is therefore repeated.
func (s *Server) joinEtcd(ctx context.Context, cfg *embed.Config) error {
	cfg.ClusterState = embed.ClusterStateFlagExisting
	for attempt := 1; ; attempt++ {
		err := s.retryDuringElection(ctx, func() (err error) {
			cfg.InitialCluster, err = s.join(ctx)
			return err
		})
		if err != nil {
			return fmt.Errorf("join the placement driver at %s: %w", s.o.Join, err)
		}
		err = s.runEtcd(cfg)
		if err == nil || attempt == joinAttempts || HasData(s.o.Dir) {
			return err
		}
		s.o.Logger.Info("cannot join the placement drivers yet; retrying", "err", err)
		if late := clock.Sleep(ctx, joinRetry); late != nil {
			return errors.Join(err, late)
		}
	}
}

func (o *Options) url(addr string) url.URL { return url.URL{Scheme: o.TLS.Scheme(), Host: addr} }

// ErrRemoved is returned when a member starts after it was removed from the cluster.
var ErrRemoved = errors.New("this placement driver was removed from the cluster: to rejoin, start it with an empty data directory")

// movedWait is how long a member at a new address waits for the others. If they have moved too, it would wait forever.
const movedWait = 15 * time.Second

// awaitEtcd waits until etcd can serve reads and writes.
func (s *Server) awaitEtcd(ctx context.Context) error {
	electing, stop := context.WithCancel(ctx)
	var election sync.WaitGroup
	defer election.Wait()
	defer stop()
	election.Go(func() { s.electSoleMember(electing) })
	var moved <-chan time.Time
	if f := s.file; len(f.Peers) > 0 && f.Addr != "" && f.Addr != s.o.AdvertiseAddr {
		moved = time.After(movedWait + 2*s.o.Etcd.ElectionTimeout)
	}
	select {
	case <-s.etcd.Server.ReadyNotify():
		return nil
	case <-moved:
		return fmt.Errorf("this placement driver has moved from %s to %s, and finds no majority at %s. Move one member "+
			"at a time while the others run. If all have moved, stop them, run scree ctl recover pd on the data directory of "+
			"one, start it, and start the others with empty directories and --join",
			s.file.Addr, s.o.AdvertiseAddr, strings.Join(s.file.Peers, ", "))
	case <-s.etcd.Server.StoppingNotify():
		return ErrRemoved
	case <-ctx.Done():
		return fmt.Errorf("wait for etcd: %w", ctx.Err())
	}
}

// electSoleMember starts an election at once if this is the only member. Waiting for the election timeout would be most of the
// startup time. Raft ignores the request until it has applied the membership in its log, so the request is repeated.
func (s *Server) electSoleMember(ctx context.Context) {
	etcd := s.etcd.Server
	self := uint64(etcd.MemberID())
	for etcd.Lead() == 0 && len(etcd.Cluster().Members()) <= 1 {
		if !s.restarted || logReplayed(self) {
			if err := etcd.Process(ctx, raftpb.Message{Type: raftpb.MsgTimeoutNow, From: self, To: self}); err != nil {
				s.o.Logger.Debug("cannot start an early election", "err", err)
				return
			}
		}
		if clock.Sleep(ctx, etcdTick/5) != nil {
			return
		}
	}
}

// logReplayed reports whether the member's raft node has applied all committed entries. Until then an election can panic: it scans
// the unapplied entries, and etcd may compact them before raft learns that they were applied.
//
// etcd publishes only the status of the process's newest node. Any other member waits for the election timeout.
func logReplayed(member uint64) bool {
	published, ok := expvar.Get("raft.status").(expvar.Func)
	if !ok {
		return false
	}
	node, ok := published().(raft.Status)
	return ok && node.ID == member && node.Applied >= node.Commit
}

// retryDuringElection repeats a step of the startup while it fails because a leader is missing or changes.
func (s *Server) retryDuringElection(ctx context.Context, step func() error) error {
	for {
		err := step()
		code := status.Code(err)
		if e, ok := errors.AsType[rpctypes.EtcdError](err); ok {
			code = e.Code()
		}
		if code != codes.Unavailable {
			return err
		}
		s.o.Logger.Info("waiting for an election among the placement drivers", "err", err)
		if late := clock.Sleep(ctx, memberRetry); late != nil {
			return errors.Join(err, late)
		}
	}
}
