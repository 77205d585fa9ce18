package channel

import (
	"encoding/binary"
	"encoding/json"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// Frame is a message of a service that has no protobuf definition. It is sent as a google.protobuf.BytesValue with the uvarint
// length of a JSON header, the header, and a payload.
type Frame[Header any] struct {
	Header  Header
	Payload []byte
}

// Stream is either end of a call.
type Stream interface {
	SendMsg(m any) error
	RecvMsg(m any) error
}

// SendFrame sends a Frame. The caller may reuse payload afterwards.
func SendFrame(s Stream, header any, payload []byte) error {
	text, err := json.Marshal(header)
	if err != nil {
		return err
	}
	frame := binary.AppendUvarint(make([]byte, 0, binary.MaxVarintLen64+len(text)+len(payload)), uint64(len(text)))
	return s.SendMsg(wrapperspb.Bytes(append(append(frame, text...), payload...)))
}

// ReceiveFrame receives a Frame.
func ReceiveFrame[Header any](s Stream) (f Frame[Header], err error) {
	frame := new(wrapperspb.BytesValue)
	if err := s.RecvMsg(frame); err != nil {
		return f, err
	}
	return DecodeFrame[Header](frame.Value)
}

// DecodeFrame decodes the bytes of a Frame, which its payload aliases.
func DecodeFrame[Header any](frame []byte) (f Frame[Header], err error) {
	size, n := binary.Uvarint(frame)
	if n <= 0 || size > uint64(len(frame)-n) {
		return f, status.Error(codes.InvalidArgument, "truncated message")
	}
	if json.Unmarshal(frame[n:n+int(size)], &f.Header) != nil { // the error may quote credentials
		return f, status.Error(codes.InvalidArgument, "invalid message header")
	}
	f.Payload = frame[n+int(size):]
	return f, nil
}
