package storage

import (
	"encoding/binary"
	"math/bits"
	"time"
)

// WaitTag describes a request for locks. Stores pass a request's resource group tag on with its waits, so the description travels
// in that tag, as TiDB's statement digest does.
type WaitTag struct {
	Since  time.Time // when the request was first sent, by the clock of its client
	Shared bool
	Range  RangeMode // 0 in a request for keys
	Weight Weight
}

// Weight is the binary logarithm of what a transaction has written and locked, from 1 to 15. It is 0 if the client does not say.
type Weight uint8

// WeightOf returns the weight of a transaction with so many keys.
func WeightOf(keys int) Weight { return Weight(min(bits.Len(uint(max(keys, 1))), 15)) }

// Outweighs reports whether both weights are known, and w has more than twice the keys.
func (w Weight) Outweighs(other Weight) bool { return other != 0 && w >= other+2 }

// WaitTagLen is the length of an encoded tag: a zero byte, with which no protobuf message of another client begins; a byte with
// Shared in its lowest bit, Range in the next three, and Weight above; and Since in microseconds.
const WaitTagLen = 10

// Encode is the inverse of DecodeWaitTag.
func (t WaitTag) Encode() (tag [WaitTagLen]byte) {
	if tag[1] = byte(t.Weight)<<4 | byte(t.Range)<<1; t.Shared {
		tag[1] |= 1
	}
	binary.BigEndian.PutUint64(tag[2:], uint64(t.Since.UnixMicro()))
	return tag
}

// DecodeWaitTag returns false for the tag of another client library.
func DecodeWaitTag(tag []byte) (t WaitTag, ok bool) {
	if len(tag) != WaitTagLen || tag[0] != 0 {
		return t, false
	}
	return WaitTag{
		Since:  time.UnixMicro(int64(binary.BigEndian.Uint64(tag[2:]))),
		Shared: tag[1]&1 == 1, Range: RangeMode(tag[1]>>1) & rangeModes, Weight: Weight(tag[1] >> 4),
	}, true
}
