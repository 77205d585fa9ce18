// Package accounts applies account management statements, such as CREATE USER and GRANT, to the accounts of the catalog, and gives
// them the form in which they are written to the binary log.
package accounts

import (
	"cmp"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/format"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Logged returns a statement that has been applied to d as it is written to the binary log, or nil if nothing is logged. text is
// the text of stmt. vars and mode are the session's.
func Logged(
	d *account.Draft, stmt ast.StmtNode, text string, in *schema.Snapshot, vars sysvar.Values, mode mysql.SQLMode,
) (*changes.Statement, error) {
	node := d.Logged(stmt)
	if n, ok := node.(*dialect.CreateUserStmt); ok {
		node = &dialect.CreateUserStmt{CreateUserStmt: d.Logged(n.CreateUserStmt).(*ast.CreateUserStmt), DefaultRoles: n.DefaultRoles}
	}
	node = withStoredNames(node, in, d.DB)
	if node != stmt {
		var err error
		if text, err = textOf(node, mode); err != nil {
			return nil, err
		}
	}
	return &changes.Statement{
		DB: d.DB, Text: text, User: d.User.User, Host: d.User.Host,
		SQLMode: vars.Text("sql_mode"), TimeZone: vars.Text("time_zone"),
		Collation: vars.Text("collation_connection"), ServerCollation: vars.Text("collation_server"), Accounts: true,
	}, nil
}

// textOf prints a statement. The parser would print REVOKE ALL PRIVILEGES, GRANT OPTION with a level, which MySQL refuses.
func textOf(node ast.StmtNode, mode mysql.SQLMode) (string, error) {
	var b strings.Builder
	flags := format.DefaultRestoreFlags
	if !mode.HasNoBackslashEscapesMode() {
		flags |= format.RestoreStringEscapeBackslash
	}
	err := node.Restore(format.NewRestoreCtx(flags, &b))
	if users, everything := strings.CutPrefix(b.String(), "REVOKE ALL, GRANT OPTION ON *.* FROM "); everything {
		return "REVOKE ALL PRIVILEGES, GRANT OPTION FROM " + users, err
	}
	return b.String(), err
}

// Effective returns the statement to apply and to log in place of stmt, and its text. An optional REVOKE becomes an ordinary one,
// which all replicas understand, or nil if it has no effect.
func Effective(d *account.Draft, stmt ast.StmtNode, text string, mode mysql.SQLMode) (ast.StmtNode, string, error) {
	optional, ok := stmt.(*dialect.OptionalRevokeStmt)
	if !ok {
		return stmt, text, nil
	}
	stmt, err := d.Narrow(optional.StmtNode, optional.IfExists, optional.IgnoresUnknownUser)
	if stmt == nil {
		return nil, "", err
	}
	text, err = textOf(stmt, mode)
	return stmt, text, err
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

// Edit applies an account management statement to a draft of the accounts.
func Edit(d *account.Draft, node ast.StmtNode) error {
	switch n := node.(type) {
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
	return sqlerr.NotSupported("this account management statement")
}

// Operation names a statement that creates, drops or renames accounts, for its errors.
func Operation(node ast.StmtNode) string {
	switch node.(type) {
	case *ast.DropUserStmt:
		return "DROP USER"
	case *ast.RenameUserStmt:
		return "RENAME USER"
	}
	return "CREATE USER"
}

// NewContext returns the settings and schema lookups that a statement of user depends on. db is the current database.
func NewContext(c *catalog.Catalog, g *sysvar.Globals, now time.Time, user account.Name, db string) *account.Context {
	text := func(name string) string {
		val, _ := g.Get(name)
		return val
	}
	return &account.Context{
		Now: now, User: user, DB: db, Plugin: text("default_authentication_plugin"), Mandatory: MandatoryRoles(g),
		History: g.Int("password_history"), ReuseDays: g.Int("password_reuse_interval"),
		Rules: account.PasswordRules{
			Enabled: g.On("validate_password.enable"), CheckUserName: g.On("validate_password.check_user_name"),
			Policy: text("validate_password.policy"), Length: g.Int("validate_password.length"),
			MixedCase: g.Int("validate_password.mixed_case_count"), Numbers: g.Int("validate_password.number_count"),
			SpecialChar: g.Int("validate_password.special_char_count"), Dictionary: strings.Split(text("validate_password.dictionary"), ";"),
		},
		HasRoutine: func(kind, db, name string) bool { return c.Current().Routine(kind, db, name) != nil },
		CheckResourceGroup: func(name string) error {
			if c.Current().ResourceGroup(name) == nil {
				return schema.NoSuchResourceGroup(name)
			}
			return nil
		},
		Columns: func(db, table string) (names []string, ok bool) {
			t, err := c.Current().Table(db, table)
			if err != nil {
				return nil, false
			}
			for _, column := range t.Columns {
				names = append(names, column.Name)
			}
			return names, true
		},
	}
}

// MandatoryRoles returns the roles in mandatory_roles, which are granted to all accounts.
func MandatoryRoles(globals *sysvar.Globals) []account.Name {
	text, _ := globals.Get("mandatory_roles")
	return account.ParseRoles(text)
}
