package mux

import (
	"context"
	"sync/atomic"

	"google.golang.org/grpc"
)

// requestBytesMax is the size from which a unary request uses gRPC, where it does not delay small ones.
const requestBytesMax = 256 << 10

// Interceptor diverts the calls of one gRPC connection to a multiplexed connection, for the methods that the server offers there.
// It is safe for concurrent use.
type Interceptor struct {
	client   *Client
	fallback atomic.Pointer[grpc.ClientConn] // set before the client connects
}

// NewInterceptor returns an interceptor for a gRPC connection to addr. The caller closes it.
func NewInterceptor(addr string, o ClientOptions) *Interceptor {
	i := new(Interceptor)
	o.Fallback = i.fallback.Load
	i.client = NewClient(addr, o)
	return i
}

// DialOptions install the interceptor. Later interceptors see only the calls that use gRPC.
func (i *Interceptor) DialOptions() []grpc.DialOption {
	return []grpc.DialOption{grpc.WithChainUnaryInterceptor(i.unary), grpc.WithChainStreamInterceptor(i.stream)}
}

// Close closes the multiplexed connection.
func (i *Interceptor) Close() { i.client.Close() }

// method returns the method for a call, unless the call needs gRPC.
func (i *Interceptor) method(cc *grpc.ClientConn, name string, opts []grpc.CallOption) (m Method, ok bool) {
	for _, o := range opts {
		switch o.(type) {
		case grpc.ForceCodecV2CallOption, grpc.MaxRecvMsgSizeCallOption, grpc.MaxSendMsgSizeCallOption: // the connection's defaults
		default:
			return m, false
		}
	}
	if i.fallback.Load() == nil {
		i.fallback.Store(cc)
	}
	return i.client.Method(name)
}

func (i *Interceptor) unary(
	ctx context.Context, name string, req, resp any, cc *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption,
) error {
	if m, ok := i.method(cc, name, opts); ok {
		if sized, ok := req.(generated); ok && sized.Size() < requestBytesMax {
			return m.Call(ctx, req, resp)
		}
	}
	return invoke(ctx, name, req, resp, cc, opts...)
}

func (i *Interceptor) stream(
	ctx context.Context, desc *grpc.StreamDesc, cc *grpc.ClientConn, name string, open grpc.Streamer, opts ...grpc.CallOption,
) (grpc.ClientStream, error) {
	if m, ok := i.method(cc, name, opts); ok && !desc.ClientStreams {
		return m.newStream(ctx), nil
	}
	return open(ctx, desc, cc, name, opts...)
}
