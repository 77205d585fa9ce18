package pd

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"

	"github.com/scree-db/scree/internal/overload"
)

// A write that a member has forwarded to a dead leader of etcd is lost, but etcd reports that only after 7 seconds. This file
// returns the same error as soon as the next leader has had lostAfter to commit the write.
const lostAfter = 500 * time.Millisecond

// lostRequests ends the calls to etcd that began under an earlier leader. The zero value ends none.
type lostRequests struct {
	term atomic.Pointer[context.Context] // ends lostAfter the next change of leader
}

// follow runs until ctx is done. changed returns a channel that the next change of leader closes.
func (l *lostRequests) follow(ctx context.Context, changed func() <-chan struct{}) {
	for ctx.Err() == nil {
		next := changed()
		term, end := context.WithCancel(context.Background())
		l.term.Store(&term)
		select {
		case <-next:
		case <-ctx.Done():
			l.term.Store(nil)
		}
		time.AfterFunc(overload.Stretch(lostAfter), end)
	}
}

func (l *lostRequests) intercept(ctx context.Context, req any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
	if !needsQuorum(info.FullMethod) {
		return handle(ctx, req)
	}
	var resp any
	err := l.guard(ctx, func(ctx context.Context) (err error) {
		resp, err = handle(ctx, req)
		return err
	})
	return resp, err
}

// errLostRequest is etcd's error for a lost request. The request may still take effect.
var errLostRequest = rpctypes.ErrGRPCTimeoutDueToLeaderFail

// guard makes a call to etcd, and ends it with errLostRequest if it seems lost.
func (l *lostRequests) guard(ctx context.Context, call func(context.Context) error) error {
	term := l.term.Load()
	if term == nil {
		return call(ctx)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(*term, func() { cancel(errLostRequest) })()
	err := call(ctx)
	if err != nil && errors.Is(context.Cause(ctx), errLostRequest) {
		return errLostRequest
	}
	return err
}
