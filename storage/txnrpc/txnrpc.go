// Package txnrpc defines the gRPC service scree.Txn, by which gateways save round trips. It carries storage.ReadBarrier and
// storage.Piggyback, for which TiKV's protocol has no fields.
package txnrpc

import (
	"context"
	"path"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/net/mux"
	"github.com/scree-db/scree/storage"
)

const (
	service        = "scree.Txn"
	barrierMethod  = "/" + service + "/ReadBarrier"
	prewriteMethod = "/" + service + "/Prewrite"
	lockMethod     = "/" + service + "/PessimisticLock"
)

// Barriers is a store that issues read barriers.
type Barriers interface {
	ReadBarrier(context.Context, *storage.BarrierRequest) (*storage.BarrierResponse, error)
}

// Service is a store. The contexts of its prewrites and lock requests have a storage.Piggyback.
type Service interface {
	Barriers
	KvPrewrite(context.Context, *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error)
	KvPessimisticLock(context.Context, *kvrpcpb.PessimisticLockRequest) (*kvrpcpb.PessimisticLockResponse, error)
}

// Client is the Service of the store at the other end of Conn.
type Client struct{ Conn grpc.ClientConnInterface }

// ReadBarrier implements Service.
func (c Client) ReadBarrier(ctx context.Context, req *storage.BarrierRequest) (*storage.BarrierResponse, error) {
	var out blob
	if err := c.Conn.Invoke(ctx, barrierMethod, new(encodeRequest(req)), &out); err != nil {
		return nil, err
	}
	return decodeResponse(out)
}

// KvPrewrite implements Service.
func (c Client) KvPrewrite(ctx context.Context, req *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	return invoke(ctx, c, prewriteMethod, req, new(kvrpcpb.PrewriteResponse))
}

// KvPessimisticLock implements Service.
func (c Client) KvPessimisticLock(
	ctx context.Context, req *kvrpcpb.PessimisticLockRequest,
) (*kvrpcpb.PessimisticLockResponse, error) {
	return invoke(ctx, c, lockMethod, req, new(kvrpcpb.PessimisticLockResponse))
}

func invoke[R message](ctx context.Context, c Client, method string, req message, resp R) (none R, err error) {
	p := storage.PiggybackOf(ctx)
	in, out := envelope{encodeRequestHeader(p, storage.EarlyLocks(ctx)), req}, envelope{body: resp}
	if err := c.Conn.Invoke(ctx, method, &in, &out); err != nil {
		return none, err
	}
	return resp, decodeResponseHeader(out.header, p)
}

// handler serves one method.
type handler struct {
	newRequest func() any
	serve      grpc.UnaryHandler
}

// Register adds the service to a gRPC server and to its multiplexed connections.
func Register(server grpc.ServiceRegistrar, multiplexed *mux.Server, s Service) {
	desc := &grpc.ServiceDesc{ServiceName: service, HandlerType: (*Service)(nil)}
	add := func(method string, h handler) {
		call := func(_ any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor) (any, error) {
			req := h.newRequest()
			if err := decode(req); err != nil {
				return nil, err
			}
			if intercept == nil {
				return h.serve(ctx, req)
			}
			return intercept(ctx, req, &grpc.UnaryServerInfo{Server: s, FullMethod: method}, h.serve)
		}
		desc.Methods = append(desc.Methods, grpc.MethodDesc{MethodName: path.Base(method), Handler: call})
		multiplexed.HandleUnary(method, func(ctx context.Context, decode mux.Decoder) (any, error) { return call(nil, ctx, decode, nil) })
	}
	add(barrierMethod, barrierHandler(s))
	add(prewriteMethod, piggybackHandler(s.KvPrewrite, func() message { return new(kvrpcpb.PrewriteRequest) }))
	add(lockMethod, piggybackHandler(s.KvPessimisticLock, func() message { return new(kvrpcpb.PessimisticLockRequest) }))
	server.RegisterService(desc, s)
}

func barrierHandler(s Barriers) handler {
	return handler{func() any { return new(blob) }, func(ctx context.Context, in any) (any, error) {
		req, err := decodeRequest(*in.(*blob))
		if err != nil {
			return nil, status.Error(codes.InvalidArgument, err.Error())
		}
		resp, err := s.ReadBarrier(ctx, req)
		if err != nil {
			return nil, err
		}
		return new(encodeResponse(resp)), nil
	}}
}

func piggybackHandler[Q, R message](serve func(context.Context, Q) (R, error), newBody func() message) handler {
	return handler{func() any { return &envelope{body: newBody()} }, func(ctx context.Context, req any) (any, error) {
		in := req.(*envelope)
		p, earlyLocks, err := decodeRequestHeader(in.header)
		if err != nil {
			return nil, status.Error(codes.InvalidArgument, err.Error())
		}
		if earlyLocks {
			ctx = storage.WithEarlyLocks(ctx)
		}
		resp, err := serve(storage.WithPiggyback(ctx, p), in.body.(Q))
		if err != nil {
			return nil, err
		}
		return &envelope{encodeResponseHeader(p), resp}, nil
	}}
}
