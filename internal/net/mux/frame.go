package mux

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
)

type frameKind uint8

const (
	// kindRequest starts a call. Payload: method index u16, metadata, request.
	kindRequest frameKind = iota + 1
	// kindResponse ends a unary call. Payload: response.
	kindResponse
	// kindMessage is one message of a stream.
	kindMessage
	// kindEnd ends a stream, or a unary call that has failed. Payload: trailer metadata, google.rpc.Status.
	kindEnd
	// kindCancel cancels the context of a call.
	kindCancel
	// kindCredit extends the flow control window of a stream. Payload: bytes u32.
	kindCredit
	// kindPing asks for a kindPong.
	kindPing
	kindPong
)

const (
	headerBytes = 4 + 1 + 8
	payloadMax  = math.MaxInt32
	// bufferBytes is the size of a read buffer.
	bufferBytes = 64 << 10
	// allocationStep is how much memory a frame gets before its bytes have arrived.
	allocationStep = 4 << 20
	// windowBytes bounds the messages of a stream that the caller has not consumed. One message may exceed it.
	windowBytes = 2 << 20
)

var errProtocol = errors.New("malformed frame")

type frame struct {
	kind    frameKind
	id      uint64
	payload []byte
}

// readFrame returns the next frame. The caller owns its payload.
func readFrame(r *bufio.Reader) (frame, error) {
	head, err := r.Peek(headerBytes)
	if err != nil {
		return frame{}, err
	}
	f := frame{kind: frameKind(head[4]), id: binary.BigEndian.Uint64(head[5:])}
	size := binary.BigEndian.Uint32(head)
	if size > payloadMax {
		return f, fmt.Errorf("%w: payload of %d bytes", errProtocol, size)
	}
	if _, err := r.Discard(headerBytes); err != nil {
		return f, err
	}
	for have := 0; have < int(size); have = len(f.payload) {
		n := min(int(size)-have, max(have, allocationStep))
		f.payload = slices.Grow(f.payload, n)[:have+n]
		if _, err := io.ReadFull(r, f.payload[have:]); err != nil {
			return f, err
		}
	}
	return f, nil
}

// appendFrame appends a frame whose payload is prefix and then message, which may be nil. After an error it returns b unchanged.
func appendFrame(b []byte, kind frameKind, id uint64, prefix []byte, message any) ([]byte, error) {
	start := len(b)
	b = binary.BigEndian.AppendUint64(append(b, 0, 0, 0, 0, byte(kind)), id)
	out, err := appendMessage(append(b, prefix...), message)
	if err != nil {
		return b[:start], err
	}
	size := len(out) - start - headerBytes
	if size > payloadMax {
		return b[:start], fmt.Errorf("%T has %d bytes, more than %d", message, size, payloadMax)
	}
	binary.BigEndian.PutUint32(out[start:], uint32(size))
	return out, nil
}

// generated is a message with its own marshalling code, as those of kvproto are.
type generated interface {
	Size() int
	MarshalToSizedBuffer(b []byte) (int, error)
	Unmarshal(b []byte) error
}

func appendMessage(b []byte, message any) ([]byte, error) {
	switch m := message.(type) {
	case nil:
		return b, nil
	case generated:
		start, size := len(b), m.Size()
		b = slices.Grow(b, size)[:start+size]
		n, err := m.MarshalToSizedBuffer(b[start:])
		if err == nil && n != size {
			err = fmt.Errorf("marshal %T: %d bytes instead of %d", m, n, size)
		}
		return b, err
	case proto.Message:
		return proto.MarshalOptions{}.MarshalAppend(b, m)
	}
	return nil, fmt.Errorf("%T is not a protobuf message", message)
}

// unmarshal decodes a message, which may keep references into b.
func unmarshal(b []byte, message any) error {
	switch m := message.(type) {
	case generated:
		return m.Unmarshal(b)
	case proto.Message:
		return proto.Unmarshal(b, m)
	}
	return fmt.Errorf("%T is not a protobuf message", message)
}

// appendMetadata appends the number of pairs, and each key and value behind its length. All numbers are uvarints.
func appendMetadata(b []byte, md metadata.MD) []byte {
	pairs := 0
	for _, values := range md {
		pairs += len(values)
	}
	b = binary.AppendUvarint(b, uint64(pairs))
	for key, values := range md {
		for _, value := range values {
			b = append(binary.AppendUvarint(b, uint64(len(key))), key...)
			b = append(binary.AppendUvarint(b, uint64(len(value))), value...)
		}
	}
	return b
}

// cutMetadata decodes the metadata at the start of b. It returns nil if there are no pairs.
func cutMetadata(b []byte) (md metadata.MD, rest []byte, err error) {
	pairs, n := binary.Uvarint(b)
	if n <= 0 {
		return nil, nil, errProtocol
	}
	for b = b[n:]; pairs > 0; pairs-- {
		var pair [2]string
		for i := range pair {
			size, n := binary.Uvarint(b)
			if n <= 0 || size > uint64(len(b)-n) {
				return nil, nil, errProtocol
			}
			pair[i], b = string(b[n:n+int(size)]), b[n+int(size):]
		}
		if md == nil {
			md = metadata.MD{}
		}
		md[pair[0]] = append(md[pair[0]], pair[1])
	}
	return md, b, nil
}
