package dag

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
)

// The data of a RequestSelectWithWrites is a zero byte followed by byte strings, each prefixed with its length as a uvarint:
//
//	0x00 | tipb.DAGRequest | key | value | key | value | ...
//
// Keys ascend strictly. An empty value deletes its key. No protobuf message starts with a zero byte, so a store that predates
// the format cannot mistake the data for a plan.

// The limits of the writes in one request.
const (
	MaxWrites     = 1 << 20
	MaxWriteBytes = 64 << 20 // keys and values
)

// Write is an uncommitted write of the reading transaction. A nil Value deletes the key.
type Write struct{ Key, Value []byte }

var errMalformedWrites = errors.New("malformed request with writes")

// EncodeWithWrites returns the data of a RequestSelectWithWrites. plan is an encoded tipb.DAGRequest.
func EncodeWithWrites(plan []byte, writes []Write) []byte {
	size := 1 + binary.MaxVarintLen32 + len(plan)
	for _, w := range writes {
		size += len(w.Key) + len(w.Value) + 4 // an estimate: most lengths take at most two bytes
	}
	data := appendString(make([]byte, 1, size), plan)
	for _, w := range writes {
		data = appendString(appendString(data, w.Key), w.Value)
	}
	return data
}

// SplitWrites splits the data of a request of type tp into its plan and its encoded writes, which only a
// RequestSelectWithWrites has. Both alias data.
func SplitWrites(tp int64, data []byte) (plan, writes []byte, err error) {
	if tp != RequestSelectWithWrites {
		return data, nil, nil
	}
	if len(data) == 0 || data[0] != 0 {
		return nil, nil, errMalformedWrites
	}
	return cutString(data[1:])
}

// JoinWrites is the inverse of SplitWrites.
func JoinWrites(tp int64, plan, writes []byte) []byte {
	if tp != RequestSelectWithWrites {
		return plan
	}
	return append(EncodeWithWrites(plan, nil), writes...)
}

// DecodeWrites decodes the writes that SplitWrites returned, and checks their order and limits. Keys and values alias data.
func DecodeWrites[W ~struct{ Key, Value []byte }](data []byte) ([]W, error) {
	var writes []W
	var previous []byte
	for size := 0; len(data) > 0; {
		key, rest, err := cutString(data)
		if err != nil {
			return nil, err
		}
		var value []byte
		if value, data, err = cutString(rest); err != nil {
			return nil, err
		}
		if bytes.Compare(key, previous) <= 0 {
			return nil, fmt.Errorf("the key of write %d is empty or out of order", len(writes))
		}
		if size += len(key) + len(value); size > MaxWriteBytes || len(writes) == MaxWrites {
			return nil, fmt.Errorf("a request may have at most %d writes and %d bytes of them", MaxWrites, MaxWriteBytes)
		}
		if len(value) == 0 {
			value = nil
		}
		writes, previous = append(writes, W{Key: key, Value: value}), key
	}
	return writes, nil
}

func appendString(data, s []byte) []byte {
	return append(binary.AppendUvarint(data, uint64(len(s))), s...)
}

func cutString(data []byte) (s, rest []byte, err error) {
	length, n := binary.Uvarint(data)
	if n <= 0 || length > uint64(len(data)-n) {
		return nil, nil, errMalformedWrites
	}
	end := n + int(length)
	return data[n:end:end], data[end:], nil
}
