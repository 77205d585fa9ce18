package node

import (
	arrowflight "github.com/apache/arrow/go/v17/arrow/flight"
	"google.golang.org/grpc"

	"github.com/scree-db/scree/internal/net/mux"
	"github.com/scree-db/scree/server/authz"
)

// newMux returns the server of multiplexed connections, over which gateways and other stores send their frequent messages.
func (s *Store) newMux() *mux.Server {
	server := mux.NewServer(mux.ServerOptions{ClusterID: s.clusterID, Calls: s.inFlight})
	s.service.RegisterMux(server)
	s.transport.RegisterMux(server)
	server.HandleStream(authz.FlightGet, func(stream grpc.ServerStream) error {
		ticket := new(arrowflight.Ticket)
		if err := stream.RecvMsg(ticket); err != nil {
			return err
		}
		return s.flight.DoGet(ticket, &grpc.GenericServerStream[arrowflight.Ticket, arrowflight.FlightData]{ServerStream: stream})
	})
	return server
}

// stopServing closes the store's port and all connections to it, and waits for the calls in progress.
func (s *Store) stopServing() {
	s.grpc.Stop()
	s.mux.Close()
}
