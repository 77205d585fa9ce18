package operator

import (
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
	"github.com/scree-db/scree/tests/lib/ports"
)

// client are the connection options of MySQL's own clients.
const client = " -hHOST -PPORT -uUSER -pPASSWORD "

// shop creates a small database with a redundant index, a view and stored programs.
func (c *cluster) shop(t *testing.T, db string) {
	c.exec(t, "CREATE DATABASE "+db,
		"CREATE TABLE "+db+".t (id INT AUTO_INCREMENT PRIMARY KEY, a INT, b VARCHAR(40), KEY a (a), KEY ab (a, b))",
		"INSERT INTO "+db+".t SELECT i, i % 100, MD5(i) FROM generate_series(1, 3000) s (i)",
		"CREATE TABLE "+db+".copy LIKE "+db+".t", "CREATE VIEW "+db+".v AS SELECT a FROM "+db+".t",
		"CREATE PROCEDURE "+db+".p() SELECT 1")
}

// checksum returns a value that is equal for tables of a shop with the same rows.
func (c *cluster) checksum(t *testing.T, table string) string {
	return c.value(t, "SELECT CONCAT(COUNT(*), ':', BIT_XOR(CRC32(CONCAT_WS(',', id, a, b)))) FROM "+table)
}

// optionalCollectors are all collectors of mysqld_exporter that are off by default, except those for TokuDB and Aurora, which fail
// on MySQL too, and heartbeat, which reads a table of pt-heartbeat.
const optionalCollectors = `auto_increment.columns binlog_size engine_innodb_status mysql.user slave_hosts
	info_schema.clientstats info_schema.innodb_metrics info_schema.innodb_tablespaces info_schema.processlist info_schema.schemastats
	info_schema.tables info_schema.tablestats info_schema.userstats
	perf_schema.eventsstatements perf_schema.eventsstatementssum perf_schema.eventswaits perf_schema.file_events
	perf_schema.file_instances perf_schema.indexiowaits perf_schema.memory_events perf_schema.replication_applier_status_by_worker
	perf_schema.replication_group_member_stats perf_schema.replication_group_members perf_schema.tableiowaits perf_schema.tablelocks`

// mysqld_exporter scrapes without errors with the privileges that its manual asks for, and reports the work of another gateway.
func (c *cluster) testExporter(t *testing.T) {
	c.shop(t, "scraped")
	c.exec(t, "CREATE USER exporter IDENTIFIED BY 'secret'",
		"GRANT PROCESS, REPLICATION CLIENT, REPLICATION SLAVE, SELECT ON *.* TO exporter")
	c.value(t, "SELECT COUNT(*) FROM scraped.t FORCE INDEX (ab) WHERE a = 5")
	scrape := func(collectors ...string) (metrics string) {
		addr := ports.Addr(t)
		cmd := exec.Command("prometheus-mysqld-exporter", "--web.listen-address", addr)
		for _, name := range collectors {
			cmd.Args = append(cmd.Args, "--collect."+name)
		}
		cmd.Env = append(os.Environ(), "DATA_SOURCE_NAME=exporter:secret@tcp("+c.host+":"+c.port+")/")
		exporter := launch.Run(t, cmd)
		require.Eventually(t, func() bool {
			response, err := http.Get("http://" + addr + "/metrics")
			if err != nil {
				return false
			}
			defer response.Body.Close()
			body, err := io.ReadAll(response.Body)
			metrics = string(body)
			return err == nil
		}, launch.Patience, pollInterval)
		for _, line := range []string{"mysql_up 1", "mysql_exporter_last_scrape_error 0"} {
			require.True(t, strings.Contains(metrics, "\n"+line+"\n"), "%s\n%s", line, exporter.Stderr())
		}
		return metrics
	}
	scrape()
	metrics := scrape(strings.Fields(optionalCollectors)...)
	for _, part := range []string{
		`mysql_perf_schema_index_io_waits_total{index="ab",name="t",operation="fetch",schema="scraped"} 1`,
		"digest_text=\"select count ( ? ) from `scraped` . `t`",
	} {
		require.True(t, strings.Contains(metrics, part), part)
	}
}

func (c *cluster) testAdmin(t *testing.T) {
	for command, want := range map[string]string{
		"ping": "is alive", "status": "Questions", "version": "Scree", "extended-status": "Threads_running", "processlist": user,
		"variables": "explain_format", "refresh": "", "reload": "", "flush-hosts": "", "flush-logs": "", "flush-status": "",
		"flush-tables": "", "flush-threads": "", "flush-privileges": "",
	} {
		require.Contains(t, c.run(t, "mariadb-admin --no-defaults"+client+command), want)
	}
}

