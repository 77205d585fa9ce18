package raftstore

import "time"

// syncCommittedWait is how long SyncCommitted waits for the write loops.
const syncCommittedWait = time.Second

// SyncCommitted makes it durable that the entries applied so far are committed. They are in the log already, but a crash can lose
// the commit index, and the leader that an unsafe recovery elects may then replace them unnoticed. After this call, that is a fork
// (see screenForFork).
//
// It costs one sync of the log for each write loop. If these are stopped or stalled, it flushes the data with its applied indexes
// instead. It must not be called in a write loop.
func (s *Store) SyncCommitted() error {
	synced := make([]chan struct{}, len(s.writeLoops))
	for i, l := range s.writeLoops {
		synced[i] = make(chan struct{})
		l.post(func(l *writeLoop) { l.syncHardStates(synced[i]) })
	}
	timeout, stop := s.clock.NewTicker(syncCommittedWait * time.Duration(s.slowdown()))
	defer stop()
	for _, done := range synced {
		select {
		case <-done:
		case <-s.sup.stopping:
			return s.data.Flush()
		case <-timeout:
			return s.data.Flush()
		}
	}
	return nil
}

// syncHardStates starts a sync of the current batch, which has all commit indexes that no earlier batch has, and closes synced when
// it is durable.
func (l *writeLoop) syncHardStates(synced chan struct{}) {
	for _, p := range l.peers {
		if p.stopped || p.rn == nil {
			continue
		}
		p.log.RequireSync(l.batch)
		l.start()
		l.inFlight[len(l.inFlight)-1].synced = synced
		return
	}
	close(synced)
}
