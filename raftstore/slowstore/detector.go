package slowstore

import (
	"cmp"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/scree-db/scree/internal/invariants"
)

const (
	roundsPerSecond = 5
	// Interval is the time between two calls of Detector.Round.
	Interval = time.Second / roundsPerSecond

	// probesPerRound is the number of responsive peers that a store probes in one round.
	probesPerRound = 4

	// warmUpRounds is the time in which a store that has started sets up its connections. It is not judged meanwhile.
	warmUpRounds = 2 * roundsPerSecond
	// reportRounds is how long a report counts. A slow store may receive few.
	reportRounds = 10 * roundsPerSecond
	// unawareRounds is the number of rounds with raft heartbeats, but without messages of this package, after which a store is taken
	// to have returned to a release without them.
	unawareRounds = 3 * roundsPerSecond
)

// Load is the state of this store in a round.
type Load struct {
	Sync     time.Duration // of the log since the last round; 0 if there was none
	CPU      time.Duration // the usual scheduling delay of the process
	Slowdown int           // by how much timeouts are stretched; at least 1
}

// Packet is an encoded message for the Detector of another store.
type Packet struct {
	To     uint64
	Urgent bool // it travels with raft's heartbeats, not with entries
	Data   []byte
}

// Verdict names a slow store.
type Verdict struct {
	Store uint64
	Name  string // as passed to its New; empty if none of its reports has arrived
	Disk  bool   // its syncs are the main cause. Only its peers know that
}

// peer is a store with which this one shares regions.
type peer struct {
	id uint64
	window
	suspicion

	aware       bool   // it takes part in the protocol
	since       uint64 // the round in which its incarnation was first seen
	incarnation uint64
	peers       uint64
	padded      uint64 // the round of its last padded probe
	report      message
	reported    uint64 // round
	heartbeats  uint64 // rounds with raft heartbeats since its last message
	heartbeat   uint64 // the last of them
}

// Detector is one store's part of the protocol. It does no I/O and reads no clock. It is safe for concurrent use: mu guards the
// fields below it.
type Detector struct {
	self, incarnation uint64
	name              string

	mu       sync.Mutex
	peers    []*peer // in order of ID
	round    uint64
	load     Load
	suspects []uint64
}

// New returns the detector of a store. incarnation must differ from that of the store's last run.
func New(store, incarnation uint64, name string) *Detector {
	return &Detector{self: store, incarnation: incarnation, name: name}
}

// SetPeers sets the other stores with which this one shares regions. The IDs must be distinct.
func (d *Detector) SetPeers(ids []uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	peers := make([]*peer, len(ids))
	for i, id := range slices.Sorted(slices.Values(ids)) {
		if peers[i] = d.peer(id); peers[i] == nil {
			peers[i] = &peer{id: id}
		}
	}
	d.peers = peers
}

func (d *Detector) peer(id uint64) *peer {
	if i, ok := slices.BinarySearchFunc(d.peers, id, func(p *peer, id uint64) int { return cmp.Compare(p.id, id) }); ok {
		return d.peers[i]
	}
	return nil
}

// pace returns the number of rounds in which a store probes all its responsive peers once.
func pace(peers uint64) uint64 { return (max(peers, 1)-1)/probesPerRound + 1 }

// Pace returns the factor by which this store and another one stretch the intervals of periodic messages to each other. It grows
// with their number of peers, so that the rate of such messages is bounded for each store. Both get the same result once they have
// heard of each other. It is 1 for a store that does not take part in the protocol.
func (d *Detector) Pace(store uint64) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	if p := d.peer(store); p != nil && p.aware {
		return int(pace(max(uint64(len(d.peers)), min(p.peers, math.MaxUint16))))
	}
	return 1
}

// RecordData counts bytes of entries or snapshots that have arrived from a store.
func (d *Detector) RecordData(from uint64, bytes int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if p := d.peer(from); p != nil {
		p.inbound += uint64(bytes)
	}
}

// RecordHeartbeat records that a raft heartbeat, or a response to one, has arrived from a store.
func (d *Detector) RecordHeartbeat(from uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if p := d.peer(from); p != nil && p.aware && p.heartbeat != d.round {
		p.heartbeat = d.round
		if p.heartbeats++; p.heartbeats >= unawareRounds*pace(uint64(len(d.peers))) {
			*p = peer{id: from}
		}
	}
}

