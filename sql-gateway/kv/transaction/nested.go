package transaction

import (
	"maps"
	"slices"
)

// Mark is a state of a transaction's writes to which they can be rolled back. The zero value marks nothing.
type Mark struct {
	txn  *Transaction
	at   int
	rows map[int64]int64 // copy of Transaction.rows
}

// IsZero reports whether m is the zero Mark, which marks no state.
func (m Mark) IsZero() bool { return m.txn == nil }

// Mark returns the present state.
func (t *Transaction) Mark() Mark { return Mark{t, t.Savepoint(), maps.Clone(t.rows)} }

func (m Mark) rollBack() {
	m.txn.RollbackTo(m.at)
	m.txn.rows = maps.Clone(m.rows)
}

// RollbackToMark undoes the writes since m, unless the transaction of m has ended.
func (s *State) RollbackToMark(m Mark) {
	if m.txn != nil && m.txn == s.txn {
		m.rollBack()
	}
}

// Enter nests the following statements in the running one, as those of a trigger or function, until leave is called. They write in
// its transaction, which only the outermost statement can end. They have their own read view and their own level of savepoints, so
// they cannot undo anything that was written before Enter. leave releases their savepoints and restores the read view.
//
// first belongs to the running statement. Its first call of Enter sets it to the state before all nested writes. query is set
// if that statement is a query.
func (s *State) Enter(first *Mark, query bool) (leave func()) {
	if t := s.txn; s.hasStatementSnapshots() && first.txn != t {
		t.snap.advance()
		t.overtaken.since = min(t.overtaken.since, t.Savepoint())
		if !query { // an expression of a procedure has no NewAccess
			t.snap.release()
		}
	}
	s.inner++
	txn := s.txn
	if txn == nil {
		return func() {
			*first = Mark{txn: s.txn} // a nested statement may have opened the transaction
			s.leave()
		}
	}
	if first.txn != txn {
		*first = txn.Mark()
	}
	if txn.Pessimistic && !txn.snap.isFixed() && !txn.Serializable() {
		txn.snap.advance() // a nested query may fix it, and must see the commits that earlier statements have waited for
	}
	view := txn.View()
	txn.EndStatement()
	return func() {
		s.leave()
		if s.txn == txn {
			txn.noteRead()
			if txn.snap.resume(view); txn.DeclaresWrites() && txn.searching == nil && txn.ReadTS() < txn.SnapshotTS() {
				txn.snap.read() // a nested query has taken the snapshot, before the running one has read anything
			}
		}
	}
}

func (s *State) leave() {
	s.savepoints = slices.DeleteFunc(s.savepoints, func(p savepoint) bool { return p.level == s.inner })
	s.inner--
}

// Inner reports whether the running statement belongs to a trigger or function.
func (s *State) Inner() bool { return s.inner > 0 }

// SharesNestedReads reports whether a nested plain query has AllSources. The outermost statement must be no query. rerunnable is
// its Statement.Rerunnable.
func (s *State) SharesNestedReads(rerunnable bool) bool {
	if !s.autocommits() {
		return false
	}
	in := situation{ranges: s.UsesRangeLocks() && !s.Historical(), pessimistic: true}
	if s.txn != nil {
		in = s.txn.situation(Query)
	} else if s.serializable(s.nextIsolation()) {
		in.level = serializable
	}
	return in.sharesNestedReads(rerunnable)
}
