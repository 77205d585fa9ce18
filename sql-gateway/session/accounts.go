package session

import (
	"cmp"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/format"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// changesAccounts reports whether node is an account management statement, such as CREATE USER or GRANT.
func changesAccounts(node ast.StmtNode) bool {
	switch node.(type) {
	case *ast.CreateUserStmt, *ast.AlterUserStmt, *ast.DropUserStmt, *ast.RenameUserStmt, *ast.SetPwdStmt,
		*dialect.CreateUserStmt,
		*ast.GrantStmt, *ast.RevokeStmt, *ast.GrantRoleStmt, *dialect.AdminGrantStmt, *ast.RevokeRoleStmt, *ast.SetDefaultRoleStmt:
		return true
	}
	return false
}

// changeAccounts executes an account management statement. It commits the open transaction first.
func (e command) changeAccounts() error {
	s := e.s
	if err := s.txn.Commit(e.ctx); err != nil {
		return err
	}
	release, err := e.shareInstance()
	if err != nil {
		return err
	}
	defer release()
	logged := new(changes.SchemaChange)
	warnings, err := s.srv.catalog.ChangeAccounts(
		changes.WithChange(e.ctx, logged), s.accountContext(e.now),
		func(d *account.Draft) (err error) {
			if err := editAccounts(d, e.node); err != nil {
				return err
			}
			if logged.Statement, err = e.binlogStatement(d); err != nil {
				return err
			}
			return d.CheckSystemUsers(s.access())
		})
	if err != nil {
		return err
	}
	for _, w := range warnings {
		s.warnOf(schema.Warning(w))
	}
	if a := s.srv.catalog.Accounts().Get(s.account); a != nil && s.passwordExpired {
		s.passwordExpired = a.PasswordExpired(e.now, s.srv.globals.Int("default_password_lifetime"))
	}
	return nil
}

// binlogStatement returns the account statement as it is written to the binary log, or nil if nothing is logged.
func (e command) binlogStatement(d *account.Draft) (*changes.Statement, error) {
	node := d.Logged(e.node)
	if n, ok := node.(*dialect.CreateUserStmt); ok {
		node = &dialect.CreateUserStmt{CreateUserStmt: d.Logged(n.CreateUserStmt).(*ast.CreateUserStmt), DefaultRoles: n.DefaultRoles}
	}
	if node == nil {
		return nil, nil
	}
	node = withStoredNames(node, e.s.srv.catalog.Current(), e.s.db)
	text := e.text
	if node != e.node {
		var b strings.Builder
		flags := format.DefaultRestoreFlags
		if !e.s.parser.mode.HasNoBackslashEscapesMode() {
			flags |= format.RestoreStringEscapeBackslash
		}
		if err := node.Restore(format.NewRestoreCtx(flags, &b)); err != nil {
			return nil, err
		}
		text = b.String()
	}
	return &changes.Statement{
		DB: e.s.db, Text: text, User: e.s.account.User, Host: e.s.account.Host,
		SQLMode: e.s.vars.Text("sql_mode"), TimeZone: e.s.vars.Text("time_zone"),
		Collation: e.s.vars.Text("collation_connection"), ServerCollation: e.s.vars.Text("collation_server"), Accounts: true,
	}, nil
}

// withStoredNames returns a GRANT or REVOKE with its database and table spelled as in s, because most replicas have case-sensitive
// names. It returns node itself if nothing changes. current is the session's database.
func withStoredNames(node ast.StmtNode, s *schema.Snapshot, current string) ast.StmtNode {
	spell := func(level ast.GrantLevel) ast.GrantLevel {
		name := cmp.Or(level.DBName, current)
		if db, err := s.Database(name); err == nil && db.Name != name && level.Level != ast.GrantLevelGlobal {
			level.DBName = db.Name
		}
		if t, err := s.Table(name, level.TableName); err == nil {
			level.TableName = t.Name
		}
		return level
	}
	switch n := node.(type) {
	case *ast.GrantStmt:
		if level := spell(*n.Level); level != *n.Level {
			c := *n
			c.Level = &level
			return &c
		}
	case *ast.RevokeStmt:
		if level := spell(*n.Level); level != *n.Level {
			c := *n
			c.Level = &level
			return &c
		}
	}
	return node
}

// editAccounts applies an account management statement to a draft of the accounts.
func editAccounts(d *account.Draft, node ast.StmtNode) error {
	switch n := node.(type) {
	case *ast.CreateUserStmt:
		return d.CreateUsers(n)
	case *dialect.CreateUserStmt:
		return d.CreateUsers(n.CreateUserStmt, n.DefaultRoles...)
	case *ast.AlterUserStmt:
		return d.AlterUsers(n)
	case *ast.DropUserStmt:
		return d.DropUsers(n)
	case *ast.RenameUserStmt:
		return d.RenameUsers(n)
	case *ast.SetPwdStmt:
		return d.SetPassword(n)
	case *ast.GrantStmt:
		return d.Grant(n)
	case *ast.RevokeStmt:
		return d.Revoke(n)
	case *ast.GrantRoleStmt:
		return d.GrantRoles(n, false)
	case *dialect.AdminGrantStmt:
		return d.GrantRoles(n.GrantRoleStmt, true)
	case *ast.RevokeRoleStmt:
		return d.RevokeRoles(n)
	case *ast.SetDefaultRoleStmt:
		return d.SetDefaultRoles(n)
	}
	return errNotSupported("this account management statement")
}

// accountContext returns the settings and schema lookups that account management statements depend on.
func (s *Session) accountContext(now time.Time) *account.Context {
	g := s.srv.globals
	text := func(name string) string {
		val, _ := g.Get(name)
		return val
	}
	return &account.Context{
		Now: now, User: s.account, DB: s.db, Plugin: text("default_authentication_plugin"), Mandatory: s.srv.auth.mandatoryRoles(),
		History: g.Int("password_history"), ReuseDays: g.Int("password_reuse_interval"),
		Rules: account.PasswordRules{
			Enabled: g.On("validate_password.enable"), CheckUserName: g.On("validate_password.check_user_name"),
			Policy: text("validate_password.policy"), Length: g.Int("validate_password.length"),
			MixedCase: g.Int("validate_password.mixed_case_count"), Numbers: g.Int("validate_password.number_count"),
			SpecialChar: g.Int("validate_password.special_char_count"), Dictionary: strings.Split(text("validate_password.dictionary"), ";"),
		},
		HasRoutine: func(kind, db, name string) bool { return s.srv.catalog.Current().Routine(kind, db, name) != nil },
		CheckResourceGroup: func(name string) error {
			if s.srv.catalog.Current().ResourceGroup(name) == nil {
				return schema.NoSuchResourceGroup(name)
			}
			return nil
		},
		Columns: func(db, table string) (names []string, ok bool) {
			t, err := s.srv.catalog.Current().Table(db, table)
			if err != nil {
				return nil, false
			}
			for _, c := range t.Columns {
				names = append(names, c.Name)
			}
			return names, true
		},
	}
}

// checkVisible returns an error if the session's account has no privilege that lets it see db.
func (s *Session) checkVisible(db string) error {
	return s.authorizer().Visible(db)
}

// kill ends a connection, or only its running statement. Killing another user's connection requires SUPER or CONNECTION_ADMIN.
func (s *Session) kill(id uint64, queryOnly bool) error {
	owner := ""
	if !s.access().Has(account.Super, account.ConnectionAdmin) {
		owner = s.account.User
	}
	return s.srv.kill(id, queryOnly, owner)
}

// checkKillOwner returns an error unless owner may kill connection id, which belongs to user. An empty owner is an administrator,
// who may kill any connection.
func checkKillOwner(id uint64, user, owner string) error {
	if owner != "" && owner != user {
		return sqlError(mysql.ErrKillDenied, "You are not owner of thread %d", id)
	}
	return nil
}
