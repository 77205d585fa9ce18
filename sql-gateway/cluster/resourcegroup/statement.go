package resourcegroup

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/executor/priority"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

// Cost returns the cost of a statement in request units: a base of 1/4, plus 1/8 per coprocessor request, 1 per 3 ms of processing
// time on the stores, and 1 per changed row.
func Cost(stores insight.Stores, changed uint64) float64 {
	return 1./4 + float64(stores.Tasks)/8 + float64(stores.Process)/float64(3*time.Millisecond) + float64(changed)
}

// Host is the interface to the session that runs a statement.
type Host struct {
	// Stores returns the work that the stores have done for the statement so far.
	Stores func() insight.Stores
	// Interrupt aborts the statement with an error.
	Interrupt func(error)
	// Find returns the named resource group, or nil.
	Find func(name string) *schema.ResourceGroup
	// Log returns log attributes that identify the statement. Any goroutine may call it.
	Log func() []any
	// Watch is a runaway watch that the statement matches before it starts, or nil.
	Watch *schema.RunawayWatch
	// Quarantine adds a runaway watch for statements like this one, which has exceeded the limit rule. Any goroutine may call it.
	Quarantine func(rule string)
}

// Statement is a statement that runs in a resource group. A nil Statement has no limits.
//
// The session owns it from Begin to End. It is safe for concurrent use by the statement's workers and the EXEC_ELAPSED timer. mu
// guards charged, runaway and watched; pacing guards pacer. The lock order is mu, pacing, Governor.mu. Until End, the statement is
// counted as running in the group that assigned points to.
type Statement struct {
	g        *Governor
	host     Host
	limit    *schema.QueryLimit // limit of the group that the statement started in, or nil
	assigned atomic.Pointer[assignment]
	timer    *time.Timer // enforces EXEC_ELAPSED; nil without that limit

	pacing sync.Mutex // held during pauses
	pacer  priority.Pacer

	mu      sync.Mutex
	charged float64
	runaway bool // the runaway action was applied, or the statement has ended
	watched bool // the statement has matched a runaway watch
}

// assignment is the current group of a statement and the resource control context that its store requests carry.
type assignment struct {
	group   *schema.ResourceGroup
	control *kvrpcpb.ResourceControlContext
}

func newAssignment(group *schema.ResourceGroup, priority uint64) *assignment {
	return &assignment{group, &kvrpcpb.ResourceControlContext{ResourceGroupName: group.Name, OverridePriority: priority}}
}

// Begin starts a statement in group, waiting until the group has request units. It fails if host.Watch kills the statement.
func (g *Governor) Begin(ctx context.Context, group *schema.ResourceGroup, host Host) (*Statement, error) {
	s := &Statement{g: g, host: host, limit: group.QueryLimit}
	s.assigned.Store(newAssignment(group, group.Priority))
	g.addRunning(group, 1)
	err := s.Meet(host.Watch)
	if err == nil {
		err = g.await(ctx, s.assigned.Load().group)
	}
	if err != nil {
		g.addRunning(s.assigned.Load().group, -1)
		return nil, err
	}
	now, p := g.opts.Now(), priority.Priority(s.Control().OverridePriority)
	s.pacer = g.priorities.Pacer(p, now)
	g.priorities.Note(p, now)
	if l := s.limit; l != nil && l.ExecElapsed > 0 {
		s.timer = time.AfterFunc(l.ExecElapsed, func() { s.markRunaway("EXEC_ELAPSED = " + l.ExecElapsed.String()) })
	}
	return s, nil
}

// Background starts an internal task of the gateway. The task runs at low priority and has no other limits.
func (g *Governor) Background() *Statement {
	group := &schema.ResourceGroup{Name: schema.DefaultResourceGroup, Priority: ast.LowPriorityValue}
	s := &Statement{g: g, host: Host{Stores: func() insight.Stores { return insight.Stores{} }}}
	s.assigned.Store(newAssignment(group, group.Priority))
	s.pacer = g.priorities.Pacer(priority.Low, g.opts.Now())
	g.addRunning(group, 1)
	return s
}

// End charges the remaining cost of the statement. changed is the number of rows that it changed.
func (s *Statement) End(changed uint64) {
	if s == nil {
		return
	}
	if s.timer != nil {
		s.timer.Stop()
	}
	s.mu.Lock()
	s.runaway = true
	s.mu.Unlock()
	s.charge(Cost(s.host.Stores(), changed))
	s.g.addRunning(s.assigned.Load().group, -1)
}

