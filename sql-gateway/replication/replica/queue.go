package replica

import (
	"cmp"
	"slices"
	"sync"
)

// job is an in-flight transaction and its node in the dependency graph.
type job struct {
	*Transaction
	keys writeSet
	// blockers is the number of unfinished jobs that this one depends on. dependents lists the jobs that depend on this one.
	blockers   int
	dependents []*job
	claimed    bool // a worker has dequeued it
	finished   bool
	err        error // why it cannot be applied
}

const (
	// batchMax and batchBytes bound the number and the total size of the transactions in one commit.
	batchMax   = 32
	batchBytes = 1 << 20
)

// queue schedules jobs so that those with a common conflict key run in source order. The applier's mutex guards it and must be held
// for every method except init.
type queue struct {
	notEmpty *sync.Cond // signalled when a job becomes ready or the queue is closed
	ready    []*job     // jobs without blockers, in source order
	// owners maps each conflict key to the last unfinished job that has it exclusively.
	owners map[uint64]*job
	// sharers maps each key to the unfinished jobs that share it and were added after its owner.
	sharers map[uint64][]*job
	// limit is a job that has failed, or nil. Jobs after it are not handed out.
	limit  *job
	closed bool
}

func (q *queue) init(mu *sync.Mutex) {
	q.notEmpty, q.owners, q.sharers = sync.NewCond(mu), make(map[uint64]*job), make(map[uint64][]*job)
}

// add queues j so that it runs after all earlier jobs that conflict with it.
func (q *queue) add(j *job, keys writeSet) {
	j.keys = keys
	follow := func(before *job) {
		if before != nil && before != j && (len(before.dependents) == 0 || before.dependents[len(before.dependents)-1] != j) {
			before.dependents = append(before.dependents, j)
			j.blockers++
		}
	}
	for _, k := range keys.exclusive {
		follow(q.owners[k])
		for _, before := range q.sharers[k] {
			follow(before)
		}
		q.owners[k] = j
		delete(q.sharers, k)
	}
	for _, k := range keys.shared {
		follow(q.owners[k])
		q.sharers[k] = append(q.sharers[k], j)
	}
	if j.blockers == 0 {
		q.push(j)
	}
}

func (q *queue) push(j *job) {
	at, _ := slices.BinarySearchFunc(q.ready, j, compareSeq)
	q.ready = slices.Insert(q.ready, at, j)
	q.notEmpty.Signal()
}

func compareSeq(a, b *job) int { return cmp.Compare(a.End.Seq, b.End.Seq) }

func (q *queue) beyondLimit(j *job) bool { return q.limit != nil && compareSeq(j, q.limit) > 0 }

// nextBatch waits for a ready job. It returns that job together with dependents whose blockers are all in the batch, in source
// order. They need not wait, because the batch is one commit. It returns nil when the queue is closed.
func (q *queue) nextBatch() []*job {
	for (len(q.ready) == 0 || q.beyondLimit(q.ready[0])) && !q.closed {
		q.notEmpty.Wait()
	}
	if q.closed {
		return nil
	}
	batch, size := []*job{q.ready[0]}, q.ready[0].size
	q.ready = q.ready[1:]
	inBatch := make(map[*job]int) // per job, the number of its blockers in the batch
	for i := 0; i < len(batch); i++ {
		batch[i].claimed = true
		for _, j := range batch[i].dependents {
			if inBatch[j]++; inBatch[j] == j.blockers && len(batch) < batchMax && size+j.size <= batchBytes && !q.beyondLimit(j) {
				batch, size = append(batch, j), size+j.size
			}
		}
	}
	slices.SortFunc(batch, compareSeq)
	return batch
}

// finish marks j as applied and unblocks its dependents.
func (q *queue) finish(j *job) {
	j.finished = true
	for _, k := range j.keys.shared {
		if q.sharers[k] = slices.DeleteFunc(q.sharers[k], func(s *job) bool { return s == j }); len(q.sharers[k]) == 0 {
			delete(q.sharers, k)
		}
	}
	for _, k := range j.keys.exclusive {
		if q.owners[k] == j {
			delete(q.owners, k)
		}
	}
	for _, n := range j.dependents {
		if n.blockers--; n.blockers == 0 && !n.claimed {
			q.push(n)
		}
	}
	j.dependents = nil
}

func (q *queue) close() {
	q.closed = true
	q.notEmpty.Broadcast()
}
