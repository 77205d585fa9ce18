package pd

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/storage/autoinc"
)

// The leader owns the AUTO_INCREMENT counters; see package autoinc. Its lease fences them, as it does timestamps.

// autoIncReturnMax bounds how long the return of spare values delays a change of leader.
const autoIncReturnMax = time.Second

func (s *Server) beginAutoIncTerm(lead *leaderTerm) {
	s.o.AutoIncrement.BeginTerm(autoinc.Term{Valid: lead.leadership.isValid})
}

// endAutoIncTerm returns the spare values. The leader must still issue timestamps.
func (s *Server) endAutoIncTerm(lead *leaderTerm) {
	ctx, cancel := context.WithTimeout(context.Background(), min(overload.Stretch(autoIncReturnMax), lead.leadership.remaining()))
	defer cancel()
	if err := s.o.AutoIncrement.EndTerm(ctx); err != nil {
		s.o.Logger.Warn("some AUTO_INCREMENT values may be skipped", "err", err)
	}
}

// serveAutoInc implements pdclient.AutoIncrementMethod.
func (s *Server) serveAutoInc(ctx context.Context, request *wrapperspb.BytesValue) (any, error) {
	response, err := s.o.AutoIncrement.Serve(ctx, request.Value)
	if errors.Is(err, autoinc.ErrNotOwner) {
		return nil, errNotLeader
	}
	return wrapperspb.Bytes(response), err
}

// registerAutoInc adds the method to the gRPC server, for clients without a multiplexed connection.
func (s *Server) registerAutoInc(g *grpc.Server) {
	handler := func(_ any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor) (any, error) {
		request := new(wrapperspb.BytesValue)
		if err := decode(request); err != nil {
			return nil, err
		}
		serve := func(ctx context.Context, _ any) (any, error) { return s.serveAutoInc(ctx, request) }
		if intercept == nil {
			return serve(ctx, request)
		}
		return intercept(ctx, request, &grpc.UnaryServerInfo{FullMethod: pdclient.AutoIncrementMethod}, serve)
	}
	methods := []grpc.MethodDesc{{MethodName: pdclient.AutoIncrementName, Handler: handler}}
	g.RegisterService(&grpc.ServiceDesc{ServiceName: pdclient.AutoIncrementService, Methods: methods}, nil)
}
