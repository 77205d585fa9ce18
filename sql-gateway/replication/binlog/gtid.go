package binlog

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
)

// Numbers are the transactions of one log, as its readers have them: intervals in order.
type Numbers []Interval

// Interval is from its first number on, and without its second one.
type Interval struct{ First, End uint64 }

// Has reports whether a number is among them.
func (s Numbers) Has(n uint64) bool {
	i, found := slices.BinarySearchFunc(s, n, func(in Interval, n uint64) int { return cmp.Compare(in.First, n) })
	return found || i > 0 && n < s[i-1].End
}

// Missing is the first number from 1 on that is not among them.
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

// Last is the greatest number, 0 for none.
func (s Numbers) Last() uint64 {
	last := uint64(0)
	for _, in := range s {
		last = max(last, in.End-1)
	}
	return last
}

const errGTIDs = Error("malformed set of GTIDs")

// mostIntervals bounds what a reader may send: a replica has one interval, and a few more if somebody skipped transactions.
const mostIntervals = 1 << 20

// ReadGTIDs reads the set of transactions that a replica has, and returns those of one server.
//
//	number of UUIDs u64 | for each: UUID, number of intervals u64, for each of them: from u64, before u64
//
// Where there are GTIDs with tags, the number takes the middle six bytes, the first and the last one are 1, and behind each UUID is a tag.
func ReadGTIDs(b []byte, uuid [16]byte) (Numbers, error) {
	in := reader{b}
	count := in.uint64()
	tagged := count>>56 == 1
	if tagged {
		count = count << 8 >> 16
	}
	var set Numbers
	for ; count > 0 && !in.failed(); count-- {
		id, tag := in.take(16), []byte(nil)
		if tagged {
			if size := in.take(1); size != nil {
				tag = in.take(int(size[0] >> 1))
			}
		}
		n := in.uint64()
		if n > mostIntervals {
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

// reader cuts fields off bytes. After a field that is not there all others are nothing.
type reader struct{ b []byte }

func (r *reader) take(n int) []byte {
	if r.failed() || n > len(r.b) {
		r.b = nil
		return nil
	}
	b := r.b[:n:n]
	r.b = r.b[n:]
	return b
}

func (r *reader) uint64() uint64 {
	b := r.take(8)
	if b == nil {
		return 0
	}
	return binary.LittleEndian.Uint64(b)
}

func (r *reader) failed() bool { return r.b == nil }

// UUIDText is a UUID as people write it.
func UUIDText(id [16]byte) string {
	s := hex.EncodeToString(id[:])
	return s[:8] + "-" + s[8:12] + "-" + s[12:16] + "-" + s[16:20] + "-" + s[20:]
}

// GTIDs are the transactions from one up to another one as @@gtid_executed shows them; empty for none.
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
