package session_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"database/sql"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	driver "github.com/go-sql-driver/mysql"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/auth"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/sql-gateway/jobs"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/parse/redact"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// login opens one connection as user. params holds DSN parameters, including the leading question mark.
func login(t *testing.T, s *Server, user, password, db, params string) (*sql.Conn, error) {
	t.Helper()
	pool, err := sql.Open("mysql", fmt.Sprintf("%s:%s@tcp(%s)/%s%s", user, password, s.Addr(), db, params))
	require.NoError(t, err)
	conn, err := pool.Conn(t.Context())
	cleanup(t, func() {
		if conn != nil {
			conn.Close() // the test may have killed it
		}
		require.NoError(t, pool.Close())
	})
	return conn, err
}

func mustLogin(t *testing.T, s *Server, user, password, db string) *sql.Conn {
	t.Helper()
	conn, err := login(t, s, user, password, db, "")
	require.NoError(t, err)
	return conn
}

// openAdmin connects as root to the test's database. It drops the given users before and after the test.
func openAdmin(t *testing.T, users ...string) *sql.DB {
	db := open(t, "")
	list := strings.Join(users, ", ")
	mustExec(t, db, "drop user if exists "+list)
	cleanup(t, func() {
		root, err := sql.Open("mysql", fmt.Sprintf("root@tcp(%s)/", serverOf(t).Addr()))
		require.NoError(t, err)
		mustExec(t, root, "drop user if exists "+list)
		require.NoError(t, root.Close())
	})
	return db
}

func tryExec(t *testing.T, conn *sql.Conn, text string, args ...any) error {
	t.Helper()
	_, err := conn.ExecContext(t.Context(), text, args...)
	return err
}

var queryString = sqltest.Value[string]

// TestLogins logs in with both authentication plugins, with a correct, wrong and empty password, and to locked, expired and unknown
// accounts.
func TestLogins(t *testing.T) {
	parallel(t)
	db := openAdmin(t, "sha2", "native", "open", "locked", "expired", "few")
	mustExec(t, db, "create user sha2 identified with caching_sha2_password by 'secret', "+
		"native identified with mysql_native_password by 'secret', open")
	mustExec(t, db, "create user locked identified by 'secret' account lock")
	mustExec(t, db, "create user expired identified by 'secret' password expire")
	mustExec(t, db, "create user few identified by 'secret' with max_user_connections 1")
	for _, c := range []struct {
		user, password string
		code           uint16
	}{
		{"sha2", "secret", 0}, {"sha2", "secret", 0}, {"sha2", "wrong", 1045}, {"sha2", "", 1045},
		{"native", "secret", 0}, {"native", "wrong", 1045}, {"native", "", 1045},
		{"open", "", 0}, {"open", "any", 1045}, {"missing", "", 1045}, {"missing", "secret", 1045},
		{"locked", "secret", 3118}, {"locked", "wrong", 1045}, {"expired", "secret", 1862}, {"expired", "wrong", 1045},
	} {
		_, err := login(t, serverOf(t), c.user, c.password, "", "")
		if c.code == 0 {
			require.NoError(t, err, "%v", c)
			continue
		}
		requireCode(t, c.code, err)
	}
	mustLogin(t, serverOf(t), "few", "secret", "")
	_, err := login(t, serverOf(t), "few", "secret", "", "")
	requireCode(t, 1203, err)

	mustExec(t, db, "alter user locked account unlock")
	mustExec(t, db, "set password for locked = 'new'")
	_, err = login(t, serverOf(t), "locked", "secret", "", "")
	requireCode(t, 1045, err)
	require.Equal(t, "locked@%", queryString(t, mustLogin(t, serverOf(t), "locked", "new", ""), "select current_user()"))
}

