package connections

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/observe/history"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/replication/binlog"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Process is the part of a session that other connections can inspect and interrupt. It is safe for concurrent use.
type Process struct {
	// Waits measures the running statement, whose context carries it.
	Waits waits.Account

	// Registry.Register sets these.
	conn    *wire.Conn // nil for the server's own work
	startTS func() uint64
	// Registry.mu guards these.
	admittedAs account.Name       // the account that logged in, which stored programs do not change
	counted    *infoschema.Logins // the entry of Registry.origins that includes this connection, or nil

	mu        sync.Mutex // guards the fields below
	db        string
	statement Statement               // the running one; while there is none, only Since is set
	waiting   string                  // the State to show while the statement may be blocked, or empty
	cancel    context.CancelCauseFunc // cancels the running statement or dump; nil while idle
	timer     *time.Timer             // enforces max_execution_time; may be nil
	ctx       *statementContext       // of the most recently started statement
	replica   *binlog.Replica         // the replica that registered on this connection, or nil
	dump      string                  // the name of the running binary log dump command, or empty
	running   *atomic.Int64           // counts this process while cancel is set; nil unless it is a client's
	shape     *history.Shape          // of the running or last statement; nil if that is not recorded
	blockers  blockers                // of the same
	locks     lockLog                 // of the open or last transaction
	memoryMax int64                   // the most that the operators of an ended statement have held, in bytes
}

// Statement describes a running statement for the process list.
type Statement struct {
	Text  string
	Mode  mysql.SQLMode
	Since time.Time
	// Memory points to the memory account of the latest attempt. It must not be nil.
	Memory *atomic.Pointer[executor.Memory]
	// Shape is nil if the statement is not recorded.
	Shape *history.Shape
}

// The States in the process list of a statement that waits for admission.
const (
	MemoryWaitState = "Waiting for memory"
	SlotWaitState   = "Waiting for a slot"
	GroupWaitState  = "Waiting for resource group"
)

// statementContext is the context of a statement. If Done was never called, no goroutine needs the cancellation at the end of the
// statement, and the next statement reuses the context. awaited is atomic because any goroutine may call Done.
type statementContext struct {
	context.Context
	parent  context.Context
	cancel  context.CancelCauseFunc
	awaited atomic.Bool
	waits   *waits.Account
	work    overload.Work
}

func newStatementContext(parent context.Context, account *waits.Account) *statementContext {
	ctx, cancel := context.WithCancelCause(parent)
	return &statementContext{Context: ctx, parent: parent, cancel: cancel, waits: account}
}

// Value implements context.Context. Work that has detached itself from an ended statement gets no account.
func (c *statementContext) Value(key any) any {
	if _, ok := key.(waits.Key); ok && c.Err() == nil {
		return c.waits
	}
	if _, ok := key.(overload.WorkKey); ok && c.Err() == nil {
		return &c.work
	}
	return c.Context.Value(key)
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

// Start registers a new statement and returns its context. If limit is positive, the context is cancelled after that duration.
func (p *Process) Start(ctx context.Context, st Statement, limit time.Duration) context.Context {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.ctx.reusableFor(ctx) {
		p.ctx = newStatementContext(ctx, &p.Waits)
	}
	p.ctx.work.Reset()
	cancel := p.ctx.cancel
	p.statement, p.shape, p.blockers = st, st.Shape, blockers{}
	p.Waits.Begin(st.Since.Sub(epoch))
	p.setCancel(cancel)
	if limit > 0 {
		p.ctx.awaited.Store(true) // prevent reuse: the timer may fire after the statement has ended
		p.timer = time.AfterFunc(limit, func() { cancel(sqlerr.ErrTimeout) })
	}
	return p.ctx
}

// KeepContext lets the next statement reuse the context of a running statement that has no time limit and has left nothing to
// cancel.
func (p *Process) KeepContext() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.timer == nil {
		p.ctx.awaited.Store(false)
	}
}

// End marks the session as idle after a statement or dump.
func (p *Process) End() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.timer != nil {
		p.timer.Stop()
	}
	if p.dump != "" || p.ctx.awaited.Load() {
		p.cancel(nil)
	}
	p.memoryMax = max(p.memoryMax, p.statementMemoryMax())
	p.statement, p.timer, p.dump = Statement{Since: time.Now()}, nil, ""
	p.setCancel(nil)
}

