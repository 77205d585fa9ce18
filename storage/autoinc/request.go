package autoinc

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
)

// Limit is the greatest value of a counter. All generated values are below it.
const Limit = math.MaxInt64

var (
	// ErrExhausted means that a counter has too few values left.
	ErrExhausted = errors.New("the AUTO_INCREMENT values of the table are used up")
	// ErrNotOwner means that the request has had no effect, and is for another process.
	ErrNotOwner = errors.New("this process does not own the AUTO_INCREMENT counters")
)

// Request raises the counter of a table to Least, and then consumes Count values. The result is the first of them, or the next
// value if Count is 0.
//
// If both are 0, it only reads. The result 0 then means that the stored counter is exact.
type Request struct {
	Table int64
	// Schema is a schema version that the caller has loaded, no older than its definition of the table.
	Schema       int64
	Least, Count uint64
	// SpareMax bounds the values that the owner may hold, and so those that a crash skips.
	SpareMax uint64
}

func (r Request) onlyReads() bool { return r.Least == 0 && r.Count == 0 }

// apply returns the result of r for a counter at next, and the counter afterwards. ok is false if too few values are left.
func (r Request) apply(next uint64) (first, after uint64, ok bool) {
	first = min(max(next, r.Least), Limit)
	if r.Count > Limit-first {
		return 0, next, false
	}
	return first, first + r.Count, true
}

// A message is a list of big-endian 64-bit integers: the fields of each Request in their order, or one result for each.
const (
	resultBytes  = 8
	requestBytes = 5 * 8
)

func encodeRequests(requests []Request) []byte {
	b := make([]byte, 0, len(requests)*requestBytes)
	for _, r := range requests {
		for _, v := range [...]uint64{uint64(r.Table), uint64(r.Schema), r.Least, r.Count, r.SpareMax} {
			b = binary.BigEndian.AppendUint64(b, v)
		}
	}
	return b
}

func decodeRequests(b []byte) ([]Request, error) {
	if len(b)%requestBytes != 0 {
		return nil, fmt.Errorf("request for AUTO_INCREMENT values has %d bytes: want a multiple of %d", len(b), requestBytes)
	}
	requests := make([]Request, len(b)/requestBytes)
	for i := range requests {
		field := func(n int) uint64 { return binary.BigEndian.Uint64(b[i*requestBytes+8*n:]) }
		requests[i] = Request{int64(field(0)), int64(field(1)), field(2), field(3), field(4)}
	}
	return requests, nil
}

func decodeResults(b []byte, results []uint64) error {
	if len(b) != len(results)*resultBytes {
		return fmt.Errorf("response with AUTO_INCREMENT values has %d bytes: want %d", len(b), len(results)*resultBytes)
	}
	for i := range results {
		results[i] = binary.BigEndian.Uint64(b[i*resultBytes:])
	}
	return nil
}
