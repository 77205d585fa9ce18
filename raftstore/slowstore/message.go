package slowstore

import (
	"encoding/binary"
	"time"
)

type kind uint64

const (
	kindProbe kind = iota + 1
	kindEcho
	kindReport
)

// paddedBytes exceeds a jumbo frame, so that a padded message needs a packet of the full size on any network.
const paddedBytes = 9216

// message is encoded as a sequence of varints, followed by the name. Further bytes are ignored.
type message struct {
	kind        kind
	incarnation uint64 // differs between the runs of the sender
	round       uint64 // of the probe
	received    uint64 // bytes of entries and snapshots that the sender has received from the addressee
	peers       uint64 // of the sender
	sync, cpu   time.Duration
	suspects    []uint64 // only in reports; the sender is among them if it has found itself slow
	name        string   // only in reports
	padded      bool
}

func (m *message) encode() []byte {
	b := make([]byte, 0, 64)
	for _, n := range [...]uint64{
		uint64(m.kind), m.incarnation, m.round, m.received, m.peers, uint64(m.sync), uint64(m.cpu),
		uint64(len(m.suspects)), uint64(len(m.name)),
	} {
		b = binary.AppendUvarint(b, n)
	}
	for _, id := range m.suspects {
		b = binary.AppendUvarint(b, id)
	}
	if b = append(b, m.name...); m.padded {
		b = append(b, make([]byte, paddedBytes)...)
	}
	return b
}

func decode(b []byte) (m message, ok bool) {
	ok = true
	next := func() uint64 {
		v, n := binary.Uvarint(b)
		ok, b = ok && n > 0, b[max(n, 0):]
		return v
	}
	duration := func() time.Duration { return time.Duration(min(next(), uint64(delayMax))) }
	m = message{kind: kind(next()), incarnation: next(), round: next(), received: next(), peers: next()}
	m.sync, m.cpu = duration(), duration()
	suspects, name := next(), next()
	for ; ok && suspects > 0; suspects-- {
		m.suspects = append(m.suspects, next())
	}
	if !ok || name > uint64(len(b)) {
		return message{}, false
	}
	m.name, m.padded = string(b[:name]), len(b[name:]) >= paddedBytes
	return m, true
}
