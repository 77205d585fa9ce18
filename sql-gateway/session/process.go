package session

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/replication/binlog"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// process is the part of a session that other connections can inspect and interrupt. It is safe for concurrent use: mu guards all
// fields.
type process struct {
	mu      sync.Mutex
	db      string
	text    string // of the running statement
	mode    mysql.SQLMode
	since   time.Time
	m       *measurement            // of the running statement
	waiting string                  // the State to show while the statement may be blocked, or empty
	cancel  context.CancelCauseFunc // cancels the running statement or dump; nil while idle
	timer   *time.Timer             // enforces max_execution_time; may be nil
	ctx     *statementContext       // of the most recently started statement
	replica *binlog.Replica         // the replica that registered on this connection, or nil
	dump    string                  // the name of the running binary log dump command, or empty
	running *atomic.Int64           // counts this process while cancel is set; nil unless it is a client's
}

// statementContext is the context of a statement. If Done was never called, no goroutine needs the cancellation at the end of the
// statement, and the next statement reuses the context. awaited is atomic because any goroutine may call Done.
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

// reusableFor reports whether another statement with the given parent context can reuse c, which may be nil.
func (c *statementContext) reusableFor(parent context.Context) bool {
	return c != nil && c.parent == parent && !c.awaited.Load() && c.Err() == nil
}

// start registers a new statement and returns its context. If limit is positive, the context is cancelled after that duration.
func (p *process) start(ctx context.Context, text string, mode mysql.SQLMode, m *measurement, limit time.Duration) context.Context {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.ctx.reusableFor(ctx) {
		p.ctx = newStatementContext(ctx)
	}
	cancel := p.ctx.cancel
	p.text, p.mode, p.since, p.m = text, mode, m.begin, m
	p.setCancel(cancel)
	if limit > 0 {
		p.ctx.awaited.Store(true) // prevent reuse: the timer may fire after the statement has ended
		p.timer = time.AfterFunc(limit, func() { cancel(sqlerr.ErrTimeout) })
	}
	return p.ctx
}

// end marks the session as idle after a statement or dump.
func (p *process) end() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.timer != nil {
		p.timer.Stop()
	}
	if p.dump != "" || p.ctx.awaited.Load() {
		p.cancel(nil)
	}
	p.text, p.since, p.m, p.timer, p.dump = "", time.Now(), nil, nil, ""
	p.setCancel(nil)
}

func (p *process) setReplica(r *binlog.Replica) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.replica = r
}

func (p *process) isRegisteredReplica() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.replica != nil
}

// startDump registers a binary log dump and returns its context.
func (p *process) startDump(ctx context.Context, command string) context.Context {
	p.mu.Lock()
	defer p.mu.Unlock()
	ctx, cancel := context.WithCancelCause(ctx)
	p.dump, p.since = command, time.Now()
	p.setCancel(cancel)
	return ctx
}

// endDump cancels the binary log dump, if one is running. A dump does not end by itself.
func (p *process) endDump(cause error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dump != "" {
		p.cancel(cause)
	}
}

// dumpingReplica returns the registered replica while it is reading the binary log, and nil otherwise.
func (p *process) dumpingReplica() *binlog.Replica {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dump == "" {
		return nil
	}
	return p.replica
}

// interrupt cancels the running statement, if any.
func (p *process) interrupt(cause error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cancel != nil {
		p.cancel(cause)
	}
}

// countIn replaces the counter of running processes that includes p. running may be nil.
func (p *process) countIn(running *atomic.Int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.count(-1)
	p.running = running
	p.count(1)
}

// setCancel marks the process as running, or as idle if cancel is nil. The caller holds mu.
func (p *process) setCancel(cancel context.CancelCauseFunc) {
	p.count(-1)
	p.cancel = cancel
	p.count(1)
}

// count adds n to the counter if the process is running. The caller holds mu.
func (p *process) count(n int64) {
	if p.running != nil && p.cancel != nil {
		p.running.Add(n)
	}
}

func (p *process) setWaiting(state string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = state
}

// setWaitingForLocks records whether the statement may be waiting for row locks.
func (p *process) setWaitingForLocks(waits bool) {
	if waits {
		p.setWaiting(infoschema.LockingState)
	} else {
		p.setWaiting("")
	}
}

// setWaitingForMemory records whether the statement waits in the admission queue.
func (p *process) setWaitingForMemory(waits bool) {
	if waits {
		p.setWaiting(memoryWaitState)
	} else {
		p.setWaiting("")
	}
}

func (p *process) setDB(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.db = name
}

// processInfo returns the session's entry in the process list.
func (s *Session) processInfo() infoschema.Process {
	p := &s.process
	p.mu.Lock()
	defer p.mu.Unlock()
	out := infoschema.Process{
		ID: s.id, User: s.user(), DB: p.db, Command: "Sleep", Info: p.text, Since: p.since, StartTS: s.txn.StartTS(),
	}
	if s.conn != nil {
		out.Host, out.Attributes = s.conn.RemoteAddr(), s.conn.Attributes()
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
