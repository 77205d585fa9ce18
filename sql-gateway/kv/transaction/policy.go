package transaction

import "github.com/scree-db/scree/sql-gateway/meta/schema"

// Purpose is the reason for which a statement reads rows. It changes as more becomes known about the statement:
//
//	start       Incidental, Query, Unsettled or Change
//	planned     Unsettled becomes Query if the plan locks nothing
//	running     a subquery of SET or DO makes it Latest; a plan that locks rows makes it at least LockingRead
//	skipping    LockingRead and Change become SkipLocked
//
// The constants are ordered. A purpose that locks rows never returns to one that does not.
type Purpose uint8

const (
	// Incidental is for statements that read rows only in passing, if at all, such as SHOW and COMMIT.
	Incidental Purpose = iota
	// Query is for a plain query.
	Query
	// Latest is for reads of the latest rows without locks, as by the subqueries of SET and DO.
	Latest
	// Unsettled is for a query with a locking clause until it is planned. Only the plan shows whether the clause locks anything, but
	// planning may read rows too.
	Unsettled
	// LockingRead is for a query that locks rows.
	LockingRead
	// Change is for DML.
	Change
	// SkipLocked is for a locking read or a change that skips the rows that are locked, or have changed since it read them.
	SkipLocked
)

// Locks reports whether the statement is known to change or lock rows.
func (i Purpose) Locks() bool { return i >= LockingRead }

// For returns the purpose of a read of def. Only InnoDB has snapshots, so a query of another engine's temporary table takes none.
// No other transaction can change such a table, so every timestamp gives the same rows.
func (i Purpose) For(def *schema.Table) Purpose {
	if def.Engine != "" && schema.IsTemporary(def.ID) {
		return max(i, Latest)
	}
	return i
}

// LockKind is the way in which a statement protects the rows that it reads from other transactions.
type LockKind uint8

const (
	// LockNone leaves the rows unprotected, except by the validation of a serializable transaction.
	LockNone LockKind = iota
	// LockAtCommit makes COMMIT fail if one of the rows has changed. The statement takes no locks and is never retried.
	LockAtCommit
	// LockRows locks the rows before the statement ends. The statement is retried if one has changed since it was read.
	LockRows
)

// rangeLock is the way in which a statement that locks rows also protects the key ranges that it searches; see Search.
type rangeLock uint8

const (
	noRanges    rangeLock = iota
	checkRanges           // COMMIT fails if a range has changed, or another transaction has a lock in it
	awaitRanges           // the statement waits for the locks in its ranges, and is retried if one has changed
	lockRanges            // it also keeps them locked
)

// Sources says whether a statement also locks the rows that it reads through table references that it neither changes nor
// names in a locking clause. The rules are InnoDB's.
type Sources uint8

const (
	// NoSources is for a query.
	NoSources Sources = iota
	// InsertSources is for INSERT ... SELECT, and UpdateSources for the UPDATE of one table. They lock none under READ COMMITTED.
	InsertSources
	UpdateSources
	// AllSources is for other changes, for the subqueries of SET and DO, and for queries under SERIALIZABLE.
	AllSources
)

// timestamp is the choice of a read timestamp.
type timestamp uint8

const (
	unchanged       timestamp = iota // the one that the transaction has now
	snapshot                         // the transaction's snapshot
	renewedSnapshot                  // the transaction's snapshot, after it has been moved to the present
	known                            // the newest one that the transaction already has; locking a key detects newer versions
	lazilyNewest                     // a new one, but only once the statement reads a key that it has not locked
	newest                           // a new one
)

// level is the isolation level that a transaction implements. An optimistic or autocommit one never has readCommitted.
type level uint8

const (
	repeatableRead level = iota
	readCommitted
	serializable
)

// attempt classifies the attempts of Statement.Run.
type attempt uint8

const (
	firstAttempt   attempt = iota
	openingAttempt         // the first attempt of the statement with which the transaction began
	laterAttempt           // an attempt after a conflict
)

// situation holds all facts on which a policy depends.
type situation struct {
	level       level
	pessimistic bool
	ranges      bool // the transaction uses range locks
	noGapLocks  bool // it keeps no ranges locked, because the session's level is READ COMMITTED
	purpose     Purpose
	attempt     attempt
	nested      bool // the statement belongs to a trigger or function
	fixed       bool // the snapshot must not move
	// unlockedReads is set if a serializable transaction has read keys without locks. A new timestamp could fail their validation.
	unlockedReads bool
	// readsFirst is set if the statement is likely to read keys that it has not locked.
	readsFirst bool
}

// policy is the decision on what a statement sees and what it locks.
type policy struct {
	timestamp timestamp
	lock      LockKind
}

