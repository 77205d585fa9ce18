package session_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	driver "github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
	"github.com/scree-db/scree/sql-gateway/observe/audit"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// memoryLog is an in-memory log. It is safe for concurrent use: mu guards text.
type memoryLog struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (w *memoryLog) Append(line []byte) error { _, err := w.Write(line); return err }

func (w *memoryLog) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.text.Write(p)
}

func (w *memoryLog) Close() error { return nil }

func (w *memoryLog) String() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.text.String()
}

// startLoggingGateway starts a gateway and captures its audit log, its server log and the path of its slow log.
func startLoggingGateway(t *testing.T) (srv *Server, audited, logged *memoryLog, slow string) {
	t.Helper()
	audited, logged, slow = new(memoryLog), new(memoryLog), filepath.Join(t.TempDir(), "slow.log")
	cfg := serverOf(t).cfg
	cfg.GatewayID, cfg.Audit = t.Name(), audit.New(audited, func(error) {})
	cfg.Logger = slog.New(slog.NewTextHandler(logged, &slog.HandlerOptions{Level: slog.LevelDebug}))
	cfg.SlowLog, cfg.SlowAfter = insight.LogFile{Path: slow}, time.Nanosecond
	return startGateway(t, cfg), audited, logged, slow
}

// The audit log records the account, client address, statement and outcome.
func TestAudit(t *testing.T) {
	parallel(t)
	openAdmin(t, "clerk")
	srv, audited, _, _ := startLoggingGateway(t)
	root, err := login(t, srv, "root", "", "", "")
	require.NoError(t, err)
	sqltest.Exec(t, root,
		"create user clerk identified by 'right' comment 'about him'", "create database if not exists audited",
		"create table audited.t (a int default 42)",
		"select 1", "insert into audited.t values (7)", "set @a = 1", "set global max_connections = 0",
		"grant select (a) on audited.t to clerk")
	_, err = login(t, srv, "clerk", "wrong", "", "")
	require.Error(t, err)
	clerk, err := login(t, srv, "clerk", "right", "audited", "")
	require.NoError(t, err)
	for _, text := range []string{
		"insert into t values (8)", "drop table t", "set global max_connections = 5", "kill 1", "select a from t",
	} {
		if tryExec(t, clerk, text) == nil {
			require.Equal(t, "select a from t", text)
		}
	}
	require.NoError(t, tryExec(t, root, "drop database audited"))
	var got []string
	for _, line := range strings.Split(strings.TrimSpace(audited.String()), "\n") {
		var e audit.Event
		require.NoError(t, json.Unmarshal([]byte(line), &e))
		require.WithinDuration(t, time.Now(), e.Time, time.Hour)
		require.NotZero(t, e.Connection)
		require.True(t, strings.HasPrefix(e.Client, "127.0.0.1:"), e.Client)
		got = append(got, fmt.Sprintf("%s %s %d %s", e.Account, e.Kind, e.Error, e.Statement))
	}
	require.Equal(t, []string{
		"root@% login 0 ",
		"root@% account 0 CREATE USER `clerk`@`%` IDENTIFIED BY '<secret>' COMMENT '<secret>'",
		"root@% ddl 0 create database if not exists `audited`",
		"root@% ddl 0 create table `audited` . `t` ( `a` int default ? )",
		"root@% variable 0 set global `max_connections` = ?",
		"root@% account 0 GRANT SELECT (`a`) ON `audited`.`t` TO `clerk`@`%`",
		"clerk@% login 1045 ",
		"clerk@% login 0 ",
		"clerk@% refused 1142 insert into `t` values ( ? )",
		"clerk@% ddl 1142 drop table `t`",
		"clerk@% variable 1227 set global `max_connections` = ?",
		"clerk@% kill 1094 kill 1",
		"root@% ddl 0 drop database `audited`",
	}, got)
}

