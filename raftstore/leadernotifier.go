package raftstore

import (
	"cmp"
	"slices"

	"github.com/pingcap/kvproto/pkg/metapb"
	"golang.org/x/sync/errgroup"
)

// leaderNotifier calls Observer.OnLeader asynchronously, so that a slow observer does not block a write loop. Any goroutine may
// queue a notice; only the notifier's goroutine, or the Stepper, drains the mailbox.
type leaderNotifier struct {
	sup      *supervisor
	observer Observer

	box *mailbox[leaderNotice]
}

// leaderNotice records that this store leads a region in a term.
type leaderNotice struct {
	region *metapb.Region
	term   uint64
}

// observersMax limits the number of concurrent calls to the observer.
const observersMax = 16

// notifyLeader queues a call of Observer.OnLeader.
func (ln *leaderNotifier) notifyLeader(region *metapb.Region, term uint64) {
	ln.box.put(leaderNotice{region, term})
}

// run delivers the queued notices in batches until the store stops. A batch has only the latest notice of each region.
func (ln *leaderNotifier) run() {
	var spare []leaderNotice
	for {
		select {
		case <-ln.sup.stopping:
			return
		case <-ln.box.wake:
		}
		notices := ln.box.take(spare)
		var calls errgroup.Group
		calls.SetLimit(observersMax)
		for _, n := range latestNotices(notices) {
			calls.Go(func() error {
				ln.observer.OnLeader(n.region, n.term)
				return nil
			})
		}
		_ = calls.Wait() // the calls never fail
		spare = notices
	}
}

// latestNotices returns the last notice of each region, sorted by region id.
func latestNotices(notices []leaderNotice) []leaderNotice {
	latest := map[uint64]leaderNotice{}
	for _, n := range notices {
		latest[n.region.Id] = n
	}
	list := make([]leaderNotice, 0, len(latest))
	for _, n := range latest {
		list = append(list, n)
	}
	slices.SortFunc(list, func(a, b leaderNotice) int { return cmp.Compare(a.region.Id, b.region.Id) })
	return list
}
