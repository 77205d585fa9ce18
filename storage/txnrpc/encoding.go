package txnrpc

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/scree-db/scree/storage"
)

// The messages. Numbers are uvarints, and a list or a key begins with its length.
//
//	envelope          length of the header (4 bytes, big-endian), header, TiKV's message
//	request header    floor, early locks, follower, list of regions, validate, list of (start, end, timestamp), and from cluster
//	                  version 0.7 the list of their lock modes, if one is not 0
//	response header   timestamp, list of synced positions, whether a barrier follows, barrier
//	barrier request   timestamp, number of new timestamps, list of regions
//	barrier response  list of new timestamps, barrier
//	barrier           timestamp, list of positions, list of (whether it is a range, list of keys)
//	position          region, version, term, index

var errMalformed = errors.New("malformed message of " + service)

// timestampsMax bounds the new timestamps of one request.
const timestampsMax = 1 << 18

// message has the methods by which the cluster's connections encode generated messages.
type message interface {
	Size() int
	MarshalToSizedBuffer(b []byte) (int, error)
	Unmarshal(b []byte) error
}

type envelope struct {
	header blob
	body   message
}

const lengthBytes = 4

func (e *envelope) Size() int { return lengthBytes + len(e.header) + e.body.Size() }

func (e *envelope) MarshalToSizedBuffer(b []byte) (int, error) {
	n, err := e.body.MarshalToSizedBuffer(b)
	b = b[len(b)-n-len(e.header)-lengthBytes:]
	binary.BigEndian.PutUint32(b, uint32(len(e.header)))
	copy(b[lengthBytes:], e.header)
	return len(b), err
}

func (e *envelope) Unmarshal(b []byte) error {
	if len(b) < lengthBytes || int(binary.BigEndian.Uint32(b)) > len(b)-lengthBytes {
		return errMalformed
	}
	end := lengthBytes + int(binary.BigEndian.Uint32(b))
	return errors.Join(e.header.Unmarshal(b[lengthBytes:end]), e.body.Unmarshal(b[end:]))
}

// blob is an encoded message.
type blob []byte

func (m *blob) Size() int { return len(*m) }

func (m *blob) MarshalToSizedBuffer(b []byte) (int, error) { return copy(b[len(b)-len(*m):], *m), nil }

func (m *blob) Unmarshal(b []byte) error {
	*m = bytes.Clone(b)
	return nil
}

func (m *blob) add(numbers ...uint64) {
	for _, n := range numbers {
		*m = binary.AppendUvarint(*m, n)
	}
}

func encodeRequest(req *storage.BarrierRequest) blob {
	m := make(blob, 0, 16+3*len(req.Regions))
	m.add(req.TS, uint64(req.Timestamps), uint64(len(req.Regions)))
	m.add(req.Regions...)
	return m
}

func decodeRequest(m blob) (*storage.BarrierRequest, error) {
	d := decoder{rest: m}
	req := &storage.BarrierRequest{TS: d.number(), Timestamps: d.upTo(timestampsMax), Regions: list(&d, d.number)}
	return req, d.end()
}

func encodeResponse(resp *storage.BarrierResponse) blob {
	m := make(blob, 0, 256)
	m.add(uint64(len(resp.Timestamps)))
	m.add(resp.Timestamps...)
	m.addBarrier(&resp.Barrier)
	return m
}

func decodeResponse(m blob) (*storage.BarrierResponse, error) {
	d := decoder{rest: m}
	resp := &storage.BarrierResponse{Timestamps: list(&d, d.number), Barrier: d.barrier()}
	return resp, d.end()
}

func encodeRequestHeader(p *storage.Piggyback, earlyLocks bool) (m blob) {
	m.add(flag(p.Floor), flag(earlyLocks), p.Follower, uint64(len(p.Regions)))
	m.add(p.Regions...)
	m.add(flag(p.Validate), uint64(len(p.Reads)))
	for _, r := range p.Reads {
		m.addKey(r.Start)
		m.addKey(r.End)
		m.add(r.TS)
	}
	if slices.ContainsFunc(p.Reads, func(r storage.ReadRange) bool { return r.Mode != 0 }) {
		m.add(uint64(len(p.Reads)))
		for _, r := range p.Reads {
			m.add(uint64(r.Mode))
		}
	}
	return m
}

