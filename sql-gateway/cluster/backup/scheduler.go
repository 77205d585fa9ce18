package backup

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/clusterclock"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
)

const (
	// schedulePoll is how often a gateway reads the schedules.
	schedulePoll = time.Second
	// scheduleLease is how long the other gateways wait for an owner that has died.
	scheduleLease = 20 * time.Second
	// A gateway at which a schedule has failed leaves it to the others, for a pause that doubles between these bounds.
	ownerPauseMin = 2 * schedulePoll
	ownerPauseMax = 2 * time.Minute
)

// Scheduler runs the backup schedules that this gateway owns. Every gateway has one, and they elect an owner for each schedule.
//
// The goroutine that calls Run owns terms. Known is safe for concurrent use.
type Scheduler struct {
	Gateway *Gateway
	// ID identifies this gateway.
	ID string
	// IsGone is coordination.Election.IsGone.
	IsGone func(ctx context.Context, gateway string) bool
	// Background may lower the priority of a full backup by changing its options. end is called after the backup.
	Background func(*Options) (end func())

	known atomic.Pointer[[]*Schedule]
	terms map[string]*term // the last one of each schedule
}

// term is the time during which this gateway owns one revision of a schedule.
type term struct {
	revision uint64
	cancel   context.CancelFunc
	// done is closed when the term has ended. Its goroutine sets pause before, and Run then sets notBefore.
	done      chan struct{}
	pause     time.Duration // zero unless the term has ended with a failure
	notBefore uint64        // timestamp
}

func (t *term) ended() bool {
	select {
	case <-t.done:
		return true
	default:
		return false
	}
}

// Known returns the schedules as this gateway has last read them. The caller must not change them.
func (s *Scheduler) Known() []*Schedule {
	if all := s.known.Load(); all != nil {
		return *all
	}
	return nil
}

// Run takes part in the elections until ctx is done. It then resigns, so that another gateway continues at once.
func (s *Scheduler) Run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	s.terms = make(map[string]*term)
	clock.Every(ctx, schedulePoll, func() {
		if err := s.poll(ctx, &running); err != nil && ctx.Err() == nil {
			s.Gateway.Log.Warn("cannot read or claim the backup schedules; retrying", "err", err)
		}
	})
}

// poll ends the terms that are over, and begins one for each schedule that has no owner. A gateway with a wrong
// clock owns none.
func (s *Scheduler) poll(ctx context.Context, running *sync.WaitGroup) error {
	all, now, err := s.Gateway.Schedules(ctx)
	if err != nil {
		return err
	}
	s.known.Store(&all)
	outlier := s.Gateway.Clock.State() == clusterclock.Outlier
	for name, t := range s.terms {
		i := slices.IndexFunc(all, func(stored *Schedule) bool { return stored.Name == name })
		obsolete := i < 0 || all[i].Revision != t.revision
		if obsolete || all[i].Owner != s.ID || outlier {
			t.cancel()
		}
		if obsolete && t.ended() {
			delete(s.terms, name)
		}
	}
	for _, stored := range all {
		if !outlier && s.mayCampaign(stored.Name, now) {
			err = errors.Join(err, s.campaign(ctx, stored.Name, now, running))
		}
	}
	return err
}

func (s *Scheduler) mayCampaign(name string, now uint64) bool {
	if last := s.terms[name]; last != nil {
		if !last.ended() {
			return false
		}
		if last.notBefore == 0 {
			last.notBefore = tso.Add(now, last.pause)
		}
		if now < last.notBefore {
			return false
		}
	}
	return true
}

// campaign begins a term unless another gateway is faster.
func (s *Scheduler) campaign(ctx context.Context, name string, now uint64, running *sync.WaitGroup) error {
	stored, _, err := s.election(name).Campaign(ctx, now)
	if errors.Is(err, coordination.ErrNotLeader) || errors.Is(err, coordination.ErrNoRecord) {
		return nil
	}
	if err != nil {
		return err
	}
	var pause time.Duration
	if last := s.terms[name]; last != nil {
		pause = last.pause
	}
	ctx, cancel := context.WithCancel(ctx)
	t := &term{revision: stored.Revision, cancel: cancel, done: make(chan struct{})}
	s.terms[name] = t
	o := s.newOwner(stored)
	running.Go(func() {
		defer close(t.done)
		defer cancel()
		if failed := o.serve(ctx); !failed {
			return
		}
		if t.pause = ownerPauseMin; !o.flushed {
			t.pause = min(max(2*pause, ownerPauseMin), ownerPauseMax)
		}
	})
	return nil
}

func (s *Scheduler) election(name string) *coordination.Election[Schedule] {
	return &coordination.Election[Schedule]{
		ID: s.ID, TTL: scheduleLease, IsGone: s.IsGone,
		Lease: func(r *Schedule) (*string, *uint64) { return &r.Owner, &r.Expires },
		Modify: func(ctx context.Context, change coordination.Change[Schedule]) (*Schedule, error) {
			return s.Gateway.modifySchedule(ctx, name, change)
		},
	}
}

func (s *Scheduler) newOwner(stored *Schedule) *owner {
	return &owner{
		g: s.Gateway, background: s.Background, election: s.election(stored.Name), schedule: stored,
		log: s.Gateway.Log.With("schedule", stored.Name),
	}
}
