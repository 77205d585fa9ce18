package account

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/auth"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// CreateUsers executes CREATE USER and CREATE ROLE. It creates either all of the accounts or none.
// It grants defaultRoles to each new account, and makes them its default roles.
func (d *Draft) CreateUsers(stmt *ast.CreateUserStmt, defaultRoles ...*auth.RoleIdentity) error {
	operation := "CREATE USER"
	if stmt.IsCreateRole {
		operation = "CREATE ROLE"
	}
	var failed []Name
	for _, spec := range stmt.Specs {
		name := d.name(spec.User)
		if err := checkName(name); err != nil {
			return err
		}
		if d.get(name) != nil {
			if stmt.IfNotExists {
				d.addNote(mysql.ErrUserAlreadyExists, "Authorization ID %s already exists.", name)
				continue
			}
			failed = append(failed, name)
			continue
		}
		if isHostName(name.Host) && !stmt.IsCreateRole {
			d.Warnings = append(d.Warnings, Warning{Code: mysql.ErrUnknown,
				Message: "Host names are not resolved: " + name.String() +
					" matches no client. Use an address, a network or a pattern of addresses"})
		}
		a := &Account{Name: name, Incarnation: d.incarnation(), Plugin: d.Plugin, Changed: d.Now.Unix()}
		if stmt.IsCreateRole {
			a.Locked, a.Expired = true, true
		}
		if err := d.identify(a, spec.AuthOpt); err != nil {
			return err
		}
		if err := a.setOptions(stmt.AuthTokenOrTLSOptions, stmt.ResourceOptions, stmt.PasswordOrLockOptions,
			stmt.CommentOrAttributeOption); err != nil {
			return err
		}
		if err := d.setResourceGroup(a, stmt.ResourceGroupNameOption); err != nil {
			return err
		}
		d.changed[name] = a
		if err := d.grantDefaultRoles(name, defaultRoles); err != nil {
			return err
		}
	}
	if len(failed) > 0 {
		return errCannot(operation, failed)
	}
	return nil
}

// MySQL's limits on name length, in characters.
const (
	userNameMax = 32
	hostNameMax = 255
)

// internalPrefix is reserved for the user names with which gateways connect to each other.
const internalPrefix = "scree-"

func checkName(n Name) error {
	switch {
	case utf8.RuneCountInString(n.User) > userNameMax:
		return mysql.NewErr(mysql.ErrWrongStringLength, n.User, "user name", userNameMax)
	case utf8.RuneCountInString(n.Host) > hostNameMax:
		return mysql.NewErr(mysql.ErrWrongStringLength, n.Host, "host name", hostNameMax)
	case !utf8.ValidString(n.User) || !utf8.ValidString(n.Host) || strings.ContainsRune(n.User+n.Host, 0):
		return errCannot("CREATE USER", []Name{n})
	case strings.HasPrefix(n.User, internalPrefix):
		return sqlerr.Errorf(mysql.ErrCannotUser,
			"Operation CREATE USER failed for %s: names that begin with %q are reserved for internal use", n, internalPrefix)
	}
	return nil
}

// identify applies an IDENTIFIED clause.
func (d *Draft) identify(a *Account, o *ast.AuthOption) error {
	if o == nil {
		return nil
	}
	if o.AuthPlugin != "" {
		plugin := strings.ToLower(o.AuthPlugin)
		if err := checkPlugin(plugin); err != nil {
			return err
		}
		if plugin != a.Plugin && !o.ByAuthString && !o.ByHashString {
			a.setHash(d.Context, "") // the old hash has the other plugin's format
		}
		a.Plugin = plugin
	}
	switch {
	case o.ByAuthString:
		return a.setPassword(d.Context, o.AuthString)
	case o.ByHashString:
		if err := checkHash(a.Plugin, o.HashString); err != nil {
			return err
		}
		a.setHash(d.Context, o.HashString)
	}
	return nil
}

