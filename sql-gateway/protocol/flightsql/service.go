package flightsql

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"runtime/debug"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"google.golang.org/grpc"

	"github.com/scree-db/scree/internal/charge"
	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// Gateway runs the statements.
type Gateway interface {
	// Relay opens an in-process MySQL connection on behalf of a client, and returns it with its connection id.
	Relay(*wire.Relay) (net.Conn, uint64)
	// Kill cancels the statement that a connection is running.
	Kill(id uint64)
	// TLS returns the TLS configuration for a new connection, or nil if TLS is disabled.
	TLS() *tls.Config
	Version() string
	// Memory is charged for large messages.
	Memory() charge.Account
}

// messageMax returns the size limit of a message from a client, such as a batch of parameters or rows. That is the limit of a
// transaction, unless memory is short: gRPC and Arrow hold up to four copies of a message.
func messageMax(memoryLimit int64) int { return int(min(max(memoryLimit/4, 64<<20), 1<<30)) }

// Service serves Flight SQL until it is closed. The caller of Start owns it and calls Close once. gRPC runs each call in its own
// goroutine; mutable state is in tokens, connections and clients, which have their own mutexes.
type Service struct {
	flightsql.BaseServer
	gateway  Gateway
	log      *slog.Logger
	tokens   tokenStore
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
	if s.listener, err = channel.Listen(addr); err != nil {
		return nil, fmt.Errorf("listen for Flight SQL clients: %w", err)
	}
	s.grpc = grpc.NewServer(
		grpc.Creds(newTransport(g.TLS)), grpc.MaxRecvMsgSize(messageMax(debug.SetMemoryLimit(-1))),
		grpc.StatsHandler(connTracker{}), grpc.WaitForHandlers(true), grpc.StreamInterceptor(s.interceptStream),
	)
	s.grpc.RegisterService(s.serviceDesc(), server{flightsql.NewFlightServer(s)})
	go func() { s.served <- s.grpc.Serve(meteredListener{s.listener, g.Memory()}) }()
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
type server struct{ flight.FlightServer }

// Handshake implements flight.FlightServer. It sends the headers in which serve has put the client's token.
func (server) Handshake(stream flight.FlightService_HandshakeServer) error {
	return stream.SendHeader(nil)
}

// DoPut implements flight.FlightServer. Arrow's server panics if the first message has no descriptor.
func (s server) DoPut(stream flight.FlightService_DoPutServer) error {
	return s.FlightServer.DoPut(&putStream{FlightService_DoPutServer: stream})
}

// errEmptyStream refuses a stream without messages. Arrow's Go client, which the ADBC driver uses, sends the command and the schema
// only with the first record batch. Success would be wrong for an ingestion that creates or replaces its table.
var errEmptyStream = errors.New("the client has sent no command and no columns, as ADBC does for data without record batches: " +
	"ingest one batch without rows instead, such as pyarrow.RecordBatch.from_pylist([], schema)")

// putStream is a stream whose first message must have a descriptor.
type putStream struct {
	flight.FlightService_DoPutServer
	begun bool
}

// Recv implements flight.FlightService_DoPutServer.
func (p *putStream) Recv() (*flight.FlightData, error) {
	data, err := p.FlightService_DoPutServer.Recv()
	if errors.Is(err, io.EOF) && !p.begun {
		return nil, errEmptyStream
	}
	if err == nil && !p.begun && data.FlightDescriptor == nil {
		return nil, errors.New("the first message has no descriptor")
	}
	p.begun = true
	return data, err
}
