package txn

import (
	"context"
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/storage"
)

// latchShards is a power of two. A command takes each shard's mutex once, as long as it need not wait.
const (
	latchShards     = 64
	latchShardShift = 64 - 6
)

// latches make commands on the same key follow one another, from their snapshot until their write is applied. A latch
// is held by one command; others queue in order of arrival. Latches belong to the hashes of keys and are taken in
// ascending order, all of a command's at once, so commands cannot wait for each other in a circle.
//
// A large command takes its latches of a shard as they are, without an entry for each, where no other command has one of them; see bulkLatches.
//
// A command whose write is submitted can name an heir: a transaction whose next command joins it instead of waiting. Others wait for
// both.
type latches struct {
	shards [latchShards]latchShard
	now    func() time.Time
	// onWait is called when a command has started to wait for a latch.
	onWait func()
	resume func(context.Context) // see ManagerOptions.Resume
	// bulkMin is the number of latches from which on a command is large.
	bulkMin int
}

const bulkLatchesMin = 16 * latchShards

type latchShard struct {
	mu   sync.Mutex
	held map[uint64]latch // by hash
	bulk []*bulkLatches
}

// bulkLatches are latches of one command that have no entries in held, but for those that others have asked for since.
type bulkLatches struct {
	set   latchSet
	asked []uint64
}

// latch is the state of one that is held.
type latch struct {
	waiters []chan struct{} // commands behind the holder; one is woken by closing its channel
	joined  int             // heirs that hold it, beside or after the first command
	heir    uint64          // start_ts of the transaction that may join; 0: none
	order   *storage.WriteOrder
}

// inheritance is a latch that a command has joined.
type inheritance struct {
	hash  uint64
	order *storage.WriteOrder // of the write of the command before
}

func newLatches(now func() time.Time) *latches {
	l := &latches{now: now, onWait: func() {}, resume: func(context.Context) {}, bulkMin: bulkLatchesMin}
	for i := range l.shards {
		l.shards[i].held = make(map[uint64]latch)
	}
	return l
}

// latchSet is the hashes of a command's keys, ascending and distinct.
type latchSet []uint64

// newLatchSet makes a set in place of room, or elsewhere if it is too large.
func newLatchSet(room latchSet, keys [][]byte) latchSet {
	set := slices.Grow(room[:0], len(keys))
	for _, k := range keys {
		set = append(set, xxh3.Hash(k))
	}
	slices.Sort(set)
	return slices.Compact(set)
}

func (l *latches) shard(hash uint64) *latchShard { return &l.shards[hash>>latchShardShift] }

// latchClaim is how a command asks for latches.
type latchClaim struct {
	heir   uint64        // the transaction that the command belongs to, if it may have been named; 0: it was not
	joined []inheritance // set by acquire
}

// acquire takes all latches of the set and tells how long it has waited for them. It gives up, holding none, when ctx ends.
func (l *latches) acquire(ctx context.Context, set latchSet, by *latchClaim) (waited time.Duration, err error) {
	for i := 0; i < len(set); {
		s := l.shard(set[i])
		if len(set) >= l.bulkMin && by.heir == 0 {
			if n := s.takeBulk(set[i:], set[i]>>latchShardShift); n > 0 {
				i += n
				continue
			}
		}
		n, wait := s.take(set[i:], set[i]>>latchShardShift, by)
		i += n
		if wait == nil {
			continue
		}
		l.onWait()
		asked := l.now()
		select {
		case <-wait:
			l.resume(ctx)
			waited += l.now().Sub(asked)
			i++
		case <-ctx.Done():
			if s.abandon(set[i], wait) {
				i++
			}
			l.release(set[:i])
			return waited, ctx.Err()
		}
	}
	return waited, nil
}

