package txn

import (
	"bytes"
	"encoding/binary"
	"errors"
	"time"

	"github.com/scree-db/scree/storage"
)

// handoverState passes from a leadership to its successor. Its encoding consists of uvarints. A list and a key begin with their
// length, and times are milliseconds from now:
//
//	format, which is 1
//	history: intact, covered, exact time, life, ranges
//	holders, each with: transaction, time to live, lease, ranges
//	a range: start key, end key, mode, transaction (in a history)
type handoverState struct {
	history handedHistory
	holders []handedHolder
}

type handedHistory struct {
	intact, covered uint64
	exact, life     time.Duration // no grants are recorded if life is 0
	grants          []handedRange
}

type handedHolder struct {
	txn   uint64
	ttl   time.Duration
	lease storage.LeaseID
	locks []handedRange
}

type handedRange struct {
	start, end []byte
	mode       storage.RangeMode
	txn        uint64
}

const handoverFormat = 1

var errMalformedHandover = errors.New("malformed handover of range locks")

func (s *handoverState) encode() []byte {
	h := s.history
	b := appendUvarints(nil, handoverFormat, h.intact, h.covered, milliseconds(h.exact), milliseconds(h.life))
	b = appendUvarints(appendHandedRanges(b, h.grants), uint64(len(s.holders)))
	for _, holder := range s.holders {
		b = appendHandedRanges(appendUvarints(b, holder.txn, milliseconds(holder.ttl), uint64(holder.lease)), holder.locks)
	}
	return b
}

// milliseconds rounds up, so that nothing ends earlier at the successor.
func milliseconds(d time.Duration) uint64 {
	return uint64((d + time.Millisecond - 1) / time.Millisecond)
}

func appendUvarints(b []byte, values ...uint64) []byte {
	for _, v := range values {
		b = binary.AppendUvarint(b, v)
	}
	return b
}

func appendHandedRanges(b []byte, ranges []handedRange) []byte {
	b = appendUvarints(b, uint64(len(ranges)))
	for _, r := range ranges {
		b = append(appendUvarints(b, uint64(len(r.start))), r.start...)
		b = append(appendUvarints(b, uint64(len(r.end))), r.end...)
		b = appendUvarints(b, uint64(r.mode), r.txn)
	}
	return b
}

// decodeHandoverState is the inverse of encode for the user keys in [lower, upper). An empty upper is no bound. Each region of a
// split reads the whole state of its parent, so other keys cost no allocation.
func decodeHandoverState(b, lower, upper []byte) (*handoverState, error) {
	d := handoverDecoder{rest: b, lower: lower, upper: upper}
	if d.number() != handoverFormat {
		return nil, errMalformedHandover
	}
	s := &handoverState{history: handedHistory{d.number(), d.number(), d.duration(), d.duration(), d.ranges()}}
	for n := d.number(); n > 0 && !d.failed; n-- {
		s.holders = append(s.holders, handedHolder{d.number(), d.duration(), storage.LeaseID(d.number()), d.ranges()})
	}
	if d.failed || len(d.rest) > 0 {
		return nil, errMalformedHandover
	}
	return s, nil
}

// handoverDecoder returns zero values once it has failed.
type handoverDecoder struct {
	rest, lower, upper []byte
	failed             bool
}

func (d *handoverDecoder) fail() { d.rest, d.failed = nil, true }

func (d *handoverDecoder) number() uint64 {
	v, n := binary.Uvarint(d.rest)
	if n <= 0 {
		d.fail()
		return 0
	}
	d.rest = d.rest[n:]
	return v
}

func (d *handoverDecoder) duration() time.Duration {
	return time.Duration(min(d.number(), milliseconds(historyLife))) * time.Millisecond
}

func (d *handoverDecoder) key() (key []byte) {
	if n := d.number(); n <= uint64(len(d.rest)) {
		key, d.rest = d.rest[:n], d.rest[n:]
	} else {
		d.fail()
	}
	return key
}

func (d *handoverDecoder) ranges() (list []handedRange) {
	for n := d.number(); n > 0 && !d.failed; n-- {
		r := handedRange{d.key(), d.key(), storage.RangeMode(d.number()), d.number()}
		if r.mode.Conflicts() == 0 || bytes.Compare(r.start, r.end) >= 0 {
			d.fail()
		}
		if r.start = storage.MaxKey(r.start, d.lower); len(d.upper) > 0 {
			r.end = storage.MinKey(r.end, d.upper)
		}
		if bytes.Compare(r.start, r.end) < 0 {
			r.start, r.end = bytes.Clone(r.start), bytes.Clone(r.end)
			list = append(list, r)
		}
	}
	return list
}
