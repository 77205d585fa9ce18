package channel

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// The relay protocol has one bidirectional stream of google.protobuf.BytesValue. The metadata names the target. The relay's first
// message is empty and confirms the connection; all other messages hold its bytes.
const (
	tunnelMethod = "/scree.Relay/Tunnel"
	targetKey    = "scree-relay-target"
)

var relayService = grpc.ServiceDesc{
	ServiceName: "scree.Relay",
	HandlerType: (*any)(nil),
	Streams: []grpc.StreamDesc{{
		StreamName: "Tunnel", ClientStreams: true, ServerStreams: true,
		Handler: func(relay any, stream grpc.ServerStream) error { return relay.(*Relay).serve(stream) },
	}},
}

// Relay connects callers to members of the cluster that they cannot reach directly. Stores and placement drivers serve it.
type Relay struct {
	// Router provides the direct connections to targets. A relay never uses another relay.
	Router *Router
	// IsMember reports whether a store or a placement driver of the cluster has the address. Other targets are refused.
	IsMember func(ctx context.Context, addr string) bool
}

// Register adds the relay service to a server.
func (r *Relay) Register(server *grpc.Server) { server.RegisterService(&relayService, r) }

func (r *Relay) serve(stream grpc.ServerStream) error {
	ctx := stream.Context()
	targets := metadata.ValueFromIncomingContext(ctx, targetKey)
	if len(targets) != 1 {
		return status.Errorf(codes.InvalidArgument, "a tunnel needs one %s", targetKey)
	}
	target := targets[0]
	if !r.IsMember(ctx, target) {
		return status.Errorf(codes.NotFound, "relay to %s: no known member of the cluster has this address", target)
	}
	// The probe detects a link that accepts connections and drops their data, and an address that another program has taken over.
	if err := r.Router.probe(ctx, target); err != nil {
		return status.Errorf(codes.Unavailable, "relay to %s: %v", target, err)
	}
	conn, err := r.Router.direct(ctx, target)
	if err != nil {
		return status.Errorf(codes.Unavailable, "relay to %s: %v", target, err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { abort(conn) })() // unblocks splice if the target has stopped reading
	if err := stream.SendMsg(new(wrapperspb.BytesValue)); err != nil {
		return err
	}
	splice(stream, conn)
	return nil
}
