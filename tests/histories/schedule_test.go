package histories

const (
	readCommitted  = "READ COMMITTED"
	repeatableRead = "REPEATABLE READ"
	serializable   = "SERIALIZABLE"
)

// schedule follows the sessions' transactions, to admit only steps that wait for no lock and have one right result. It tracks locks
// by table, because the servers lock different rows and gaps. A seed therefore repeats a history. Only steps with rivals wait.
type schedule [auditor + 1]sessionState

type sessionState struct {
	isolation string // empty for the default, REPEATABLE READ
	transaction
}

type transaction struct {
	open         bool
	optimistic   bool
	tablesLocked bool // by LOCK TABLES
	locks        tableSet
	exclusive    tableSet // those of locks in which other transactions cannot share rows
	writes       tableSet
	started      bool     // it has run a statement that may have taken the snapshot
	hasSnapshot  bool     // it has certainly taken the snapshot
	outdated     tableSet // the tables that others have changed since it started
}

// locksOf returns the tables in which a step may lock rows.
func (s *sessionState) locksOf(next step) tableSet {
	if next.transition == beginsOptimistic || next.rival != "" {
		return everyTable // the changes of others would be conflicts, or further rivals
	}
	if s.open && s.isolation == serializable {
		return next.locks | next.reads
	}
	return next.locks
}

// exclusiveOf returns those of locksOf in which the step's locks may be exclusive.
func (s *sessionState) exclusiveOf(next step) tableSet {
	if next.kind == query && next.writes == 0 && next.rival == "" && !next.forUpdate {
		return 0
	}
	return s.locksOf(next)
}

// locksSearches reports whether changes and locking reads lock all that they read, including absent rows.
func (s *sessionState) locksSearches() bool { return s.isolation != readCommitted }

// uncertain returns the tables for which a read without locks has no single right result.
func (s *sessionState) uncertain() tableSet {
	if s.hasSnapshot {
		return s.outdated & s.writes
	}
	return s.outdated
}

// forbids returns the rule that a step would break, or nil.
func (s *schedule) forbids(next step) *rule {
	own := &s[next.session]
	exclusive := next.kind == definition || next.transition == locksTables
	if next.rival != "" && (own.optimistic || own.started || own.locks != 0) {
		return lockWait
	}
	if next.rival != "" && !own.locksSearches() && (!own.open || next.anyRival) {
		return unlockedRead
	}
	for i, other := range s {
		conflicts := other.locks.overlaps(own.exclusiveOf(next)) || other.exclusive.overlaps(own.locksOf(next))
		if exclusive && other.open || i != next.session && (other.tablesLocked || conflicts) {
			return lockWait
		}
	}
	switch {
	case own.open && next.isolation != "":
		return levelWithinTransaction
	case next.kind == query && next.reads.overlaps(own.uncertain()) && (next.locks == 0 || next.nested):
		return uncertainSnapshot
	case next.kind == query && next.writes != 0 && next.locks.overlaps(own.outdated):
		return changeInQuery
	}
	return nil
}

func (s *schedule) advance(next step) {
	own := &s[next.session]
	if next.isolation != "" {
		own.isolation = next.isolation
	}
	switch {
	case next.transition != unchanged:
		s.publish(own.writes)
		snapshot, optimistic := next.transition == beginsWithSnapshot, next.transition == beginsOptimistic
		own.transaction = transaction{
			open: snapshot || optimistic || next.transition == begins, tablesLocked: next.transition == locksTables,
			started: snapshot, hasSnapshot: snapshot, optimistic: optimistic, locks: own.locksOf(next), exclusive: own.exclusiveOf(next),
		}
	case !own.open:
		s.publish(next.writes)
	case next.reads|next.locks != 0:
		own.locks |= own.locksOf(next)
		own.exclusive |= own.exclusiveOf(next)
		own.writes |= next.writes
		if next.rival != "" && !own.locksSearches() {
			s.publish(next.writes)
		}
		// After a change, compareTables reads the snapshot.
		own.started = own.started || next.locks == 0 || next.nested || next.writes != 0
		own.hasSnapshot = own.hasSnapshot || next.feature == tableContents && own.outdated == 0
	}
}

// publish records that changes of some tables may have been committed.
func (s *schedule) publish(tables tableSet) {
	for i := range s {
		switch other := &s[i]; {
		case other.isolation == serializable: // its queries read the latest rows
		case other.started && other.isolation != readCommitted:
			other.outdated |= tables
		}
	}
}

// admits reports whether a whole script breaks no rule of the schedule.
func admits(script []step) bool {
	var s schedule
	for _, next := range script {
		if s.forbids(next) != nil {
			return false
		}
		s.advance(next)
	}
	return true
}
