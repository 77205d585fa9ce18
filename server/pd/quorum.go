package pd

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/clock"
)

// A member whose link to etcd's leader is broken, in either direction, is detached: requests to its etcd hang, its watches report
// nothing, and its idea of the leader is stale. Clients spread their etcd requests over all members, so such a member has to send
// them to the others.
const (
	quorumPoll = 250 * time.Millisecond
	// refusalDelay paces the retries of clients while all members are detached.
	refusalDelay = 20 * time.Millisecond
)

var (
	// errNotAttempted has the text by which etcd's client recognizes that even a write may be sent again, to the next member.
	errNotAttempted = status.Error(codes.Unavailable, "there is no connection available")
	errDetached     = status.Error(codes.Unavailable, "this placement driver cannot reach a majority of the members")

	detachedGauge = promauto.NewGauge(prometheus.GaugeOpts{
		Name: "scree_pd_detached", Help: "1 if this placement driver cannot reach a majority of the members.",
	})
)

// attachment records whether this member is in contact with a quorum. It is safe for concurrent use: mu guards the other fields.
type attachment struct {
	mu     sync.Mutex
	period context.Context // done while the member is detached
	detach context.CancelFunc
}

func newAttachment() *attachment {
	a := new(attachment)
	a.period, a.detach = context.WithCancel(context.Background())
	return a
}

func (a *attachment) current() context.Context {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.period
}

// set records the state and reports whether it has changed.
func (a *attachment) set(attached bool) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	switch {
	case attached == (a.period.Err() == nil):
		return false
	case attached:
		a.period, a.detach = context.WithCancel(context.Background())
	default:
		a.detach()
	}
	return true
}

// serverOptions returns the interceptors that refuse and end etcd's calls while the member is detached.
func (a *attachment) serverOptions() []grpc.ServerOption {
	unary := func(ctx context.Context, req any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (resp any, err error) {
		err = a.run(ctx, info.FullMethod, func(ctx context.Context) (err error) {
			resp, err = handle(ctx, req)
			return err
		})
		return resp, err
	}
	stream := func(srv any, s grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
		return a.run(s.Context(), info.FullMethod, func(ctx context.Context) error { return handle(srv, streamWithContext{s, ctx}) })
	}
	return []grpc.ServerOption{grpc.ChainUnaryInterceptor(unary), grpc.ChainStreamInterceptor(stream)}
}

func (a *attachment) run(ctx context.Context, method string, handle func(context.Context) error) error {
	if !needsQuorum(method) {
		return handle(ctx)
	}
	period := a.current()
	if period.Err() != nil {
		_ = clock.Sleep(ctx, refusalDelay) // the call is refused either way
		return errNotAttempted
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(period, cancel)()
	err := handle(ctx)
	if err != nil && period.Err() != nil {
		return errDetached
	}
	return err
}

func needsQuorum(method string) bool {
	service, _, _ := strings.Cut(strings.TrimPrefix(method, "/"), "/")
	return service == "etcdserverpb.KV" || service == "etcdserverpb.Lease" || service == "etcdserverpb.Watch"
}

// streamWithContext is a stream with a replaced context.
type streamWithContext struct {
	grpc.ServerStream
	ctx context.Context
}

// Context implements grpc.ServerStream.
func (s streamWithContext) Context() context.Context { return s.ctx }

// watchQuorum keeps s.attachment up to date until ctx is done. A linearizable read needs a round trip to etcd's leader, and one
// from there to a majority.
func (s *Server) watchQuorum(ctx context.Context) {
	for confirmed := time.Now(); clock.Sleep(ctx, clock.Coalesce(quorumPoll)) == nil; {
		var err error
		limit := s.o.Etcd.detachTimeout()
		if s.voters() > 1 {
			attempt, cancel := context.WithTimeout(ctx, limit)
			err = s.etcd.Server.LinearizableReadNotify(attempt)
			cancel()
		}
		switch {
		case err == nil:
			if confirmed = time.Now(); s.attachment.set(true) {
				detachedGauge.Set(0)
				s.o.Logger.Info("this placement driver reaches a majority of the members again")
			}
		case ctx.Err() == nil && time.Since(confirmed) >= limit && s.attachment.set(false):
			detachedGauge.Set(1)
			s.o.Logger.Warn("this placement driver cannot reach a majority of the members; sending clients to the others", "err", err)
		}
	}
}

// announcedMembers returns the members for clients. A detached member names no leader, so that clients ask the next member.
func (s *Server) announcedMembers() members {
	m := s.listMembers()
	if s.attachment.current().Err() != nil {
		m.leader = nil
	}
	return m
}
