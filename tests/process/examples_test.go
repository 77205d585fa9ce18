package process

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
	"github.com/scree-db/scree/tests/lib/mariadbtest"
)

// examplePrelude defines the programs of the manual's examples. It adds the test cluster's addresses to scree, and shortens the
// benchmarks. go gets the flags of other tests, to share their build cache, and needs no checksum database.
const examplePrelude = `set -e -o pipefail
export CGO_ENABLED=0 GOSUMDB=off GOFLAGS="-trimpath -gcflags=all=-dwarf=false -ldflags=-s"
scree() {
	case "$1 $2" in
	"backup verify") "$SCREE" "$@" ;;
	backup* | ctl* | dag*) "$SCREE" "$@" --pd "$PD" ;;
	"bench tpch") "$SCREE" "$@" --port "$PORT" --runs 1 ;;
	"bench point" | "bench bank") "$SCREE" "$@" --port "$PORT" --time 200ms --warmup 0s ;;
	*) "$SCREE" "$@" --port "$PORT" ;;
	esac
}
python() { "$PYTHON" "$@"; }
mariadb() { command mariadb --no-defaults "$@"; }
mariadb-dump() { command mariadb-dump --no-defaults "$@"; }
`

// shopFixture is the database that the tutorial leaves, and that the other pages start with.
const shopFixture = `CREATE DATABASE shop;
	CREATE TABLE shop.orders (id INT PRIMARY KEY, city TEXT, amount DECIMAL(8,2), day DATE);
	INSERT INTO shop.orders VALUES (1, 'Oslo', 20, '2026-01-05'), (2, 'Oslo', 40, '2026-02-01'),
		(3, 'Lima', 20.5, '2026-01-09'), (4, 'Pune', 8.25, '2026-02-14')`

// pyarrowPython is the Python that "make pyarrow" installs.
const pyarrowPython = "../../bin/.pyarrow/bin/python"

// These pages follow the tutorial in its test.
const dagPage, benchPage = "guides/dag.md", "guides/benchmarks.md"

// mysqlHost is the name of the MySQL server in examples.
const mysqlHost = "db.example"

// exampleBlock matches a block of code, and the block with a part of its output if one follows.
var exampleBlock = regexp.MustCompile("(?s)```(sh|sql|go)\n(.*?)```\n(?:\n```text\n(.*?)```\n)?")

// readPage returns the text of a file below docs/.
func readPage(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../../docs", name))
	require.NoError(t, err)
	return string(text)
}

// startsInMySQL reports whether a page expects shopFixture at the MySQL server instead of in the cluster.
func startsInMySQL(name string) bool { return strings.HasSuffix(name, "-from-mysql.md") }

// runExamples runs the sh blocks of a page in their order, and in a guide also the sql blocks. A Go program is saved as main.go
// for the following commands. mysqlPort is the port of the local server that stands for mysqlHost, if the page needs one.
func runExamples(t *testing.T, p *process, name, mysqlPort string) {
	_, port, err := net.SplitHostPort(p.mysql)
	require.NoError(t, err)
	pkg, err := os.Getwd()
	require.NoError(t, err)
	dir, database := t.TempDir(), "shop"
	if startsInMySQL(name) {
		database = "test"
	}
	var files string
	require.NoError(t, mariadbtest.Connect(t, p.mysql).QueryRow("SELECT IFNULL(@@secure_file_priv, '')").Scan(&files))
	addresses := strings.NewReplacer("127.0.0.1:2379", p.pd, "127.0.0.1:20160", p.store,
		"4000", port, mysqlHost, "127.0.0.1", "3306", mysqlPort)
	for _, block := range exampleBlock.FindAllStringSubmatch(readPage(t, name), -1) {
		language, script, want := block[1], addresses.Replace(block[2]), block[3]
		switch {
		case language == "go" && strings.HasPrefix(script, "package main\n"):
			require.NoError(t, os.WriteFile(filepath.Join(dir, "main.go"), []byte(script), 0o600))
			continue
		case language == "sql" && strings.HasPrefix(name, "guides/"):
			script = "scree sql -B " + database + " <<'SQL'\n" + script + "SQL\n"
		case language != "sh":
			continue
		}
		shell := exec.CommandContext(t.Context(), "bash", "-c", examplePrelude+script)
		shell.Dir, shell.Env = dir, append(os.Environ(), "SCREE="+launch.Scree(t), "PD="+p.pd, "PORT="+port,
			"SCREE_SOURCE="+filepath.Join(pkg, "../.."), "FILES="+files,
			"PYTHON="+filepath.Join(pkg, pyarrowPython), "PATH="+filepath.Join(pkg, duckDBDirectory)+":"+os.Getenv("PATH"))
		out, err := shell.CombinedOutput()
		require.NoError(t, err, "%s\n%.2000s", script, out)
		require.Contains(t, string(out), want, script)
	}
}

// examplePages lists the guides and operating pages that use MySQL's port, or those that do not. The pages of plug-ins and of the
// standby have tests of their own.
func examplePages(t *testing.T, withMySQL bool) (names []string) {
	for _, section := range []string{"guides", "operating"} {
		files, err := os.ReadDir(filepath.Join("../../docs", section))
		require.NoError(t, err)
		for _, file := range files {
			name := section + "/" + file.Name()
			if !slices.Contains([]string{pluginsPage, standbyPage, dagPage, benchPage}, name) &&
				strings.Contains(readPage(t, name), "3306") == withMySQL {
				names = append(names, name)
			}
		}
	}
	require.NotEmpty(t, names)
	return names
}

// The examples of the guides and of the operating pages succeed, and print what the pages show.
func TestManualExamples(t *testing.T) {
	parallel(t, light, 5)
	p := start(t, t.TempDir(), "--port-offset", freeOffset(t), "--secure-file-priv", t.TempDir())
	cluster := mariadbtest.Connect(t, p.mysql)
	for _, name := range examplePages(t, false) {
		t.Run(name, func(t *testing.T) {
			mustExec(t, cluster, "DROP DATABASE IF EXISTS shop", shopFixture)
			runExamples(t, p, name, "")
		})
	}
}

// The same holds for the guides in which data moves from or to a MySQL server, here MariaDB.
func TestManualExamplesWithMySQL(t *testing.T) {
	parallel(t, light, 5)
	addr := mariadbtest.Start(t, "--log-bin=binlog", "--binlog-format=ROW", "--server-id=7")
	_, port, err := net.SplitHostPort(addr)
	require.NoError(t, err)
	p := start(t, t.TempDir(), "--port-offset", freeOffset(t), "--log-bin")
	cluster, server := mariadbtest.Connect(t, p.mysql), mariadbtest.Connect(t, addr)
	mustExec(t, server, "CREATE USER repl IDENTIFIED BY 'secret'",
		"GRANT REPLICATION SLAVE, REPLICATION CLIENT, SELECT ON *.* TO repl")
	for _, name := range examplePages(t, true) {
		t.Run(name, func(t *testing.T) {
			mustExec(t, server, "STOP SLAVE", "RESET SLAVE ALL", "SET GLOBAL read_only = OFF")
			mustExec(t, server, "DROP DATABASE IF EXISTS shop", "RESET MASTER")
			mustExec(t, cluster, "DROP DATABASE IF EXISTS shop", "DROP USER IF EXISTS repl")
			if startsInMySQL(name) {
				mustExec(t, server, shopFixture)
			} else {
				mustExec(t, cluster, shopFixture)
			}
			runExamples(t, p, name, port)
		})
	}
}
