package session

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// textVariables are the variables that determine how the text of statements, parameters and results is encoded.
var textVariables = []string{"character_set_client", "character_set_connection", "character_set_results", "collation_connection"}

// isUTF8 reports whether name is a UTF-8 character set or one of its collations. The empty name means no conversion.
func isUTF8(name string) bool { return name == "" || strings.HasPrefix(strings.ToLower(name), "utf8") }

// startRelayed prepares a relayed session for its first statement. It commits a transaction that init_connect has left open, and
// overrides character sets other than UTF-8.
func (s *Session) startRelayed(ctx context.Context) error {
	if !s.conn.Relayed() {
		return nil
	}
	for _, name := range textVariables {
		if !isUTF8(s.vars.Text(name)) {
			s.useHandshakeCharset()
		}
	}
	s.utf8Only = true
	return s.txn.Commit(ctx)
}

// checkTextVariable refuses a value that would make a relayed session misread Arrow's text, which is always UTF-8.
func (s *Session) checkTextVariable(name, val string) error {
	if s.utf8Only && slices.Contains(textVariables, name) && !isUTF8(val) {
		return sqlerr.NotSupported("%s = %s in a Flight SQL session, whose text is always UTF-8", name, val)
	}
	return nil
}

// setUserVar assigns a user variable.
func (s *Session) setUserVar(name string, v userVar) {
	key := compat.FoldName(name)
	old := s.userVars[key]
	s.userVars[key] = namedVar{v.after(old.userVar), cmp.Or(old.name, name)}
	s.stateChanges++
}

// RelayState implements wire.StateReporter.
func (s *Session) RelayState() wire.SessionState {
	next := s.txn.Next()
	return wire.SessionState{
		Database: s.db, TimeZone: s.vars.Text("time_zone"), SQLMode: s.vars.Text("sql_mode"),
		Collation: s.vars.Text("collation_connection"), LastInsertID: s.diagnostics.lastInsertID,
		Changes: s.stateChanges, NextReadOnly: next.ReadOnly == "ON" || next.ReadTS != 0,
		Holds: next != transaction.Characteristics{} || s.temporary.Exist() || s.hasLocks(),
	}
}
