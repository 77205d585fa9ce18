package schema

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// TableLock is a lock that a connection holds through LOCK TABLES. It is part of the table definition, so acquiring it is a schema
// change. When the statement returns, all gateways see the lock, and no transaction that uses the table with an older definition
// remains.
type TableLock struct {
	Conn    uint64 `json:"conn"`
	Gateway string `json:"gateway"`
	// Write is true for a WRITE lock, which blocks all access by other connections. A READ lock lets them read.
	Write bool `json:"write,omitempty"`
	// Pending is true for a RENAME TABLE that waits for the table. It blocks queries, DML and LOCK TABLES of connections that have
	// not locked the table. Write is also set, so release 0.4.0 treats it as a WRITE lock.
	Pending bool `json:"pending,omitempty"`
}

// LockOf returns the lock that conn holds on the table, or nil.
func (t *Table) LockOf(conn uint64) *TableLock {
	for i, l := range t.Locks {
		if l.Conn == conn && !l.Pending {
			return &t.Locks[i]
		}
	}
	return nil
}

// LockedFor returns another connection's lock that blocks conn from reading the table, or from writing it if writes is true. It
// returns nil if there is none.
func (t *Table) LockedFor(conn uint64, writes bool) *TableLock {
	if held := t.HeldAgainst(conn, writes); held != nil || t.LockOf(conn) != nil {
		return held
	}
	for i, l := range t.Locks {
		if l.Conn != conn && l.Pending {
			return &t.Locks[i]
		}
	}
	return nil
}

// HeldAgainst is LockedFor without pending locks.
func (t *Table) HeldAgainst(conn uint64, writes bool) *TableLock {
	for i, l := range t.Locks {
		if l.Conn != conn && !l.Pending && (l.Write || writes) {
			return &t.Locks[i]
		}
	}
	return nil
}

// SomeTable reports whether f is true for any table that is not virtual. It may decode all definitions.
func (s *Snapshot) SomeTable(f func(*Table) bool) bool {
	for e := range s.StoredEntries() {
		if f(e.Table()) {
			return true
		}
	}
	return false
}

// CheckLocked checks an access to t by a connection that holds table locks. It returns MySQL's error if the connection has not
// locked t, or writes t under a READ lock. Temporary tables and tables related to a locked table by a foreign key need no lock.
func (s *Snapshot) CheckLocked(t *Table, conn uint64, writes bool) error {
	if l := t.LockOf(conn); l != nil {
		if writes && !l.Write {
			return NewError(mysql.ErrTableNotLockedForWrite, t.Name)
		}
		return nil
	}
	related := slices.ContainsFunc(t.ReferencedBy, func(r Referrer) bool { return s.isLocked(r.Child.DB, r.Child.Name, conn) }) ||
		slices.ContainsFunc(t.ForeignKeys, func(f *ForeignKey) bool { return s.isLocked(f.RefDB, f.RefTable, conn) })
	if related || IsTemporary(t.ID) {
		return nil
	}
	return NewError(mysql.ErrTableNotLocked, t.Name)
}

func (s *Snapshot) isLocked(db, name string, conn uint64) bool {
	t, err := s.Table(db, name)
	return err == nil && t.LockOf(conn) != nil
}
