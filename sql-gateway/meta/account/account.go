package account

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// Account is a user or a role. It does not change once it is in a Set.
type Account struct {
	Name
	// Plugin checks the password, and Hash is what it checks it with, as mysql.user has them; an empty Hash is no password.
	Plugin string `json:"plugin"`
	Hash   string `json:"hash,omitempty"`
	Locked bool   `json:"locked,omitempty"`
	// Expired: the password has to be changed before anything else.
	Expired bool `json:"expired,omitempty"`
	// Changed is when the password was set, in Unix seconds.
	Changed int64 `json:"changed,omitempty"`
	// Lifetime is that of a password in days, 0 for ever; nil: default_password_lifetime.
	Lifetime *int64 `json:"lifetime,omitempty"`
	// History and ReuseDays forbid passwords that were in use before: the last ones, and those of the last days; nil: password_history and
	// password_reuse_interval.
	History   *int64        `json:"history,omitempty"`
	ReuseDays *int64        `json:"reuse_days,omitempty"`
	Old       []OldPassword `json:"old,omitempty"`
	// MaxFailures consecutive failed logins lock the account for LockDays, or for good if those are negative. Either at 0 is no limit.
	MaxFailures int64 `json:"max_failures,omitempty"`
	LockDays    int64 `json:"lock_days,omitempty"`

	Require Requirement `json:"require,omitzero"`
	// MaxConnections bounds the connections to a gateway at one time; 0 is no bound.
	MaxConnections int64 `json:"max_connections,omitempty"`
	// Hourly bounds what is done at a gateway in an hour.
	Hourly HourlyLimits `json:"hourly,omitzero"`
	// ResourceGroup is that of new sessions; empty: the default one.
	ResourceGroup string `json:"resource_group,omitempty"`
	// Attribute is a JSON object, of COMMENT or ATTRIBUTE.
	Attribute string `json:"attribute,omitempty"`

	Grants
	// DefaultRoles are active after a login.
	DefaultRoles []Name `json:"default_roles,omitempty"`
}

// HourlyLimits are numbers by the hour; 0 is no bound.
type HourlyLimits struct {
	Connections int64 `json:"connections,omitempty"`
	Queries     int64 `json:"queries,omitempty"`
	Updates     int64 `json:"updates,omitempty"`
}

// OldPassword is one that was in use until a time, in Unix seconds.
type OldPassword struct {
	Hash  string `json:"hash"`
	Until int64  `json:"until"`
}

// Requirement is what REQUIRE asks of a connection.
type Requirement struct {
	TLS     bool   `json:"tls,omitempty"`
	X509    bool   `json:"x509,omitempty"` // a certificate that the server's CA has signed
	Cipher  string `json:"cipher,omitempty"`
	Issuer  string `json:"issuer,omitempty"`
	Subject string `json:"subject,omitempty"`
}

// Grants are what an account was given.
type Grants struct {
	Global Privileges `json:"global,omitempty"`
	// Dynamic has the dynamic privileges, true for those with GRANT OPTION.
	Dynamic   map[string]bool `json:"dynamic,omitempty"`
	Databases []DatabaseGrant `json:"databases,omitempty"`
	Tables    []TableGrant    `json:"tables,omitempty"`
	Routines  []RoutineGrant  `json:"routines,omitempty"`
	Roles     []RoleGrant     `json:"roles,omitempty"`
}

// DatabaseGrant has privileges on the databases of a pattern.
type DatabaseGrant struct {
	Pattern    string     `json:"pattern"`
	Privileges Privileges `json:"privileges"`
}

// TableGrant has privileges on a table, and on some of its columns.
type TableGrant struct {
	DB         string        `json:"db"`
	Table      string        `json:"table"`
	Privileges Privileges    `json:"privileges,omitempty"`
	Columns    []ColumnGrant `json:"columns,omitempty"`
	Grantor    string        `json:"grantor,omitempty"`
	Changed    int64         `json:"changed,omitempty"`
}

// ColumnGrant has privileges on a column.
type ColumnGrant struct {
	Name       string     `json:"name"`
	Privileges Privileges `json:"privileges"`
}

// RoleGrant is a role that an account may take. Admin: it may give it to others.
type RoleGrant struct {
	Name
	Admin bool `json:"admin,omitempty"`
}

// clone copies an account deeply enough to edit it.
func (a *Account) clone() *Account {
	out := *a
	out.Old, out.DefaultRoles = slices.Clone(a.Old), slices.Clone(a.DefaultRoles)
	out.Dynamic, out.Databases, out.Roles = maps.Clone(a.Dynamic), slices.Clone(a.Databases), slices.Clone(a.Roles)
	out.Tables, out.Routines = slices.Clone(a.Tables), slices.Clone(a.Routines)
	for i := range out.Tables {
		out.Tables[i].Columns = slices.Clone(out.Tables[i].Columns)
	}
	return &out
}

// PasswordExpired reports whether the password has to be changed. lifetime is default_password_lifetime, in days.
func (a *Account) PasswordExpired(now time.Time, lifetime int64) bool {
	if a.Lifetime != nil {
		lifetime = *a.Lifetime
	}
	return a.Expired || lifetime > 0 && a.Hash != "" && now.After(time.Unix(a.Changed, 0).AddDate(0, 0, int(lifetime)))
}

// hasRole reports whether a role was granted, and whether with ADMIN OPTION.
func (g *Grants) hasRole(role Name) (granted, admin bool) {
	for _, r := range g.Roles {
		if r.Name == role {
			return true, r.Admin
		}
	}
	return false, false
}

func (g *Grants) table(db, table string) *TableGrant {
	for i := range g.Tables {
		if t := &g.Tables[i]; strings.EqualFold(t.DB, db) && strings.EqualFold(t.Table, table) {
			return t
		}
	}
	return nil
}

func (g *Grants) database(pattern string) *DatabaseGrant {
	for i := range g.Databases {
		if d := &g.Databases[i]; strings.EqualFold(d.Pattern, pattern) {
			return d
		}
	}
	return nil
}

// Root is the user that a new cluster has: it may do everything.
func Root(password string) *Account {
	a := &Account{Name: Name{"root", AnyHost}, Plugin: mysql.AuthCachingSha2Password}
	if password != "" {
		a.Hash = HashPassword(a.Plugin, password)
	}
	a.Global = onServer | GrantOption
	a.Dynamic = make(map[string]bool, len(dynamic))
	for _, name := range dynamic {
		a.Dynamic[name] = true
	}
	return a
}