func (a *Account) setOptions(
	require []*ast.AuthTokenOrTLSOption, resources []*ast.ResourceOption, passwords []*ast.PasswordOrLockOption,
	comment *ast.CommentOrAttributeOption,
) error {
	if err := a.Require.set(require); err != nil {
		return err
	}
	for _, o := range resources {
		switch o.Type {
		case ast.MaxUserConnections:
			a.MaxConnections = o.Count
		case ast.MaxQueriesPerHour:
			a.Hourly.Queries = o.Count
		case ast.MaxUpdatesPerHour:
			a.Hourly.Updates = o.Count
		case ast.MaxConnectionsPerHour:
			a.Hourly.Connections = o.Count
		default:
			return errNotSupported("this account resource limit")
		}
	}
	for _, o := range passwords {
		if err := a.setPasswordOption(o); err != nil {
			return err
		}
	}
	return a.setAttribute(comment)
}

func (a *Account) setPasswordOption(o *ast.PasswordOrLockOption) error {
	count := o.Count
	switch o.Type {
	case ast.PasswordExpire:
		a.Expired = true
	case ast.PasswordExpireDefault:
		a.Lifetime = nil
	case ast.PasswordExpireNever:
		a.Lifetime = new(int64)
	case ast.PasswordExpireInterval:
		a.Lifetime = &count
	case ast.PasswordHistory:
		a.History = &count
	case ast.PasswordHistoryDefault:
		a.History = nil
	case ast.PasswordReuseInterval:
		a.ReuseDays = &count
	case ast.PasswordReuseDefault:
		a.ReuseDays = nil
	case ast.PasswordRequireCurrentDefault: // by default, the current password is not required
	case ast.Lock:
		a.Locked = true
	case ast.Unlock:
		a.Locked = false
	case ast.FailedLoginAttempts:
		a.MaxFailures = count
	case ast.PasswordLockTime:
		a.LockDays = count
	case ast.PasswordLockTimeUnbounded:
		a.LockDays = -1
	default:
		return errNotSupported("this password option")
	}
	return nil
}

// set applies a REQUIRE clause. Without options, r is unchanged.
func (r *Requirement) set(options []*ast.AuthTokenOrTLSOption) error {
	if len(options) > 0 {
		*r = Requirement{}
	}
	for _, o := range options {
		switch o.Type {
		case ast.TlsNone:
		case ast.Ssl:
			r.TLS = true
		case ast.X509:
			r.TLS, r.X509 = true, true
		case ast.Cipher:
			r.TLS, r.Cipher = true, o.Value
		case ast.Issuer:
			r.TLS, r.X509, r.Issuer = true, true, o.Value
		case ast.Subject:
			r.TLS, r.X509, r.Subject = true, true, o.Value
		default:
			return errNotSupported("REQUIRE %s", o.Type)
		}
	}
	return nil
}

// setResourceGroup applies a RESOURCE GROUP clause. The default group is stored as "".
func (d *Draft) setResourceGroup(a *Account, o *ast.ResourceGroupNameOption) error {
	switch {
	case o == nil:
		return nil
	case o.Value == "" || strings.EqualFold(o.Value, "default"):
		a.ResourceGroup = ""
		return nil
	}
	a.ResourceGroup = o.Value
	return d.CheckResourceGroup(o.Value)
}

// setAttribute applies COMMENT or ATTRIBUTE. The keys are merged into the existing object, and a JSON null removes a key.
func (a *Account) setAttribute(o *ast.CommentOrAttributeOption) error {
	if o == nil {
		return nil
	}
	all, add := map[string]any{}, map[string]any{}
	if a.Attribute != "" {
		if err := json.Unmarshal([]byte(a.Attribute), &all); err != nil {
			return err
		}
	}
	if o.Type == ast.UserCommentType {
		add["comment"] = o.Value
	} else if err := json.Unmarshal([]byte(o.Value), &add); err != nil {
		return sqlerr.Errorf(mysql.ErrInvalidJSONText, "Invalid JSON text: a user attribute must be a JSON object")
	}
	maps.Copy(all, add)
	maps.DeleteFunc(all, func(_ string, v any) bool { return v == nil })
	text, err := json.Marshal(all)
	a.Attribute = string(text)
	if len(all) == 0 {
		a.Attribute = ""
	}
	return err
}

