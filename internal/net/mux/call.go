package mux

import (
	"context"
	"encoding/binary"
	"sync"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// Method is a method of a connected server. Its errors are gRPC statuses, with the same meanings. It is safe for concurrent use.
type Method struct {
	conn  *clientConn
	index uint16
}

// unaryCall receives the outcome of a call. Its capacity is 1.
type unaryCall chan outcome

type outcome struct {
	frame
	err error
}

var unaryCalls = sync.Pool{New: func() any { return make(unaryCall, 1) }}

func (u unaryCall) receive(f frame) {
	if f.kind != kindMessage {
		u <- outcome{frame: f}
	}
}

func (u unaryCall) fail(err error) { u <- outcome{err: err} }

// Call makes a unary call, with the outgoing metadata of ctx.
func (m Method) Call(ctx context.Context, req, resp any) error {
	call := unaryCalls.Get().(unaryCall)
	id, err := m.start(ctx, call, req)
	if err != nil {
		return err
	}
	var out outcome
	select {
	case out = <-call:
		unaryCalls.Put(call)
	case <-ctx.Done():
		m.conn.cancel(id)
		return status.FromContextError(ctx.Err()).Err()
	}
	switch {
	case out.err != nil:
		return out.err
	case out.kind == kindResponse:
		return internal(unmarshal(out.payload, resp))
	}
	if _, err := decodeEnd(out.payload); err != nil {
		return err
	}
	return status.Error(codes.Internal, "the call has ended without a response")
}

// start sends a request.
func (m Method) start(ctx context.Context, call receiver, req any) (id uint64, err error) {
	if err := ctx.Err(); err != nil {
		return 0, status.FromContextError(err).Err()
	}
	id, calls, err := m.conn.register(call)
	if err != nil {
		return 0, err
	}
	md, _ := metadata.FromOutgoingContext(ctx)
	if err := m.addRequest(id, md, req); err != nil {
		m.conn.cancel(id)
		return 0, err
	}
	if joinBatch(ctx) {
		m.conn.w.flushLater()
	} else {
		m.conn.w.flush(calls)
	}
	return id, nil
}

func (m Method) addRequest(id uint64, md metadata.MD, req any) error {
	var room [64]byte
	_, err := m.conn.w.add(kindRequest, id, appendMetadata(binary.BigEndian.AppendUint16(room[:0], m.index), md), req)
	return internal(err)
}

// Send sends a one-way message without blocking. Messages arrive in order, and are lost if the connection breaks. The sender
// provides the flow control, with Backlogged or AwaitDrained.
func (m Method) Send(message any) error {
	if err := m.addRequest(0, nil, message); err != nil {
		return err
	}
	m.conn.sent.Store(true)
	m.conn.w.flush(0)
	return nil
}

// Backlogged reports whether the connection holds bytes that the network has not accepted yet.
func (m Method) Backlogged() bool { return m.conn.w.socket.pending() != nil }

// AwaitDrained waits until the network has accepted those bytes, or the connection has failed.
func (m Method) AwaitDrained(ctx context.Context) error { return m.conn.w.socket.awaitDrained(ctx) }

// decodeEnd returns the trailer and the status of a kindEnd frame.
func decodeEnd(payload []byte) (metadata.MD, error) {
	trailer, rest, err := cutMetadata(payload)
	if err != nil || len(rest) == 0 {
		return trailer, internal(err)
	}
	st := status.New(codes.OK, "").Proto()
	if err := unmarshal(rest, st); err != nil {
		return nil, internal(err)
	}
	return trailer, status.ErrorProto(st)
}

// internal converts an error of encoding or decoding to a status.
func internal(err error) error {
	if err == nil {
		return nil
	}
	return status.Error(codes.Internal, err.Error())
}
