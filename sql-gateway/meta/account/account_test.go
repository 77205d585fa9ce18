package account

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/auth"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	_ "github.com/pingcap/tidb/pkg/parser/test_driver" // literals
	"github.com/stretchr/testify/require"
)

// fixture runs statements on a set of accounts, as the catalog does.
type fixture struct {
	t   *testing.T
	set *Set
	ctx Context
}

func newFixture(t *testing.T) *fixture {
	return &fixture{t: t, set: NewSet(0, []*Account{Root("")}), ctx: Context{
		Now: time.Unix(1e9, 0), User: Name{"root", "%"}, Plugin: mysql.AuthNativePassword,
		Columns: func(_, table string) ([]string, bool) { return []string{"a", "b"}, table == "t" },
	}}
}

// try runs a statement. On success it round-trips all accounts through their stored JSON form.
func (f *fixture) try(text string) ([]Warning, error) {
	f.t.Helper()
	node, err := parser.New().ParseOneStmt(text, "", "")
	require.NoError(f.t, err)
	d := f.set.Edit(&f.ctx)
	switch n := node.(type) {
	case *ast.CreateUserStmt:
		err = d.CreateUsers(n)
	case *ast.AlterUserStmt:
		err = d.AlterUsers(n)
	case *ast.DropUserStmt:
		err = d.DropUsers(n)
	case *ast.RenameUserStmt:
		err = d.RenameUsers(n)
	case *ast.SetPwdStmt:
		err = d.SetPassword(n)
	case *ast.GrantStmt:
		err = d.Grant(n)
	case *ast.RevokeStmt:
		err = d.Revoke(n)
	case *ast.GrantRoleStmt:
		err = d.GrantRoles(n, false)
	case *ast.RevokeRoleStmt:
		err = d.RevokeRoles(n)
	case *ast.SetDefaultRoleStmt:
		err = d.SetDefaultRoles(n)
	default:
		f.t.Fatalf("%T", n)
	}
	if err != nil {
		return nil, err
	}
	var list []*Account
	for _, a := range d.Set(f.set.Version + 1).List() {
		b, err := json.Marshal(a)
		require.NoError(f.t, err)
		stored := new(Account)
		require.NoError(f.t, json.Unmarshal(b, stored))
		require.Equal(f.t, a.ShowCreate(true), stored.ShowCreate(true))
		list = append(list, stored)
	}
	f.set = NewSet(f.set.Version+1, list)
	return d.Warnings, nil
}

func (f *fixture) run(texts ...string) {
	f.t.Helper()
	for _, text := range texts {
		_, err := f.try(text)
		require.NoError(f.t, err, text)
	}
}

func (f *fixture) fails(text string, code uint16, message string) {
	f.t.Helper()
	before := f.set
	_, err := f.try(text)
	var e *mysql.SQLError
	require.ErrorAs(f.t, err, &e, text)
	require.Equal(f.t, code, e.Code, "%s: %s", text, e.Message)
	require.Contains(f.t, e.Message, message)
	require.Same(f.t, before, f.set)
}

