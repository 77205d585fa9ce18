package main

import (
	"encoding/binary"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/scree-db/scree/executor/wasm/guest"
)

func init() {
	params := []guest.Type{guest.Bytes, guest.Int64} // a message and a field number
	guest.RegisterScalar(guest.Signature{Name: "proto_int", Params: params, Returns: guest.Int64},
		decodeField(protowire.VarintType, func(out *guest.Result, row int, field []byte) {
			n, _ := protowire.ConsumeVarint(field)
			out.Int64s()[row] = int64(n)
		}))
	guest.RegisterScalar(guest.Signature{Name: "proto_string", Params: params, Returns: guest.String},
		decodeField(protowire.BytesType, func(out *guest.Result, row int, field []byte) {
			text, _ := protowire.ConsumeBytes(field)
			out.SetBytes(row, text)
		}))
	guest.RegisterAggregate[fieldSum](
		guest.Signature{Name: "proto_sum", Params: []guest.Type{guest.Bytes, guest.Bytes, guest.Bytes}, Returns: guest.Int64})
}

// decodeField returns a function that extracts a field of each message, or NULL if the message lacks it.
func decodeField(typ protowire.Type, set func(*guest.Result, int, []byte)) func([]guest.Column, *guest.Result) error {
	return func(args []guest.Column, out *guest.Result) error {
		for row, number := range args[1].Int64s() {
			switch field, err := findField(args[0].Bytes(row), number, typ); {
			case err != nil:
				return err
			case field == nil:
				out.SetNull(row)
			default:
				set(out, row, field)
			}
		}
		return nil
	}
}

// findField returns the encoded value of the last occurrence of a field, or nil.
func findField(message []byte, number int64, typ protowire.Type) (field []byte, err error) {
	for len(message) > 0 {
		n, t, tagSize := protowire.ConsumeTag(message)
		if tagSize < 0 {
			return nil, protowire.ParseError(tagSize)
		}
		size := protowire.ConsumeFieldValue(n, t, message[tagSize:])
		if size < 0 {
			return nil, protowire.ParseError(size)
		}
		if int64(n) == number && t == typ {
			field = message[tagSize : tagSize+size]
		}
		message = message[tagSize+size:]
	}
	return field, nil
}

// fieldSum adds up an integer field, for RawCoprocessor. Its arguments are a key, its value, and the request's data: the field
// number as a varint.
type fieldSum struct{ sum int64 }

func (s *fieldSum) Update(args []guest.Column, row int) error {
	number, size := protowire.ConsumeVarint(args[2].Bytes(row))
	if size < 0 {
		return protowire.ParseError(size)
	}
	field, err := findField(args[1].Bytes(row), int64(number), protowire.VarintType)
	n, _ := protowire.ConsumeVarint(field) // 0 without the field
	s.sum += int64(n)
	return err
}

func (s *fieldSum) Append(buffer []byte) []byte { return binary.AppendVarint(buffer, s.sum) }

func (s *fieldSum) Merge(encoded []byte) error {
	n, _ := binary.Varint(encoded)
	s.sum += n
	return nil
}

func (s *fieldSum) Final(out *guest.Result, row int) error {
	out.Int64s()[row] = s.sum
	return nil
}