// TestSecretsNeverReachLogs passes a known password through every statement that accepts credentials. It then searches for the
// password in everything that a gateway logs or exposes.
func TestSecretsNeverReachLogs(t *testing.T) {
	parallel(t)
	db := openAdmin(t, "holder", "other", "third")
	srv, audited, logged, slow := startLoggingGateway(t)
	mustExec(t, db, "create user holder, other")
	conn, err := login(t, srv, "root", "", "test", "?multiStatements=true")
	require.NoError(t, err)
	const password = "Kingfisher17"

	// By default, all literals are redacted, also in plans and in the errors of DDL jobs.
	runAll(t, conn, "create table card (n varchar(20))", "insert into card values ('"+password+"'), ('"+password+"')",
		"select aes_decrypt(n, '"+password+"'), sleep(0.002) from card where n >= '"+password+"' order by 1")
	require.Equal(t, "1", queryString(t, conn,
		"select plan like '%card%' from information_schema.slow_query where query like 'select%aes%'"))
	require.Error(t, tryExec(t, conn, "select cast('"+password+"' as json)"))
	require.Error(t, tryExec(t, conn, "alter table card add unique (n) comment '"+password+"'"))
	require.Error(t, tryExec(t, conn, "signal sqlstate '45000' set message_text = '"+password+"'"))

	// Credentials are redacted regardless.
	runAll(t, conn, "set global tidb_redact_log = off")
	endpoint := objectstoretest.Start(t).Endpoint()
	statements := []string{
		"alter user holder identified by '%s'",
		"alter user holder identified with mysql_native_password by '%s'",
		"ALTER USER holder /* %[1]s */ IDENTIFIED BY '%[1]s'",
		"set password for holder = '%s'",
		"create user third identified by '%s'",
		"create user third identified by '%s'", // the user exists now
		"create user if not exists third identified by '%s'",
		"alter user missing identified by '%s'",
		"alter user holder identified with caching_sha2_password as '%s'",
		"grant select on *.* to holder identified by '%s'",
		"do 1; alter user holder identified by '%s'; do 2",
		"prepare p from 'alter user holder identified by ''%s'''", "execute p",
		"set @text = \"alter user holder identified by '%s'\"", "prepare p from @text", "execute p",
		"alter user holder identified by '%s' bogus", "alter usr holder identified by '%s'",
		"explain alter user holder identified by '%s'",
		"backup database * to 's3://bucket/x=1?secret-access-key=%[1]s&access-key=%[1]s&endpoint=" + endpoint + "'",
		"import into t from 's3://bucket/day=1/x?secret-access-key=%s&endpoint=" + endpoint + "'",
	}
	for _, text := range statements {
		if strings.Contains(text, "%") {
			text = fmt.Sprintf(text, password)
		}
		_ = tryExec(t, conn, text) // some of them fail, which must not leak the password either
	}
	stmt, err := conn.PrepareContext(t.Context(), "alter user holder identified by '"+password+"'")
	require.NoError(t, err)
	_, err = stmt.Exec()
	require.NoError(t, err)
	require.NoError(t, stmt.Close())
	mustLogin(t, srv, "holder", password, "")
	_, err = login(t, srv, "other", password, "", "")
	require.Error(t, err)

	slowText, err := os.ReadFile(slow)
	require.NoError(t, err)
	outputs := map[string]string{"audit log": audited.String(), "log": logged.String(), "slow log": string(slowText)}
	other := sqltest.Connect(t, db)
	for _, table := range []string{
		"information_schema.statements_summary", "information_schema.cluster_processlist", "information_schema.slow_query", "mysql.user",
	} {
		if rows, err := other.QueryContext(t.Context(), "select * from "+table); err == nil {
			require.NoError(t, rows.Close())
			outputs[table] = query(t, other, "select * from "+table)
		}
		if rows, err := conn.QueryContext(t.Context(), "select * from "+table); err == nil {
			require.NoError(t, rows.Close())
			outputs[table+" here"] = query(t, conn, "select * from "+table)
		}
	}
	records, err := srv.cfg.Etcd.Get(context.Background(), "\x00", clientv3.WithFromKey())
	require.NoError(t, err)
	for _, kv := range records.Kvs {
		outputs["etcd "+string(kv.Key)] = string(kv.Value)
	}
	require.Greater(t, len(outputs), 8)
	require.Contains(t, outputs["slow log"], "IDENTIFIED BY '<secret>'")
	require.NotContains(t, outputs["etcd /scree/sql/gateway/1"], "password")
	for source, text := range outputs {
		require.NotContains(t, text, password, source)
	}
}

// An account's hourly limits on queries, updates and connections are enforced.
func TestHourlyLimits(t *testing.T) {
	parallel(t)
	db := openAdmin(t, "counted")
	mustExec(t, db, "create table t (a int)")
	mustExec(t, db, "create user counted with max_queries_per_hour 5 max_updates_per_hour 2 max_connections_per_hour 2")
	var name, text string
	require.NoError(t, db.QueryRow("select database()").Scan(&name))
	mustExec(t, db, "grant all on "+name+".* to counted")
	require.NoError(t, db.QueryRow("show create user counted").Scan(&text))
	require.Contains(t, text, "REQUIRE NONE WITH MAX_QUERIES_PER_HOUR 5 MAX_UPDATES_PER_HOUR 2 MAX_CONNECTIONS_PER_HOUR 2 PASSWORD")
	exceeded := func(err error, resource string) {
		t.Helper()
		var answer *driver.MySQLError
		require.ErrorAs(t, err, &answer)
		require.Equal(t, uint16(1226), answer.Number)
		require.Contains(t, answer.Message, "has exceeded the '"+resource+"' resource")
	}
	conn := mustLogin(t, serverOf(t), "counted", "", name)
	require.NoError(t, tryExec(t, conn, "insert into t values (1)"))
	require.NoError(t, tryExec(t, conn, "create table u (a int)"))
	exceeded(tryExec(t, conn, "insert into t values (1)"), "max_updates")
	require.NoError(t, tryExec(t, conn, "do 1"))
	require.NoError(t, tryExec(t, conn, "do 1"))
	exceeded(tryExec(t, conn, "do 1"), "max_questions")
	mustLogin(t, serverOf(t), "counted", "", "")
	_, err := login(t, serverOf(t), "counted", "", "", "")
	exceeded(err, "max_connections_per_hour")
	mustExec(t, db, "alter user counted with max_queries_per_hour 0")
	require.NoError(t, tryExec(t, conn, "do 1"))
	mustExec(t, db, "flush privileges")
	mustLogin(t, serverOf(t), "counted", "", "")
}