// take takes latches of set that lie in the shard, up to the first that is held. There it queues and returns what to
// wait for.
func (s *latchShard) take(set latchSet, shard uint64, by *latchClaim) (n int, wait chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for ; n < len(set) && set[n]>>latchShardShift == shard; n++ {
		l, held := s.find(set[n])
		switch {
		case !held:
		case by.heir != 0 && l.heir == by.heir:
			by.joined = append(by.joined, inheritance{set[n], l.order})
			l.joined++
			l.heir, l.order = 0, nil
		default:
			wait = make(chan struct{})
			l.waiters = append(l.waiters, wait)
			s.held[set[n]] = l
			return n, wait
		}
		s.held[set[n]] = l
	}
	return n, nil
}

// takeBulk takes all latches of set that lie in the shard, or none if another command has one of them.
func (s *latchShard) takeBulk(set latchSet, shard uint64) (n int) {
	n = sort.Search(len(set), func(i int) bool { return set[i]>>latchShardShift > shard })
	set = set[:n]
	s.mu.Lock()
	defer s.mu.Unlock()
	for hash := range s.held {
		if _, taken := slices.BinarySearch(set, hash); taken {
			return 0
		}
	}
	for _, b := range s.bulk {
		if b.set.meets(set) {
			return 0
		}
	}
	s.bulk = append(s.bulk, &bulkLatches{set: set})
	return n
}

// meets reports whether two sets have a latch in common.
func (set latchSet) meets(other latchSet) bool {
	for len(set) > 0 && len(other) > 0 {
		switch {
		case set[0] == other[0]:
			return true
		case set[0] < other[0]:
			set = set[1:]
		default:
			other = other[1:]
		}
	}
	return false
}

// find returns the entry of a latch that is held, and makes it if a large command has the latch.
func (s *latchShard) find(hash uint64) (l latch, held bool) {
	if l, held = s.held[hash]; held {
		return l, true
	}
	for _, b := range s.bulk {
		if _, held = slices.BinarySearch(b.set, hash); held {
			b.asked = append(b.asked, hash)
			s.held[hash] = latch{}
			return latch{}, true
		}
	}
	return latch{}, false
}

// awaited reports whether commands wait for a latch.
func (l *latches) awaited(hash uint64) bool {
	s := l.shard(hash)
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.held[hash].waiters) > 0
}

// bequeath lets the next command of a transaction join the holder of a latch, whose write has the given order.
func (l *latches) bequeath(hash, heir uint64, order *storage.WriteOrder) {
	s := l.shard(hash)
	s.mu.Lock()
	defer s.mu.Unlock()
	held, _ := s.find(hash)
	held.heir, held.order = heir, order
	s.held[hash] = held
}

// abandon leaves the queue. It returns true if the latch has been handed over meanwhile.
func (s *latchShard) abandon(hash uint64, wait chan struct{}) (owned bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.held[hash]
	i := slices.Index(l.waiters, wait)
	if i < 0 {
		return true
	}
	l.waiters = slices.Delete(l.waiters, i, i+1)
	s.held[hash] = l
	return false
}

// release hands each latch to the command that has waited longest, once all that hold it have released it.
func (l *latches) release(set latchSet) {
	for i := 0; i < len(set); {
		i += l.shard(set[i]).release(set[i:], set[i]>>latchShardShift)
	}
}

func (s *latchShard) release(set latchSet, shard uint64) (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for n < len(set) && set[n]>>latchShardShift == shard {
		at := slices.IndexFunc(s.bulk, func(b *bulkLatches) bool { return &b.set[0] == &set[n] })
		if at < 0 {
			s.handOver(set[n])
			n++
			continue
		}
		b := s.bulk[at]
		s.bulk = slices.Delete(s.bulk, at, at+1)
		for _, hash := range b.asked {
			s.handOver(hash)
		}
		n += len(b.set)
	}
	return n
}

// handOver ends one command's hold of a latch that has an entry.
func (s *latchShard) handOver(hash uint64) {
	l := s.held[hash]
	switch {
	case l.joined > 0:
		l.joined--
		s.held[hash] = l
	case len(l.waiters) == 0:
		delete(s.held, hash)
	default:
		s.held[hash] = latch{waiters: l.waiters[1:]}
		close(l.waiters[0])
	}
}