// Receive handles the data of a Packet, and returns the responses. It ignores malformed data, as if that were lost.
func (d *Detector) Receive(now time.Time, from uint64, data []byte) []Packet {
	m, ok := decode(data)
	if !ok {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	p := d.peer(from)
	if p == nil {
		p = &peer{id: from} // its probes are answered all the same
	}
	if !p.aware || p.incarnation != m.incarnation {
		*p = peer{id: from, aware: true, since: d.round, incarnation: m.incarnation, window: newWindow()}
	}
	p.heartbeats, p.peers, p.cpu = 0, m.peers, m.cpu+d.load.CPU
	switch m.kind {
	case kindProbe:
		return []Packet{d.packet(p, message{kind: kindEcho, round: m.round, padded: m.padded})}
	case kindEcho:
		p.recordOutbound(m.received)
		p.complete(now, m.round, m.sync)
	case kindReport:
		p.report, p.reported = m, d.round
	}
	return nil
}

func (d *Detector) packet(to *peer, m message) Packet {
	m.incarnation, m.received, m.peers, m.sync, m.cpu = d.incarnation, to.inbound, uint64(len(d.peers)), d.load.Sync, d.load.CPU
	return Packet{To: to.id, Urgent: m.kind == kindReport, Data: m.encode()}
}

// Round evaluates the probes. It returns the packets to send and the slow stores, which may include this one.
func (d *Detector) Round(now time.Time, load Load) (out []Packet, slow []Verdict) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.round++
	d.load = load
	// Each peer gets one padded probe a second, or fewer in a large cluster: at most one leaves in a round.
	padEvery, hasPadded := uint64(max(roundsPerSecond, len(d.peers))), false
	period := pace(uint64(len(d.peers)))
	var probed []*peer
	for i, p := range d.peers {
		if !p.aware {
			continue
		}
		if probed = append(probed, p); d.round-p.since == warmUpRounds { // the first probes only measure the distance
			clear(p.probes[:])
		}
		p.age(now, d.round)
		if isTurn := (d.round+uint64(i))%period == 0; !isTurn && !p.suspected && p.isCalm() && d.round-p.since > warmUpRounds {
			p.repeat(d.round)
			continue
		}
		p.begin(now, d.round)
		padded := !hasPadded && d.round-p.padded >= padEvery
		if padded {
			p.padded, hasPadded = d.round, true
		}
		out = append(out, d.packet(p, message{kind: kindProbe, round: d.round, padded: padded}))
	}
	suspects := findSuspects(probed, d.round, load.Slowdown)
	if invariants.Enabled && 2*len(suspects) > len(d.peers) {
		invariants.Failf("store %d suspects %v, of %d peers", d.self, suspects, len(d.peers))
	}
	if slow = d.verdicts(); len(slow) > 0 && slow[0].Store == d.self {
		suspects = append(suspects, d.self)
	}
	if len(suspects)+len(d.suspects) > 0 || d.round%(roundsPerSecond*period) == 1 {
		for _, p := range d.peers {
			out = append(out, d.packet(p, message{kind: kindReport, suspects: suspects, name: d.name}))
		}
	}
	d.suspects = suspects
	return out, slow
}

// verdicts returns the slow stores. If this store is one, it is the first.
func (d *Detector) verdicts() (slow []Verdict) {
	votes, admitted := map[uint64]uint64{}, map[uint64]bool{}
	for _, p := range d.peers {
		if p.suspected {
			votes[p.id]++
		}
		if d.round-p.reported <= reportRounds {
			for _, id := range p.report.suspects {
				if id == p.id {
					admitted[id] = true
				} else {
					votes[id]++
				}
			}
		}
	}
	isSlow := func(id, since, peers uint64) bool { return d.round-since > warmUpRounds && votes[id] > max(1, peers/2) }
	if isSlow(d.self, 0, uint64(len(d.peers))) {
		slow = append(slow, Verdict{Store: d.self, Name: d.name})
	}
	for _, p := range d.peers {
		if p.aware && (isSlow(p.id, p.since, p.peers) || admitted[p.id] && p.suspected) {
			slow = append(slow, Verdict{Store: p.id, Name: p.report.name, Disk: p.disk})
		}
	}
	return slow
}

// Delays returns the mean delay of the recent probes of each peer that takes part in the protocol.
func (d *Detector) Delays() map[uint64]time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	delays := make(map[uint64]time.Duration, len(d.peers))
	for _, p := range d.peers {
		if p.aware {
			delays[p.id] = p.delay()
		}
	}
	return delays
}
