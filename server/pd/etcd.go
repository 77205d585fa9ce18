package pd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/keyspacepb"
	"github.com/pingcap/kvproto/pkg/meta_storagepb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/server/v3/embed"
	"google.golang.org/grpc"

	"github.com/scree-db/scree/internal/net/zaplog"
)

// startEtcd starts the embedded etcd member. It rejoins the cluster recorded in the data directory, joins the cluster in
// Options.Join, or forms a new cluster. share enables SO_REUSEPORT, which is needed while heldPorts reserves the ports.
func (s *Server) startEtcd(ctx context.Context, share bool) error {
	o := s.o
	cfg := embed.NewConfig()
	client, peer := s.url(o.ClientAddr), s.url(o.PeerAddr)
	cfg.Name, cfg.Dir = o.AdvertiseAddr, o.Dir
	if share {
		cfg.SocketOpts = reusePort
	}
	cfg.ListenClientUrls, cfg.AdvertiseClientUrls = []url.URL{client}, []url.URL{s.url(o.AdvertiseAddr)}
	cfg.ListenPeerUrls, cfg.AdvertisePeerUrls = []url.URL{peer}, []url.URL{s.url(o.AdvertisePeerAddr)}
	cfg.InitialCluster = cfg.InitialClusterFromName(cfg.Name)
	if len(o.Join) > 0 && !hasData(o.Dir) {
		var err error
		if cfg.InitialCluster, err = s.join(ctx); err != nil {
			return fmt.Errorf("join the placement driver at %s: %w", o.Join, err)
		}
		cfg.ClusterState = embed.ClusterStateFlagExisting
	}
	// A single member elects itself after one to two election timeouts, which is most of the startup time.
	cfg.TickMs, cfg.ElectionMs = 50, 250
	cfg.AutoCompactionMode, cfg.AutoCompactionRetention = embed.CompactorModeRevision, "1000"
	cfg.SnapshotCount = 10_000
	cfg.EnableGRPCGateway = false
	cfg.WarningUnaryRequestDuration = time.Second
	cfg.GRPCKeepAliveMinTime = 5 * time.Second
	cfg.GRPCAdditionalServerOptions = slices.Concat(o.ServerOptions, o.Guard.ServerOptions())
	if f := o.TLS.Files(); f.Cert != "" {
		// etcd reloads the certificate for each connection. A member may connect from any address, because its certificate
		// authenticates it.
		secure := transport.TLSInfo{
			CertFile: f.Cert, KeyFile: f.Key, TrustedCAFile: f.CA,
			ClientCertAuth: true, SkipClientSANVerify: true, MinVersion: tls.VersionTLS12,
		}
		cfg.ClientTLSInfo, cfg.PeerTLSInfo = secure, secure
		cfg.PeerTLSInfo.AllowedCNs = o.PeerNames
	}
	logger, mute := zaplog.NewMutable(o.Logger.With("component", "etcd"))
	s.mute = mute
	cfg.ZapLoggerBuilder = embed.NewZapLoggerBuilder(logger)
	cfg.ServiceRegister = s.register
	api := s.api(o.Guard)
	cfg.UserHandlers = map[string]http.Handler{apiPrefix: api, readyPath: api}
	e, err := embed.StartEtcd(cfg)
	if err != nil {
		return fmt.Errorf("start etcd: %w", err)
	}
	s.etcd = e
	return nil
}

func (s *Server) url(addr string) url.URL { return url.URL{Scheme: s.o.TLS.Scheme(), Host: addr} }

// register is called by etcd before it starts serving. It blocks until the services are ready or startup has failed.
func (s *Server) register(g *grpc.Server) {
	<-s.loaded
	if s.service != nil {
		pdpb.RegisterPDServer(g, s.service)
		meta_storagepb.RegisterMetaStorageServer(g, s.meta)
		keyspacepb.RegisterKeyspaceServer(g, keyspaceService{s.service})
	}
	s.grpcMu.Lock()
	s.grpc = g
	s.grpcMu.Unlock()
}

// ErrRemoved is returned when a member starts after it was removed from the cluster.
var ErrRemoved = errors.New("this placement driver was removed from the cluster: to rejoin, start it with an empty data directory")

// awaitEtcd waits until etcd can serve reads and writes.
func (s *Server) awaitEtcd(ctx context.Context) error {
	select {
	case <-s.etcd.Server.ReadyNotify():
		return nil
	case err := <-s.etcd.Err():
		select {
		case <-s.etcd.Server.StoppingNotify():
			return ErrRemoved
		default:
			return fmt.Errorf("etcd: %w", err)
		}
	case <-ctx.Done():
		return fmt.Errorf("wait for etcd: %w", ctx.Err())
	}
}
