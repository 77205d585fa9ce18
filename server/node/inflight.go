package node

import (
	"context"
	"strings"
	"sync/atomic"

	"google.golang.org/grpc"
)

// inFlight counts the calls that a store is answering, so that it can finish them before it stops. Streams of messages, which
// have no end, do not count.
type inFlight struct {
	calls    atomic.Int64
	draining atomic.Bool   // calls that come now do not count
	idle     chan struct{} // of capacity 1: full when the last call has ended
}

func newInFlight() *inFlight { return &inFlight{idle: make(chan struct{}, 1)} }

func (f *inFlight) serverOptions() []grpc.ServerOption {
	return []grpc.ServerOption{grpc.ChainUnaryInterceptor(f.unary), grpc.ChainStreamInterceptor(f.stream)}
}

func (f *inFlight) unary(ctx context.Context, req any, _ *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
	if f.Begin() {
		defer f.End()
	}
	return handle(ctx, req)
}

// The service and the method that answer queries in streams.
const (
	flightService     = "/arrow.flight.protocol.FlightService/"
	coprocessorStream = "/tikvpb.Tikv/CoprocessorStream"
)

func (f *inFlight) stream(srv any, s grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
	if (strings.HasPrefix(info.FullMethod, flightService) || info.FullMethod == coprocessorStream) && f.Begin() {
		defer f.End()
	}
	return handle(srv, s)
}

// Begin implements mux.Tracker.
func (f *inFlight) Begin() (counts bool) {
	if f.draining.Load() {
		return false
	}
	f.calls.Add(1)
	return true
}

// End implements mux.Tracker.
func (f *inFlight) End() {
	if f.calls.Add(-1) == 0 && f.draining.Load() {
		select {
		case f.idle <- struct{}{}:
		default:
		}
	}
}

// drain waits until the calls that have begun are answered, or ctx is done. It returns how many are left.
func (f *inFlight) drain(ctx context.Context) int {
	f.draining.Store(true)
	for f.calls.Load() > 0 {
		select {
		case <-f.idle:
		case <-ctx.Done():
			return int(f.calls.Load())
		}
	}
	return 0
}
