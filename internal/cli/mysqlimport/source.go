package mysqlimport

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/go-sql-driver/mysql"
)

// Source is a running server and the databases to migrate from it.
type Source struct {
	Server *mysql.Config
	// Databases lists the databases to migrate. Empty means all except the system databases.
	Databases []string
}

// ParseURL parses an address such as mysql://user:password@host:3306/shop. Several databases are separated by commas.
func ParseURL(text string) (*Source, error) {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.Scheme != "mysql" && u.Scheme != "mariadb" {
		return nil, errors.New("want an address such as mysql://user@host/shop") // url.Parse's error would reveal the password
	}
	s := &Source{Server: mysql.NewConfig()}
	s.Server.Net, s.Server.Addr = "tcp", u.Host
	if u.Port() == "" {
		s.Server.Addr = net.JoinHostPort(u.Hostname(), "3306")
	}
	s.Server.User = u.User.Username()
	s.Server.Passwd, _ = u.User.Password()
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

// sourceSettings configure the connections that read rows: values are returned unchanged, and times in UTC.
var sourceSettings = []string{
	"SET time_zone = '+00:00'", "SET sql_mode = ''", "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ",
}

func open(server *mysql.Config) (*sql.DB, error) {
	connector, err := mysql.NewConnector(server)
	if err != nil {
		return nil, err
	}
	return sql.OpenDB(connector), nil
}

// Position is a position in the source's binary log.
type Position struct {
	File string
	Pos  uint64
	// GTIDs is the executed GTID set. It is empty unless the source is MySQL with GTIDs enabled.
	GTIDs string
}

// snapshot is a set of connections whose transactions all see the source as of one log position.
type snapshot struct {
	conns []*sql.Conn
	at    Position
}

func (s *snapshot) close() {
	for _, c := range s.conns {
		c.Close()
	}
}

// takeSnapshot blocks writes at the source while it begins a transaction on each of n connections. before, if not nil, is called
// with the log position while writes are blocked and before the transactions begin.
func takeSnapshot(ctx context.Context, db *sql.DB, tables []*table, n int, before func(Position) error) (s *snapshot, err error) {
	lock, err := db.Conn(ctx)
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	s = new(snapshot)
	defer func() {
		if err != nil {
			s.close()
		}
	}()
	for range n {
		c, err := db.Conn(ctx)
		if err != nil {
			return s, err
		}
		s.conns = append(s.conns, c)
		if err := exec(ctx, c, sourceSettings...); err != nil {
			return s, err
		}
	}
	if err := lockSource(ctx, lock, tables); err != nil {
		return s, err
	}
	if s.at, err = position(ctx, lock); err != nil {
		return s, err
	}
	if before != nil {
		if err := before(s.at); err != nil {
			return s, err
		}
	}
	for _, c := range s.conns {
		if err := exec(ctx, c, "START TRANSACTION WITH CONSISTENT SNAPSHOT"); err != nil {
			return s, err
		}
	}
	return s, exec(ctx, lock, "UNLOCK TABLES")
}

// lockSource blocks writes. If the user lacks the privilege for a global read lock, it locks only the given tables.
func lockSource(ctx context.Context, c *sql.Conn, tables []*table) error {
	err := exec(ctx, c, "FLUSH TABLES WITH READ LOCK")
	if !isCode(err, codeAccessDenied, codeSpecificAccessDenied) {
		return err
	}
	var names []string
	for _, t := range tables {
		names = append(names, t.quoted()+" READ")
	}
	if lerr := exec(ctx, c, "LOCK TABLES "+strings.Join(names, ", ")); lerr != nil {
		return fmt.Errorf("a consistent snapshot requires the RELOAD or LOCK TABLES privilege: %w", errors.Join(err, lerr))
	}
	return nil
}

// position returns the current end of the source's binary log.
func position(ctx context.Context, c *sql.Conn) (Position, error) {
	row, err := queryRow(ctx, c, "SHOW BINARY LOG STATUS")
	if isCode(err, codeParse) {
		row, err = queryRow(ctx, c, "SHOW MASTER STATUS")
	}
	if err != nil {
		return Position{}, err
	}
	if row["File"] == "" {
		return Position{}, errors.New("the source has no binary log: start it with --log-bin, or use --once to skip replication")
	}
	p := Position{File: row["File"], GTIDs: strings.Join(strings.Fields(row["Executed_Gtid_Set"]), "")}
	_, err = fmt.Sscan(row["Position"], &p.Pos)
	return p, err
}

// checkBinlogFormat returns an error unless the source uses row-based logging.
func checkBinlogFormat(ctx context.Context, db *sql.DB) error {
	var format string
	if err := db.QueryRowContext(ctx, "SELECT @@global.binlog_format").Scan(&format); err != nil {
		return err
	}
	if format != "ROW" {
		return fmt.Errorf("the source's binlog_format is %s: SET GLOBAL binlog_format = ROW, then reconnect its clients", format)
	}
	return nil
}

// systemDatabases are not migrated by default.
var systemDatabases = []string{"mysql", "sys", "information_schema", "performance_schema"}

// databases returns the names of the databases to migrate.
func (s *Source) databases(ctx context.Context, db *sql.DB) ([]string, error) {
	all, err := queryStrings(ctx, db, "SELECT schema_name FROM information_schema.schemata ORDER BY schema_name")
	if err != nil {
		return nil, err
	}
	if len(s.Databases) == 0 {
		return slices.DeleteFunc(all, func(name string) bool { return slices.Contains(systemDatabases, strings.ToLower(name)) }), nil
	}
	for _, name := range s.Databases {
		if !slices.Contains(all, name) {
			return nil, fmt.Errorf("the source has no database %s", name)
		}
	}
	return s.Databases, nil
}

// querier is a connection or a connection pool.
type querier interface {
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
}

func exec(ctx context.Context, c *sql.Conn, statements ...string) error {
	for _, s := range statements {
		if _, err := c.ExecContext(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

// queryStrings returns the first column of a query's result.
func queryStrings(ctx context.Context, q querier, query string, args ...any) (out []string, err error) {
	rows, err := q.QueryContext(ctx, query, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var s string
		if err := rows.Scan(&s); err != nil {
			return nil, err
		}
		out = append(out, s)
	}
	return out, rows.Err()
}

// queryRow returns the first row of a query's result, keyed by column name. The map is empty if there are no rows.
func queryRow(ctx context.Context, q querier, query string) (map[string]string, error) {
	rows, err := q.QueryContext(ctx, query)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	names, err := rows.Columns()
	if err != nil || !rows.Next() {
		return map[string]string{}, errors.Join(err, rows.Err())
	}
	values, into := make([]sql.NullString, len(names)), make([]any, len(names))
	for i := range into {
		into[i] = &values[i]
	}
	if err := rows.Scan(into...); err != nil {
		return nil, err
	}
	out := make(map[string]string, len(names))
	for i, name := range names {
		out[name] = values[i].String
	}
	return out, nil
}

// MySQL error codes.
const (
	codeAccessDenied         = 1045
	codeParse                = 1064
	codeSpecificAccessDenied = 1227
)

func isCode(err error, codes ...uint16) bool {
	var e *mysql.MySQLError
	return errors.As(err, &e) && slices.Contains(codes, e.Number)
}

func quoteText(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, "'", "''", "\n", `\n`, "\x00", `\0`).Replace(text) + "'"
}
