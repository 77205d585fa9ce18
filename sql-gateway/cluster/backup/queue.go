package backup

import "sync"

// queue holds the tasks of a job that wait for a store or for this process. It is safe for concurrent use: mu guards all fields.
type queue struct {
	mu      sync.Mutex
	changed sync.Cond
	byHome  map[uint64][]*assignment
	failed  []*assignment // at a store
	left    int           // tasks that have not succeeded
	stores  int           // that take tasks
	closed  bool
}

func newQueue(all []*assignment) *queue {
	q := &queue{byHome: make(map[uint64][]*assignment), left: len(all)}
	q.changed.L = &q.mu
	for _, a := range all {
		q.byHome[a.home] = append(q.byHome[a.home], a)
	}
	return q
}

func (q *queue) update(change func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	change()
	q.changed.Broadcast()
}

// addStores changes the number of stores that take tasks.
func (q *queue) addStores(n int) { q.update(func() { q.stores += n }) }

// putBack leaves a task that has failed at a store to this process.
func (q *queue) putBack(a *assignment) { q.update(func() { q.failed = append(q.failed, a) }) }

// finish records that a task has succeeded.
func (q *queue) finish() { q.update(func() { q.left-- }) }

// close withdraws all tasks.
func (q *queue) close() { q.update(func() { q.closed = true }) }

// nextForStore returns the next task for a store, or nil if none is left.
func (q *queue) nextForStore(id uint64) *assignment {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return nil
	}
	return q.pop(id)
}

// pop removes a task whose home is the given store, or else one of the store that has most.
func (q *queue) pop(home uint64) *assignment {
	if len(q.byHome[home]) == 0 {
		for id, tasks := range q.byHome {
			if len(tasks) > len(q.byHome[home]) {
				home = id
			}
		}
	}
	tasks := q.byHome[home]
	if len(tasks) == 0 {
		return nil
	}
	q.byHome[home] = tasks[1:]
	return tasks[0]
}

// nextLocal waits for a task that this process must run. It returns nil when all tasks have succeeded or the queue is closed.
func (q *queue) nextLocal() *assignment {
	q.mu.Lock()
	defer q.mu.Unlock()
	for ; q.left > 0 && !q.closed; q.changed.Wait() {
		if len(q.failed) > 0 {
			a := q.failed[0]
			q.failed = q.failed[1:]
			return a
		}
		if q.stores > 0 {
			continue
		}
		if a := q.pop(0); a != nil {
			return a
		}
	}
	return nil
}