// policy is the table of read timestamps and locks. The first row that matches applies.
//
//	mode         purpose              condition                  timestamp         lock
//	-----------  -------------------  -------------------------  ----------------  ---------
//	optimistic   any that locks                                  unchanged         at commit
//	             any other                                       snapshot          none
//	pessimistic  any that locks       opening attempt            unchanged         rows
//	                                  later attempt              newest            rows
//	             SkipLocked                                      newest            rows
//	             LockingRead, Change  unlocked reads             known             rows
//	                                  reads before it locks      newest            rows
//	                                  otherwise                  lazily newest     rows
//	             any other            READ COMMITTED             newest            none
//	             Latest               REPEATABLE READ            newest            none
//	             Query                not fixed                  renewed snapshot  none
//	             any other                                       snapshot          none
//
// An optimistic transaction never reads at two timestamps, because COMMIT checks only the keys that it writes or locks.
//
// A serializable transaction that could fail by advancing waits for a conflict that forces it to. SKIP LOCKED meets no such
// conflict, so it always advances.
//
// As in MySQL, REPEATABLE READ takes its snapshot at the first plain query, so that it includes the commits of the transactions
// whose locks it has waited for. Without range locks, a nested query cannot do so, and reads the snapshot of State.Enter.
//
// With range locks, the nested statements of READ COMMITTED follow REPEATABLE READ, with one snapshot for each outermost statement.
func (s situation) policy() policy {
	if s.level == readCommitted && s.nested && s.ranges {
		s.level = repeatableRead
	}
	switch locks := s.purpose.Locks(); {
	case !s.pessimistic && locks:
		return policy{unchanged, LockAtCommit}
	case !s.pessimistic:
		return policy{snapshot, LockNone}

	case locks && s.attempt == openingAttempt:
		return policy{unchanged, LockRows}
	case locks && s.attempt == laterAttempt, s.purpose == SkipLocked:
		return policy{newest, LockRows}
	case locks && s.unlockedReads:
		return policy{known, LockRows}
	case locks && s.readsFirst:
		return policy{newest, LockRows}
	case locks:
		return policy{lazilyNewest, LockRows}

	case s.level == readCommitted, s.purpose == Latest && s.level == repeatableRead:
		return policy{newest, LockNone}
	case s.purpose == Query && (!s.nested || s.ranges) && !s.fixed:
		return policy{renewedSnapshot, LockNone}
	default:
		return policy{snapshot, LockNone}
	}
}

// rangeLock continues the table for transactions that use range locks. An optimistic one is an autocommit statement, which is run
// again as a pessimistic one if its check fails. A pessimistic one with range locks needs no validation to be serializable.
//
//	lock       level           ranges
//	---------  --------------  ------
//	none                       none
//	at commit                  check
//	rows       READ COMMITTED  await
//	           any other       lock
func (s situation) rangeLock() rangeLock {
	switch lock := s.policy().lock; {
	case !s.ranges || lock == LockNone:
		return noRanges
	case lock == LockAtCommit:
		return checkRanges
	case s.noGapLocks:
		return awaitRanges
	default:
		return lockRanges
	}
}

// consistentRead is the way in which a statement that locks rows reads its unlocked tables; see consistentread.go.
type consistentRead uint8

const (
	noConsistentRead  consistentRead = iota // the same timestamp as of the others
	heldSnapshot                            // the transaction's snapshot
	validatedSnapshot                       // a new snapshot, which must still be current when the statement has its locks
	validatedSources                        // the same timestamp, which must still be current then
)

// consistentRead continues the table. A serializable or optimistic transaction has only one timestamp.
//
//	statement         condition                      consistent read
//	----------------  -----------------------------  ------------------
//	any               no range locks, one timestamp  none
//	UPDATE, DELETE    keeps no ranges                validated sources
//	INSERT            likewise, and its query locks  validated sources
//	any with sources                                 none
//	locking read      READ COMMITTED, not nested     validated snapshot
//	                  not fixed                      validated snapshot
//	                  otherwise                      held snapshot
func (s situation) consistentRead(sources Sources, queryLocks bool) consistentRead {
	switch {
	case !s.ranges || !s.pessimistic || s.level == serializable:
		return noConsistentRead
	case s.purpose == Change && queryLocks && s.noGapLocks:
		return validatedSources
	case sources != NoSources:
		return noConsistentRead
	case s.level == readCommitted && !s.nested, !s.fixed:
		return validatedSnapshot
	default:
		return heldSnapshot
	}
}

// sharesNestedReads continues the table for a plain query in a trigger or function of an autocommit statement, other than a query.
// It then treats its tables as the sources of a change. Under SERIALIZABLE, InnoDB does so. An optimistic statement has not waited
// for the locks that precede the query, so its snapshot is right only if it is still current at the commit.
func (s situation) sharesNestedReads(rerunnable bool) bool {
	return s.ranges && (s.level == serializable || !s.pessimistic && rerunnable)
}

// Action is a step of a transaction that may be right only while the transaction holds its earlier locks.
type Action uint8

const (
	// NextStatement is the start of a statement, including COMMIT. In a trigger or function, queries and DML are exempt, because
	// their reads are actions of their own.
	NextStatement Action = iota
	// UserLockCall is the call of a function such as RELEASE_LOCK.
	UserLockCall

	anyRead        // a statement reads rows
	lockedRowsRead // a Search meets a table of which only records are read that are locked already
	searchedRead   // a Search collects the ranges of a table
	unsearchedRead // a Search leaves out a table, as for SKIP LOCKED
)

// reliesOnLocks continues the table. A transaction that has relied on its locks fails if one is lost and another transaction may
// have taken it, even if no key has changed; see kvclient.InternalTxn.RelyOnLocks.
//
// A client may act on whatever a statement has returned, such as an AUTO_INCREMENT value, so every transaction of several
// statements relies. Within its only statement, an autocommit one does not as long as all its reads stay locked.
//
//	action                   condition             relies
//	-----------------------  --------------------  ------
//	read of locked rows                            no
//	any read                 the purpose locks     no; its Search decides for each table
//	searched read            ranges stay locked    no
//	any other                                      yes
func (s situation) reliesOnLocks(a Action) bool {
	switch a {
	case lockedRowsRead:
		return false
	case anyRead:
		return !s.purpose.Locks()
	case searchedRead:
		return s.rangeLock() != lockRanges
	default:
		return true
	}
}
