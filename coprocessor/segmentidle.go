package coprocessor

import (
	"context"
	"errors"
	"slices"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/executor/priority"
	"github.com/scree-db/scree/storage/columnar"
)

// A query builds only the columns that it reads. The other known columns of a table, mostly learned from ANALYZE, are built while
// the store is idle, so that the first query on any column finds it. An idle build has the lowest priority and evicts no other
// segment. It is preempted when a query needs a missing column of the same part (the range of a table or index within one region).

// idleBuild is the handle of a build that queries may preempt. The goroutine that runs the build publishes it in part.idle under
// segments.mu, and closes ended after it has recorded the outcome. Any goroutine may call cancel.
type idleBuild struct {
	cancel context.CancelCauseFunc
	ended  chan struct{}
}

// errPreempted is the cause with which a query cancels an idle build.
var errPreempted = errors.New("columnar build preempted by a query")

// recordColumns records that columns of a key space are in use. all means that keys is the complete list, as from ANALYZE, and
// replaces the known columns. The caller holds s.mu.
func (s *segments) recordColumns(space keySpace, keys []columnar.ColumnKey, all bool) {
	if len(s.known) >= partsMax {
		clear(s.known)
	}
	known := s.known[space]
	if all {
		known = nil
	}
	if more := missing(keys, known); len(more) > 0 && len(known)+len(more) <= wantedMax {
		s.known[space] = slices.Concat(known, more)
	}
}

// buildIdle builds missing columns whenever the store is idle, until ctx is done.
func (s *segments) buildIdle(ctx context.Context) {
	for s.e.opts.Sleep(ctx, s.e.opts.ColumnsIdle) == nil {
		for s.isIdle() {
			id, order, ok := s.orderIdle()
			if !ok || s.runPreemptible(ctx, id, order) != nil {
				break
			}
		}
	}
}

func (s *segments) isIdle() bool {
	return s.e.Running() == 0 && !s.e.slots.priorities.Outranked(priority.Low, s.e.opts.Now())
}

// orderIdle returns the build order for the missing columns of the most-read part, and marks the part as pending. ok is false if no
// part lacks columns.
func (s *segments) orderIdle() (most partID, o buildOrder, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var p *part
	for id, other := range s.parts {
		if !other.incomplete || other.pending {
			continue
		}
		if known := s.known[id.space]; len(known) == 0 || s.has(other, known) {
			other.incomplete = false
		} else if p == nil || other.reads > p.reads {
			most, p = id, other
		}
	}
	if p == nil {
		return most, o, false
	}
	p.pending, p.incomplete = true, false
	o = s.orderOf(most, p, s.known[most.space])
	o.idle = true
	o.context.ResourceControlContext = &kvrpcpb.ResourceControlContext{OverridePriority: uint64(priority.Low)}
	return most, o, true
}

// runPreemptible executes a build order that queries may preempt.
func (s *segments) runPreemptible(ctx context.Context, id partID, o buildOrder) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	b := &idleBuild{cancel: cancel, ended: make(chan struct{})}
	defer close(b.ended)
	s.mu.Lock()
	s.parts[id].idle = b
	s.mu.Unlock()
	rows, err := s.e.buildSegment(ctx, o)
	if err != nil && errors.Is(context.Cause(ctx), errPreempted) {
		err = errPreempted
	}
	s.built(id, o, rows, err)
	return err
}

// preempt cancels the preemptible build of a part if the columns in keys are missing, and waits for the build to end.
func (s *segments) preempt(ctx context.Context, id partID, keys []columnar.ColumnKey) {
	s.mu.Lock()
	p := s.parts[id]
	if p == nil || p.idle == nil || s.has(p, keys) {
		s.mu.Unlock()
		return
	}
	b := p.idle
	s.mu.Unlock()
	b.cancel(errPreempted)
	select {
	case <-b.ended:
	case <-ctx.Done():
	}
}
