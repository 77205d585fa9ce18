package mysqlimport

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/internal/sqlclient"
)

// Source is a running server and the databases to migrate from it.
type Source struct {
	Server *mysql.Config
	// Databases lists the databases to migrate. Empty means all except the system databases.
	Databases []string
}

// PasswordVariable is the environment variable with the password for a URL.
const PasswordVariable = "SCREE_SOURCE_PASSWORD"

// ParseURL parses an address such as mysql://user@host:3306/shop. Several databases are separated by commas. The URL is a
// command-line argument, which all users of the machine can see, so the password must be in PasswordVariable.
func ParseURL(text string) (*Source, error) {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.Scheme != "mysql" && u.Scheme != "mariadb" {
		return nil, errors.New("want an address such as mysql://user@host/shop") // url.Parse's error would reveal the password
	}
	if password, _ := u.User.Password(); password != "" {
		return nil, errors.New("other users can see a password in the URL: put it in the environment variable " + PasswordVariable)
	}
	s := &Source{Server: mysql.NewConfig()}
	s.Server.Net, s.Server.Addr = "tcp", u.Host
	if u.Port() == "" {
		s.Server.Addr = net.JoinHostPort(u.Hostname(), "3306")
	}
	s.Server.User = u.User.Username()
	s.Server.Passwd = os.Getenv(PasswordVariable)
	s.Server.Logger = &mysql.NopLogger{} // errors are returned, not logged
	switch u.Query().Get("ssl-mode") {
	case "", "PREFERRED", "preferred":
		s.Server.TLSConfig = "preferred"
	case "DISABLED", "disabled":
	case "REQUIRED", "required":
		s.Server.TLSConfig = "skip-verify"
	case "VERIFY_IDENTITY", "verify_identity":
		s.Server.TLSConfig = "true"
	default:
		return nil, fmt.Errorf("unknown ssl-mode %q: want disabled, preferred, required or verify_identity", u.Query().Get("ssl-mode"))
	}
	if path := strings.Trim(u.Path, "/"); path != "" {
		s.Databases = strings.Split(path, ",")
	}
	return s, nil
}

// connect connects to the source, and overrides the global variables that would end a query or hide a part of its result.
func (s *Source) connect(o *operation) *session {
	optional := []string{
		"max_execution_time = 0", "max_statement_time = 0", "sql_auto_is_null = 0",
		"show_gipk_in_create_table_and_information_schema = ON", // generated primary keys are in the log even if they are hidden
	}
	settings := sqlclient.Portable.With(sqlclient.Settings{"sql_big_selects": "1"})
	return o.connect(&server{isSource: true, optional: optional}, s.Server, settings)
}

// systemDatabases are not migrated by default.
var systemDatabases = []string{"mysql", "sys", "information_schema", "performance_schema"}

const listDatabases = "SELECT schema_name FROM information_schema.schemata ORDER BY schema_name"

func withoutSystem(databases []string) []string {
	return slices.DeleteFunc(slices.Clone(databases), func(name string) bool {
		return slices.Contains(systemDatabases, strings.ToLower(name))
	})
}

// userDatabases returns the databases of a server, except the system's.
func userDatabases(s *session) []string { return withoutSystem(s.list(listDatabases)) }

// databases returns the names of the databases to migrate.
func (s *Source) databases(from *session) []string {
	all := from.list(listDatabases)
	names := s.Databases
	if len(names) == 0 {
		names = withoutSystem(all)
	}
	if len(names) == 0 {
		from.failf("the source has no database that this user can see")
	}
	for i, name := range names {
		if !slices.Contains(all, name) {
			from.failf("the source has no database %s", name)
		}
		if j := slices.IndexFunc(names[:i], func(other string) bool { return strings.EqualFold(name, other) }); j >= 0 {
			from.failf("databases %s and %s have the same name in the cluster, which ignores letter case", names[j], name)
		}
	}
	return names
}