// After enough consecutive failed logins, every gateway rejects even the correct password.
func TestFailedLoginsBlockAccount(t *testing.T) {
	parallel(t)
	db, other := openAdmin(t, "guessed"), secondGateway(t)
	mustExec(t, db, "create user guessed identified by 'secret' failed_login_attempts 3 password_lock_time 2")
	wrong := func(s *Server, code uint16) {
		_, err := login(t, s, "guessed", "wrong", "", "")
		requireCode(t, code, err)
	}
	wrong(serverOf(t), 1045)
	wrong(other, 1045)
	mustLogin(t, serverOf(t), "guessed", "secret", "")
	wrong(serverOf(t), 1045)
	wrong(other, 1045)
	wrong(serverOf(t), 3955)
	_, err := login(t, other, "guessed", "secret", "", "")
	requireCode(t, 3955, err)
	require.ErrorContains(t, err, "Account is blocked for 2 day(s) (2 day(s) remaining) due to 3 consecutive failed logins.")
	mustExec(t, db, "alter user guessed account unlock")
	mustLogin(t, other, "guessed", "secret", "")
}

// GRANT and REVOKE affect open connections on all gateways, including their prepared statements and views.
func TestRevokeTakesEffect(t *testing.T) {
	parallel(t)
	db, other := openAdmin(t, "worker"), secondGateway(t)
	mustExec(t, db, "create table t (a int primary key, b int)")
	mustExec(t, db, "insert into t values (1, 2)")
	mustExec(t, db, "create view v as select a from t")
	mustExec(t, db, "create user worker")
	name := sqltest.Value[string](t, db, "select database()")
	mustExec(t, db, "grant select, insert on "+name+".* to worker")
	for _, s := range []*Server{serverOf(t), other} {
		conn := mustLogin(t, s, "worker", "", name)
		stmt, err := conn.PrepareContext(t.Context(), "select b from t where a = ?")
		require.NoError(t, err)
		defer stmt.Close()
		read := func() error {
			var b int
			return stmt.QueryRow(1).Scan(&b)
		}
		require.NoError(t, read())
		require.NoError(t, read())
		require.Equal(t, "1", queryString(t, conn, "select a from v"))
		require.NoError(t, tryExec(t, conn, "prepare p from 'insert into t values (5, 5)'"))
		mustExec(t, db, "revoke select, insert on "+name+".* from worker")
		requireCode(t, 1142, read())
		requireCode(t, 1142, tryExec(t, conn, "execute p"))
		requireCode(t, 1044, tryExec(t, conn, "use "+name))
		mustExec(t, db, "grant select, insert on "+name+".* to worker")
		require.NoError(t, read())
	}
	_, err := login(t, serverOf(t), "worker", "", "mysql", "")
	requireCode(t, 1044, err)
}

// The process list and KILL cover only a user's own connections, unless the user has PROCESS or CONNECTION_ADMIN.
func TestUsersSeeAndKillOnlyOwnConnections(t *testing.T) {
	parallel(t)
	db, other := openAdmin(t, "one", "two"), secondGateway(t)
	mustExec(t, db, "create user one, two")
	one, two := mustLogin(t, serverOf(t), "one", "", ""), mustLogin(t, serverOf(t), "two", "", "")
	far := mustLogin(t, other, "two", "", "")
	require.Equal(t, "one", queryString(t, one, "select group_concat(distinct user) from information_schema.processlist"))
	require.Equal(t, "one", queryString(t, one, "select group_concat(distinct user) from information_schema.cluster_processlist"))
	requireCode(t, 1095, tryExec(t, one, "kill "+queryString(t, two, "select connection_id()")))
	requireCode(t, 1095, tryExec(t, one, "kill "+queryString(t, far, "select connection_id()")))
	requireCode(t, 1227, tryExec(t, one, "select * from information_schema.cluster_info"))
	mustExec(t, db, "grant process, connection_admin on *.* to one")
	require.Contains(t, queryString(t, one, "select group_concat(distinct user) from information_schema.cluster_processlist"), "two")
	require.NoError(t, tryExec(t, one, "kill query "+queryString(t, far, "select connection_id()")))
}

