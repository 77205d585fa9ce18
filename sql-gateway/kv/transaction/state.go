package transaction

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/cluster/gcworker"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// Gateway is what the transactions of all sessions use.
type Gateway struct {
	Client  *kvclient.Client
	Catalog *catalog.Catalog
	// SafePoints say which versions garbage collection may have removed; nil: none.
	SafePoints gcworker.SafePoints
	Insight    *insight.Recorder
	// ReadOnly reports whether no transaction may write any more.
	ReadOnly func() bool
}

// Variables are a session's system variables.
type Variables interface {
	At(sysvar.Frequent) *sysvar.Value
	Text(name string) string
	// Location is the value of time_zone.
	Location() *time.Location
}

// Characteristics are what SET TRANSACTION says of the next transaction.
type Characteristics struct {
	Isolation string // empty: as transaction_isolation says
	ReadOnly  string // ON or OFF; empty: as transaction_read_only says
	ReadTS    uint64 // of a historical read, 0 for the present
}

// State is the transaction of a session, and what is said of those to come. One goroutine uses it, but for StartTS.
type State struct {
	gateway *Gateway
	vars    Variables
	// Control says which resource group the running statement belongs to; nil: none.
	Control kvclient.ResourceControl
	// tables are those that the transaction uses: DDL on them waits for its end.
	tables  *catalog.LockHolder
	startTS atomic.Uint64

	txn *Transaction // nil: none is open
	// begun: BEGIN was executed. The transaction may still have to be opened.
	begun bool
	// inner counts the triggers and functions around the statement that runs.
	inner int
	character
	last     character // that of the transaction before, for COMMIT AND CHAIN
	next     Characteristics
	snapshot *Snapshot // the value of tidb_snapshot; nil: the present
}

// character is how a transaction runs.
type character struct {
	// mode is what BEGIN said, ModeDefault if it said nothing.
	mode      Mode
	isolation string
	readOnly  bool
}

// NewState makes the state of a new session. conn is the id of its connection.
func NewState(g *Gateway, conn uint64, vars Variables) *State {
	return &State{gateway: g, vars: vars, tables: g.Catalog.Locks().NewHolder(conn)}
}

// Reset rolls back, and forgets what was said of later transactions.
func (s *State) Reset() {
	s.Rollback()
	s.next, s.snapshot = Characteristics{}, nil
}

// Current is the open transaction, or nil.
func (s *State) Current() *Transaction { return s.txn }

// StartTS is the start timestamp of the open transaction, 0 without one. Any goroutine may ask.
func (s *State) StartTS() uint64 { return s.startTS.Load() }

// MultiStatement reports whether statements are part of a transaction that a COMMIT ends, and not transactions by themselves.
func (s *State) MultiStatement() bool {
	return s.begun || s.inner > 0 || !s.vars.At(sysvar.Autocommit).On
}

// Enter has the statements that follow belong to the one that runs, which ends the transaction or not, until the function is called that it returns.
func (s *State) Enter() (leave func()) {
	s.inner++
	txn := s.txn
	if txn == nil {
		return func() { s.inner-- }
	}
	view := txn.View()
	txn.EndStatement()
	return func() {
		s.inner--
		if s.txn == txn {
			txn.SetView(view)
		}
	}
}

// Inner reports whether the statement that runs belongs to a trigger or function.
func (s *State) Inner() bool { return s.inner > 0 }

// Underway reports whether there is a transaction for a COMMIT to end.
func (s *State) Underway() bool { return s.begun || s.txn != nil && s.MultiStatement() }

// Open returns the transaction that a statement runs in, and starts one if there is none. A statement that is a transaction by
// itself runs in the given mode.
func (s *State) Open(ctx context.Context, single Mode) (*Transaction, error) {
	if s.txn != nil {
		return s.txn, nil
	}
	if !s.MultiStatement() {
		return s.start(ctx, single, false)
	}
	next := s.takeNext()
	if next.ReadTS != 0 {
		return s.OpenAt(ctx, next.ReadTS)
	}
	mode := s.mode
	if mode == ModeDefault && s.vars.At(sysvar.TiDBTxnMode).Text == "pessimistic" {
		mode = Pessimistic
	}
	s.isolation = cmp.Or(next.Isolation, s.vars.At(sysvar.TransactionIsolation).Text)
	return s.start(ctx, mode, readsCommitted(s.isolation))
}

func (s *State) start(ctx context.Context, mode Mode, readCommitted bool) (*Transaction, error) {
	if s.snapshot != nil {
		return s.OpenAt(ctx, s.snapshot.TS)
	}
	begin := s.gateway.Client.Begin
	switch mode {
	case Pessimistic:
		begin = s.gateway.Client.BeginPessimistic
	case Bulk:
		begin = s.gateway.Client.BeginBulk
	}
	kv, err := begin(ctx)
	if err != nil {
		return nil, err
	}
	if s.MultiStatement() {
		kv.AcceptEarlyLocks()
	} else {
		kv.Single()
	}
	kv.SetResourceControl(s.Control)
	kv.SetFence(s.gateway.Catalog.Fence(s.tables))
	s.txn = &Transaction{Txn: kv, Pessimistic: mode == Pessimistic, readCommitted: readCommitted && mode == Pessimistic, since: time.Now()}
	s.startTS.Store(kv.StartTS())
	return s.txn, nil
}

