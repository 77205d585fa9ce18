package pd

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"

	"github.com/pingcap/kvproto/pkg/keyspacepb"
	"github.com/pingcap/kvproto/pkg/meta_storagepb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/server/v3/etcdserver/api/etcdhttp"
	"go.etcd.io/etcd/server/v3/etcdserver/api/rafthttp"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3rpc"
	"google.golang.org/grpc"

	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/internal/net/crosssite"
	"github.com/scree-db/scree/internal/net/mux"
	"github.com/scree-db/scree/server/authz"
)

// listeners are the two ports of a member. etcd opens none itself, so that Options.Guard sees every request. A port is open before
// it is served, and each field is nil until then.
type listeners struct {
	client, peer net.Listener
	clients      *clientPort  // owns client
	peers        *http.Server // owns peer
	routes       *authz.Mux   // of clients
	peersDone    chan struct{}
}

// open listens at the addresses in o that are not open yet, and replaces port 0 in them. With onlyFree, it leaves out the others.
func (l *listeners) open(o *Options, onlyFree bool) error {
	open := func(port *net.Listener, addr *string, options ...transport.ListenerOption) error {
		free := strings.HasSuffix(*addr, ":0")
		if *port != nil || onlyFree && !free {
			return nil
		}
		opened, err := transport.NewListenerWithOpts(*addr, "http", options...)
		if err != nil {
			return fmt.Errorf("placement driver: %w", err)
		}
		if *port = opened; free {
			*addr = opened.Addr().String()
		}
		return nil
	}
	return errors.Join(open(&l.client, &o.ClientAddr),
		open(&l.peer, &o.PeerAddr, transport.WithTimeout(rafthttp.ConnReadTimeout, rafthttp.ConnWriteTimeout)))
}

// closeClients and closePeers cut the connections of a port, and free it.
func (l *listeners) closeClients() error {
	switch {
	case l.clients != nil:
		return l.clients.Close()
	case l.client != nil:
		return l.client.Close()
	}
	return nil
}

func (l *listeners) closePeers() error {
	switch {
	case l.peers != nil:
		defer func() { <-l.peersDone }()
		return l.peers.Close()
	case l.peer != nil:
		return l.peer.Close()
	}
	return nil
}

// servePeers serves etcd's protocol between members.
func (s *Server) servePeers() {
	port := s.ports.peer
	if secure := s.o.TLS.Server(); secure != nil {
		port = tls.NewListener(port, secure)
	}
	h := etcdhttp.NewPeerHandler(s.etcd.GetLogger(), s.etcd.Server)
	s.ports.peers = s.o.httpServer(s.o.protect(s.o.Guard.Handler(authz.Member, h)))
	s.ports.peersDone = make(chan struct{})
	go func() {
		defer close(s.ports.peersDone)
		if err := s.ports.peers.Serve(port); !errors.Is(err, http.ErrServerClosed) {
			s.o.Logger.Error("cannot serve the other placement drivers", "err", err)
		}
	}()
}

// serveClients serves the services of the placement driver and of etcd. The member has to know its cluster.
func (s *Server) serveClients() {
	o := &s.o
	rpc := v3rpc.Server(s.etcd.Server, nil, nil, slices.Concat(
		channel.ServerKeepalive(), o.ServerOptions, handshaken(), o.Guard.ServerOptions(), s.clusterCheck(),
		s.attachment.serverOptions(), s.fitness.serverOptions(),
		[]grpc.ServerOption{s.calls.serverOption(), grpc.ChainUnaryInterceptor(s.lost.intercept)},
	)...)
	pdpb.RegisterPDServer(rpc, s.service)
	meta_storagepb.RegisterMetaStorageServer(rpc, s.meta)
	keyspacepb.RegisterKeyspaceServer(rpc, keyspaceService{s.service})
	s.registerAutoInc(rpc)
	(&channel.Relay{Router: s.router, IsMember: s.isMember}).Register(rpc)
	s.ports.routes = s.newRoutes()
	s.ports.clients = o.serveClients(s.ports.client, rpc, s.ports.routes)
}

// newRoutes returns the HTTP routes of the client port.
func (s *Server) newRoutes() *authz.Mux {
	routes := s.o.Guard.NewMux()
	s.handleAPI(routes)
	routes.Handle(authz.Member, mux.Path, s.mux)
	ofEtcd := http.NewServeMux()
	etcdhttp.HandleDebug(ofEtcd)
	etcdhttp.HandleVersion(ofEtcd, s.etcd.Server)
	etcdhttp.HandleMetrics(ofEtcd)
	etcdhttp.HandleHealth(s.etcd.GetLogger(), ofEtcd, s.etcd.Server)
	routes.Handle(authz.Public, "/metrics", ofEtcd)
	routes.Handle(authz.Admin, "/debug/", ofEtcd)
	for _, path := range []string{"/version", "/health", "/livez", "/livez/", "/readyz", "/readyz/"} {
		routes.Handle(authz.Known, path, ofEtcd)
	}
	return routes
}

// Services returns the gRPC services of the client port, and Routes the rules of its HTTP routes.
func (s *Server) Services() map[string]grpc.ServiceInfo { return s.ports.clients.rpc.GetServiceInfo() }

// Routes is described with Services.
func (s *Server) Routes() map[string]authz.Need { return s.ports.routes.Routes() }

// PeerAddr is the address that other members dial.
func (s *Server) PeerAddr() string { return s.o.AdvertisePeerAddr }

// protect keeps the pages of other sites out of a port.
func (o *Options) protect(h http.Handler) http.Handler {
	return crosssite.NewGuard(slices.Concat(o.Hosts, o.Join, []string{o.AdvertiseAddr, o.AdvertisePeerAddr})...).Protect(h)
}
