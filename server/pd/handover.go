package pd

import (
	"context"
	"strings"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/internal/overload"
)

// This file moves the leadership away from a member that no client reaches, not even through a relay. Every client checks the
// health of every member once a second, so silence means that the member is cut off, or that there are no clients. The members
// distinguish these cases through etcd, whose peer port is a different link:
//
//	leader     no client has called for silenceMax          -> writes its record to keyHandoverRequest
//	follower   sees the request, and a client calls later   -> copies the record to keyHandoverOffer
//	leader     sees the offer, and still no client calls    -> resigns, and lets the others campaign first
const (
	keyHandover        = "/scree/handover/"
	keyHandoverRequest = keyHandover + "request"
	keyHandoverOffer   = keyHandover + "offer"

	silenceMax   = 3 * time.Second
	handoverPoll = 250 * time.Millisecond
)

// clientCalls counts the calls that stores, gateways and other clients make to this member.
type clientCalls struct {
	atomic.Uint64
	self string // this member's address
}

func (c *clientCalls) serverOption() grpc.ServerOption {
	return grpc.ChainUnaryInterceptor(c.count)
}

// count ignores what other placement drivers send, which are their own clients' calls and those to etcd, and the calls of the node
// that this member runs in.
func (c *clientCalls) count(ctx context.Context, req any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
	from := metadata.ValueFromIncomingContext(ctx, pdclient.DriverHeader)
	fromDriver := len(from) > 0 && (from[0] == pdclient.DriverAlone || from[0] == c.self)
	if !fromDriver && !strings.HasPrefix(info.FullMethod, "/etcdserverpb.") {
		c.Add(1)
	}
	return handle(ctx, req)
}

// handover is a member's state in the protocol. The goroutine that runs it owns it.
type handover struct {
	s *Server
	// As a leader:
	term   *leaderTerm
	calls  uint64 // count at the last poll
	silent int    // polls since the last call
	// As a follower:
	request      int64  // revision of the last request seen
	requestCalls uint64 // count when it was first seen
}

// watchClients runs the handover protocol until ctx is done.
func (s *Server) watchClients(ctx context.Context) {
	h := &handover{s: s}
	for clock.Sleep(ctx, clock.Coalesce(handoverPoll)) == nil {
		if s.voters() == 1 {
			continue
		}
		attempt, cancel := context.WithTimeout(ctx, s.o.Etcd.attemptTimeout())
		if err := h.poll(attempt); err != nil && ctx.Err() == nil {
			s.o.Logger.Debug("cannot check whether the leader is cut off from clients", "err", err)
		}
		cancel()
	}
}

func (h *handover) poll(ctx context.Context) error {
	resp, err := h.s.client.Get(ctx, keyHandover, clientv3.WithPrefix(), clientv3.WithSerializable())
	if err != nil {
		return err
	}
	var request, offer string
	var revision int64
	for _, kv := range resp.Kvs {
		switch string(kv.Key) {
		case keyHandoverRequest:
			request, revision = string(kv.Value), kv.ModRevision
		case keyHandoverOffer:
			offer = string(kv.Value)
		}
	}
	if term := h.s.service.lead.Load(); term != nil {
		return h.lead(ctx, term, request, offer)
	}
	calls := h.s.calls.Load()
	if revision != h.request {
		h.request, h.requestCalls = revision, calls
	}
	if request == "" || offer == request || calls == h.requestCalls {
		return nil
	}
	unchanged := clientv3.Compare(clientv3.ModRevision(keyHandoverRequest), "=", revision)
	_, err = h.s.client.Txn(ctx).If(unchanged).Then(clientv3.OpPut(keyHandoverOffer, request)).Commit()
	return err
}

// lead is the leader's step. It counts polls and compares no times, so a pause of this process does not count as silence.
func (h *handover) lead(ctx context.Context, term *leaderTerm, request, offer string) (err error) {
	calls, record := h.s.calls.Load(), term.leadership.record
	if h.silent++; calls != h.calls || term != h.term {
		h.term, h.calls, h.silent = term, calls, 0
	}
	switch cutOff := h.silent >= int(overload.Stretch(silenceMax)/handoverPoll) && term.IsBootstrapped(); {
	case !cutOff && request != "":
		_, err = h.s.client.Delete(ctx, keyHandover, clientv3.WithPrefix())
	case cutOff && request != record:
		_, err = h.s.client.Put(ctx, keyHandoverRequest, record)
	case cutOff && offer == record && !term.leadership.yielded.Swap(true):
		h.s.o.Logger.Warn("clients reach another placement driver but not this one; giving up the leadership")
		term.leadership.signalLost()
	}
	return err
}
