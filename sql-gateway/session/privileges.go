package session

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// authContext holds the inputs of a privilege check. A prepared statement that passed the check need not be checked again while the
// context is unchanged.
type authContext struct {
	access *account.Access
	schema *schema.Snapshot
	db     string
}

// authContext returns the session's current context for privilege checks.
func (s *Session) authContext() authContext {
	return authContext{s.access(), s.srv.catalog.Current(), s.db}
}

// equivalent reports whether privilege checks have the same outcome in a and b, which may belong to different sessions.
func (a authContext) equivalent(b authContext) bool {
	return a.schema == b.schema && a.db == b.db && a.access.Same(b.access)
}

// checkPrivileges returns an error if the session's account lacks a privilege that the statement requires.
func (s *Session) checkPrivileges(st *statement) error {
	access := s.access()
	if s.unrestricted {
		return nil
	}
	if s.passwordExpired && !privilege.ChangesPassword(s.account, st.node) {
		return sqlError(mysql.ErrMustChangePassword,
			"You must reset your password using ALTER USER statement before executing this statement.")
	}
	sel, ok := st.node.(*ast.SelectStmt)
	if ok && sel.LockInfo == nil && sel.SelectIntoOpt == nil && access.Global()&account.Select != 0 {
		return nil // fast path for the most common case: a plain query with the global SELECT privilege
	}
	current := s.authContext()
	cacheable := st.cache != nil && !s.temporary.Exist() // dropping a temporary table may expose a table of the same name
	if cacheable && st.cache.authorized == current {
		return nil
	}
	if err := s.checker(current.schema).Check(st.node); err != nil {
		return err
	}
	if cacheable {
		st.cache.authorized = current
	}
	return nil
}

// checker returns a privilege checker for the session's account.
func (s *Session) checker(schema *schema.Snapshot) *privilege.Checker {
	return privilege.NewChecker(privilegeClient{s}, s.access(), schema, s.db)
}

// privilegeClient implements privilege.Client.
type privilegeClient struct{ s *Session }

func (c privilegeClient) Account() account.Name              { return c.s.account }
func (c privilegeClient) Host() string                       { return c.s.addr }
func (c privilegeClient) Accounts() *account.Set             { return c.s.srv.catalog.Accounts() }
func (c privilegeClient) ViewQuery(text string) ast.StmtNode { return c.s.views.parse(text) }

func (c privilegeClient) HasTemporary(db, name string) bool {
	t, err := c.s.temporaryTable(db, name)
	return t != nil || err != nil
}
