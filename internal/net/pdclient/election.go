package pdclient

import (
	"context"
	"errors"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/tikv/pd/client/errs"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/overload"
)

// DriverHeader is the gRPC metadata key that marks the calls of a process with a placement driver. Its value is DriverAlone, or the
// address of the member in a node. The former's calls, and a node's calls to its own member, are no evidence that stores and
// gateways can reach the member that receives them.
const DriverHeader, DriverAlone = "scree-placement-driver", "1"

func (c *Client) markDriver(
	ctx context.Context, method string, req, reply any, cc *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption,
) error {
	return invoke(metadata.AppendToOutgoingContext(ctx, DriverHeader, c.driver), method, req, reply, cc, opts...)
}

// electionRetry is the pause between the attempts of a call that waits for a leader.
const electionRetry = 100 * time.Millisecond

// Keys of context values. attemptKey marks a single attempt of retryAtLeader.
type (
	waitKey    struct{}
	attemptKey struct{}
)

// WaitForLeader returns a context whose calls are retried while the placement driver has no reachable leader, until the context
// ends. It is for the start of a process, and covers the unary gRPC calls except those for timestamps.
func WaitForLeader(ctx context.Context) context.Context {
	return context.WithValue(ctx, waitKey{}, true)
}

// failoverTime returns how long calls are retried whose callers have no back-off of their own. That covers the search for a relay,
// and an election if there are several members.
func (c *Client) failoverTime() time.Duration {
	if len(c.urls()) > 1 {
		return overload.Stretch(10 * time.Second)
	}
	return time.Second
}

// withLeader runs call, and repeats it while it reaches no leader: for patience after the first failure, or as WaitForLeader asks.
func withLeader[T any](ctx context.Context, c *Client, patience time.Duration, call func() (T, error)) (T, error) {
	unlimited := ctx.Value(waitKey{}) != nil
	for failed := (time.Time{}); ; {
		result, err := call()
		if err == nil || ctx.Err() != nil || !lacksLeader(err) {
			return result, err
		}
		if failed.IsZero() {
			if failed = time.Now(); unlimited {
				c.log.Info("waiting for a leader of the placement drivers", "err", err)
			}
		}
		if !unlimited && time.Since(failed) >= patience || c.running.Err() != nil {
			return result, err
		}
		c.lib().GetServiceDiscovery().ScheduleCheckMemberChanged()
		if late := clock.Sleep(ctx, electionRetry); late != nil {
			return result, errors.Join(err, late)
		}
	}
}

// lacksLeader reports whether a call failed because it did not reach a working leader. A call is canceled when the client closes
// the connection to a former leader.
func lacksLeader(err error) bool {
	code := status.Code(err)
	return errs.IsLeaderChange(err) || errs.IsNetworkError(code) || code == codes.Canceled || errors.Is(err, errUnavailable)
}

// retryAtLeader is the interceptor of the connection to the leader. It repeats calls at the current leader; all are idempotent.
func (c *Client) retryAtLeader(
	ctx context.Context, method string, req, reply any, cc *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption,
) error {
	resp, isPD := reply.(response) // the connection's health probes are not
	if !isPD || ctx.Value(attemptKey{}) != nil {
		return invoke(ctx, method, req, reply, cc, opts...)
	}
	once := context.WithValue(ctx, attemptKey{}, true)
	_, err := withLeader(ctx, c, c.failoverTime(), func() (any, error) {
		conn, err := c.leaderConn()
		if err != nil {
			return nil, err
		}
		resp.Reset() // decoding merges with the previous attempt's response
		if err := conn.Invoke(once, method, req, resp, opts...); err != nil {
			return nil, err
		}
		// A leader that is deposed during a write reports that in the header. The caller handles all other errors there.
		if e := resp.GetHeader().GetError(); e != nil && errs.IsLeaderChange(&Error{e}) {
			return nil, &Error{e}
		}
		return nil, nil
	})
	return err
}

// response is a response of the placement driver.
type response interface {
	GetHeader() *pdpb.ResponseHeader
	Reset()
}