// read_only applies to users without SUPER or CONNECTION_ADMIN, and super_read_only to all users.
func TestReadOnly(t *testing.T) {
	parallel(t)
	db := openAdmin(t, "writer")
	mustExec(t, db, "create table t (a int)")
	mustExec(t, db, "create user writer")
	mustExec(t, db, "grant all on `"+"db\\_%"+"`.* to writer")
	name := sqltest.Value[string](t, db, "select database()")
	writer := mustLogin(t, serverOf(t), "writer", "", name)
	require.NoError(t, tryExec(t, writer, "insert into t values (1)"))
	mustExec(t, db, "set global read_only = on")
	defer mustExec(t, db, "set global read_only = off")
	requireCode(t, 1290, tryExec(t, writer, "insert into t values (1)"))
	mustExec(t, db, "insert into t values (1)")
	mustExec(t, db, "set global super_read_only = on")
	_, err := db.Exec("create user two")
	requireCode(t, 1290, err)
}

// Once super_read_only is on, a statement that began earlier does not commit, and no event runs.
func TestSuperReadOnlyEndsAllWrites(t *testing.T) {
	parallel(t)
	db := open(t, "")
	mustExec(t, db, "create table t (a int)")
	mustExec(t, db, "create event later on schedule every 1 hour starts '2040-01-01 01:00:00' do insert into t values (7)")
	name := sqltest.Value[string](t, db, "select database()")
	admin := mustLogin(t, serverOf(t), "root", "", name)
	require.Equal(t, "1", queryString(t, admin, "select get_lock('gate', 0)"))
	writer, result := mustLogin(t, serverOf(t), "root", "", name), make(chan error)
	go func() {
		result <- tryExec(t, writer, "insert into t select get_lock('begun', 0) + get_lock('gate', 600)")
	}()
	require.Eventually(t, func() bool {
		return queryString(t, admin, "select is_free_lock('begun')") == "0"
	}, time.Minute, time.Millisecond)

	mustExec(t, db, "set global super_read_only = on")
	defer mustExec(t, db, "set global read_only = off")
	require.NoError(t, tryExec(t, admin, "do release_lock('gate')"))
	requireCode(t, 1290, <-result)
	due := time.Date(2040, 1, 1, 1, 0, 0, 0, time.Local)
	jobs.RunDueEvents(t.Context(), serverOf(t).gw, due.Add(-time.Minute), due)
	mustExec(t, db, "set global read_only = off")
	jobs.RunDueEvents(t.Context(), serverOf(t).gw, due.Add(-time.Minute), due) // the first call has not claimed the run
	hasRun := func() bool { return queryString(t, admin, "select count(*) from t") == "1" }
	require.Eventually(t, hasRun, time.Minute, time.Millisecond)
}

// Passwords and their hashes do not appear in statement summaries, the slow log or the process list.
func TestPasswordsAreRedacted(t *testing.T) {
	parallel(t)
	db := openAdmin(t, "kept")
	hash := auth.EncodePassword("hunter2")
	for _, text := range []string{
		"create user kept identified by 'hunter2'", "alter user kept identified with mysql_native_password as '" + hash + "'",
		"set password for kept = 'hunter2'", "prepare p from 'alter user kept identified by ''hunter2'''",
	} {
		shown := redact.Statement(parseStatement(t, text), text, 0)
		require.NotContains(t, shown, "hunter2")
		require.NotContains(t, shown, hash[1:])
		require.Contains(t, shown, "<secret>")
		mustExec(t, db, "set long_query_time = 0")
		mustExec(t, db, text)
	}
	for _, table := range []string{"statements_summary", "slow_query", "processlist"} {
		for _, row := range sqltest.Query(t, db, "select * from information_schema."+table).Texts("") {
			for _, text := range row {
				require.False(t, strings.Contains(text, "hunter2") || strings.Contains(text, hash[1:]), "%s: %s", table, text)
			}
		}
	}
}