// statementMemoryMax returns the most that the operators of the running statement have held. The caller holds mu.
func (p *Process) statementMemoryMax() int64 {
	if p.statement.Memory == nil {
		return 0
	}
	return p.statement.Memory.Load().Peak()
}

// sessionMemoryMax returns the most that the operators of any statement have held.
func (p *Process) sessionMemoryMax() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return max(p.memoryMax, p.statementMemoryMax())
}

// SetReplica records that the client has registered as a replica.
func (p *Process) SetReplica(r *binlog.Replica) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.replica = r
}

// IsRegisteredReplica reports whether SetReplica was called.
func (p *Process) IsRegisteredReplica() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.replica != nil
}

// StartDump registers a binary log dump and returns its context.
func (p *Process) StartDump(ctx context.Context, command string) context.Context {
	p.mu.Lock()
	defer p.mu.Unlock()
	ctx, cancel := context.WithCancelCause(ctx)
	p.dump, p.statement.Since = command, time.Now()
	p.setCancel(cancel)
	return ctx
}

// endDump cancels the binary log dump, if one is running. A dump does not end by itself.
func (p *Process) endDump(cause error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dump != "" {
		p.cancel(cause)
	}
}

// dumpingReplica returns the registered replica while it is reading the binary log, and nil otherwise.
func (p *Process) dumpingReplica() *binlog.Replica {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dump == "" {
		return nil
	}
	return p.replica
}

// Interrupt cancels the running statement, if any.
func (p *Process) Interrupt(cause error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cancel != nil {
		p.cancel(cause)
	}
}

// countIn replaces the counter of running processes that includes p. running may be nil.
func (p *Process) countIn(running *atomic.Int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.count(-1)
	p.running = running
	p.count(1)
}

// setCancel marks the process as running, or as idle if cancel is nil. The caller holds mu.
func (p *Process) setCancel(cancel context.CancelCauseFunc) {
	p.count(-1)
	p.cancel = cancel
	p.count(1)
}

// count adds n to the counter if the process is running. The caller holds mu.
func (p *Process) count(n int64) {
	if p.running != nil && p.cancel != nil {
		p.running.Add(n)
	}
}

func (p *Process) setWaiting(waits bool, state string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.waiting = ""; waits {
		p.waiting = state
	}
}

// SetWaitingForLocks records whether the statement may be waiting for row locks.
func (p *Process) SetWaitingForLocks(waits bool) { p.setWaiting(waits, infoschema.LockingState) }

// SetWaitingForMemory records whether the statement waits in a queue for memory.
func (p *Process) SetWaitingForMemory(waits bool) { p.setWaiting(waits, MemoryWaitState) }

// SetWaitingForSlot records whether the statement waits in the queue for slots.
func (p *Process) SetWaitingForSlot(waits bool) { p.setWaiting(waits, SlotWaitState) }

// SetDB records the current database.
func (p *Process) SetDB(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.db = name
}

// info returns a client's entry in the process list.
func (p *Process) info(digests *insight.Recorder) infoschema.Process {
	p.mu.Lock()
	defer p.mu.Unlock()
	st := p.statement
	out := infoschema.Process{
		ID: p.conn.ID(), User: p.conn.User(), Host: p.conn.RemoteAddr(), Attributes: p.conn.Attributes(),
		DB: p.db, Command: "Sleep", Info: st.Text, Since: st.Since, StartTS: p.startTS(),
	}
	out.StatementMemoryMax = p.statementMemoryMax()
	out.SessionMemoryMax = max(p.memoryMax, out.StatementMemoryMax)
	if st.Memory != nil {
		out.Command, out.State = "Query", "executing"
		out.Digest, out.Memory = digests.Digest(st.Text, st.Mode), st.Memory.Load().Used()
	}
	if p.dump != "" {
		out.Command, out.State = p.dump, "Source has sent all binlog to replica; waiting for more updates"
	}
	p.describeWaits(&out)
	if p.waiting != "" {
		out.State = p.waiting
	} else if st.Memory != nil && p.Waits.Activity().State == waits.Admission {
		out.State = GroupWaitState
	}
	return out
}
