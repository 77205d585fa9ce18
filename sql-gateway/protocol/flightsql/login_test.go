package flightsql

import (
	"context"
	"testing"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/metadata"
)

// handshakeStream is a Handshake call that records the response header.
type handshakeStream struct {
	flight.FlightService_HandshakeServer
	ctx    context.Context
	header metadata.MD
}

func (s *handshakeStream) Context() context.Context { return s.ctx }

func (s *handshakeStream) SendHeader(header metadata.MD) error {
	s.header = header
	return nil
}

// Calls on one connection share a client, so a handshake can run while SetSessionOptions replaces the client's login. The race
// detector fails this test if the handshake reads the login without the lock.
func TestHandshakeWhileDatabaseChanges(t *testing.T) {
	s, c := new(Service), &client{login: &login{user: "shop", password: "s3cret"}}
	stream := &handshakeStream{ctx: context.WithValue(connTracker{}.TagConn(t.Context(), nil), clientKey{}, c)}

	changed := make(chan struct{})
	go func() {
		defer close(changed)
		c.setDatabase("orders")
	}()
	err := s.handshake(stream)
	<-changed
	require.NoError(t, err)

	user, password, err := s.logins.credentialsOf(stream.header.Get(authorization)[0])
	require.NoError(t, err)
	require.Equal(t, "shop", user)
	require.Equal(t, "s3cret", password)
}
