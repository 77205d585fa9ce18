package pd

import (
	"context"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/scree-db/scree/internal/net/mux"
	"github.com/scree-db/scree/internal/net/pdclient"
)

// newMux returns the server of multiplexed connections, over which gateways and stores get timestamps and AUTO_INCREMENT values.
func (s *Server) newMux() *mux.Server {
	server := mux.NewServer(mux.ServerOptions{})
	// It blocks only while the oracle saves its bound, and then all later requests would too.
	server.HandleInline(pdclient.TimestampMethod, func(ctx context.Context, decode mux.Decoder) (any, error) {
		var req pdpb.TsoRequest
		if err := decode(&req); err != nil {
			return nil, err
		}
		return s.service.timestamps(ctx, &req)
	})
	server.HandleUnary(pdclient.AutoIncrementMethod, func(ctx context.Context, decode mux.Decoder) (any, error) {
		var req wrapperspb.BytesValue
		if err := decode(&req); err != nil {
			return nil, err
		}
		return s.serveAutoInc(ctx, &req)
	})
	return server
}