func decodeRequestHeader(m blob) (p *storage.Piggyback, earlyLocks bool, err error) {
	d, p := decoder{rest: m}, new(storage.Piggyback)
	p.Floor, earlyLocks, p.Follower, p.Regions = d.flag(), d.flag(), d.number(), list(&d, d.number)
	p.Validate, p.Reads = d.flag(), list(&d, d.readRange)
	if len(d.rest) > 0 && d.length() == len(p.Reads) {
		for i := range p.Reads {
			p.Reads[i].Mode = storage.RangeMode(d.upTo(int(storage.RangeExclusive)))
		}
	}
	return p, earlyLocks, d.end()
}

func encodeResponseHeader(p *storage.Piggyback) blob {
	m := make(blob, 0, 32)
	m.add(p.TS)
	m.addPositions(p.Synced)
	if m.add(flag(p.Barrier != nil)); p.Barrier != nil {
		m.addBarrier(p.Barrier)
	}
	return m
}

func decodeResponseHeader(m blob, p *storage.Piggyback) error {
	d := decoder{rest: m}
	if p.TS, p.Synced = d.number(), list(&d, d.position); d.flag() {
		p.Barrier = new(d.barrier())
	}
	return d.end()
}

func flag(set bool) uint64 {
	if set {
		return 1
	}
	return 0
}

func (m *blob) addKey(key []byte) {
	m.add(uint64(len(key)))
	*m = append(*m, key...)
}

func (m *blob) addPositions(positions []storage.LogPosition) {
	m.add(uint64(len(positions)))
	for _, p := range positions {
		m.add(p.Region, p.Version, p.Term, p.Index)
	}
}

func (m *blob) addBarrier(b *storage.ReadBarrier) {
	m.add(b.TS)
	m.addPositions(b.Positions)
	m.add(uint64(len(b.Pending)))
	for _, w := range b.Pending {
		m.add(flag(w.Range), uint64(len(w.Keys)))
		for _, key := range w.Keys {
			m.addKey(key)
		}
	}
}

// decoder returns zeros after it has failed.
type decoder struct {
	rest   []byte
	failed bool
}

func (d *decoder) number() uint64 {
	n, size := binary.Uvarint(d.rest)
	if d.failed = d.failed || size <= 0; d.failed {
		return 0
	}
	d.rest = d.rest[size:]
	return n
}

func (d *decoder) upTo(limit int) int { return d.check(d.number(), limit) }

// length reads the length of a list or key, whose elements have at least one byte each.
func (d *decoder) length() int {
	n := d.number()
	return d.check(n, len(d.rest))
}

func (d *decoder) check(n uint64, limit int) int {
	if d.failed = d.failed || n > uint64(limit); d.failed {
		return 0
	}
	return int(n)
}

func (d *decoder) key() (key []byte) {
	n := d.length()
	key, d.rest = d.rest[:n:n], d.rest[n:]
	return key
}

func (d *decoder) flag() bool { return d.upTo(1) == 1 }

func (d *decoder) position() storage.LogPosition {
	return storage.LogPosition{Region: d.number(), Version: d.number(), Term: d.number(), Index: d.number()}
}

func (d *decoder) readRange() storage.ReadRange {
	return storage.ReadRange{Start: d.key(), End: d.key(), TS: d.number()}
}

// barrier returns one whose keys alias the message.
func (d *decoder) barrier() storage.ReadBarrier {
	pending := func() storage.PendingWrite { return storage.PendingWrite{Range: d.flag(), Keys: list(d, d.key)} }
	return storage.ReadBarrier{TS: d.number(), Positions: list(d, d.position), Pending: list(d, pending)}
}

func list[T any](d *decoder, element func() T) []T {
	all := make([]T, d.length())
	for i := range all {
		all[i] = element()
	}
	return all
}

func (d *decoder) end() error {
	if d.failed || len(d.rest) > 0 {
		return errMalformed
	}
	return nil
}
