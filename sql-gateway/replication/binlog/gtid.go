package binlog

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
)

// Numbers is a GTID set for a single source UUID: sorted intervals of transaction numbers.
type Numbers []Interval

// Interval is the half-open range [First, End).
type Interval struct{ First, End uint64 }

// Has reports whether n is in the set.
func (s Numbers) Has(n uint64) bool {
	i, found := slices.BinarySearchFunc(s, n, func(in Interval, n uint64) int { return cmp.Compare(in.First, n) })
	return found || i > 0 && n < s[i-1].End
}

// Missing returns the smallest positive number that is not in the set.
func (s Numbers) Missing() uint64 {
	next := uint64(1)
	for _, in := range s {
		if in.First > next {
			break
		}
		next = max(next, in.End)
	}
	return next
}

// Last returns the largest number in the set, or 0 if it is empty.
func (s Numbers) Last() uint64 {
	last := uint64(0)
	for _, in := range s {
		last = max(last, in.End-1)
	}
	return last
}

const errGTIDs = Error("malformed set of GTIDs")

// maxIntervals bounds the intervals per UUID in a reader's GTID set. A replica normally has one, and a few more if transactions
// were skipped.
const maxIntervals = 1 << 20

// ReadGTIDs decodes a replica's GTID set and returns the untagged transactions of the source uuid.
//
//	UUID count u64 | per UUID: UUID, interval count u64, per interval: start u64, end (exclusive) u64
//
// In the format with tagged GTIDs, the UUID count uses the middle six bytes, its first and last bytes are 1, and a tag follows each
// UUID.
func ReadGTIDs(b []byte, uuid [16]byte) (Numbers, error) {
	in := reader{b}
	count := in.uint64()
	tagged := count>>56 == 1
	if tagged {
		count = count << 8 >> 16
	}
	var set Numbers
	for ; count > 0 && !in.failed(); count-- {
		id, tag := in.readBytes(16), []byte(nil)
		if tagged {
			if size := in.readBytes(1); size != nil {
				tag = in.readBytes(int(size[0] >> 1))
			}
		}
		n := in.uint64()
		if n > maxIntervals {
			return nil, errGTIDs
		}
		for ; n > 0 && !in.failed(); n-- {
			i := Interval{in.uint64(), in.uint64()}
			if i.First == 0 || i.First >= i.End {
				return nil, errGTIDs
			}
			if string(id) == string(uuid[:]) && len(tag) == 0 {
				set = append(set, i)
			}
		}
	}
	if in.failed() {
		return nil, errGTIDs
	}
	slices.SortFunc(set, func(a, b Interval) int { return cmp.Compare(a.First, b.First) })
	return set, nil
}

// reader consumes fields from a byte slice. After a read past the end, failed reports true and all reads return nil or 0.
type reader struct{ b []byte }

func (r *reader) readBytes(n int) []byte {
	if r.failed() || n > len(r.b) {
		r.b = nil
		return nil
	}
	b := r.b[:n:n]
	r.b = r.b[n:]
	return b
}

func (r *reader) uint64() uint64 {
	b := r.readBytes(8)
	if b == nil {
		return 0
	}
	return binary.LittleEndian.Uint64(b)
}

func (r *reader) failed() bool { return r.b == nil }

// UUIDText formats a UUID in the usual hexadecimal form with hyphens.
func UUIDText(id [16]byte) string {
	s := hex.EncodeToString(id[:])
	return s[:8] + "-" + s[8:12] + "-" + s[12:16] + "-" + s[16:20] + "-" + s[20:]
}

// GTIDs formats the transactions first..last as @@gtid_executed does. It returns "" for an empty range.
func GTIDs(uuid [16]byte, first, last uint64) string {
	switch {
	case last < first:
		return ""
	case last == first:
		return fmt.Sprintf("%s:%d", UUIDText(uuid), first)
	default:
		return fmt.Sprintf("%s:%d-%d", UUIDText(uuid), first, last)
	}
}
