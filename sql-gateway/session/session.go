package session

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/cluster/liveness"
	"github.com/scree-db/scree/sql-gateway/connections"
	"github.com/scree-db/scree/sql-gateway/exec/admission"
	"github.com/scree-db/scree/sql-gateway/exec/ddl"
	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/kv/tablelock"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/kv/userlock"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/observe/audit"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
)

// Session is the state of one connection. All of it but process belongs to the connection's goroutine.
type Session struct {
	// executing is the statement of the running COM_STMT_EXECUTE.
	executing statement

	clientInfo
	principal
	gw *Gateway
	// quiet: what it executes is not recorded.
	quiet bool
	// replicates: it repeats what a replication source has done. Triggers have run there, and their changes come, too.
	replicates bool

	db       string
	vars     sysvar.Values
	location *time.Location // parsed time_zone
	userVars map[string]namedVar
	// userLocks lists the session's acquisitions in Gateway.UserLocks.
	userLocks userlock.Journal
	// undoLog undoes the changes of the session by the running statement's triggers and functions; see undoSideEffects.
	undoLog  []func(retried *execution) error
	parser   sqlParser
	prepared map[string]*prepared // by PREPARE, lower-case name
	programs programs
	texts    textCache
	charsets charsetCache
	released bool          // COMMIT RELEASE: the connection ends
	slow     time.Duration // long_query_time, if slowSet
	slowSet  bool

	utf8Only     bool   // see checkTextVariable
	stateChanges uint64 // see wire.SessionState.Changes

	groups    resourceGroups
	txn       *transaction.State
	temporary ddl.TemporaryTables
	// blocksRename is the table at which the running statement has met a deadlock with a RENAME TABLE, or nil. A rollback resolves it.
	blocksRename *schema.Table
	instanceLock tablelock.Instance
	// unconfirmed is an epoch that had expired when it authorized a statement; see awaitCatalog.
	unconfirmed *liveness.Epoch
	diagnostics
	process connections.Process
	// admission belongs to the outermost query or DML statement that is running, or is nil.
	admission *admissionState
	// admitted has the slot and the packet memory. queuedFor is how long the next statement has waited for them before it was parsed.
	admitted  admission.Connection
	queuedFor time.Duration

	// showsColumn is seesColumn as a function value. lastContext belongs to errFunc, and lastChecker to checker.
	showsColumn func(db, table, column string) bool
	lastContext struct {
		ctx context.Context
		err func() error
	}
	lastChecker struct {
		*privilege.Checker
		db string
	}

	questions uint64            // statements so far
	counts    map[string]uint64 // the same by type
}

// clientInfo says who has connected. The server's own work is done for root at localhost.
type clientInfo struct {
	conn *wire.Conn // nil for the server's own work
	id   uint64
	addr string // without a port
}

func clientInfoOf(c *wire.Conn) clientInfo {
	if c == nil {
		return clientInfo{addr: "localhost"}
	}
	return clientInfo{c, c.ID(), c.Host()}
}

func (c clientInfo) user() string {
	if c.conn == nil {
		return "root"
	}
	return c.conn.User()
}

// isPeer reports whether the client is another gateway.
func (c clientInfo) isPeer() bool { return connections.IsPeer(c.conn) }

var _ wire.Session = (*Session)(nil)

// newSession returns a session whose transactions come from txns. c is nil for the gateway's own work.
func newSession(gw *Gateway, txns *transaction.Gateway, c *wire.Conn) *Session {
	s := &Session{clientInfo: clientInfoOf(c), gw: gw, counts: make(map[string]uint64)}
	s.txn = transaction.NewState(txns, s.id, &s.vars, s.Location)
	s.txn.Control, s.txn.Locks, s.showsColumn = s.resourceControl, &s.process, s.seesColumn
	s.txn.HasSessionLocks = s.hasLocks
	s.temporary = ddl.TemporaryTables{Shared: gw.Catalog, Txn: s.txn}
	s.instanceLock = tablelock.Instance{Catalog: gw.Catalog, Conn: s.id}
	s.initIdentity()
	s.setDefaults()
	if c != nil && !s.isPeer() { // the server's own sessions are few
		s.admitted.Init(gw.Slots, gw.Packets)
		s.process.Waits.OnBlocked = s.admitted.SetBlocked
	}
	gw.Connections.Register(&s.process, c, s.txn.StartTS)
	return s
}

// setDefaults brings everything that a client can set back to the server's values.
func (s *Session) setDefaults() {
	s.vars = s.gw.Globals.Values()
	if s.conn != nil && s.conn.Has(mysql.ClientInteractive) {
		s.vars.Set("wait_timeout", s.vars.Text("interactive_timeout"))
	}
	s.userVars = make(map[string]namedVar)
	s.prepared = make(map[string]*prepared)
	s.setMode(s.vars.Text("sql_mode"))
	s.location = sysvar.ZoneOrSystem(s.vars.Text("time_zone"))
	s.diagnostics = diagnostics{}
	s.slowSet = false
	s.useHandshakeCharset()
}