// Among the accounts that match a client, the most specific host wins. For equal hosts, a named user wins over the anonymous one.
func TestMatchOrder(t *testing.T) {
	f := newFixture(t)
	f.run("create user u, u@'10.1.%', u@'10.1.2.3', u@'10.2.0.0/16', u@'10.3.0.0/255.255.0.0', " +
		"''@'10.9.9.9', ''@'%', v@localhost, w@'::1'")
	for _, c := range []struct{ user, client, want string }{
		{"u", "10.1.2.3", "'u'@'10.1.2.3'"},
		{"u", "10.1.2.4", "'u'@'10.1.%'"},
		{"u", "10.2.200.1", "'u'@'10.2.0.0/16'"},
		{"u", "10.3.200.1", "'u'@'10.3.0.0/255.255.0.0'"},
		{"u", "10.4.0.1", "'u'@'%'"},
		{"u", "::ffff:10.1.2.3", "'u'@'10.1.2.3'"},
		{"u", "10.9.9.9", "''@'10.9.9.9'"},
		{"v", "127.0.0.1", "'v'@'localhost'"},
		{"v", "localhost", "'v'@'localhost'"},
		{"v", "::1", "'v'@'localhost'"},
		{"v", "10.0.0.1", "''@'%'"},
		{"w", "::1", "'w'@'::1'"},
		{"root", "10.0.0.1", "'root'@'%'"},
	} {
		require.Equal(t, c.want, f.set.Match(c.user, c.client).Name.String(), "%v", c)
	}
	f.run("drop user ''@'%', ''@'10.9.9.9'")
	require.Nil(t, f.set.Match("v", "10.0.0.1"))
	require.Nil(t, f.set.Match("unknown", "127.0.0.1"))
}

