package pdclient

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/scree-db/scree/internal/overload"
)

// The unary method with which a placement driver serves AUTO_INCREMENT values, over gRPC and multiplexed connections. Request and
// response are a BytesValue with a message of package autoinc.
const (
	AutoIncrementService = "scree.AutoIncrement"
	AutoIncrementName    = "Advance"
	AutoIncrementMethod  = "/" + AutoIncrementService + "/" + AutoIncrementName
)

// autoIncrementPatience equals the time that a statement waits for a timestamp.
const autoIncrementPatience = 20 * time.Second

// AutoIncrement sends a message to the leader, and repeats it while none is reachable. Each attempt may take effect.
func (c *Client) AutoIncrement(ctx context.Context, message []byte) ([]byte, error) {
	request, response := wrapperspb.Bytes(message), new(wrapperspb.BytesValue)
	_, err := withLeader(ctx, c, overload.Stretch(autoIncrementPatience), func() (any, error) {
		if method, ok := c.leaderMethod(AutoIncrementMethod); ok {
			return nil, method.Call(ctx, request, response)
		}
		conn, err := c.leaderConn()
		if err != nil {
			return nil, errors.Join(errUnavailable, err)
		}
		if err = conn.Invoke(ctx, AutoIncrementMethod, request, response); status.Code(err) == codes.Unimplemented {
			return nil, errors.Join(errUnavailable, err) // a node that has stopped its placement driver
		}
		return nil, err
	})
	return response.Value, err
}
