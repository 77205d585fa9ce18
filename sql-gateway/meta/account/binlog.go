package account

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/auth"
	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// unknownToMySQL lists the dynamic privileges that would stop replication on a MySQL 9 replica.
var unknownToMySQL = []string{"DASHBOARD_CLIENT", FileRead, "PLACEMENT_ADMIN", "RESTORE_ADMIN", "SET_USER_ID"}

// Logged returns the binary log form of a statement that the draft has executed. As in MySQL, passwords are replaced by their
// hashes. Options that MySQL does not support are removed, and such privileges are put in a comment.
func (d *Draft) Logged(stmt ast.StmtNode) ast.StmtNode {
	switch n := stmt.(type) {
	case *ast.CreateUserStmt:
		c := *n
		c.ResourceGroupNameOption, c.PasswordOrLockOptions = nil, restorable(n.PasswordOrLockOptions)
		if !n.IsCreateRole {
			c.Specs = d.hashed(n.Specs, true)
		}
		return &c
	case *ast.AlterUserStmt:
		c := *n
		c.ResourceGroupNameOption, c.PasswordOrLockOptions = nil, restorable(n.PasswordOrLockOptions)
		if c.CurrentAuth != nil {
			c.Specs, c.CurrentAuth = []*ast.UserSpec{{User: identity(d.User), AuthOpt: n.CurrentAuth}}, nil
		}
		c.Specs = d.hashed(c.Specs, false)
		return &c
	case *ast.SetPwdStmt:
		spec := &ast.UserSpec{User: identity(d.User), AuthOpt: &ast.AuthOption{}}
		if n.User != nil {
			spec.User = n.User
		}
		return &ast.AlterUserStmt{Specs: d.hashed([]*ast.UserSpec{spec}, false)}
	case *ast.GrantStmt:
		c := *n
		if c.Privs = commentedForMySQL(n.Privs); c.Privs != nil {
			return &c
		}
	case *ast.RevokeStmt:
		c := *n
		if c.Privs = commentedForMySQL(n.Privs); c.Privs != nil {
			return &c
		}
	}
	return stmt
}

// restorable removes PASSWORD REQUIRE CURRENT DEFAULT, which the parser cannot print. Every account has that setting.
func restorable(options []*ast.PasswordOrLockOption) []*ast.PasswordOrLockOption {
	return slices.DeleteFunc(slices.Clone(options), func(o *ast.PasswordOrLockOption) bool {
		return o.Type == ast.PasswordRequireCurrentDefault
	})
}

func identity(n Name) *auth.UserIdentity {
	return &auth.UserIdentity{Username: n.User, Hostname: n.Host}
}

// hashed returns specs with each account's plugin and password hash. Unless all is true, it adds them only to specs that set
// authentication.
func (d *Draft) hashed(specs []*ast.UserSpec, all bool) []*ast.UserSpec {
	out := make([]*ast.UserSpec, len(specs))
	for i, spec := range specs {
		name := d.name(spec.User)
		c := &ast.UserSpec{User: identity(name)}
		if a := d.get(name); a != nil && (all || spec.AuthOpt != nil) {
			c.AuthOpt = &ast.AuthOption{AuthPlugin: a.Plugin, ByHashString: a.Hash != "", HashString: a.Hash}
		}
		out[i] = c
	}
	return out
}

// commentedForMySQL returns a list of privileges in which those that MySQL lacks are in a comment that only Scree executes. It
// returns nil if there are none.
func commentedForMySQL(privs []*ast.PrivElem) []*ast.PrivElem {
	var known []*ast.PrivElem
	var comment string
	for _, p := range privs {
		if name := strings.ToUpper(p.Name); p.Priv == mysql.ExtendedPriv && slices.Contains(unknownToMySQL, name) {
			comment += name + ", "
		} else {
			known = append(known, p)
		}
	}
	if comment == "" {
		return nil
	}
	// USAGE, which changes nothing, keeps the list valid without the comment.
	return append(known, &ast.PrivElem{Priv: mysql.ExtendedPriv, Name: "/*T! " + comment + "*/ USAGE"})
}
