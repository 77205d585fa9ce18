// Package slowstore finds the stores that replicate much more slowly than their peers, whatever the cause.
//
// # Signal
//
// Each store probes the stores with which it shares regions. A probe and its echo travel in the queues and connections of raft's
// entries, and some are larger than any packet. The delay of a probe is its round trip plus the time of the other store's recent
// log syncs, which is the time that replicating an entry takes. Probes do not depend on leadership or load, so a store that leads
// nothing is still measured. Three things are not held against a store: its distance, the time behind bulk data that moves, and
// the time that its busy process waits for a CPU.
//
// A store with many peers probes them in turn, so that its traffic does not grow with the cluster. After one late probe, it probes
// that peer in every round.
//
// # Verdict
//
// A store suspects a peer whose delay is persistently far above that of its other peers. It sends its suspects to all peers, in
// small reports that travel with raft's heartbeats. A store is slow if most of its peers suspect it, and at least two. Every store
// counts for itself, so the verdict needs neither the slow store nor the placement driver.
//
// In a large cluster, the peers of a store may share no regions with one another, so that only this store receives all reports. It
// therefore names itself in its own, and the peers that suspect it accept that verdict.
//
// # Invariants
//
//   - A store suspects at most half of its peers. A symptom that all stores share, or one broken link, makes no store slow.
//   - A store that has never sent a message of this package is not suspected.
//   - Verdicts may be wrong or differ between stores. Callers must not depend on them for safety.
package slowstore