func (s *Session) setMode(text string) {
	if _, mode, err := sysvar.ParseSQLMode(text); err == nil {
		s.parser.mode = mode
	}
}

// warn adds a warning, unless the session does not want notes, or more of them.
func (s *Session) warn(level string, code uint16, message string) {
	if level == "Note" && !s.vars.On("sql_notes") || int64(len(s.warnings)) >= s.vars.Int("max_error_count") && level != "Error" {
		return
	}
	s.diagnostics.warn(level, code, message)
}

// warnOf adds a warning about the schema or accounts.
func (s *Session) warnOf(w schema.Warning) {
	level := "Warning"
	if w.Note {
		level = "Note"
	}
	s.warn(level, w.Code, w.Message)
}

// refuse notes the error of a command that came to no statement.
func (s *Session) refuse(ctx context.Context, err error) error {
	e := clienterr.Of(ctx, err)
	s.warnings, s.rowCount = []interpreter.Diagnostic{{Level: "Error", Code: e.Code, Message: e.Message}}, -1
	return e
}

// Use implements wire.Session.
func (s *Session) Use(ctx context.Context, db string) error {
	s.gw.Catalog.AwaitEpochBriefly(ctx)
	err := s.use(s.nameFromClient(db))
	if clienterr.IsAccessDenied(clienterr.Code(ctx, err)) {
		s.auditCommand(ctx, audit.Refused, "use", err)
	}
	return err
}

func (s *Session) use(db string) error {
	if err := s.authorizer().Visible(db); err != nil {
		return err
	}
	d, err := s.txn.Schema().Database(db)
	if err != nil {
		return err
	}
	s.setDB(d.Name)
	s.vars.Set("character_set_database", d.Charset)
	s.vars.Set("collation_database", d.Collate)
	return nil
}

func (s *Session) setDB(name string) {
	s.db = name
	s.process.SetDB(name)
}

// Statistics implements wire.Session.
func (s *Session) Statistics() string {
	up := time.Since(s.gw.Started)
	n := s.gw.queries.Load()
	connected, _ := s.gw.Connections.Load()
	return fmt.Sprintf("Uptime: %d  Threads: %d  Questions: %d  Slow queries: %d  Opens: 0  Flush tables: 0  Open tables: 0  Queries per second avg: %.3f",
		int(up.Seconds()), connected, n, s.gw.Insight.SlowCount(), float64(n)/max(up.Seconds(), 1))
}

// Kill implements wire.Session.
func (s *Session) Kill(ctx context.Context, id uint64) error {
	err := s.kill(id, false)
	s.auditCommand(ctx, audit.Kill, fmt.Sprintf("kill %d", id), err)
	return err
}

// Reset implements wire.Session.
func (s *Session) Reset(ctx context.Context) error {
	s.txn.Reset()
	s.dropTemporary()
	s.releaseUserLocks()
	s.instanceLock.Unlock()
	if s.initIdentity(); !s.administers() {
		s.gw.Connections.Demote(&s.process)
	}
	s.setDefaults()
	return errors.Join(ctx.Err(), s.gw.TableLocks.Unlock(ctx, s.id))
}

// Status implements wire.Session.
func (s *Session) Status() uint16 {
	var status uint16
	if s.vars.At(sysvar.Autocommit).On {
		status |= mysql.ServerStatusAutocommit
	}
	if s.txn.Underway() {
		status |= mysql.ServerStatusInTrans
	}
	if s.parser.mode.HasNoBackslashEscapesMode() {
		status |= mysql.ServerStatusNoBackslashEscaped
	}
	return status
}

// Timeouts implements wire.Session.
func (s *Session) Timeouts() wire.Timeouts {
	return wire.Timeouts{Idle: s.idleMax(), Read: s.vars.At(sysvar.NetReadTimeout).Seconds(), Write: s.vars.At(sysvar.NetWriteTimeout).Seconds()}
}

// idleMax is how long the next statement is waited for; 0 is no bound.
func (s *Session) idleMax() time.Duration {
	idle := s.vars.At(sysvar.WaitTimeout).Seconds()
	if s.released {
		return time.Nanosecond
	}
	if open := s.vars.At(sysvar.TiDBIdleTransactionTimeout).Seconds(); open > 0 && s.txn.Underway() && (idle == 0 || open < idle) {
		return open
	}
	return idle
}

// MaxPacket implements wire.Session.
func (s *Session) MaxPacket() int { return int(s.vars.At(sysvar.MaxAllowedPacket).Int) }

// Close implements wire.Session.
func (s *Session) Close() {
	s.admitted.Release()
	s.txn.Rollback()
	s.dropTemporary()
	s.releaseUserLocks()
	s.instanceLock.Unlock()
	s.gw.TableLocks.UnlockClosed(s.id)
	s.gw.Connections.Unregister(&s.process)
}
