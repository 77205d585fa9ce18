package process

import (
	"context"
	"database/sql"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/tests/lib/launch"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

var standbyNodes = flag.Bool("standby-nodes", false, "run TestStandby on three nodes a side, instead of one process")

const (
	standbyPage  = "operating/standby.md"
	rootPassword = "wurzel-ä"
)

// standbyFixture is on the primary before the copy, and standbyChanges while the standby follows. Both have one statement a line.
const standbyFixture = `CREATE DATABASE bücher
DROP DATABASE test
USE bücher
CREATE TABLE ledger (id BIGINT AUTO_INCREMENT PRIMARY KEY, tag VARCHAR(40) UNIQUE, at TIMESTAMP(3) DEFAULT NOW(3))
CREATE TABLE audit (id BIGINT AUTO_INCREMENT PRIMARY KEY, tag VARCHAR(40))
CREATE TABLE runs (id INT AUTO_INCREMENT PRIMARY KEY, event VARCHAR(20), cluster VARCHAR(36))
CREATE TABLE spent (id INT AUTO_INCREMENT PRIMARY KEY)
CREATE TABLE scattered (id BIGINT AUTO_RANDOM PRIMARY KEY)
INSERT INTO scattered VALUES ()
CREATE TRIGGER geprüft AFTER INSERT ON ledger FOR EACH ROW INSERT INTO audit (tag) VALUES (NEW.tag)
CREATE FUNCTION gruß() RETURNS TEXT DETERMINISTIC RETURN 'こんにちは 🌍'
CREATE VIEW übersicht AS SELECT COUNT(*) AS größe, 'Ωμέγα' AS text FROM ledger
CREATE EVENT tick ON SCHEDULE EVERY 1 SECOND DO INSERT INTO runs (event, cluster) VALUES ('tick', @@server_uuid)
CREATE EVENT off ON SCHEDULE EVERY 1 SECOND DISABLE DO INSERT INTO runs (event) VALUES ('off')
CREATE ROLE schreiber
GRANT SELECT, INSERT ON bücher.* TO schreiber
CREATE USER app IDENTIFIED BY 'app' DEFAULT ROLE schreiber
CREATE USER jürgen IDENTIFIED BY 'alt' WITH MAX_USER_CONNECTIONS 5 COMMENT 'Köln'
CREATE USER gone
GRANT SELECT (tag) ON bücher.ledger TO jürgen WITH GRANT OPTION
GRANT RESTORE_ADMIN, DASHBOARD_CLIENT ON *.* TO jürgen
ALTER USER root IDENTIFIED BY '` + rootPassword + `'`

const standbyChanges = `CREATE DATABASE später
USE später
CREATE TABLE städte (name VARCHAR(20) CHARACTER SET latin1 PRIMARY KEY DEFAULT 'Köln')
INSERT INTO städte VALUES (), ('Åre')
CREATE PROCEDURE zähle() SELECT COUNT(*), 'ñ' FROM städte
CREATE VIEW groß AS SELECT UPPER(name) AS näme FROM städte
CREATE EVENT once ON SCHEDULE AT NOW() + INTERVAL 2 SECOND DO INSERT INTO bücher.runs (event) VALUES ('once')
SET time_zone = 'America/New_York'
CREATE EVENT nächtlich ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01 03:00' ENDS '2037-07-01 03:00' DO DELETE FROM städte
ALTER TABLE bücher.ledger ADD note VARCHAR(10) DEFAULT 'ß'
ALTER TABLE bücher.runs MODIFY event CHAR(9)
INSERT INTO bücher.scattered VALUES ()
ALTER USER jürgen IDENTIFIED BY 'neü'
DROP USER gone
CREATE ROLE leser
GRANT SELECT, EXECUTE ON später.* TO leser
GRANT leser TO jürgen
SET DEFAULT ROLE leser TO jürgen
GRANT PLACEMENT_ADMIN ON *.* TO leser
GRANT SET_USER_ID, PROCESS ON *.* TO jürgen
REVOKE RESTORE_ADMIN ON *.* FROM jürgen
BEGIN
INSERT INTO bücher.spent VALUES (), (), ()
ROLLBACK`

// TestStandby runs the commands of the manual's page on a standby while clients write to whichever cluster accepts it. A node is
// killed on each side. The clusters are not in UTC.
func TestStandby(t *testing.T) {
	parallel(t, light, 55)
	a, b := newSite(t), newSite(t)
	page := standbyManual{t: t, dir: t.TempDir(), a: a, b: b}
	a.script("root", standbyFixture)
	w := startLedgerWriters(t, a, b)
	w.awaitMore()
	page.run("Create the standby", 0)

	a.loseNode()
	b.loseNode()
	a.script("root:"+rootPassword, standbyChanges)
	a.await("SELECT COUNT(*) = 1 FROM bücher.runs WHERE event = 'once'")
	w.awaitMore()
	b.await("SELECT COUNT(*) = 1 FROM bücher.runs WHERE event = 'once'")
	page.run("Watch it", 0)
	b.awaitMetric("scree_replication_connected", func(v float64) bool { return v == 1 })
	_, err := b.root.Exec("DELETE FROM bücher.ledger")
	require.ErrorContains(t, err, "--super-read-only")

	want := definitionsOf(t, a.root)
	isPrimary := func(s *site) {
		t.Helper()
		w.awaitMore()
		w.check(s.root)
		require.Equal(t, want, definitionsOf(t, s.root))
		s.await("SELECT cluster = @@server_uuid FROM bücher.runs WHERE event = 'tick' ORDER BY id DESC LIMIT 1")
		require.Equal(t, []string{"[{0 true} {1 true} {1 true}]"}, queryRows(t, s.root, `SELECT
			(SELECT COUNT(*) FROM bücher.ledger) - (SELECT COUNT(*) FROM bücher.audit),
			(SELECT COUNT(*) FROM bücher.runs WHERE event <> 'tick'),
			(SELECT COUNT(*) FROM bücher.runs WHERE event = 'tick') <=
				(SELECT TIMESTAMPDIFF(SECOND, starts, SYSDATE()) + 1 FROM information_schema.events WHERE event_name = 'tick')`))
		require.Equal(t, []string{"[{2 true} {ñ true}]"}, queryRows(t, s.open("jürgen:neü"), "CALL später.zähle()"))
	}
	page.run("Switch as planned", 0)
	isPrimary(b)
	mustExec(t, b.root, "INSERT INTO bücher.spent VALUES ()")
	require.Equal(t, "4", queryString(t, b.root, "SELECT id FROM bücher.spent"), "the rolled-back values are not generated again")
	mustExec(t, b.root, "INSERT INTO bücher.scattered VALUES ()")
	require.Equal(t, "3", queryString(t, b.root, "SELECT COUNT(DISTINCT id & 0xFFFFFFFF) FROM bücher.scattered"))
	page.run("Follow the new primary", 0)
	page.run("Switch back", 0)
	isPrimary(a)

	// The standby loses its primary, which commits a little more.
	w.stop()
	ticks := "SELECT COUNT(*) FROM bücher.runs WHERE cluster = '" + queryString(t, a.root, "SELECT @@server_uuid") + "'"
	mustExec(t, a.root, "INSERT INTO bücher.spent VALUES (100)")
	b.await("SELECT MAX(id) = 100 FROM bücher.spent")
	mustExec(t, a.root, "DELETE FROM bücher.spent WHERE id = 100")
	b.await("SELECT MAX(id) < 100 FROM bücher.spent")
	a.cut()
	b.awaitMetric("scree_replication_connected", func(v float64) bool { return v == 0 })
	lost := b.awaitMetric("scree_replication_delay_seconds", func(float64) bool { return true })
	b.awaitMetric("scree_replication_delay_seconds", func(v float64) bool { return v > lost+1 })
	direct, err := sql.Open("mysql", "root:"+rootPassword+"@tcp("+a.nodes[len(a.nodes)-1].mysql+")/")
	require.NoError(t, err)
	mustExec(t, direct, "INSERT INTO später.städte VALUES ('Tromsø')", "CREATE USER late IDENTIFIED BY 'late'")
	require.NoError(t, direct.Close())
	a.killAll()
	page.run("Switch by force", 0)
	w.start(b)
	isPrimary(b)
	b.await("SELECT auto_increment > 100 FROM information_schema.tables WHERE table_name = 'spent'")

	a.startAll()
	missing := page.run("Find what is missing", 1)
	require.Contains(t, missing, "rows of table später.städte\n")
	require.Regexp(t, "CREATE USER .late.@.%.\"\n", missing)
	require.NotContains(t, missing, "bücher.ledger")
	reported, err := strconv.Atoi(regexp.MustCompile(`at the source: (\d+)`).FindStringSubmatch(missing)[1])
	require.NoError(t, err)
	received := queryString(t, b.root, ticks)
	// The event may have had a run under way when its cluster became read-only.
	unreported := queryString(t, a.root, fmt.Sprintf("SELECT (%s) - %s + 2 - %d", ticks, received, reported))
	require.Contains(t, []string{"0", "1"}, unreported, "the report counts the two statements and the lost runs of the event")
	again := launch.Command(launch.Scree(t), "import", "--port", a.port(), "--password="+rootPassword, "--standby",
		"mysql://standby@127.0.0.1:"+b.port())
	again.Env = append(again.Environ(), "SCREE_SOURCE_PASSWORD=secret")
	out, err := again.CombinedOutput()
	require.EqualError(t, err, "exit status 1")
	require.Contains(t, string(out), "use a new cluster")

	a.killAll()
	a.dir = t.TempDir()
	a.startAll()
	page.run("Return after a forced switch", 0)
	w.stop()
	w.start(a, b)
	page.run("Switch back", 0)
	isPrimary(a)
	page.run("Watch it", 0)
}

// definitionsOf returns what a switch must not change of accounts, programs and views.
func definitionsOf(t *testing.T, db *sql.DB) (all []string) {
	for _, query := range []string{
		"SELECT user, host, HEX(authentication_string) FROM mysql.user ORDER BY 1, 2",
		"SHOW CREATE USER jürgen", "SHOW GRANTS FOR jürgen", "SHOW GRANTS FOR leser",
		"SELECT event_name, definer, status, time_zone, starts, ends, event_definition FROM information_schema.events ORDER BY 1",
		"SELECT trigger_name, definer, action_statement FROM information_schema.triggers",
		"SELECT bücher.gruß(), text FROM bücher.übersicht", "SELECT näme FROM später.groß ORDER BY 1",
	} {
		all = append(all, queryRows(t, db, query)...)
	}
	return all
}

// standbyManual runs the sections of standbyPage.
type standbyManual struct {
	t    *testing.T
	dir  string
	a, b *site
}

// run runs the commands of a section, which must end with an exit code and print what the page shows.
func (m standbyManual) run(heading string, code int) string {
	m.t.Helper()
	_, section, found := strings.Cut(readPage(m.t, standbyPage), "\n## "+heading+"\n")
	require.True(m.t, found, heading)
	block := exampleBlock.FindStringSubmatch(section)
	script := strings.NewReplacer(
		"a.example:4000", "127.0.0.1:"+m.a.port(), "--host a.example", "--port "+m.a.port(),
		"b.example:4000", "127.0.0.1:"+m.b.port(), "--host b.example", "--port "+m.b.port()).Replace(block[2])
	ctx, cancel := context.WithTimeout(m.t.Context(), patience)
	defer cancel()
	shell := exec.CommandContext(ctx, "bash", "-e", "-o", "pipefail", "-c", "scree() { \"$SCREE\" \"$@\"; }\n"+script)
	shell.Dir, shell.Env = m.dir, append(os.Environ(), "SCREE="+launch.Scree(m.t), "MYSQL_PWD="+rootPassword,
		"SCREE_SOURCE_PASSWORD=secret")
	out, err := shell.CombinedOutput()
	m.t.Logf("%s, ended at %s:\n%s", heading, time.Now().Format(time.TimeOnly), out)
	require.Equal(m.t, code, shell.ProcessState.ExitCode(), "%s: %v", heading, err)
	require.Contains(m.t, string(out), strings.TrimSpace(block[3]))
	require.NotContains(m.t, string(out), "Warning: account")
	return string(out)
}

// site is a cluster behind a load balancer.
type site struct {
	*nodeCluster
	*balancer
	nodes []*process
	root  *sql.DB
}

func newSite(t *testing.T) *site {
	s := &site{nodeCluster: newNodeCluster(t), nodes: make([]*process, 1)}
	s.flags = []string{"--log-bin"}
	if *standbyNodes {
		s.nodes = make([]*process, 3)
		s.flags = append(s.flags, "--join", s.addr(2379, 0)+","+s.addr(2379, 1)+","+s.addr(2379, 2))
	}
	s.prepare = func(_ int, cmd *exec.Cmd) {
		if cmd.Env = append(cmd.Environ(), "TZ=Asia/Kathmandu"); !*standbyNodes {
			cmd.Args[1] = "playground"
		}
	}
	var backends []string
	for i := range s.nodes {
		backends = append(backends, s.addr(4000, i))
	}
	s.balancer = newBalancer(t, backends)
	s.root = s.open("root:" + rootPassword)
	s.startAll()
	return s
}

func (s *site) port() string { return strconv.Itoa(s.listener.Addr().(*net.TCPAddr).Port) }

// open returns a pool that keeps no connections, which a kill would break.
func (s *site) open(login string) *sql.DB {
	db := sqltest.Open(s.t, login+"@tcp("+s.listener.Addr().String()+")/")
	db.SetMaxIdleConns(0)
	return db
}

// script runs one statement a line in one session.
func (s *site) script(login, text string) {
	conn, err := s.open(login).Conn(s.t.Context())
	require.NoError(s.t, err)
	defer conn.Close()
	for statement := range strings.Lines(text) {
		mustExec(s.t, conn, statement)
	}
}

func (s *site) startAll() {
	for i := range s.nodes {
		s.nodes[i] = s.launch(i)
	}
	s.nodeCluster.await(s.nodes...)
	if *standbyNodes {
		require.Eventually(s.t, func() bool {
			_, _, code := scree(s.t, "ctl", "can-stop", s.addr(10080, 0))
			return code == 0
		}, patience, commandTick)
	}
	s.reconnect()
}

func (s *site) killAll() {
	for _, p := range s.nodes {
		select {
		case <-p.Exited():
		default:
			p.kill(s.t)
		}
	}
}

// loseNode kills the node to which the balancer sends all connections. It stays down unless it is the only one.
func (s *site) loseNode() {
	if s.nodes[0].kill(s.t); len(s.nodes) == 1 {
		s.startAll()
	}
}

// await waits until a query returns true.
func (s *site) await(query string) {
	s.t.Helper()
	require.Eventually(s.t, func() bool {
		var holds bool
		return s.root.QueryRow(query).Scan(&holds) == nil && holds
	}, patience, commandTick, query)
}

// awaitMetric waits until a metric of the standby's channel has an accepted value.
func (s *site) awaitMetric(name string, accept func(float64) bool) (value float64) {
	s.t.Helper()
	line := regexp.MustCompile(name + `\{channel="standby"\} (.*)`)
	require.Eventually(s.t, func() bool {
		response, err := http.Get("http://" + s.addr(10080, len(s.nodes)-1) + "/metrics")
		if err != nil {
			return false
		}
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		match := line.FindSubmatch(text)
		if err != nil || match == nil {
			return false
		}
		value, err = strconv.ParseFloat(string(match[1]), 64)
		return err == nil && accept(value)
	}, patience, commandTick, name)
	return value
}

// ledgerWriters insert rows with unique tags, each writer at one site. mu guards acknowledged and attempts.
type ledgerWriters struct {
	t      *testing.T
	cancel context.CancelFunc
	wg     sync.WaitGroup

	mu           sync.Mutex
	acknowledged []string
	attempts     int
}

func startLedgerWriters(t *testing.T, sites ...*site) *ledgerWriters {
	w := &ledgerWriters{t: t}
	w.start(sites...)
	return w
}

// start starts three writers for each site. One is nearly always inside a slow statement, and one inside a transaction.
func (w *ledgerWriters) start(sites ...*site) {
	ctx, cancel := context.WithCancel(w.t.Context())
	w.cancel = cancel
	const insert = "INSERT INTO bücher.ledger (tag) "
	for _, s := range sites {
		for _, text := range []string{
			insert + "VALUES ('%s')", insert + "SELECT '%s' FROM DUAL WHERE SLEEP(0.1) = 0",
			"BEGIN; " + insert + "VALUES ('%s'); DO SLEEP(0.1); COMMIT",
		} {
			db, err := sql.Open("mysql", "app:app@tcp("+s.listener.Addr().String()+")/?multiStatements=true")
			require.NoError(w.t, err)
			w.wg.Go(func() {
				defer db.Close()
				clock.Every(ctx, 5*loadInterval, func() { w.write(db, text) })
			})
		}
	}
	w.t.Cleanup(w.stop)
}

func (w *ledgerWriters) write(db *sql.DB, text string) {
	w.mu.Lock()
	w.attempts++
	tag := fmt.Sprint("書-", w.attempts)
	w.mu.Unlock()
	if _, err := db.Exec(fmt.Sprintf(text, tag)); err == nil { // a standby refuses it, and a kill breaks it
		w.mu.Lock()
		defer w.mu.Unlock()
		w.acknowledged = append(w.acknowledged, tag)
	}
}

func (w *ledgerWriters) stop() {
	w.cancel()
	w.wg.Wait()
}

func (w *ledgerWriters) written() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.acknowledged
}

func (w *ledgerWriters) awaitMore() {
	w.t.Helper()
	before := len(w.written())
	require.Eventually(w.t, func() bool { return len(w.written()) >= before+10 }, patience, tick)
}

// check requires every acknowledged row.
func (w *ledgerWriters) check(db *sql.DB) {
	w.t.Helper()
	tags := w.written()
	found := queryString(w.t, db, "SELECT COUNT(*) FROM bücher.ledger WHERE tag IN ('"+strings.Join(tags, "', '")+"')")
	require.Equal(w.t, strconv.Itoa(len(tags)), found, "acknowledged rows")
}
