package pdclient

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/scree-db/scree/internal/feature"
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

// AutoIncrement sends a message to the leader, and repeats it while none is reachable. Each attempt may take effect. It fails with
// ErrOldRelease if the leader lacks the method.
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
		switch err = conn.Invoke(ctx, AutoIncrementMethod, request, response); {
		case status.Code(err) != codes.Unimplemented:
			return nil, err
		case c.features.Active(feature.AutoIncrementOwner): // a node that has stopped its placement driver
			return nil, errors.Join(errUnavailable, err)
		}
		return nil, ErrOldRelease
	})
	return response.Value, err
}
