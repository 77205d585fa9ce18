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

// Source is a running server, and what of it is moved.
type Source struct {
	Server *mysql.Config
	// Databases are those that are moved; empty: all but the server's own.
	Databases []string
}

// ParseURL reads an address as in mysql://user:password@host:3306/shop. Several databases have commas between them.
func ParseURL(text string) (*Source, error) {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.Scheme != "mysql" && u.Scheme != "mariadb" {
		return nil, errors.New("want an address such as mysql://user@host/shop") // the error of Parse has the password
	}
	s := &Source{Server: mysql.NewConfig()}
	s.Server.Net, s.Server.Addr = "tcp", u.Host
	if u.Port() == "" {
		s.Server.Addr = net.JoinHostPort(u.Hostname(), "3306")
	}
	s.Server.User = u.User.Username()
	s.Server.Passwd, _ = u.User.Password()
	s.Server.Logger = &mysql.NopLogger{} // errors are returned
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

// sourceSettings are for connections that read rows: values come as they are, and times in UTC.
var sourceSettings = []string{"SET time_zone = '+00:00'", "SET sql_mode = ''", "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"}

func open(server *mysql.Config) (*sql.DB, error) {
	connector, err := mysql.NewConnector(server)
	if err != nil {
		return nil, err
	}
	return sql.OpenDB(connector), nil
}

// Position is a place in a source's log.
type Position struct {
	File string
	Pos  uint64
	// GTIDs are those of MySQL, if the source has them.
	GTIDs string
}

// snapshot are connections that see one state of the source, the one at a position.
type snapshot struct {
	conns []*sql.Conn
	at    Position
}

func (s *snapshot) close() {
	for _, c := range s.conns {
		c.Close()
	}
}

// takeSnapshot keeps others from writing for as long as it takes to begin a transaction on each connection; then calls do, if there is one.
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

// lockSource stops writes. Who may not lock all tables of the server locks those that are read.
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
		return fmt.Errorf("one state of all tables can only be read with the privilege RELOAD or LOCK TABLES: %w", errors.Join(err, lerr))
	}
	return nil
}

// position is how far the source's log goes.
func position(ctx context.Context, c *sql.Conn) (Position, error) {
	row, err := oneRow(ctx, c, "SHOW BINARY LOG STATUS")
	if isCode(err, codeParse) {
		row, err = oneRow(ctx, c, "SHOW MASTER STATUS")
	}
	if err != nil {
		return Position{}, err
	}
	if row["File"] == "" {
		return Position{}, errors.New("the source has no binary log: start it with --log-bin, or copy without following by --once")
	}
	p := Position{File: row["File"], GTIDs: strings.Join(strings.Fields(row["Executed_Gtid_Set"]), "")}
	_, err = fmt.Sscan(row["Position"], &p.Pos)
	return p, err
}

// checkLog refuses a source whose log cannot be followed.
func checkLog(ctx context.Context, db *sql.DB) error {
	var format string
	if err := db.QueryRowContext(ctx, "SELECT @@global.binlog_format").Scan(&format); err != nil {
		return err
	}
	if format != "ROW" {
		return fmt.Errorf("the source's binlog_format is %s: SET GLOBAL binlog_format = ROW, and have its clients connect anew", format)
	}
	return nil
}

// systemDatabases are the server's own.
var systemDatabases = []string{"mysql", "sys", "information_schema", "performance_schema"}

// databases lists those that are moved.
func (s *Source) databases(ctx context.Context, db *sql.DB) ([]string, error) {
	all, err := texts(ctx, db, "SELECT schema_name FROM information_schema.schemata ORDER BY schema_name")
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

// querier is a connection or a pool of them.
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

// texts reads the first column of a query.
func texts(ctx context.Context, q querier, query string, args ...any) (out []string, err error) {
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

// oneRow reads the first row of a query by the names of its columns. It is empty if there is none.
func oneRow(ctx context.Context, q querier, query string) (map[string]string, error) {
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

// Codes of MySQL.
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
