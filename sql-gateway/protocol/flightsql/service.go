package flightsql

import (
	"crypto/tls"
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
	// Relay makes a connection on which this package speaks MySQL for a client, and returns its id.
	Relay(*wire.Relay) (net.Conn, uint64)
	// Kill ends the statement that a connection runs.
	Kill(id uint64)
	// TLS configures encrypted connections; nil: there are none.
	TLS() *tls.Config
	Version() string
}

// messageMax bounds a message of a client: a batch of parameters or rows.
const messageMax = 64 << 20

// Service serves Flight SQL until it is closed.
type Service struct {
	flightsql.BaseServer
	gateway  Gateway
	log      *slog.Logger
	logins   logins
	listener net.Listener
	grpc     *grpc.Server
	served   chan error // what Serve returned
}

// Start listens on an address.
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
		grpc.Creds(newTransport(g.TLS())), grpc.MaxRecvMsgSize(messageMax), grpc.StatsHandler(connections{}), grpc.WaitForHandlers(true),
		grpc.UnaryInterceptor(s.unary), grpc.StreamInterceptor(s.stream),
	)
	flight.RegisterFlightServiceServer(s.grpc, &server{flightsql.NewFlightServer(s), s})
	go func() { s.served <- s.grpc.Serve(s.listener) }()
	return s, nil
}

// Addr is where the service listens.
func (s *Service) Addr() net.Addr { return s.listener.Addr() }

// Close ends all calls and connections.
func (s *Service) Close() error {
	s.grpc.Stop()
	return <-s.served
}

// server adds to flightsql's what that leaves out.
type server struct {
	flight.FlightServer
	s *Service
}

// Handshake implements flight.FlightServer: a client that has sent user and password gets a token to send in their place.
func (s *server) Handshake(stream flight.FlightService_HandshakeServer) error {
	return s.s.handshake(stream)
}
