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

// Cost is what a statement takes in request units: 1/4 for itself, 1/8 for each request to the coprocessor, 1 for 3 ms that a store computes, and
// 1 for each row that it changes.
func Cost(stores insight.Stores, changed uint64) float64 {
	return 1./4 + float64(stores.Tasks)/8 + float64(stores.Process)/float64(3*time.Millisecond) + float64(changed)
}

// Host is what runs a statement.
type Host struct {
	// Stores tells what the stores have done for it so far.
	Stores func() insight.Stores
	// Interrupt ends it with an error.
	Interrupt func(error)
	// Find returns another group, nil if there is none.
	Find func(name string) *schema.ResourceGroup
	// Log gives what identifies the statement in the log. Any goroutine may call it.
	Log func() []any
	// Watch is one that the statement meets from its beginning; nil: there is none.
	Watch *schema.RunawayWatch
	// Quarantine begins to watch for others like the statement, which has exceeded a bound. Any goroutine may call it.
	Quarantine func(rule string)
}

// Statement is one that runs in a resource group. A nil Statement has no limits. Safe for concurrent use.
type Statement struct {
	g     *Governor
	host  Host
	limit *schema.QueryLimit // of the group that it began in; nil: there is none
	force atomic.Pointer[inForce]
	timer *time.Timer // of EXEC_ELAPSED; nil: there is no such bound

	pacing sync.Mutex // held during pauses
	pacer  priority.Pacer

	mu      sync.Mutex // taken before pacing
	charged float64
	runaway bool // also after the end: nothing is done about the statement any more
	watched bool // it has met a watch
}

// inForce is the group that a statement runs in, and how its requests to stores say so.
type inForce struct {
	group   *schema.ResourceGroup
	control *kvrpcpb.ResourceControlContext
}

func newInForce(group *schema.ResourceGroup, priority uint64) *inForce {
	return &inForce{group, &kvrpcpb.ResourceControlContext{ResourceGroupName: group.Name, OverridePriority: priority}}
}

// Begin waits until the group may run another statement, unless a watch forbids that.
func (g *Governor) Begin(ctx context.Context, group *schema.ResourceGroup, host Host) (*Statement, error) {
	s := &Statement{g: g, host: host, limit: group.QueryLimit}
	s.force.Store(newInForce(group, group.Priority))
	g.enter(group, 1)
	err := s.Meet(host.Watch)
	if err == nil {
		err = g.await(ctx, s.force.Load().group)
	}
	if err != nil {
		g.enter(s.force.Load().group, -1)
		return nil, err
	}
	now, p := g.opts.Now(), priority.Priority(s.Control().OverridePriority)
	s.pacer = g.priorities.Pacer(p, now)
	g.priorities.Note(p, now)
	if l := s.limit; l != nil && l.ExecElapsed > 0 {
		s.timer = time.AfterFunc(l.ExecElapsed, func() { s.exceeds("EXEC_ELAPSED = " + l.ExecElapsed.String()) })
	}
	return s, nil
}

// Background begins a task of the gateway's own, which makes room for all statements and has no other limits.
func (g *Governor) Background() *Statement {
	group := &schema.ResourceGroup{Name: schema.DefaultResourceGroup, Priority: ast.LowPriorityValue}
	s := &Statement{g: g, host: Host{Stores: func() insight.Stores { return insight.Stores{} }}}
	s.force.Store(newInForce(group, group.Priority))
	s.pacer = g.priorities.Pacer(priority.Low, g.opts.Now())
	g.enter(group, 1)
	return s
}

// End takes the costs of a statement that has changed so many rows.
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
	s.g.enter(s.force.Load().group, -1)
}

// Control is what requests to stores say of the statement.
func (s *Statement) Control() *kvrpcpb.ResourceControlContext {
	if s == nil {
		return nil
	}
	return s.force.Load().control
}

// Admit is called before each request to the coprocessor.
func (s *Statement) Admit(ctx context.Context) error {
	stores := s.host.Stores()
	cost := Cost(stores, 0)
	s.charge(cost)
	switch l := s.limit; {
	case l == nil:
	case l.ProcessedKeys > 0 && stores.ProcessedKeys > uint64(l.ProcessedKeys):
		s.exceeds(fmt.Sprintf("PROCESSED_KEYS = %d", l.ProcessedKeys))
	case l.RU > 0 && cost > float64(l.RU):
		s.exceeds(fmt.Sprintf("RU = %d", l.RU))
	}
	return s.g.await(ctx, s.force.Load().group)
}

// Yield is called between batches that the gateway computes with. It lets more urgent statements go first.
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

// Resume says that a batch has come, which was waited for.
func (s *Statement) Resume() {
	s.pacing.Lock()
	defer s.pacing.Unlock()
	s.pacer.Resume(s.g.opts.Now())
}

// charge brings what the group has paid for the statement up to cost.
func (s *Statement) charge(cost float64) {
	s.mu.Lock()
	more := cost - s.charged
	s.charged = max(s.charged, cost)
	s.mu.Unlock()
	s.g.charge(s.force.Load().group, more)
}

// RunawayError ends a statement that exceeds the QUERY_LIMIT of its group.
type RunawayError struct{ Rule string }

func (e *RunawayError) Error() string {
	return "Query execution was interrupted, identified as runaway query [" + e.Rule + "]"
}

// MySQLCode is TiDB's.
func (e *RunawayError) MySQLCode() uint16 { return 8253 }

// exceeds does once what the group wants done about a runaway query.
func (s *Statement) exceeds(rule string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.runaway {
		return
	}
	s.runaway = true
	if s.limit.Watch != "" && !s.watched {
		s.host.Quarantine(rule)
	}
	s.treat(s.limit.Action, s.limit.SwitchGroup, "rule", rule)
	if s.limit.Action == schema.ActionKill {
		s.host.Interrupt(&RunawayError{rule})
	}
}

// QuarantineError ends a statement that meets a watch for runaway queries.
type QuarantineError struct{}

func (*QuarantineError) Error() string {
	return "Quarantined and interrupted because of being in runaway watch list"
}

// MySQLCode is TiDB's.
func (*QuarantineError) MySQLCode() uint16 { return 8254 }

// Meet does what a watch wants done about the statement. If that is to end it, it returns the error. Of several watches the first counts.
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
	s.treat(w.Action, w.SwitchGroup, "watch", w.ID)
	if w.Action == schema.ActionKill {
		return new(QuarantineError)
	}
	return nil
}

// treat notes a runaway query, and has it go on as an action says. why is for the log.
func (s *Statement) treat(action, switchGroup string, why ...any) {
	from := s.force.Load().group
	s.g.opts.Logger.Warn("runaway query", slices.Concat([]any{"group", from.Name}, why, []any{"action", action}, s.host.Log())...)
	switch action {
	case schema.ActionCooldown:
		s.move(from, ast.LowPriorityValue)
	case schema.ActionSwitchGroup:
		if to := s.host.Find(switchGroup); to != nil {
			s.move(to, to.Priority)
		}
	}
}

// move has the statement go on in a group with a priority.
func (s *Statement) move(to *schema.ResourceGroup, p uint64) {
	s.pacing.Lock()
	defer s.pacing.Unlock()
	from := s.force.Swap(newInForce(to, p)).group
	s.g.enter(from, -1)
	s.g.enter(to, 1)
	s.pacer = s.g.priorities.Pacer(priority.Priority(p), s.g.opts.Now())
}
