package flightsql

import (
	"context"
	"errors"
	"slices"

	pb "github.com/apache/arrow/go/v17/arrow/flight/gen/flight"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/charge"
)

// call is the state of one authenticated gRPC call.
type call struct {
	client *client
	cancel context.CancelCauseFunc
	// hasToken is set if the call would find its client on another connection too; see tokenless.go.
	hasToken bool
	// occupies is the session whose running statement reads the call's stream, or nil; see upload.go.
	occupies *session
	// arrivals is its connection, and messages the charge for what it has received; see memory.go.
	arrivals *arrivals
	messages charge.Held
}

type callKey struct{}

// callOf returns the call that serve has stored in ctx.
func callOf(ctx context.Context) *call { return ctx.Value(callKey{}).(*call) }

func clientOf(ctx context.Context) *client { return callOf(ctx).client }

// serve authenticates a call, and runs handle in the database that the call asks for.
func (s *Service) serve(ctx context.Context, handshake bool, handle func(context.Context) error) error {
	id, err := identityOf(ctx)
	if err != nil {
		return err
	}
	if handshake && id.hasPassword { // a login does not continue the session of an old cookie
		id.token = ""
	}
	c, err := s.authenticate(ctx, id)
	if err != nil {
		return statusOf(err)
	}
	defer c.unref()
	if handshake || id.token != "" {
		c.knowsToken.Store(true)
	}
	if handshake || id.token != c.token {
		if err := grpc.SetHeader(ctx, tokenHeaders(c.token)); err != nil {
			return statusOf(err)
		}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	ctx = context.WithValue(ctx, callKey{}, &call{client: c, cancel: cancel, hasToken: id.token != ""})
	defer arrivalsOf(ctx).begin(callOf(ctx))()
	if err = c.followDatabaseHeader(ctx); err == nil {
		err = handle(ctx)
	}
	if cause := context.Cause(ctx); err != nil && (errors.Is(cause, errRolledBack) || status.Code(cause) == codes.ResourceExhausted) {
		return cause
	}
	return statusOf(err)
}

// serviceDesc returns Flight's service with its unary methods wrapped by serve. An interceptor would run only after gRPC has read
// the request, which would let a caller without a password occupy the memory of a large message.
func (s *Service) serviceDesc() *grpc.ServiceDesc {
	d := pb.FlightService_ServiceDesc
	d.Methods = slices.Clone(d.Methods)
	for i, method := range d.Methods {
		d.Methods[i].Handler = func(srv any, ctx context.Context, read func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
			var response any
			err := s.serve(ctx, false, func(ctx context.Context) (err error) {
				response, err = method.Handler(srv, ctx, func(m any) error { return receive(ctx, m, read) }, nil)
				return err
			})
			return response, err
		}
	}
	return &d
}

func (s *Service) interceptStream(srv any, stream grpc.ServerStream, info *grpc.StreamServerInfo, next grpc.StreamHandler) error {
	handshake := info.FullMethod == "/"+pb.FlightService_ServiceDesc.ServiceName+"/Handshake"
	return s.serve(stream.Context(), handshake, func(ctx context.Context) error { return next(srv, &callStream{stream, ctx}) })
}

// callStream is a stream whose context carries the call.
type callStream struct {
	grpc.ServerStream
	ctx context.Context
}

// Context implements grpc.ServerStream.
func (s *callStream) Context() context.Context { return s.ctx }
