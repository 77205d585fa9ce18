package session

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// allowed is what a prepared statement was last allowed for. As long as all of it is the same, it need not be checked again.
type allowed struct {
	access *account.Access
	schema *schema.Snapshot
	db     string
}

// rights are what the session's statements are allowed for at present.
func (s *Session) rights() allowed { return allowed{s.access(), s.srv.catalog.Current(), s.db} }

// same reports whether what is right for a is right for b, which may be another session's.
func (a allowed) same(b allowed) bool {
	return a.schema == b.schema && a.db == b.db && a.access.Same(b.access)
}

// checkPrivileges refuses what the session's account may not do.
func (s *Session) checkPrivileges(st *statement) error {
	access := s.access()
	if s.everything {
		return nil
	}
	if s.expired && !privilege.ChangesPassword(s.account, st.node) {
		return sqlError(mysql.ErrMustChangePassword, "You must reset your password using ALTER USER statement before executing this statement.")
	}
	if sel, ok := st.node.(*ast.SelectStmt); ok && sel.LockInfo == nil && sel.SelectIntoOpt == nil && access.Global()&account.Select != 0 {
		return nil // may read everything, which is the most frequent case
	}
	now := s.rights()
	again := st.kept != nil && !s.temporary.Exist() // a temporary table may hide another one, and go
	if again && st.kept.allowed == now {
		return nil
	}
	if err := s.checker(now.schema).Check(st.node); err != nil {
		return err
	}
	if again {
		st.kept.allowed = now
	}
	return nil
}

// checker has the rules for the session's account.
func (s *Session) checker(schema *schema.Snapshot) *privilege.Checker {
	return privilege.NewChecker(checked{s}, s.access(), schema, s.db)
}

// checked implements privilege.Client.
type checked struct{ s *Session }

func (c checked) Account() account.Name              { return c.s.account }
func (c checked) Host() string                       { return c.s.addr }
func (c checked) Accounts() *account.Set             { return c.s.srv.catalog.Accounts() }
func (c checked) ViewQuery(text string) ast.StmtNode { return c.s.views.parse(c.s, text) }

func (c checked) HasTemporary(db, name string) bool {
	t, err := c.s.temporaryTable(db, name)
	return t != nil || err != nil
}
