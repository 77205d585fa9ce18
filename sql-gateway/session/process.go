package session

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/replication/binlog"
)

// process is what other connections see of a session, and how they interrupt it. Any goroutine may use it.
type process struct {
	mu      sync.Mutex
	db      string
	text    string // of the running statement
	mode    mysql.SQLMode
	since   time.Time
	m       *measurement            // of the running statement
	waiting string                  // what it may wait for, as State shows it; empty: nothing
	cancel  context.CancelCauseFunc // ends it; nil if there is none
	timer   *time.Timer             // of max_execution_time, or nil
	ctx     *statementContext       // of the last statement that began
	replica *binlog.Replica         // who reads the binary log here; nil: nobody has said so
	dump    string                  // the command by which it is being read, or empty
}

// statementContext is the context of a statement. If nothing has waited for its end, nothing is left to end with the statement, and the next one
// has the same.
type statementContext struct {
	context.Context
	parent  context.Context
	cancel  context.CancelCauseFunc
	awaited atomic.Bool
}

func newStatementContext(parent context.Context) *statementContext {
	ctx, cancel := context.WithCancelCause(parent)
	return &statementContext{Context: ctx, parent: parent, cancel: cancel}
}

// Done implements context.Context.
func (c *statementContext) Done() <-chan struct{} {
	c.awaited.Store(true)
	return c.Context.Done()
}

// serves reports whether the context is good for another statement.
func (c *statementContext) serves(parent context.Context) bool {
	return c != nil && c.parent == parent && !c.awaited.Load() && c.Err() == nil
}

// start gives the context of a statement that begins, bounded by limit unless that is 0.
func (p *process) start(ctx context.Context, text string, mode mysql.SQLMode, m *measurement, limit time.Duration) context.Context {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.ctx.serves(ctx) {
		p.ctx = newStatementContext(ctx)
	}
	cancel := p.ctx.cancel
	p.text, p.mode, p.since, p.m, p.cancel = text, mode, m.begin, m, cancel
	if limit > 0 {
		p.ctx.awaited.Store(true) // the timer may fire when the statement is over
		p.timer = time.AfterFunc(limit, func() { cancel(errTimeout) })
	}
	return p.ctx
}

// end is called when the statement is over.
func (p *process) end() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.timer != nil {
		p.timer.Stop()
	}
	if p.dump != "" || p.ctx.awaited.Load() {
		p.cancel(nil)
	}
	p.text, p.since, p.m, p.cancel, p.timer, p.dump = "", time.Now(), nil, nil, nil, ""
}

func (p *process) setReplica(r *binlog.Replica) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.replica = r
}

// startDump gives the context of a reader of the binary log.
func (p *process) startDump(ctx context.Context, command string) context.Context {
	p.mu.Lock()
	defer p.mu.Unlock()
	ctx, cancel := context.WithCancelCause(ctx)
	p.dump, p.since, p.cancel = command, time.Now(), cancel
	return ctx
}

// endDump ends the reading of the binary log, as that has no end of its own.
func (p *process) endDump(cause error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dump != "" {
		p.cancel(cause)
	}
}

// reader is who reads the binary log; nil: nobody does.
func (p *process) reader() *binlog.Replica {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dump == "" {
		return nil
	}
	return p.replica
}

// interrupt ends the running statement.
func (p *process) interrupt(cause error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cancel != nil {
		p.cancel(cause)
	}
}

// busy reports whether a statement runs.
func (p *process) busy() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.cancel != nil
}

func (p *process) setWaiting(state string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = state
}

// setWaitingForLocks says whether the statement may be waiting for row locks.
func (p *process) setWaitingForLocks(waits bool) {
	if waits {
		p.setWaiting(infoschema.LockingState)
	} else {
		p.setWaiting("")
	}
}

func (p *process) setDB(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.db = name
}

// line is the session's line in the process list.
func (s *Session) line() infoschema.Process {
	p := &s.process
	p.mu.Lock()
	defer p.mu.Unlock()
	out := infoschema.Process{ID: s.id, User: s.user(), DB: p.db, Command: "Sleep", Info: p.text, Since: p.since, StartTS: s.txn.StartTS()}
	if s.conn != nil {
		out.Host = s.conn.RemoteAddr()
	}
	if p.m != nil {
		out.Command, out.State = "Query", "executing"
		out.Digest, out.Memory = s.srv.stats.insight.Digest(p.text, p.mode), p.m.memory.Load().Used()
	}
	if p.dump != "" {
		out.Command, out.State = p.dump, "Source has sent all binlog to replica; waiting for more updates"
	}
	if p.waiting != "" {
		out.State = p.waiting
	}
	return out
}
