package authz

import (
	"context"
	"crypto/tls"
	"net"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
)

// selfChecked lists the services that call Check themselves. Their messages wrap other requests, and they report a denial in the
// form that their clients expect. Their methods for members are checked here.
var selfChecked = []string{"/tikvpb.Tikv/", "/arrow.flight.protocol.FlightService/"}

// ServerOptions returns the interceptors that enforce the rules on a gRPC server. They must precede other interceptors.
func (g *Guard) ServerOptions() []grpc.ServerOption {
	if g == nil {
		return nil
	}
	return []grpc.ServerOption{grpc.ChainUnaryInterceptor(g.unary), grpc.ChainStreamInterceptor(g.stream)}
}

func (g *Guard) unary(ctx context.Context, req any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
	ctx, err := g.admit(ctx, info.FullMethod)
	if err != nil {
		return nil, err
	}
	if !checksItself(info.FullMethod) || methods[info.FullMethod] == Member {
		if err := g.Check(ctx, info.FullMethod, req); err != nil {
			return nil, status.Error(codes.PermissionDenied, err.Error())
		}
	}
	return handle(ctx, req)
}

func (g *Guard) stream(srv any, s grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
	ctx, err := g.admit(s.Context(), info.FullMethod)
	if err != nil {
		return err
	}
	if c, _ := ctx.Value(contextKey{}).(*client); c != nil {
		need := methods[info.FullMethod]
		if !c.may(need) || need == Keys && !checksItself(info.FullMethod) {
			g.log.Warn("client refused", "client", c.name, "method", info.FullMethod)
			return status.Error(codes.PermissionDenied, (&DeniedError{c.name, "call " + info.FullMethod}).Error())
		}
	}
	return handle(srv, withContext{s, ctx})
}

// AdmitMember returns an error unless a connection is from one of the cluster's own processes. state is nil for plaintext.
func (g *Guard) AdmitMember(conn net.Conn, state *tls.ConnectionState) error {
	if g == nil {
		return nil
	}
	c, err := g.identify(context.Background(), caller{state, conn.LocalAddr(), conn.RemoteAddr()}, nil)
	if err == nil && c != nil {
		err = &DeniedError{c.name, "use the connections between the cluster's processes"}
	}
	if err != nil {
		g.log.Warn("client refused", "err", err)
	}
	return err
}

func checksItself(method string) bool {
	for _, service := range selfChecked {
		if strings.HasPrefix(method, service) {
			return true
		}
	}
	return false
}

// withContext is a stream with a replaced context.
type withContext struct {
	grpc.ServerStream
	ctx context.Context
}

// Context implements grpc.ServerStream.
func (s withContext) Context() context.Context { return s.ctx }

// forwardedHost is the metadata key with which a client asks a store to forward a call to another store.
const forwardedHost = "tikv-forwarded-host"

// admit authenticates the caller and, if it is a restricted client, adds it to the context. A restricted client may not have calls
// forwarded, because the target store would see them as coming from a cluster member with full access.
func (g *Guard) admit(ctx context.Context, method string) (context.Context, error) {
	var from caller
	if p, ok := peer.FromContext(ctx); ok {
		from.Local, from.Remote = p.LocalAddr, p.Addr
		if info, ok := p.AuthInfo.(credentials.TLSInfo); ok {
			from.TLS = &info.State
		}
	}
	c, err := g.identify(ctx, from, metadata.ValueFromIncomingContext(ctx, "authorization"))
	if err != nil {
		g.log.Warn("unknown client refused", "method", method, "err", err)
		return nil, status.Error(codes.Unauthenticated, err.Error())
	}
	if c == nil {
		return ctx, nil
	}
	if len(metadata.ValueFromIncomingContext(ctx, forwardedHost)) > 0 {
		return nil, status.Error(codes.PermissionDenied, (&DeniedError{c.name, "have calls forwarded to other stores"}).Error())
	}
	return context.WithValue(ctx, contextKey{}, c), nil
}