func (c *cluster) testToolkit(t *testing.T) {
	c.shop(t, "kit")
	const quiet = " --no-version-check "
	c.run(t, "pt-archiver"+quiet+"--source DSN,D=kit,t=t --dest t=copy --limit 100 --commit-each --where id<=500")
	require.Equal(t, "2500 500", c.value(t, "SELECT CONCAT(COUNT(*), ' ', (SELECT COUNT(*) FROM kit.copy)) FROM kit.t"))
	out, err := c.try(t, t.TempDir(), "pt-table-sync"+quiet+"--execute DSN,D=kit,t=t t=copy")
	require.EqualError(t, err, "exit status 2", "this status reports differences\n%s", out)
	require.Equal(t, c.checksum(t, "kit.t"), c.checksum(t, "kit.copy"))

	query := filepath.Join(t.TempDir(), "query.sql")
	require.NoError(t, os.WriteFile(query, []byte("SELECT * FROM kit.t FORCE INDEX (a) WHERE a = 1"), 0o600))
	for _, run := range [][2]string{
		{"pt-duplicate-key-checker" + quiet + "--databases kit DSN", "a is a left-prefix of ab"},
		{"pt-show-grants DSN", "GRANT ALL PRIVILEGES ON *.* TO `" + user + "`"},
		{"pt-find" + client + "kit --engine InnoDB", "`kit`.`copy`"},
		{"pt-visual-explain --connect" + client + query, "t->a"},
		{"pt-heartbeat" + quiet + "--create-table -D kit --update --run-time 1 DSN", ""},
		{"pt-heartbeat" + quiet + "-D kit --check --master-server-id 1 DSN", "."},
		{"pt-variable-advisor" + quiet + "DSN", "# NOTE"},
		{"pt-mysql-summary --sleep 1 --databases kit -- --no-defaults" + client, "# The End"},
	} {
		require.Contains(t, c.run(t, run[0]), run[1])
	}

	killed := make(chan error, 1)
	go func() {
		_, err := c.gateways[0].ExecContext(t.Context(), "SELECT id, SLEEP(120) /* victim */ FROM kit.t WHERE id = 1000")
		killed <- err
	}()
	require.Eventually(t, func() bool {
		return c.value(t, "SELECT COUNT(*) FROM sys.session WHERE current_statement LIKE 'SELECT id, SLEEP%'") == "1"
	}, launch.Patience, pollInterval)
	c.run(t, "pt-kill"+quiet+"--kill --match-info victim --run-time 1 --interval 1 DSN")
	require.Error(t, <-killed)
}

// mydumper and myloader copy a database in chunks.
func (c *cluster) testDumper(t *testing.T) {
	c.shop(t, "dumped")
	const login = " -h HOST -P PORT -u USER -p PASSWORD "
	dir := t.TempDir()
	c.run(t, "mydumper"+login+"-B dumped --routines --triggers --events --rows 500 -o "+dir)
	c.run(t, "myloader"+login+"-B loaded --enable-binlog -d "+dir)
	require.Equal(t, c.checksum(t, "dumped.t"), c.checksum(t, "loaded.t"))
	require.Equal(t, "3000", c.value(t, "SELECT COUNT(*) FROM loaded.v"))
}

func (c *cluster) testMonitors(t *testing.T) {
	c.shop(t, "watched")
	for _, run := range [][2]string{
		{"mytop -h HOST -P PORT -u USER -p PASSWORD -d watched -b", "Queries:"},
		{"innotop -h HOST -P PORT -u USER -p PASSWORD --nonint --count 1 --delay 1 --mode A", "uptime"},
		{"mariadb-report --no-mycnf --host HOST --port PORT --user USER --password PASSWORD", "__ Bytes"},
		{"mariadb-check --no-defaults" + client + "watched", "OK"},
		{"mysqltuner --host HOST --port PORT --user USER --pass PASSWORD --nosysstat --noask --nocolor --forcemem 1000",
			"Recommendations"},
	} {
		require.Contains(t, c.run(t, run[0]), run[1])
	}
}

// Skeema exports a database, and applies a change of the exported definition.
func (c *cluster) testSkeema(t *testing.T) {
	c.shop(t, "declared")
	dir := t.TempDir()
	skeema := func(command string) {
		out, err := c.try(t, dir, "skeema "+command+" -pPASSWORD")
		require.NoError(t, err, out)
	}
	skeema("init -h HOST -P PORT -u USER --schema declared -d schema")
	dir = filepath.Join(dir, "schema")
	skeema("diff") // fails if there are differences
	file := filepath.Join(dir, "t.sql")
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	changed := strings.Replace(string(text), "  PRIMARY KEY", "  added int,\n  KEY added (added),\n  PRIMARY KEY", 1)
	require.NoError(t, os.WriteFile(file, []byte(changed), 0o600))
	skeema("push")
	require.Equal(t, "3000", c.value(t, "SELECT COUNT(*) FROM declared.t FORCE INDEX (added) WHERE added IS NULL"))
	skeema("diff")
}
