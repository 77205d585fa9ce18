package session

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// checkPrivileges returns an error if the session's account may not execute this kind of statement. Its tables and columns are
// authorized when they are resolved; see statementAuthorizer.
func (s *Session) checkPrivileges(st *statement) error {
	s.access() // the running statement reads cachedAccess
	if s.unrestricted {
		return nil
	}
	if s.passwordExpired && !privilege.ChangesPassword(s.account, st.node) {
		return sqlerr.Errorf(mysql.ErrMustChangePassword,
			"You must reset your password using ALTER USER statement before executing this statement.")
	}
	if st.exports != nil {
		return s.checker().Check(st.exports)
	}
	if sel, ok := st.node.(*ast.SelectStmt); ok && sel.SelectIntoOpt == nil {
		return nil // the most common case
	}
	if _, bulk := st.node.(*dml.BulkInsert); bulk || effect.Of(st.syntax()) == effect.DefinesSchema { // see ddl.Statement.Resolve
		return nil
	}
	return s.checker().Check(st.node)
}

// checker returns a privilege checker for the session's account.
func (s *Session) checker() *privilege.Checker {
	last := &s.lastChecker
	if a := s.authorizer(); last.Checker == nil || last.Authorizer != a || last.db != s.db {
		last.Checker, last.db = privilege.NewChecker(a, s.db), s.db
	}
	return last.Checker
}

// statementAuthorizer authorizes the names that a statement resolves as the session's account, and records its tables in
// execution.uses.
type statementAuthorizer struct{ e *execution }

var _ bind.Authorizer = statementAuthorizer{}

// Authorize implements bind.Authorizer.
func (a statementAuthorizer) Authorize(u privilege.Use) error {
	e := a.e
	a.record(u)
	if e.s.unrestricted {
		return nil
	}
	auth := e.s.authorizer()
	if _, explains := e.node.(*ast.ExplainStmt); explains {
		if err := auth.AuthorizeExplain(u); err != nil {
			return err
		}
	}
	return auth.Authorize(u)
}

// Reauthorize implements bind.Authorizer.
func (a statementAuthorizer) Reauthorize(l *privilege.List) error {
	if tables := l.Tables(); len(tables) > 0 { // a cached expression has none
		a.e.uses = tables
	}
	return a.e.s.authorizeAll(l)
}

// ActAs implements bind.Authorizer. If the definer does not exist, the session's account keeps acting.
func (a statementAuthorizer) ActAs(definer string) (restore func()) {
	s, invoker := a.e.s, a.e.s.principal
	_ = s.actAs(definer) // Authorize has reported a missing definer, unless the account may do without
	return func() { s.principal = invoker }
}

// trustedTables is the authorizer for a query that the server issues to examine a table or view, and whose rows the client does not
// see. Functions still need their privileges. It does not ask for FILE, so the query must be bound with bind.UnopenedFiles.
type trustedTables struct{ statementAuthorizer }

// Authorize implements bind.Authorizer.
func (t trustedTables) Authorize(u privilege.Use) error {
	t.record(u)
	return nil
}

func (a statementAuthorizer) record(u privilege.Use) {
	if u.Column == "" {
		if a.e.uses == nil {
			a.e.uses = a.e.useRoom.New()[:0]
		}
		a.e.uses = append(a.e.uses, u)
	}
}

// authorizeAll authorizes recorded uses as the session's account.
func (s *Session) authorizeAll(l *privilege.List) error {
	if s.unrestricted {
		return nil
	}
	return s.authorizer().AuthorizeAll(l)
}

// isPrivate implements bind.Context.IsPrivate.
func (e *execution) isPrivate(db, name string) bool {
	own, err := tables{e}.private(db, name)
	return own != nil || err != nil // the lookup reports the error
}
