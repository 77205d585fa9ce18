package kvservice

import (
	"context"
	"reflect"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/internal/net/mux"
)

// RegisterMux offers the transactional commands on multiplexed connections, under their gRPC names.
func (s *Service) RegisterMux(server *mux.Server) {
	for _, c := range commands {
		if !c.transactional {
			continue
		}
		server.HandleUnary(c.path, func(ctx context.Context, decode mux.Decoder) (any, error) {
			req := reflect.New(c.request.Elem()).Interface()
			if err := decode(req); err != nil {
				return nil, err
			}
			if lock, ok := req.(*kvrpcpb.PessimisticLockRequest); ok {
				return s.KvPessimisticLock(ctx, lock) // it reads the metadata
			}
			return s.run(ctx, c, req)
		})
	}
}
