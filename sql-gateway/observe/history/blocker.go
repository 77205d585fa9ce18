package history

import (
	"fmt"
	"strings"
)

// Blocker describes a lock for which a statement waits, and its holder. Fields that are not known are zero.
type Blocker struct {
	DB    string `json:"db,omitempty"`
	Table string `json:"table,omitempty"`
	Row   string `json:"row,omitempty"` // the values of the locked key; empty for a metadata lock
	Holder
}

// Holder is a session that holds a lock.
type Holder struct {
	Connection uint64 `json:"connection,omitempty"`
	User       string `json:"user,omitempty"`
	// Statement is the running or last statement, without literals.
	Statement string `json:"statement,omitempty"`
	// LockStatement is the statement that has taken the lock, without literals. It is not known for metadata locks.
	LockStatement string `json:"lock_statement,omitempty"`
	// State is Idle or the name of a wait state.
	State string `json:"state,omitempty"`
}

// Idle is the state of a session that runs no statement.
const Idle = "idle"

// Viewer is the reader of a history.
type Viewer struct {
	User string
	// All is set if the reader may see other users' activity, the metrics and the events.
	All bool
	// Reads reports whether the reader may read all columns of a table. If it is nil, no rows are shown.
	Reads func(db, table string) bool
}

// Sees reports whether v may see the activity of a user.
func (v Viewer) Sees(user string) bool { return v.All || user != "" && user == v.User }

// Restrict returns the part of b that v may see.
func (v Viewer) Restrict(b Blocker) Blocker {
	if v.Reads == nil || !v.Reads(b.DB, b.Table) {
		if b.Row = ""; !v.All { // the table may be hidden behind a view
			b.DB, b.Table = "", ""
		}
	}
	if !v.Sees(b.User) {
		b.Holder = Holder{Connection: b.Connection}
	}
	return b
}

// String describes the lock in sentences.
func (b Blocker) String() string {
	var s strings.Builder
	switch {
	case b.Connection == 0:
		s.WriteString("Unidentified transactions")
	case b.User == "":
		fmt.Fprintf(&s, "Connection %d", b.Connection)
	default:
		fmt.Fprintf(&s, "Connection %d of user %s", b.Connection, b.User)
	}
	s.WriteString(" held a lock")
	if b.Table != "" {
		fmt.Fprintf(&s, " on %s.%s", b.DB, b.Table)
	}
	if b.Row != "" {
		fmt.Fprintf(&s, ", row %s", b.Row)
	}
	s.WriteString(".")
	if b.LockStatement != "" && b.LockStatement != b.Statement {
		fmt.Fprintf(&s, " It took the lock in: %s.", b.LockStatement)
	}
	switch {
	case b.Statement == "":
	case b.State == Idle:
		fmt.Fprintf(&s, " It was idle after: %s", b.Statement)
	default:
		fmt.Fprintf(&s, " It was in the state %q, in: %s", b.State, b.Statement)
	}
	return s.String()
}

// Plan returns the text of a recorded plan, or "" unless v sees everything. A plan shows the definitions of views and functions,
// which the user who has run it may not be allowed to read.
func (v Viewer) Plan(text string) string {
	if !v.All {
		return ""
	}
	return text
}