// Clients may use TLS. An account's REQUIRE clause and require_secure_transport make it mandatory.
func TestEncryption(t *testing.T) {
	parallel(t)
	dir, now := t.TempDir(), time.Now()
	ca, _, err := certificate.OpenAuthority(dir, time.Hour, now)
	require.NoError(t, err)
	cert, key, err := ca.Make(dir, "gateway", []string{"127.0.0.1"}, time.Hour, now)
	require.NoError(t, err)
	files := certificate.Files{CA: filepath.Join(dir, "ca.pem"), Cert: cert, Key: key}
	source, err := certificate.Open(files, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	cfg := serverOf(t).cfg
	cfg.GatewayID, cfg.SlowLog.Path, cfg.TLS = t.Name(), "", source.Config()
	srv := startGateway(t, cfg)

	pool := x509.NewCertPool()
	text, err := os.ReadFile(filepath.Join(dir, "ca.pem"))
	require.NoError(t, err)
	require.True(t, pool.AppendCertsFromPEM(text))
	require.NoError(t, driver.RegisterTLSConfig("server", &tls.Config{RootCAs: pool}))
	for _, name := range []string{"alice", "mallory"} {
		c, k, err := ca.Make(dir, name, nil, time.Hour, now)
		require.NoError(t, err)
		pair, err := tls.LoadX509KeyPair(c, k)
		require.NoError(t, err)
		require.NoError(t, driver.RegisterTLSConfig(name, &tls.Config{RootCAs: pool, Certificates: []tls.Certificate{pair}}))
	}

	db := openAdmin(t, "plain", "crypt", "x509", "alice")
	mustExec(t, db, "create user plain identified by 'secret'")
	mustExec(t, db, "create user crypt identified by 'secret' require ssl")
	mustExec(t, db, "create user x509 identified by 'secret' require x509")
	mustExec(t, db, "create user alice identified by 'secret' require subject '/CN=alice' and issuer '/CN=Scree CA'")
	for _, c := range []struct {
		user, tls string
		ok        bool
	}{
		{"plain", "", true}, {"plain", "server", true}, {"crypt", "", false}, {"crypt", "server", true}, {"x509", "server", false},
		{"x509", "mallory", true}, {"alice", "mallory", false}, {"alice", "alice", true},
	} {
		params := ""
		if c.tls != "" {
			params = "?tls=" + c.tls
		}
		conn, err := login(t, srv, c.user, "secret", "", params)
		if !c.ok {
			requireCode(t, 1045, err)
			continue
		}
		require.NoError(t, err, "%v", c)
		var name, version string
		require.NoError(t, conn.QueryRowContext(t.Context(), "show status like 'Ssl_version'").Scan(&name, &version))
		require.Equal(t, c.tls != "", version == "TLSv1.3", "%v: %q", c, version)
	}

	_, err = db.Exec("set global require_secure_transport = on")
	requireCode(t, 3160, err) // this gateway has no certificate
	root, err := login(t, srv, "root", "", "", "?tls=server")
	require.NoError(t, err)
	require.NoError(t, tryExec(t, root, "set global require_secure_transport = on"))
	defer func() {
		require.NoError(t, tryExec(t, root, "set global require_secure_transport = off"))
		require.Eventually(t, func() bool { return !serverOf(t).gw.Globals.On("require_secure_transport") },
			time.Minute, time.Millisecond)
	}()
	_, err = login(t, srv, "plain", "secret", "", "")
	requireCode(t, 3159, err)
	_, err = login(t, srv, "plain", "secret", "", "?tls=server")
	require.NoError(t, err)
}

// With --skip-grant-tables, any local client has all privileges and can reset a password.
func TestSkipGrantTables(t *testing.T) {
	parallel(t)
	db := openAdmin(t, "lost")
	mustExec(t, db, "create user lost identified by 'forgotten'")
	cfg := serverOf(t).cfg
	cfg.GatewayID, cfg.SlowLog.Path, cfg.SkipGrantTables = t.Name(), "", true
	srv := startGateway(t, cfg)
	conn := mustLogin(t, srv, "anybody", "wrong", "mysql")
	require.NoError(t, tryExec(t, conn, "alter user lost identified by 'found'"))
	mustLogin(t, serverOf(t), "lost", "found", "")
}

// An account without privileges may run the listed statements, but no administrative ones.
func TestStatementsWithoutPrivileges(t *testing.T) {
	parallel(t)
	db := openAdmin(t, "nothing")
	mustExec(t, db, "create user nothing")
	conn := mustLogin(t, serverOf(t), "nothing", "", "")
	sqltest.Exec(t, conn,
		"select 1", "set @a = 1", "begin", "commit", "show variables", "show grants", "set role none", "do 1", "show databases",
		"select * from information_schema.tables", "select current_role()", "show warnings", "set names utf8mb4",
		"show processlist", "alter user user() identified by 'x'")
	require.Equal(t, "information_schema,performance_schema",
		queryString(t, conn, "select group_concat(schema_name) from information_schema.schemata"))
	name := serverOf(t).catalog.Accounts().Match("nothing", "127.0.0.1").Name
	c := serverOf(t).gw.Checker(name)
	for _, node := range []ast.StmtNode{
		&ast.AdminStmt{}, &ast.BRIEStmt{}, &ast.CreateResourceGroupStmt{}, &ast.ShutdownStmt{}, &ast.FlushStmt{},
	} {
		requireAccessDenied(t, c.Check(node))
	}
}

func requireAccessDenied(t *testing.T, err error) {
	t.Helper()
	require.Equal(t, uint16(1227), clienterr.Of(context.Background(), err).Code)
}

// Checking the privileges of a prepared statement again does not allocate, for administrators or other users.
func TestPrivilegeRecheckDoesNotAllocate(t *testing.T) {
	startCluster(t)
	db := openAdmin(t, "reader")
	mustExec(t, db, "create table t (a int primary key)")
	mustExec(t, db, "create user reader")
	name := sqltest.Value[string](t, db, "select database()")
	mustExec(t, db, "grant select on "+name+".* to reader")
	node := parseStatement(t, "select a from t where a = ?")
	for _, user := range []string{"root", "reader"} {
		matched := serverOf(t).catalog.Accounts().Match(user, "127.0.0.1").Name
		uses := new(privilege.List)
		uses.Add(privilege.Use{DB: name, Table: "t", Need: account.Select})
		check := serverOf(t).gw.PrivilegeCheck(matched, name, node, uses)
		require.NoError(t, check())
		require.Zero(t, testing.AllocsPerRun(100, func() {
			if check() != nil {
				panic("privilege check failed")
			}
		}), user)
	}
}

// No form of statement can read a column that was not granted.
func TestColumnPrivilegesCannotBeBypassed(t *testing.T) {
	parallel(t)
	db := openAdmin(t, "curious")
	mustExec(t, db, "create table s (a int primary key, secret int)")
	mustExec(t, db, "create table mine (a int primary key, b int)")
	mustExec(t, db, "insert into s values (1, 42)")
	mustExec(t, db, "create user curious")
	name := sqltest.Value[string](t, db, "select database()")
	mustExec(t, db, "grant select (a) on "+name+".s to curious")
	mustExec(t, db, "grant all on "+name+".mine to curious")
	mustExec(t, db, "grant create temporary tables on "+name+".* to curious")
	conn := mustLogin(t, serverOf(t), "curious", "", name)
	for _, text := range []string{
		"insert into mine select a, a from s on duplicate key update b = s.secret",
		"select 1 as secret, count(*) from s group by secret",
		"select a from s order by secret",
		"select a, rank() over (order by secret) from s",
		"select a from mine where exists (select 1 from s where secret = mine.a)",
		"with s as (select secret from s) select * from s",
		"select (select secret from s)",
		"update mine set b = (select max(secret) from s)",
		"set @x = (select secret from s)",
		"show tables where (select secret from s) = 42",
		"table s",
	} {
		err := tryExec(t, conn, text)
		var e *driver.MySQLError
		require.ErrorAs(t, err, &e, text)
		require.Contains(t, []uint16{1142, 1143}, e.Number, "%s: %s", text, e.Message)
	}
	_, err := conn.PrepareContext(t.Context(), "select secret from s")
	requireCode(t, 1143, err)
	require.EqualError(t, tryExec(t, conn, "select sekret from s"), "Error 1054 (42S22): Unknown column 'sekret' in 'field list'",
		"the error must not suggest the hidden column's name")
	require.NoError(t, tryExec(t, conn, "select a as secret from s order by secret"))

	// A temporary table hides a permanent one only while it exists. After the drop, privileges are checked again.
	require.NoError(t, tryExec(t, conn, "create temporary table s (a int primary key, secret int)"))
	require.NoError(t, tryExec(t, conn, "prepare p from 'select secret from s'"))
	require.NoError(t, tryExec(t, conn, "execute p"))
	require.NoError(t, tryExec(t, conn, "drop temporary table s"))
	requireCode(t, 1143, tryExec(t, conn, "execute p"))
}

// init_connect runs for all users except administrators. If it fails, the connection is rejected.
func TestInitConnect(t *testing.T) {
	parallel(t)
	db := open(t, "")
	mustExec(t, db, "create user initiated")
	mustExec(t, db, "set global init_connect = 'set @a = 5; set sql_safe_updates = 1'")
	cleanup(t, func() {
		mustExec(t, db, "set global init_connect = default")
		mustExec(t, db, "drop user initiated")
	})
	connectAs := func(user string) (a sql.NullInt64, err error) {
		t.Helper()
		conn, err := sql.Open("mysql", fmt.Sprintf("%s@tcp(%s)/", user, serverOf(t).Addr()))
		require.NoError(t, err)
		defer conn.Close()
		return a, conn.QueryRowContext(context.Background(), "select @a * @@sql_safe_updates").Scan(&a)
	}
	a, err := connectAs("initiated")
	require.NoError(t, err)
	require.Equal(t, int64(5), a.Int64)
	a, err = connectAs("root")
	require.NoError(t, err)
	require.False(t, a.Valid)
	const refused = `set @a = 7; set lc_time_names = "de_DE", sql_safe_updates = 1`
	_, err = db.Exec("set global init_connect = '" + refused + "'")
	require.ErrorContains(t, err, "'lc_time_names = de_DE': want en_US")
	serverOf(t).gw.Globals.Show(map[string]string{"init_connect": refused}) // as release 0.8.0 may have stored it
	a, err = connectAs("initiated")
	require.NoError(t, err)
	require.Equal(t, int64(7), a.Int64)
	mustExec(t, db, "set global init_connect = 'set @a = 5; select * from mysql.user'")
	_, err = connectAs("initiated")
	require.ErrorContains(t, err, "init_connect command failed")
	_, err = connectAs("root")
	require.NoError(t, err)
}

// The tables of a view need privileges also if its query has syntax that TiDB's parser lacks.
func TestExtendedViewPrivileges(t *testing.T) {
	parallel(t)
	db, name := open(t, ""), "db_testextendedviewprivileges"
	execAll(t, db, "create table secret (a int)", "create view v as select 1 a",
		"create user extended_user", "grant select on "+name+".v to extended_user")
	cleanup(t, func() { mustExec(t, db, "drop user extended_user") })
	user := mustLogin(t, serverOf(t), "extended_user", "", name)
	for _, from := range []string{
		"secret, json_table('[1]', '$[*]' columns (i int path '$')) j", "secret full outer join secret s using (a)",
	} {
		mustExec(t, db, "alter sql security invoker view v as select a from "+from)
		_, err := user.ExecContext(t.Context(), "select * from v")
		requireCode(t, mysql.ErrViewInvalid, err)
		mustExec(t, db, "alter sql security definer view v as select a from "+from)
		sqltest.Exec(t, user, "select * from v")
	}
}

// sql_require_primary_key examines the table that LIKE resolves, and reveals nothing about one that the account may not read.
func TestRequiredPrimaryKeyOfLike(t *testing.T) {
	parallel(t)
	const codePrimaryKeyRequired = 3750
	db := openAdmin(t, "copier")
	name := sqltest.Value[string](t, db, "select database()")
	mustExec(t, db, "create table keyless (a int)")
	mustExec(t, db, "create user copier")
	mustExec(t, db, "grant create, create temporary tables on "+name+".* to copier")
	mustExec(t, db, "grant session_variables_admin on *.* to copier")
	conn := mustLogin(t, serverOf(t), "copier", "", name)
	do(t, conn, "create temporary table own (a int)", "set sql_require_primary_key = 1")
	requireCode(t, mysql.ErrTableaccessDenied, tryExec(t, conn, "create table u like keyless"))
	requireCode(t, codePrimaryKeyRequired, tryExec(t, conn, "create table u like own"))
}
