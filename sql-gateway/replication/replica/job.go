package replica

import (
	"cmp"
	"slices"
	"sync"
)

// job is a transaction on its way.
type job struct {
	*Transaction
	keys []uint64
	// waits is how many transactions have to be done before, and next are those that wait for this one.
	waits int
	next  []*job
	taken bool // by a worker
	ended bool
}

const (
	// togetherMax is how many transactions are committed together at most, and togetherBytes how large they are.
	togetherMax   = 32
	togetherBytes = 1 << 20
)

// queue has the jobs that no worker has taken, in the order that their keys ask for. Its lock is that of the applier.
type queue struct {
	filled *sync.Cond // when a job can be taken, or none will come any more
	ready  []*job     // that wait for nothing, in the order of the source
	// owners are the last jobs to have a key.
	owners map[uint64]*job
	closed bool
}

func (q *queue) init(mu *sync.Mutex) {
	q.filled, q.owners = sync.NewCond(mu), make(map[uint64]*job)
}

// add puts a job behind all others that have a key in common with it.
func (q *queue) add(j *job, keys []uint64) {
	j.keys = keys
	for _, k := range keys {
		if before := q.owners[k]; before != nil && !slices.Contains(before.next, j) {
			before.next = append(before.next, j)
			j.waits++
		}
		q.owners[k] = j
	}
	if j.waits == 0 {
		q.push(j)
	}
}

func (q *queue) push(j *job) {
	at, _ := slices.BinarySearchFunc(q.ready, j, inOrder)
	q.ready = slices.Insert(q.ready, at, j)
	q.filled.Signal()
}

func inOrder(a, b *job) int { return cmp.Compare(a.End.Seq, b.End.Seq) }

// take waits for a job that waits for nothing, and gives it with those that wait only for it and each other: committed together, they do not have to. It gives
// none when the queue is closed.
func (q *queue) take() []*job {
	for len(q.ready) == 0 && !q.closed {
		q.filled.Wait()
	}
	if q.closed {
		return nil
	}
	list, size := []*job{q.ready[0]}, q.ready[0].size
	q.ready = q.ready[1:]
	met := make(map[*job]int) // how many of the list each waits for
	for i := 0; i < len(list); i++ {
		list[i].taken = true
		for _, j := range list[i].next {
			if met[j]++; met[j] == j.waits && len(list) < togetherMax && size+j.size <= togetherBytes {
				list, size = append(list, j), size+j.size
			}
		}
	}
	slices.SortFunc(list, inOrder)
	return list
}

// end notes that a job is done, so that others may be taken.
func (q *queue) end(j *job) {
	j.ended = true
	for _, k := range j.keys {
		if q.owners[k] == j {
			delete(q.owners, k)
		}
	}
	for _, n := range j.next {
		if n.waits--; n.waits == 0 && !n.taken {
			q.push(n)
		}
	}
	j.next = nil
}

func (q *queue) close() {
	q.closed = true
	q.filled.Broadcast()
}