// Renew starts another transaction in the place of one that is being committed, for a statement that writes more than one
// transaction holds. The statement keeps its tables.
func (s *State) Renew(ctx context.Context, mode Mode) (*Transaction, error) {
	s.txn = nil
	return s.Open(ctx, mode)
}

// Begin is BEGIN: it commits the open transaction. The new one is opened by the next statement. access is ON for READ ONLY, OFF for READ
// WRITE, and empty if the statement said neither.
func (s *State) Begin(ctx context.Context, mode Mode, access string) error {
	if err := s.Commit(ctx); err != nil {
		return err
	}
	s.takeAccess(access)
	s.begun, s.mode = true, mode
	return nil
}

// Chain begins a transaction like the one that has ended: COMMIT AND CHAIN.
func (s *State) Chain() {
	s.begun, s.character, s.next.Isolation = true, s.last, s.last.isolation
}

// takeAccess decides whether the transaction that begins may write.
func (s *State) takeAccess(said string) {
	s.readOnly = cmp.Or(said, s.next.ReadOnly, s.vars.At(sysvar.TransactionReadOnly).Text) == "ON"
	s.next.ReadOnly = ""
}

// ReadOnly reports whether a statement that begins now may only read. It may begin a transaction itself.
func (s *State) ReadOnly() bool {
	if !s.begun && s.txn == nil {
		s.takeAccess("")
	}
	return s.readOnly
}

// Commit ends the transaction. Its tables are released whatever comes of it.
func (s *State) Commit(ctx context.Context) error {
	if s.txn != nil && s.txn.Len() > 0 && s.MultiStatement() && s.gateway.ReadOnly() {
		s.Rollback()
		return ErrReadOnly
	}
	txn := s.close()
	defer s.release()
	if txn == nil {
		return nil
	}
	if txn.Len() == 0 {
		txn.Txn.Rollback()
	} else if err := commit(ctx, txn); err != nil {
		s.ended(txn, insight.Abort)
		return s.gateway.NameDuplicate(ctx, txn.Txn, err)
	}
	s.ended(txn, insight.Commit)
	if len(txn.rows) > 0 {
		s.gateway.Catalog.AddRows(txn.rows)
	}
	return nil
}

// commit commits the writes. What a panic leaves of them is not known.
func commit(ctx context.Context, txn *Transaction) error {
	err := executor.Guarded(func() error { return txn.Commit(ctx) })
	if bug := new(executor.PanicError); errors.As(err, &bug) {
		return &kvclient.UndeterminedError{Cause: err}
	}
	return err
}

// Rollback undoes the transaction and ends it.
func (s *State) Rollback() {
	if txn := s.close(); txn != nil {
		txn.Txn.Rollback()
		s.ended(txn, insight.Rollback)
	}
	s.release()
}

// Confirm waits until what the open transaction has read is durable, as its client may go by it after a ROLLBACK, too.
func (s *State) Confirm(ctx context.Context) error {
	if s.txn == nil {
		return nil
	}
	return s.txn.Confirm(ctx)
}

func (s *State) close() *Transaction {
	txn := s.txn
	s.last = character{}
	if s.Underway() {
		s.last = s.character
	}
	s.txn, s.begun, s.character = nil, false, character{}
	return txn
}

// ErrReadOnly is the error of writes while super_read_only is on.
var ErrReadOnly = sqlerr.New(mysql.ErrOptionPreventsStatement, "--super-read-only")

// release ends what a transaction keeps others from: DDL on its tables, and the garbage collection of what it reads.
func (s *State) release() {
	s.startTS.Store(0)
	s.gateway.Catalog.Locks().Release(s.tables)
}

func (s *State) ended(txn *Transaction, how insight.TxnEnd) {
	s.gateway.Insight.TxnEnded(how, time.Since(txn.since).Seconds())
}

// Use keeps DDL off a table until the transaction ends. wait bounds the time for which DDL that is under way is waited for.
func (s *State) Use(ctx context.Context, t *schema.Table, wait time.Duration) error {
	if s.TryUse(t) {
		return nil // without a timer, which would cost more than the lock
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	return s.gateway.Catalog.Locks().Share(ctx, s.tables, t.ID)
}

// TryUse is Use unless there is DDL to wait for.
func (s *State) TryUse(t *schema.Table) bool {
	return s.gateway.Catalog.Locks().TryShare(s.tables, t.ID)
}

// SetNext gives the next transaction its characteristics. None may be open.
func (s *State) SetNext(change func(*Characteristics)) error {
	if err := s.checkNone(); err != nil {
		return err
	}
	change(&s.next)
	return nil
}

// EndNext is called after a statement that was a transaction by itself: what SET TRANSACTION said was for that one.
func (s *State) EndNext() { s.next.Isolation, s.next.ReadOnly = "", "" }

func (s *State) takeNext() Characteristics {
	next := s.next
	s.next = Characteristics{}
	return next
}

func (s *State) checkNone() error {
	if s.begun || s.txn != nil {
		return sqlerr.New(mysql.ErrCantChangeTxCharacteristics)
	}
	return nil
}