// TestPatterns compares MatchPattern with a recursive reference implementation.
func TestPatterns(t *testing.T) {
	var slow func(p, s string) bool
	slow = func(p, s string) bool {
		switch {
		case p == "":
			return s == ""
		case p[0] == '%':
			return slow(p[1:], s) || s != "" && slow(p, s[1:])
		case s == "":
			return false
		case p[0] == '\\' && len(p) > 1:
			return p[1] == s[0] && slow(p[2:], s[1:])
		default:
			return (p[0] == '_' || p[0] == s[0]) && slow(p[1:], s[1:])
		}
	}
	var words func(alphabet string, n int) []string
	words = func(alphabet string, n int) []string {
		if n == 0 {
			return []string{""}
		}
		all := words(alphabet, n-1)
		for _, w := range all {
			if len(w) == n-1 {
				for _, c := range alphabet {
					all = append(all, w+string(c))
				}
			}
		}
		return all
	}
	texts := words("ab%", 4)
	for _, p := range words(`ab%_\`, 4) {
		for _, s := range texts {
			require.Equal(t, slow(p, s), MatchPattern(p, s, false), "%q %q", p, s)
		}
	}
	require.True(t, MatchPattern("DB\\_%", "db_x", true))
}

// Errors match MySQL's, and a failed statement changes nothing.
func TestErrors(t *testing.T) {
	f := newFixture(t)
	f.run("create user v", "create role r", "grant select on d.t to v")
	f.fails("create user w, v", 1396, "Operation CREATE USER failed for 'v'@'%'")
	f.fails("drop user w, v", 1396, "Operation DROP USER failed for 'w'@'%'")
	f.fails("alter user w identified by 'x'", 1396, "Operation ALTER USER failed for 'w'@'%'")
	f.fails("rename user w to x", 1396, "Operation RENAME USER failed for 'w'@'%'")
	f.fails("rename user v to root", 1396, "Operation RENAME USER failed for 'v'@'%'")
	f.fails("set password for w = 'x'", 1133, "Can't find any matching row")
	f.fails("grant select on *.* to w", 1410, "You are not allowed to create a user with GRANT")
	f.fails("grant process on d.* to v", 1221, "Incorrect usage of DB GRANT and GLOBAL PRIVILEGES")
	f.fails("grant process on d.t to v", 1144, "Illegal GRANT/REVOKE command")
	f.fails("grant select(a) on d.* to v", 1144, "Illegal GRANT/REVOKE command")
	f.fails("grant select(x) on d.t to v", 1054, "Unknown column 'x' in 't'")
	f.fails("grant select on d.x to v", 1146, "Table 'd.x' doesn't exist")
	f.fails("grant role_admin on d.* to v", 3619, "Illegal privilege level specified for ROLE_ADMIN")
	f.fails("grant nix_admin on *.* to v", 3929, "NIX_ADMIN")
	f.fails("grant w to v", 3523, "Unknown authorization ID `w`@`%`")
	f.fails("grant v to v", 4027, "would create a loop")
	f.fails("revoke select on e.* from v", 1141, "There is no such grant defined for user 'v' on host '%'")
	f.fails("revoke insert on d.t from v", 1147, "on table 't'")
	f.fails("set default role r to v", 3530, "`r`@`%` is not granted to `v`@`%`")
	f.fails("create user x identified with nix by 'x'", 1524, "Plugin 'nix' is not loaded")
	f.fails("create user x identified with 'caching_sha2_password' as 'abc'", 1827, "The password hash")
	f.fails("create user "+strings.Repeat("a", 33), 1470, "is too long for user name")
	f.fails("create user 'scree-gateway'", 1396, "reserved for internal use")
	w, err := f.try("create user if not exists v")
	require.NoError(t, err)
	require.Equal(t, []Warning{{true, 3163, "Authorization ID 'v'@'%' already exists."}}, w)
	w, err = f.try("drop user if exists w")
	require.NoError(t, err)
	require.Equal(t, []Warning{{true, 3162, "Authorization ID 'w'@'%' does not exist."}}, w)
}

// An existing ADMIN OPTION is kept, and does not spread to other roles or accounts in the same GRANT.
func TestAdminOption(t *testing.T) {
	f := newFixture(t)
	f.run("create user v", "create user w", "create role r", "create role s")
	d := f.set.Edit(&f.ctx)
	grant := func(text string, admin bool) {
		node, err := parser.New().ParseOneStmt(text, "", "")
		require.NoError(t, err)
		require.NoError(t, d.GrantRoles(node.(*ast.GrantRoleStmt), admin))
	}
	grant("grant r to v", true)
	grant("grant r, s to v, w", false)
	r, s := NewName("r", ""), NewName("s", "")
	require.Equal(t, []RoleGrant{{r, true}, {s, false}}, d.get(NewName("v", "")).Roles)
	require.Equal(t, []RoleGrant{{r, false}, {s, false}}, d.get(NewName("w", "")).Roles)
}

// Modifying an account that has SYSTEM_USER, such as root, requires SYSTEM_USER in addition to CREATE USER.
func TestSystemUser(t *testing.T) {
	f := newFixture(t)
	f.run("create user admin", "grant create user on *.* to admin", "create user v", "create role r", "grant r to root")
	for text, ok := range map[string]bool{
		"alter user root identified by 'x'": false, "drop user root": false, "rename user root to v2": false,
		"alter user v identified by 'x'": true, "drop role r": true,
	} {
		node, err := parser.New().ParseOneStmt(text, "", "")
		require.NoError(t, err)
		ctx := f.ctx
		ctx.User = NewName("admin", "")
		d := f.set.Edit(&ctx)
		switch n := node.(type) {
		case *ast.AlterUserStmt:
			err = d.AlterUsers(n)
		case *ast.DropUserStmt:
			err = d.DropUsers(n)
		case *ast.RenameUserStmt:
			err = d.RenameUsers(n)
		}
		require.NoError(t, err)
		if err = d.CheckSystemUsers(f.set.Access(ctx.User, nil)); ok {
			require.NoError(t, err, text)
		} else {
			require.ErrorContains(t, err, "SYSTEM_USER", text)
		}
		require.NoError(t, d.CheckSystemUsers(f.set.Access(Name{"root", "%"}, nil)), text)
	}
}

// Running the output of SHOW GRANTS for another account grants it the same privileges.
func TestShowGrants(t *testing.T) {
	f := newFixture(t)
	f.run("create user u, v", "create role r, q",
		"grant select, insert on *.* to u", "grant role_admin, system_user on *.* to u",
		"grant connection_admin on *.* to u with grant option",
		"grant all on `a_b`.* to u with grant option", "grant update on `x\\_y%`.* to u",
		"grant select(b), select(a), update(a), delete on d.t to u", "grant r, q to u")
	want := []string{
		"GRANT SELECT, INSERT ON *.* TO `u`@`%` WITH GRANT OPTION",
		"GRANT ROLE_ADMIN,SYSTEM_USER ON *.* TO `u`@`%`",
		"GRANT CONNECTION_ADMIN ON *.* TO `u`@`%` WITH GRANT OPTION",
		"GRANT ALL PRIVILEGES ON `a_b`.* TO `u`@`%` WITH GRANT OPTION",
		"GRANT UPDATE ON `x\\_y%`.* TO `u`@`%`",
		"GRANT SELECT (`a`, `b`), UPDATE (`a`), DELETE ON `d`.`t` TO `u`@`%`",
		"GRANT `q`@`%`,`r`@`%` TO `u`@`%`",
	}
	shown := f.set.ShowGrants(Name{"u", "%"}, nil)
	require.Equal(t, want, shown)
	for _, line := range shown {
		f.run(strings.ReplaceAll(line, "`u`", "`v`"))
	}
	for i, line := range f.set.ShowGrants(Name{"v", "%"}, nil) {
		require.Equal(t, strings.ReplaceAll(want[i], "`u`", "`v`"), line)
	}
	require.Equal(t, []string{"GRANT ALL PRIVILEGES ON *.* TO `root`@`%` WITH GRANT OPTION"}, f.set.ShowGrants(Name{"root", "%"}, nil))
	f.run("revoke all privileges, grant option from u", "revoke q, r from u")
	require.Equal(t, []string{"GRANT USAGE ON *.* TO `u`@`%`"}, f.set.ShowGrants(Name{"u", "%"}, nil))
}

// A role's privileges, including those of its own roles, apply only while the role is active.
func TestRoles(t *testing.T) {
	f := newFixture(t)
	u := Name{"u", "%"}
	f.run("create user u", "create role reader, writer, pair", "grant select on d.* to reader", "grant insert on d.* to writer",
		"grant reader, writer to pair", "grant pair, reader to u")
	may := func(active ...Name) Privileges { return f.set.Access(u, f.set.Granted(u, nil, active)).Database("D") }
	require.Zero(t, may())
	require.Equal(t, Select, may(Name{"reader", "%"}))
	require.Equal(t, Select|Insert, may(Name{"pair", "%"}))
	require.Zero(t, may(Name{"writer", "%"}), "writer was not granted to u directly")
	require.Equal(t,
		[]string{"GRANT USAGE ON *.* TO `u`@`%`", "GRANT SELECT, INSERT ON `d`.* TO `u`@`%`", "GRANT `pair`@`%`,`reader`@`%` TO `u`@`%`"},
		f.set.ShowGrants(u, []Name{{"pair", "%"}}))

	f.fails("grant pair to reader", 4027, "would create a loop")
	f.run("set default role all to u")
	require.Len(t, f.set.Get(u).DefaultRoles, 2)
	f.run("drop role pair")
	require.Equal(t, []Name{{"reader", "%"}}, f.set.Get(u).DefaultRoles)
	f.run("rename user reader to lector")
	require.Equal(t, []Name{{"lector", "%"}}, f.set.Get(u).DefaultRoles)
	active, err := f.set.ActiveRoles(u, []Name{{"writer", "%"}}, &ast.SetRoleStmt{SetRoleOpt: ast.SetRoleAll})
	require.NoError(t, err)
	require.Equal(t, []Name{{"lector", "%"}, {"writer", "%"}}, active, "mandatory roles apply to every account")
	require.Equal(t, []Name{{"a", "%"}, {"b", "x"}}, ParseRoles(" `a`, 'b'@'x' ,"))
}

// If several database patterns match, only the most specific one applies, as in MySQL.
func TestDatabasePatterns(t *testing.T) {
	f := newFixture(t)
	f.run("create user u", "grant select on `d%`.* to u", "grant insert on `d\\_x`.* to u", "grant update(a) on d_x.t to u")
	a := f.set.Access(Name{"u", "%"}, nil)
	require.Equal(t, Select, a.Database("dax"))
	require.Equal(t, Insert, a.Database("d_x"))
	own, columns := a.Table("d_x", "t")
	require.Equal(t, []Privileges{Insert, Update}, []Privileges{own, columns})
	require.Equal(t, Insert|Update, a.Column("d_x", "t", "a"))
	require.Equal(t, Insert, a.Column("d_x", "t", "b"))
	require.True(t, a.Sees("D_X"))
	require.False(t, a.Sees("e"))
}

// TestPasswords covers password validation, reuse, expiry and account options.
func TestPasswords(t *testing.T) {
	f := newFixture(t)
	u := Name{"u", "%"}
	f.run("create user u identified by 'one' require subject '/CN=u' password history 2 password reuse interval 3 day " +
		"failed_login_attempts 4 password_lock_time unbounded password expire interval 10 day account lock comment 'it''s'")
	require.Equal(t, "CREATE USER `u`@`%` IDENTIFIED WITH 'mysql_native_password' AS '"+auth.EncodePassword("one")+
		"' REQUIRE SUBJECT '/CN=u' "+
		"PASSWORD EXPIRE INTERVAL 10 DAY ACCOUNT LOCK PASSWORD HISTORY 2 PASSWORD REUSE INTERVAL 3 DAY PASSWORD REQUIRE CURRENT DEFAULT "+
		`FAILED_LOGIN_ATTEMPTS 4 PASSWORD_LOCK_TIME UNBOUNDED ATTRIBUTE '{"comment":"it\'s"}'`, f.set.Get(u).ShowCreate(true))
	require.NotContains(t, f.set.Get(u).ShowCreate(false), auth.EncodePassword("one"))
	require.False(t, f.set.Get(u).PasswordExpired(f.ctx.Now.AddDate(0, 0, 10), 0))
	require.True(t, f.set.Get(u).PasswordExpired(f.ctx.Now.AddDate(0, 0, 11), 0))

	f.fails("set password for u = 'one'", 3638, "password history policy")
	f.run("set password for u = 'two'")
	f.fails("alter user u identified by 'one'", 3638, "password history policy")
	f.ctx.Now = f.ctx.Now.AddDate(0, 0, 4)
	f.run("alter user u identified by 'three'")
	f.fails("alter user u identified by 'two'", 3638, "password history policy")
	f.run("alter user u identified by 'one'")

	f.ctx.Rules = PasswordRules{
		Enabled: true, CheckUserName: true, Policy: "MEDIUM", Length: 6, MixedCase: 1, Numbers: 1, SpecialChar: 1,
	}
	for password, reason := range map[string]string{
		"Ab1!": "Length", "abcde1!": "Uppercase", "ABCDE1!": "Lowercase", "Abcdef!": "Digit", "Abcdef1": "Non-alphanumeric",
	} {
		f.fails("create user w identified by '"+password+"'", 1819, reason)
	}
	f.run("create user w identified by 'Abcde1!'")
}

// Checking a table privilege that was granted on the database does not allocate.
func TestAccessCheckDoesNotAllocate(t *testing.T) {
	f := newFixture(t)
	f.run("create user u", "grant select on `d%`.* to u", "grant insert on e.t to u")
	a := f.set.Access(Name{"u", "%"}, nil)
	require.Zero(t, testing.AllocsPerRun(100, func() {
		if own, _ := a.Table("dd", "t"); own != Select {
			panic("not granted")
		}
	}))
}

func FuzzPattern(f *testing.F) {
	f.Add("a%b_", "aXXbY")
	f.Add("10.0.0.0/8", "10.1.2.3")
	f.Fuzz(func(t *testing.T, pattern, s string) {
		_, _ = MatchPattern(pattern, s, true), matchHost(pattern, s)
		if !strings.ContainsAny(pattern, `%_\`) {
			require.Equal(t, pattern == s, MatchPattern(pattern, s, false))
		}
	})
}
