package account

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// Account is a user or a role. It is immutable once it is in a Set.
type Account struct {
	Name
	// Incarnation distinguishes the accounts that have had this name. It is 0 for the initial root, and if a gateway of release 0.8
	// or earlier has written the account.
	Incarnation int64 `json:"incarnation,omitempty"`
	// Plugin is the authentication plugin and Hash the password hash, as in mysql.user. An empty Hash means no password.
	Plugin string `json:"plugin"`
	Hash   string `json:"hash,omitempty"`
	Locked bool   `json:"locked,omitempty"`
	// Expired is true if the user must change the password before running other statements.
	Expired bool `json:"expired,omitempty"`
	// Changed is when the password was set, in Unix seconds.
	Changed int64 `json:"changed,omitempty"`
	// Lifetime is the password lifetime in days. 0 means unlimited, and nil means default_password_lifetime.
	Lifetime *int64 `json:"lifetime,omitempty"`
	// History forbids reusing that many most recent passwords, and ReuseDays forbids those used within that many days. If nil, they
	// default to password_history and password_reuse_interval.
	History   *int64        `json:"history,omitempty"`
	ReuseDays *int64        `json:"reuse_days,omitempty"`
	Old       []OldPassword `json:"old,omitempty"`
	// MaxFailures consecutive failed logins lock the account for LockDays days, or permanently if LockDays is negative. If either
	// is 0, the account is never locked this way.
	MaxFailures int64 `json:"max_failures,omitempty"`
	LockDays    int64 `json:"lock_days,omitempty"`

	Require Requirement `json:"require,omitzero"`
	// MaxConnections limits the concurrent connections per gateway; 0 means unlimited.
	MaxConnections int64 `json:"max_connections,omitempty"`
	// Hourly limits the account's activity per gateway and hour.
	Hourly HourlyLimits `json:"hourly,omitzero"`
	// ResourceGroup is the resource group of new sessions; empty means the default group.
	ResourceGroup string `json:"resource_group,omitempty"`
	// Attribute is the JSON object set by COMMENT or ATTRIBUTE.
	Attribute string `json:"attribute,omitempty"`

	Grants
	// DefaultRoles are activated at login.
	DefaultRoles []Name `json:"default_roles,omitempty"`
}

// HourlyLimits are maximum counts per hour; 0 means unlimited.
type HourlyLimits struct {
	Connections int64 `json:"connections,omitempty"`
	Queries     int64 `json:"queries,omitempty"`
	Updates     int64 `json:"updates,omitempty"`
}

// OldPassword is an entry in the password history. Until is when the password was replaced, in Unix seconds.
type OldPassword struct {
	Hash  string `json:"hash"`
	Until int64  `json:"until"`
}

// Requirement is the REQUIRE clause: the TLS conditions that a connection must meet.
type Requirement struct {
	TLS     bool   `json:"tls,omitempty"`
	X509    bool   `json:"x509,omitempty"` // a client certificate signed by the server's CA
	Cipher  string `json:"cipher,omitempty"`
	Issuer  string `json:"issuer,omitempty"`
	Subject string `json:"subject,omitempty"`
}

// Grants are the privileges and roles granted to an account.
type Grants struct {
	Global Privileges `json:"global,omitempty"`
	// Dynamic holds the dynamic privileges. The value is true for those held with GRANT OPTION.
	Dynamic   map[string]bool `json:"dynamic,omitempty"`
	Databases []DatabaseGrant `json:"databases,omitempty"`
	Tables    []TableGrant    `json:"tables,omitempty"`
	Routines  []RoutineGrant  `json:"routines,omitempty"`
	Roles     []RoleGrant     `json:"roles,omitempty"`
}

// DatabaseGrant holds privileges on the databases that match a pattern.
type DatabaseGrant struct {
	Pattern    string     `json:"pattern"`
	Privileges Privileges `json:"privileges"`
}

// TableGrant holds privileges on a table and on individual columns of it.
type TableGrant struct {
	DB         string        `json:"db"`
	Table      string        `json:"table"`
	Privileges Privileges    `json:"privileges,omitempty"`
	Columns    []ColumnGrant `json:"columns,omitempty"`
	Grantor    string        `json:"grantor,omitempty"`
	Changed    int64         `json:"changed,omitempty"`
}

// ColumnGrant holds privileges on a column.
type ColumnGrant struct {
	Name       string     `json:"name"`
	Privileges Privileges `json:"privileges"`
}

// RoleGrant is a role that an account may activate. Admin is WITH ADMIN OPTION: the account may grant the role to others.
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

// PasswordExpired reports whether the password must be changed. lifetime is default_password_lifetime, in days.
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

// RootUser is the name of the first account of a cluster.
const RootUser = "root"

// Root returns the initial user of a new cluster, which has all privileges.
func Root(password string) *Account {
	a := &Account{Name: Name{RootUser, AnyHost}, Plugin: mysql.AuthCachingSha2Password}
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
