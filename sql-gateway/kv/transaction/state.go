package transaction

import (
	"cmp"
	"context"
	"errors"
	"math"
	"sync/atomic"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/cluster/gcworker"
	"github.com/scree-db/scree/sql-gateway/cluster/liveness"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// Gateway holds the dependencies that the transactions of all sessions share.
type Gateway struct {
	Client  *kvclient.Client
	Catalog *catalog.Catalog
	// SafePoints reports which versions garbage collection may have removed. If it is nil, none have been.
	SafePoints gcworker.SafePoints
	Insight    *insight.Recorder
	// ReadOnly reports whether writes are currently forbidden for all transactions.
	ReadOnly func() bool
}

// Characteristics holds the settings of SET TRANSACTION for the next transaction.
type Characteristics struct {
	Isolation string // empty means the value of transaction_isolation
	ReadOnly  string // ON or OFF; empty means the value of transaction_read_only
	ReadTS    uint64 // timestamp of a historical read; 0 for current data
}

// LockLog records which statement has taken which lock.
type LockLog interface {
	kvclient.LockObserver
	// ResetLocks begins a transaction. If it has only a single statement, its locks are not reported.
	ResetLocks(single bool)
}

// State holds a session's current transaction and the settings for later ones.
//
// The session's goroutine owns it, and only StartTS may be called from other goroutines. startTS is set while a transaction is
// open, and holds back garbage collection of the versions that the transaction reads.
type State struct {
	gateway *Gateway
	vars    *sysvar.Values
	zone    func() *time.Location // the value of time_zone
	// Control identifies the resource group of the running statement. It may be nil.
	Control kvclient.ResourceControl
	// Locks may be nil.
	Locks LockLog
	// NoRangeLocks is set for the session of a replica, whose changes were serialized elsewhere.
	NoRangeLocks bool
	// HasSessionLocks reports whether the session holds locks that outlast its transactions. It may be nil.
	HasSessionLocks func() bool
	epoch           *liveness.Epoch // nil before the first AwaitLease
	// tables holds the transaction's metadata locks. DDL on these tables waits until the transaction ends.
	tables  *catalog.LockHolder
	startTS atomic.Uint64

	txn *Transaction // nil if no transaction is open
	// begun is true after BEGIN. txn may still be nil, because the next statement opens it.
	begun bool
	// inner is the number of triggers and functions that enclose the running statement.
	inner      int
	savepoints []savepoint
	txnOptions
	last     txnOptions // options of the previous transaction, for COMMIT AND CHAIN
	next     Characteristics
	snapshot *Snapshot // the value of tidb_snapshot; nil if it is not set

	temporaryPrimaries bool // see HasTemporaryPrimaries
	hasBatches         bool // the running statement has begun to commit in batches
}

// txnOptions holds the mode, isolation level and access mode of a transaction.
type txnOptions struct {
	// mode is the mode that BEGIN specified, or ModeDefault.
	mode      Mode
	isolation string
	// ownIsolation is set if SET TRANSACTION has given the level.
	ownIsolation bool
	readOnly     bool
}

// NewState returns the state for a new session. conn is its connection ID.
func NewState(g *Gateway, conn uint64, vars *sysvar.Values, zone func() *time.Location) *State {
	return &State{gateway: g, vars: vars, zone: zone, tables: g.Catalog.Locks().NewHolder(conn)}
}

// Reset rolls back the open transaction and clears the SET TRANSACTION and tidb_snapshot settings.
func (s *State) Reset() {
	s.Rollback()
	s.next, s.snapshot = Characteristics{}, nil
}

// temporaryKeys contains the keys of all temporary tables.
var temporaryKeys = kvclient.KeyRange{
	Start: tablekey.TableRange(schema.TemporaryFirst).Start, End: tablekey.TableRange(math.MaxInt64).End,
}

// HasTemporaryPrimaries reports whether the session has committed changes of permanent tables under a primary key in a temporary
// table.
func (s *State) HasTemporaryPrimaries() bool { return s.temporaryPrimaries }

// Current returns the open transaction, or nil.
func (s *State) Current() *Transaction { return s.txn }

// StartTS returns the start timestamp of the open transaction, or 0 if there is none. It is safe to call from any goroutine.
func (s *State) StartTS() uint64 { return s.startTS.Load() }

// MultiStatement reports whether statements run in a multi-statement transaction instead of committing individually.
func (s *State) MultiStatement() bool { return s.inner > 0 || !s.autocommits() }

// autocommits reports whether the outermost statement is a transaction of its own.
func (s *State) autocommits() bool { return !s.begun && s.vars.At(sysvar.Autocommit).On }

// Underway reports whether a multi-statement transaction is in progress.
func (s *State) Underway() bool {
	return s.begun || (s.txn != nil || len(s.savepoints) > 0) && s.MultiStatement()
}

// Open returns the transaction for a statement, starting one if none is open. single is the mode of an autocommit transaction.
func (s *State) Open(ctx context.Context, single Mode) (*Transaction, error) {
	return s.open(ctx, single, false)
}

// OpenDeferred is Open for a statement that may read only rows that it locks. The transaction's snapshot may be deferred; see
// kvclient.TxnOptions.DeferSnapshot.
func (s *State) OpenDeferred(ctx context.Context, single Mode) (*Transaction, error) {
	return s.open(ctx, single, true)
}

func (s *State) open(ctx context.Context, single Mode, mayDefer bool) (*Transaction, error) {
	if s.txn != nil {
		return s.txn, nil
	}
	if !s.MultiStatement() {
		return s.start(ctx, single, s.nextIsolation(), mayDefer && single == Optimistic)
	}
	s.isolation, s.ownIsolation = s.nextIsolation(), s.ownIsolation || s.next.Isolation != ""
	if next := s.consumeNext(); next.ReadTS != 0 {
		return s.OpenAt(ctx, next.ReadTS)
	}
	mode := s.nextMode()
	return s.start(ctx, mode, s.isolation, mayDefer && mode == Pessimistic)
}

// nextMode returns the mode of a multi-statement transaction that starts now.
func (s *State) nextMode() Mode {
	if s.mode == ModeDefault && s.vars.At(sysvar.TiDBTxnMode).Text == "pessimistic" {
		return Pessimistic
	}
	return s.mode
}

func (s *State) start(ctx context.Context, mode Mode, isolation string, mayDefer bool) (*Transaction, error) {
	if s.snapshot != nil {
		return s.OpenAt(ctx, s.snapshot.TS)
	}
	if err := s.AwaitLease(ctx); err != nil {
		return nil, err
	}
	known := s.gateway.Catalog.Current()
	ranges := s.UsesRangeLocks() && (mode == Pessimistic || s.autocommits())
	validates := s.serializable(isolation) && (!ranges || s.autocommits())
	kv, err := s.gateway.Client.BeginWith(ctx, s.clientOptions(mode, mayDefer && !validates))
	if err != nil {
		return nil, err
	}
	if s.MultiStatement() {
		kv.Internal().AcceptEarlyLocks()
		if mode != Pessimistic {
			kv.Internal().Yield()
		}
	} else {
		kv.Internal().Single()
	}
	if s.Locks != nil {
		if s.Locks.ResetLocks(s.autocommits()); !s.autocommits() {
			kv.Internal().ObserveLocks(s.Locks)
		}
	}
	if validates {
		kv.SetSerializable()
	}
	kv.Internal().SetResourceControl(s.Control)
	s.fence(kv)
	perStatement := s.MultiStatement() && mode == Pessimistic && readsCommitted(isolation)
	s.txn = &Transaction{
		InternalTxn: kv.Internal(), Pessimistic: mode == Pessimistic, since: time.Now(),
		snap: newSnapshot(kv, known, perStatement), ranges: ranges,
		readCommitted: perStatement, noGapLocks: readsCommitted(isolation),
	}
	return s.txn, nil
}

// clientOptions returns the options of a transaction that starts now.
func (s *State) clientOptions(mode Mode, mayDefer bool) kvclient.TxnOptions {
	var disabled optimization.Set
	if list := s.vars.At(sysvar.ScreeDisabledOptimizations).Text; list != "" {
		disabled = optimization.ParseKnown(list)
	}
	return kvclient.TxnOptions{
		Pessimistic: mode == Pessimistic, StartTS: &s.startTS, LocalReads: !disabled.Has(optimization.LocalReads),
		PiggybackTimestamps:     !disabled.Has(optimization.PiggybackedTimestamps),
		DeferSnapshot:           mayDefer && !disabled.Has(optimization.DeferredSnapshot),
		FollowerAcknowledgement: !disabled.Has(optimization.FollowerAcknowledgement),
		MultiRegionCommit:       !disabled.Has(optimization.MultiRegionCommit),
		OnePhaseValidation:      !disabled.Has(optimization.OnePhaseValidation),
		WritePrepared:           !disabled.Has(optimization.WritePrepared),
		AlwaysLarge:             disabled.Has(optimization.SizeThresholds),
	}
}

// BeginSeparate starts a pessimistic transaction that the caller ends. It relies on the session's metadata locks.
func (s *State) BeginSeparate(ctx context.Context) (*kvclient.Txn, error) {
	kv, err := s.gateway.Client.BeginPessimistic(ctx)
	if err != nil {
		return nil, err
	}
	kv.Internal().SetResourceControl(s.Control)
	s.fence(kv)
	return kv, nil
}

// Renew replaces a transaction that is being committed with a new one, for a statement that commits its writes in batches. The
// statement keeps its metadata locks.
func (s *State) Renew(ctx context.Context, mode Mode) (*Transaction, error) {
	s.txn = nil
	return s.Open(ctx, mode)
}

// Begin implements BEGIN. It commits the open transaction, and the next statement opens the new one. access is "ON" for READ ONLY,
// "OFF" for READ WRITE, and empty if the statement specifies neither.
func (s *State) Begin(ctx context.Context, mode Mode, access string) error {
	ended := s.txnOptions
	if err := s.Commit(ctx); err != nil {
		return err
	}
	if ended.ownIsolation { // as in MySQL, where code that nests BEGIN keeps its level
		s.next.Isolation = ended.isolation
	}
	s.resolveAccessMode(access)
	s.begun, s.mode, s.isolation, s.ownIsolation = true, mode, s.nextIsolation(), s.next.Isolation != ""
	s.EndNext()
	return nil
}

// Chain implements COMMIT AND CHAIN. It begins a transaction with the options of the one that just ended.
func (s *State) Chain() {
	s.begun, s.txnOptions = true, s.last
}

// resolveAccessMode decides whether the new transaction is read-only. explicit has precedence over SET TRANSACTION, and that
// over transaction_read_only.
func (s *State) resolveAccessMode(explicit string) {
	s.readOnly = cmp.Or(explicit, s.next.ReadOnly, s.vars.At(sysvar.TransactionReadOnly).Text) == "ON"
}

// ReadOnly reports whether a statement that starts now is restricted to reading. Outside a transaction, it resolves the access mode
// of the transaction that the statement may start.
func (s *State) ReadOnly() bool {
	if !s.begun && s.txn == nil {
		s.resolveAccessMode("")
	}
	return s.readOnly
}

// writesPermanentKeys reports whether txn has written anything but temporary tables.
func writesPermanentKeys(txn *kvclient.Txn) bool {
	return txn.Internal().HasWrites(kvclient.KeyRange{End: temporaryKeys.Start}) ||
		txn.Internal().HasWrites(kvclient.KeyRange{Start: temporaryKeys.End})
}

// Commit commits the transaction. It releases the metadata locks even if the commit fails.
func (s *State) Commit(ctx context.Context) error {
	if s.txn != nil && s.txn.Len() > 0 && s.gateway.ReadOnly() && writesPermanentKeys(s.txn.Txn) {
		s.Rollback()
		return ErrReadOnly
	}
	if s.txn != nil {
		if err := s.applyLogBin(ctx, s.txn.Txn); err != nil {
			s.Rollback()
			return err
		}
	}
	txn := s.close()
	defer s.release()
	if txn == nil {
		return nil
	}
	s.temporaryPrimaries = s.temporaryPrimaries || txn.DependsOn(temporaryKeys)
	if txn.DeclaresWrites() {
		txn.SetCommitWait(s.vars.At(sysvar.InnodbLockWaitTimeout).Seconds())
	}
	if txn.Len() == 0 && !txn.Serializable() && !txn.Speculates() && !txn.HasRanges() {
		txn.Txn.Rollback()
	} else if err := commit(ctx, txn); err != nil {
		s.recordEnd(txn, insight.Abort)
		return s.commitFailed(ctx, txn.Txn, txn.commitError(ctx, err))
	}
	s.recordEnd(txn, insight.Commit)
	if len(txn.rows) > 0 {
		s.gateway.Catalog.AddRows(txn.rows)
	}
	return nil
}

// applyLogBin omits a transaction that is about to commit from the binary log if sql_log_bin is off.
func (s *State) applyLogBin(ctx context.Context, txn *kvclient.Txn) error {
	if s.vars.At(sysvar.SQLLogBin).On || txn.Len() == 0 {
		return nil
	}
	if exists, err := changes.Exists(ctx, s.gateway.Client); err != nil || !exists {
		return err
	}
	if _, err := SnapshotOf(ctx, txn); err != nil { // a deferred start timestamp could change
		return err
	}
	return changes.Omit(txn)
}

// commitFailed handles the error of a commit and returns it for the client. The caller still holds the metadata locks.
func (s *State) commitFailed(ctx context.Context, txn *kvclient.Txn, err error) error {
	if kvutil.IsUndetermined(err) {
		s.gateway.Catalog.RetainLocks(s.tables)
	}
	return s.gateway.NameDuplicate(ctx, txn, s.batchError(err))
}

// commit commits the writes of txn. After a panic the outcome is unknown, so it returns an UndeterminedError.
func commit(ctx context.Context, txn *Transaction) error {
	err := executor.Guarded(func() error { return txn.Commit(ctx) })
	if _, bug := errors.AsType[*executor.PanicError](err); bug {
		return &kvclient.UndeterminedError{Cause: err}
	}
	return err
}

// Rollback rolls back the transaction and releases its metadata locks.
func (s *State) Rollback() {
	if txn := s.close(); txn != nil {
		txn.Txn.Rollback()
		s.recordEnd(txn, insight.Rollback)
	}
	s.release()
}

// Confirm waits until the values that the open transaction has read are durable. The client may rely on them even after a ROLLBACK.
func (s *State) Confirm(ctx context.Context) error {
	if s.txn == nil {
		return nil
	}
	return s.txn.Confirm(ctx)
}

func (s *State) close() *Transaction {
	txn := s.txn
	s.last = txnOptions{}
	if s.Underway() {
		s.last = s.txnOptions
	}
	s.txn, s.begun, s.txnOptions, s.savepoints = nil, false, txnOptions{}, nil
	return txn
}

// ErrReadOnly is returned for writes while super_read_only is on.
var ErrReadOnly = sqlerr.New(mysql.ErrOptionPreventsStatement, "--super-read-only")

// release releases the transaction's metadata locks and stops holding back garbage collection.
func (s *State) release() {
	s.hasBatches = false
	s.startTS.Store(0)
	s.gateway.Catalog.Locks().Release(s.tables)
}

func (s *State) recordEnd(txn *Transaction, how insight.TxnEnd) {
	s.gateway.Insight.TxnEnded(how, time.Since(txn.since).Seconds())
}

// Use takes a shared metadata lock on t, which blocks DDL on it until the transaction ends. wait limits how long Use waits for DDL
// that is in progress.
func (s *State) Use(ctx context.Context, t *schema.Table, wait time.Duration) error {
	if s.needsLease() {
		if err := s.AwaitLease(ctx); err != nil {
			return err
		}
	}
	if s.TryUse(t) {
		return nil // fast path: a timer would cost more than the lock
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	defer s.followSchema()
	return s.gateway.Catalog.Locks().Share(ctx, s.tables, t.ID)
}

// TryUse is like Use but returns false instead of waiting for DDL or the lease.
func (s *State) TryUse(t *schema.Table) bool {
	locked := !s.needsLease() && s.gateway.Catalog.Locks().TryShare(s.tables, t.ID)
	s.followSchema()
	return locked
}

// TablesInUse returns the number of tables on which the transaction has a metadata lock.
func (s *State) TablesInUse() int { return s.tables.Len() }

// ReleaseTable releases the metadata lock on t, which the transaction holds but has not relied on.
func (s *State) ReleaseTable(t *schema.Table) { s.gateway.Catalog.Locks().ReleaseTable(s.tables, t.ID) }

// ReleaseTables releases all metadata locks and reports true, unless the transaction has writes or row locks.
func (s *State) ReleaseTables() bool {
	if s.txn != nil && (s.txn.Len() > 0 || s.txn.HoldsLocks()) {
		return false
	}
	s.gateway.Catalog.Locks().Release(s.tables)
	return true
}

// followSchema makes the open transaction commit after the schema changes that have happened since it started, because it may use
// their definitions. An autocommit statement could otherwise commit just above its start timestamp.
func (s *State) followSchema() {
	if s.txn != nil && s.txn.snap.schema() != s.gateway.Catalog.Current() {
		s.txn.CommitAfterNow()
	}
}

// SetNext changes the characteristics of the next transaction. It fails if a transaction is in progress.
func (s *State) SetNext(change func(*Characteristics)) error {
	if err := s.checkNoTransaction(); err != nil {
		return err
	}
	change(&s.next)
	return nil
}

// Next returns the characteristics that SET TRANSACTION has specified and no transaction has used yet.
func (s *State) Next() Characteristics { return s.next }

// EndNext clears the isolation level and access mode that SET TRANSACTION specified. The session calls it after an autocommit
// statement, which was the transaction that they applied to.
func (s *State) EndNext() { s.next.Isolation, s.next.ReadOnly = "", "" }

func (s *State) consumeNext() Characteristics {
	next := s.next
	s.next = Characteristics{}
	return next
}

func (s *State) checkNoTransaction() error {
	if s.begun || s.txn != nil {
		return sqlerr.New(mysql.ErrCantChangeTxCharacteristics)
	}
	return nil
}
