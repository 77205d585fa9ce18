package claim

import (
	"maps"
	"math"
	"slices"
	"sync"
)

// A placement driver on an older copy of its own directory admits an equally old store. Stores therefore check each other too.
// Each raft message has the sender's stamp. A store accepts no message from a new process of another store until it has seen from
// that directory's History that no start has skipped a stamp that it knows. Until then it keeps the stamps of the earlier
// processes, whatever the placement driver says. No vote or acknowledgement of an older copy is therefore counted by a store that
// knows a later stamp, in whatever order processes start, stall and reconnect.

// RevokedSeq is the Seq that is recorded for a process on an older copy. It makes all stamps of that process outdated.
const RevokedSeq = math.MaxUint64

// Knowledge holds the stamps and removals that a store knows.
type Knowledge struct {
	Peers
	// Unchecked has, by store, the last stamps of earlier processes that have not been compared with the History of the latest one.
	Unchecked map[uint64][]Stamp `json:"unchecked,omitempty"`
}

// Witness checks the raft messages of other stores. It implements raftstore.Gate, and is safe for concurrent use.
type Witness struct {
	self    uint64
	exposed func(store uint64)

	mu        sync.Mutex
	directory *Directory
	known     Knowledge
	checkedBy map[uint64]bool // stores that do not need this directory's history
	exposedBy uint64          // the store that knows a later stamp of this one, or 0
}

// NewWitness returns the witness of a store. It calls exposed, which must not block or use the witness, when it finds that a store
// runs on an older copy. That may be the store itself.
func NewWitness(self uint64, known Knowledge, exposed func(store uint64)) *Witness {
	return &Witness{self: self, exposed: exposed, known: known.clone(), checkedBy: map[uint64]bool{}}
}

func (k Knowledge) clone() Knowledge {
	c := Knowledge{Peers: k.Merge(Peers{}), Unchecked: map[uint64][]Stamp{}}
	maps.Copy(c.Unchecked, k.Unchecked) // the slices are never changed in place
	return c
}

// Bind sets the store's directory. It must be called before raft starts.
func (w *Witness) Bind(d *Directory) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.directory = d
}

// Knowledge returns a copy of what the witness knows.
func (w *Witness) Knowledge() Knowledge {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.known.clone()
}

// ExposedBy returns the store that knows a later stamp of this one, or 0. If there is one, the witness admits no more messages.
func (w *Witness) ExposedBy() uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.exposedBy
}

// Learn adds what the placement driver knows.
func (w *Witness) Learn(p Peers) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for id, s := range p.Stamps {
		w.note(id, s)
	}
	w.known.Peers = w.known.Merge(p)
	for _, id := range w.known.Removed {
		delete(w.known.Unchecked, id)
	}
}

// note records a stamp of a store. If it is of a new process, the former stamp remains to be checked.
func (w *Witness) note(id uint64, s Stamp) {
	last := w.known.Stamps[id]
	if !last.Before(s) {
		return
	}
	if last.Run != 0 && last.Run != s.Run && id != w.self {
		earlier := w.known.Unchecked[id]
		w.known.Unchecked[id] = slices.Concat(earlier[:min(len(earlier), keptStarts-1)], []Stamp{last})
	}
	w.known.Stamps[id] = s
}

// Unchecked returns, in order, the stores whose history the witness needs. An empty message with a Header asks for it.
func (w *Witness) Unchecked() []uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Sorted(maps.Keys(w.known.Unchecked))
}

// Header returns the header of a message to a store.
func (w *Witness) Header(to uint64) []byte {
	w.mu.Lock()
	defer w.mu.Unlock()
	own := w.directory.record.Load()
	h := header{sender: own.Stamp, receiver: w.known.Stamps[to], wantsHistory: len(w.known.Unchecked[to]) > 0}
	if !w.checkedBy[to] {
		h.hasHistory, h.history = true, own.History
	}
	return h.encode()
}

// Admit reports whether a message from a store may reach raft, and whether that store needs a Header in response.
func (w *Witness) Admit(from uint64, raw []byte) (admit, respond bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.exposedBy != 0 {
		return false, false
	}
	if _, removed := slices.BinarySearch(w.known.Removed, from); removed || len(raw) == 0 {
		return true, false // the former has to learn of its removal; earlier releases send no header
	}
	h, ok := decodeHeader(raw)
	if !ok {
		return false, false
	}
	own := w.directory.record.Load().Stamp
	if own.Before(h.receiver) {
		w.exposedBy = from
		w.exposed(w.self)
		return false, false
	}
	w.checkedBy[from] = h.receiver.Run == own.Run && !h.wantsHistory
	admit = w.checkSender(from, h)
	return admit, !admit || h.wantsHistory
}

// checkSender reports whether a header is from the latest process of a store, on a directory that has all known stamps.
func (w *Witness) checkSender(id uint64, h header) bool {
	if h.sender.Run < w.known.Stamps[id].Run {
		return false
	}
	w.note(id, h.sender)
	if earlier := w.known.Unchecked[id]; len(earlier) > 0 {
		if !h.hasHistory {
			return false
		}
		delete(w.known.Unchecked, id)
		if slices.ContainsFunc(earlier, h.history.Skips) {
			w.known.Stamps[id] = Stamp{Run: h.sender.Run, Seq: RevokedSeq}
			w.exposed(id)
		}
	}
	return w.known.Stamps[id].Seq != RevokedSeq
}
