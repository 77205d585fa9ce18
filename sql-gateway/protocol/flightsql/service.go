package flightsql

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"google.golang.org/grpc"

	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// Gateway runs the statements.
type Gateway interface {
	// Relay opens an in-process MySQL connection on behalf of a client, and returns it with its connection id.
	Relay(*wire.Relay) (net.Conn, uint64)
	// Kill cancels the statement that a connection is running.
	Kill(id uint64)
	// TLS returns the TLS configuration, or nil if TLS is disabled.
	TLS() *tls.Config
	Version() string
}

// messageMax bounds the size of a message from a client, such as a batch of parameters or rows.
const messageMax = 64 << 20

// Service serves Flight SQL until it is closed. The caller of Start owns it and calls Close once. gRPC runs each call in its own
// goroutine; mutable state is in logins and in the per-connection state, which have their own mutexes.
type Service struct {
	flightsql.BaseServer
	gateway  Gateway
	log      *slog.Logger
	logins   tokenStore
	listener net.Listener
	grpc     *grpc.Server
	served   chan error // receives the result of Serve
}

// Start listens on addr and serves in the background.
func Start(addr string, g Gateway, log *slog.Logger) (*Service, error) {
	s := &Service{gateway: g, log: log, served: make(chan error, 1)}
	if err := s.registerInfo(); err != nil {
		return nil, err
	}
	var err error
	if s.listener, err = net.Listen("tcp", addr); err != nil {
		return nil, fmt.Errorf("listen for Flight SQL clients: %w", err)
	}
	s.grpc = grpc.NewServer(
		grpc.Creds(newTransport(g.TLS())), grpc.MaxRecvMsgSize(messageMax), grpc.StatsHandler(connTracker{}), grpc.WaitForHandlers(true),
		grpc.UnaryInterceptor(s.interceptUnary), grpc.StreamInterceptor(s.interceptStream),
	)
	flight.RegisterFlightServiceServer(s.grpc, &server{flightsql.NewFlightServer(s), s})
	go func() { s.served <- s.grpc.Serve(s.listener) }()
	return s, nil
}

// Addr returns the address on which the service listens.
func (s *Service) Addr() net.Addr { return s.listener.Addr() }

// Close ends all calls and connections.
func (s *Service) Close() error {
	s.grpc.Stop()
	if err := <-s.served; !errors.Is(err, grpc.ErrServerStopped) { // which Serve returns if Stop came first
		return err
	}
	return nil
}

// server adds Handshake to Arrow's Flight SQL server.
type server struct {
	flight.FlightServer
	s *Service
}

// Handshake implements flight.FlightServer. A client that has sent a user and password receives a token to use instead.
func (s *server) Handshake(stream flight.FlightService_HandshakeServer) error {
	return s.s.handshake(stream)
}
