package slowstore

import (
	"slices"
	"time"
)

const (
	// windowRounds is the number of recent probes that count.
	windowRounds = 5 * roundsPerSecond
	// delayMax is the delay of a lost probe, and bounds that of others.
	delayMax = time.Second

	// The distance of a store is its shortest round trip in this period of distanceRounds and the last, and at most distanceMax.
	distanceRounds = 3600 * roundsPerSecond
	distanceMax    = 500 * time.Millisecond

	// A probe has waited behind bulk data if the link has meanwhile carried bulkBytes, at bulkRate bytes a second or more.
	bulkBytes, bulkRate = 256 << 10, 1 << 20

	// cpuWaits is how often a probe may wait for a CPU in each process, and cpuWaitMax for how long in all.
	cpuWaits, cpuWaitMax = 4, 500 * time.Millisecond
)

// probe is one measurement. The zero value has no delay.
type probe struct {
	round   uint64
	sent    time.Time
	carried uint64        // window.carried at that time
	cpu     time.Duration // window.cpu at that time
	pending bool
	// network and sync are the parts of the delay, or of its lower bound while the probe is pending.
	network, sync time.Duration
}

func (p *probe) delay() time.Duration { return min(p.network+p.sync, delayMax) }

// window holds the recent probes of one store.
type window struct {
	probes   [windowRounds]probe // by round
	shortest [2]time.Duration    // round trips in this period and the last
	// inbound and outbound count the bytes of entries and snapshots that have arrived here and there. They never decrease.
	inbound, outbound uint64
	counter           uint64        // message.received of the last echo
	cpu               time.Duration // the sum of the scheduling delays of both processes
}

func newWindow() window { return window{shortest: [2]time.Duration{distanceMax, distanceMax}} }

func (w *window) carried() uint64         { return w.inbound + w.outbound }
func (w *window) distance() time.Duration { return min(w.shortest[0], w.shortest[1]) }

// recordOutbound records the other store's count of received bytes, which may have restarted from 0.
func (w *window) recordOutbound(counter uint64) {
	w.outbound += counter - min(w.counter, counter)
	w.counter = counter
}

// age updates the delays of the pending probes at the start of a round. A call of begin or repeat follows.
func (w *window) age(now time.Time, round uint64) {
	if round%distanceRounds == 0 {
		w.shortest = [2]time.Duration{distanceMax, w.shortest[0]}
	}
	for i := range w.probes {
		if p := &w.probes[i]; p.pending {
			p.network = w.networkDelay(p, now)
		}
	}
}

// begin replaces the oldest probe with that of a new round.
func (w *window) begin(now time.Time, round uint64) {
	w.probes[round%windowRounds] = probe{round: round, sent: now, carried: w.carried(), cpu: w.cpu, pending: true}
}

// isCalm reports whether all recent probes have returned without a delay that could count as late.
func (w *window) isCalm() bool {
	return !slices.ContainsFunc(w.probes[:], func(p probe) bool { return p.pending || p.delay() > delayMin })
}

// repeat lets the last result stand for a round without a probe. The window must be calm.
func (w *window) repeat(round uint64) {
	last := w.probes[(round-1)%windowRounds]
	last.round = round
	w.probes[round%windowRounds] = last
}

// complete records the echo of a probe.
func (w *window) complete(now time.Time, round uint64, sync time.Duration) {
	if p := &w.probes[round%windowRounds]; p.pending && p.round == round {
		w.shortest[0] = min(w.shortest[0], max(now.Sub(p.sent), 0))
		p.pending, p.network, p.sync = false, w.networkDelay(p, now), sync
	}
}

// networkDelay returns the part of a probe's age that distance and load do not explain.
func (w *window) networkDelay(p *probe, now time.Time) time.Duration {
	age, bytes := now.Sub(p.sent), w.carried()-p.carried
	if bytes >= bulkBytes && float64(bytes) >= bulkRate*age.Seconds() {
		return 0
	}
	return min(max(age-w.distance()-min(cpuWaits*w.cpu, cpuWaitMax), 0), delayMax)
}

// delay returns the mean delay.
func (w *window) delay() (mean time.Duration) {
	for i := range w.probes {
		mean += w.probes[i].delay()
	}
	return mean / windowRounds
}

// jitter returns the mean delay that is normal for the link. Long routes and waits for a CPU vary, so subtracting their usual
// times leaves a remainder.
func (w *window) jitter() time.Duration {
	var cpu time.Duration
	for i := range w.probes {
		cpu = max(cpu, w.probes[i].cpu)
	}
	return w.distance()/2 + min(2*cpu, cpuWaitMax/2)
}

// mostlySyncs reports whether the store's disk accounts for most of the delay.
func (w *window) mostlySyncs() bool {
	var lead time.Duration
	for i := range w.probes {
		lead += w.probes[i].sync - w.probes[i].network
	}
	return lead > 0
}

// late returns the number of probes with a delay above limit, and the rounds from the first of them to the last.
func (w *window) late(limit time.Duration) (n int, span uint64) {
	var first, last uint64
	for i := range w.probes {
		if p := &w.probes[i]; p.delay() > limit {
			if n++; n == 1 {
				first = p.round
			}
			first, last = min(first, p.round), max(last, p.round)
		}
	}
	return n, last - first
}