// AlterUsers executes ALTER USER.
func (d *Draft) AlterUsers(stmt *ast.AlterUserStmt) error {
	specs := stmt.Specs
	if stmt.CurrentAuth != nil { // ALTER USER USER() IDENTIFIED BY ...
		specs = []*ast.UserSpec{{User: &auth.UserIdentity{CurrentUser: true}, AuthOpt: stmt.CurrentAuth}}
	}
	var failed []Name
	for _, spec := range specs {
		name := d.name(spec.User)
		a := d.edit(name)
		if a == nil {
			if stmt.IfExists {
				d.addNote(mysql.ErrBadUser, "Authorization ID %s does not exist.", name)
				continue
			}
			failed = append(failed, name)
			continue
		}
		if err := d.identify(a, spec.AuthOpt); err != nil {
			return err
		}
		if err := a.setOptions(stmt.AuthTokenOrTLSOptions, stmt.ResourceOptions, stmt.PasswordOrLockOptions,
			stmt.CommentOrAttributeOption); err != nil {
			return err
		}
		if err := d.setResourceGroup(a, stmt.ResourceGroupNameOption); err != nil {
			return err
		}
	}
	if len(failed) > 0 {
		return errCannot("ALTER USER", failed)
	}
	return nil
}

// SetPassword executes SET PASSWORD.
func (d *Draft) SetPassword(stmt *ast.SetPwdStmt) error {
	name := d.User
	if stmt.User != nil {
		name = d.name(stmt.User)
	}
	a := d.edit(name)
	if a == nil {
		return mysql.NewErr(mysql.ErrPasswordNoMatch)
	}
	return a.setPassword(d.Context, stmt.Password)
}

// DropUsers executes DROP USER and DROP ROLE. A dropped role is revoked from all accounts.
func (d *Draft) DropUsers(stmt *ast.DropUserStmt) error {
	operation := "DROP USER"
	if stmt.IsDropRole {
		operation = "DROP ROLE"
	}
	var failed []Name
	for _, u := range stmt.UserList {
		name := d.name(u)
		switch {
		case slices.Contains(d.Mandatory, name):
			return errMandatoryRole(name)
		case d.get(name) != nil:
			d.changed[name] = nil
			d.replaceRole(name, nil)
		case stmt.IfExists:
			d.addNote(mysql.ErrBadUser, "Authorization ID %s does not exist.", name)
		default:
			failed = append(failed, name)
		}
	}
	if len(failed) > 0 {
		return errCannot(operation, failed)
	}
	return nil
}

// replaceRole renames a role in all accounts to which it is granted, or revokes it if renamed is nil.
func (d *Draft) replaceRole(role Name, renamed *Name) {
	granted := func(a *Account) bool { has, _ := a.hasRole(role); return has }
	for _, name := range d.matching(d.set.granteesOf(role), granted) {
		a := d.edit(name)
		_, admin := a.hasRole(role)
		isDefault := slices.Contains(a.DefaultRoles, role)
		a.removeRole(role)
		if renamed != nil {
			a.Roles = append(a.Roles, RoleGrant{*renamed, admin})
			if isDefault {
				a.DefaultRoles = append(a.DefaultRoles, *renamed)
			}
		}
	}
}

func (a *Account) removeRole(role Name) {
	a.Roles = slices.DeleteFunc(a.Roles, func(r RoleGrant) bool { return r.Name == role })
	a.DefaultRoles = slices.DeleteFunc(a.DefaultRoles, func(r Name) bool { return r == role })
}

// RenameUsers executes RENAME USER.
func (d *Draft) RenameUsers(stmt *ast.RenameUserStmt) error {
	var failed []Name
	for _, pair := range stmt.UserToUsers {
		from, to := d.name(pair.OldUser), d.name(pair.NewUser)
		if err := checkName(to); err != nil {
			return err
		}
		old := d.get(from)
		if old == nil || d.get(to) != nil {
			failed = append(failed, from)
			continue
		}
		a := old.clone()
		a.Name, a.Incarnation = to, d.incarnation()
		d.changed[from], d.changed[to] = nil, a
		d.replaceRole(from, &to)
	}
	if len(failed) > 0 {
		return errCannot("RENAME USER", failed)
	}
	return nil
}