// Control returns the resource control context for the statement's store requests.
func (s *Statement) Control() *kvrpcpb.ResourceControlContext {
	if s == nil {
		return nil
	}
	return s.assigned.Load().control
}

// Admit is called before each coprocessor request. It charges the cost so far, checks the runaway limits, and waits for request
// units.
func (s *Statement) Admit(ctx context.Context) error {
	stores := s.host.Stores()
	cost := Cost(stores, 0)
	s.charge(cost)
	switch l := s.limit; {
	case l == nil:
	case l.ProcessedKeys > 0 && stores.ProcessedKeys > uint64(l.ProcessedKeys):
		s.markRunaway(fmt.Sprintf("PROCESSED_KEYS = %d", l.ProcessedKeys))
	case l.RU > 0 && cost > float64(l.RU):
		s.markRunaway(fmt.Sprintf("RU = %d", l.RU))
	}
	return s.g.await(ctx, s.assigned.Load().group)
}

// Yield is called between the batches that the gateway processes. It pauses the statement in favour of statements with a higher
// priority.
func (s *Statement) Yield(ctx context.Context) error {
	if s == nil {
		return nil
	}
	s.pacing.Lock()
	defer s.pacing.Unlock()
	if pause := s.pacer.Due(s.g.opts.Now()); pause > 0 {
		return s.pacer.Pause(ctx, pause)
	}
	return nil
}

// Resume records that the statement has finished waiting for a batch.
func (s *Statement) Resume() {
	s.pacing.Lock()
	defer s.pacing.Unlock()
	s.pacer.Resume(s.g.opts.Now())
}

// charge charges the group for the part of the total cost that it has not paid yet.
func (s *Statement) charge(cost float64) {
	s.mu.Lock()
	more := cost - s.charged
	s.charged = max(s.charged, cost)
	s.mu.Unlock()
	s.g.charge(s.assigned.Load().group, more)
}

// RunawayError aborts a statement that exceeds the QUERY_LIMIT of its group.
type RunawayError struct{ Rule string }

func (e *RunawayError) Error() string {
	return "Query execution was interrupted, identified as runaway query [" + e.Rule + "]"
}

// MySQLCode returns TiDB's error code.
func (e *RunawayError) MySQLCode() uint16 { return 8253 }

// markRunaway applies the QUERY_LIMIT action, at most once per statement. rule describes the exceeded limit.
func (s *Statement) markRunaway(rule string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.runaway {
		return
	}
	s.runaway = true
	if s.limit.Watch != "" && !s.watched {
		s.host.Quarantine(rule)
	}
	s.applyAction(s.limit.Action, s.limit.SwitchGroup, "rule", rule)
	if s.limit.Action == schema.ActionKill {
		s.host.Interrupt(&RunawayError{rule})
	}
}

// QuarantineError aborts a statement that matches a runaway watch.
type QuarantineError struct{}

func (*QuarantineError) Error() string {
	return "Quarantined and interrupted because of being in runaway watch list"
}

// MySQLCode returns TiDB's error code.
func (*QuarantineError) MySQLCode() uint16 { return 8254 }

// Meet applies the action of a runaway watch that the statement matches. It returns a QuarantineError if the action is KILL. Only
// the first matching watch applies.
func (s *Statement) Meet(w *schema.RunawayWatch) error {
	if w == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.watched {
		return nil
	}
	s.watched = true
	s.applyAction(w.Action, w.SwitchGroup, "watch", w.ID)
	if w.Action == schema.ActionKill {
		return new(QuarantineError)
	}
	return nil
}

// applyAction logs a runaway query and applies a COOLDOWN or SWITCH_GROUP action. why holds log attributes. The caller handles
// KILL.
func (s *Statement) applyAction(action, switchGroup string, why ...any) {
	from := s.assigned.Load().group
	s.g.opts.Logger.Warn("runaway query", slices.Concat([]any{"group", from.Name}, why, []any{"action", action}, s.host.Log())...)
	switch action {
	case schema.ActionCooldown:
		s.reassign(from, ast.LowPriorityValue)
	case schema.ActionSwitchGroup:
		if to := s.host.Find(switchGroup); to != nil {
			s.reassign(to, to.Priority)
		}
	}
}

// reassign moves the statement to group to, with priority p.
func (s *Statement) reassign(to *schema.ResourceGroup, p uint64) {
	s.pacing.Lock()
	defer s.pacing.Unlock()
	from := s.assigned.Swap(newAssignment(to, p)).group
	s.g.addRunning(from, -1)
	s.g.addRunning(to, 1)
	s.pacer = s.g.priorities.Pacer(priority.Priority(p), s.g.opts.Now())
}
