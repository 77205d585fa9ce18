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
	finished   bool
	err        error // why it cannot be applied
}

const (
	// batchMax and batchBytes bound the number and the total size of the transactions in one commit.
	batchMax   = 128
	batchBytes = 1 << 20
)

// queue hands out jobs in source order, each once the earlier ones with a common conflict key have finished. The applier's mutex
// guards it and must be held for every method except init.
type queue struct {
	notEmpty *sync.Cond // signalled when the first pending job may be ready, or the queue is closed
	pending  []*job     // jobs that no worker has taken, in source order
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
	q.pending = append(q.pending, j)
	q.signalIfReady()
}

// isReady reports whether the first pending job can run.
func (q *queue) isReady() bool {
	return len(q.pending) > 0 && q.pending[0].blockers == 0 && !q.beyondLimit(q.pending[0])
}

func (q *queue) signalIfReady() {
	if q.isReady() {
		q.notEmpty.Signal()
	}
}

func compareSeq(a, b *job) int { return cmp.Compare(a.End.Seq, b.End.Seq) }

func (q *queue) beyondLimit(j *job) bool { return q.limit != nil && compareSeq(j, q.limit) > 0 }

// nextBatch waits until the first pending job is ready. It returns that job, and the following ones whose blockers are all in the
// batch. Those need not wait, because the batch is one commit. It returns nil when the queue is closed.
func (q *queue) nextBatch() []*job {
	for !q.isReady() && !q.closed {
		q.notEmpty.Wait()
	}
	if q.closed {
		return nil
	}
	n, size := 0, 0
	inBatch := make(map[*job]int) // per job, the number of its blockers in the batch
	for _, j := range q.pending[:min(len(q.pending), batchMax)] {
		if size += j.size; n > 0 && (inBatch[j] < j.blockers || size > batchBytes || q.beyondLimit(j)) {
			break
		}
		for _, later := range j.dependents {
			inBatch[later]++
		}
		n++
	}
	batch := slices.Clone(q.pending[:n])
	q.pending = slices.Delete(q.pending, 0, n)
	q.signalIfReady()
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
		n.blockers--
	}
	j.dependents = nil
	q.signalIfReady()
}

func (q *queue) close() {
	q.closed = true
	q.notEmpty.Broadcast()
}
