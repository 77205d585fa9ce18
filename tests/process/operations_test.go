package process

import (
	"archive/tar"
	"compress/gzip"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// operatedCluster has a placement driver, up to four stores and a gateway.
type operatedCluster struct {
	*testing.T
	dir         string
	offset      int
	pd, gateway *process
	stores      [4]*process
	db          *sql.DB
}

func (c *operatedCluster) role(name string, i int, flags ...string) *process {
	flags = append(flags, "--port-offset", strconv.Itoa(c.offset+i))
	if name != "pd" {
		flags = append(flags, "--pd", c.pd.pd)
	}
	return startRole(c.T, name, filepath.Join(c.dir, name+strconv.Itoa(i)), flags...)
}

func (c *operatedCluster) start() {
	c.pd = c.role("pd", 0)
	for i := range 3 {
		c.stores[i] = c.role("store", i)
	}
	c.gateway = c.role("gateway", 0, "--console-hosts", "scree.default.svc")
	c.db = c.gateway.open(c.T)
}

func (c *operatedCluster) addr(port int) string { return "127.0.0.1:" + strconv.Itoa(port+c.offset) }

// ask sends an HTTP request, a POST if it has a body. change may be nil.
func (c *operatedCluster) ask(port int, path, body string, change func(*http.Request)) (status int, text string) {
	method := map[bool]string{true: http.MethodGet, false: http.MethodPost}[body == ""]
	req, err := http.NewRequest(method, "http://"+c.addr(port)+path, strings.NewReader(body))
	require.NoError(c, err)
	req.Close = true
	req.Header.Set("X-Scree-Console", "1")
	if change != nil {
		change(req)
	}
	resp, err := http.DefaultClient.Do(req)
	require.NoError(c, err)
	defer resp.Body.Close()
	page, err := io.ReadAll(resp.Body)
	require.NoError(c, err)
	return resp.StatusCode, string(page)
}

func (c *operatedCluster) await(what string, done func() bool) {
	c.Helper()
	for end := time.Now().Add(patience); !done(); time.Sleep(commandTick) {
		require.True(c, time.Now().Before(end), what)
	}
}

func (c *operatedCluster) awaitStatus(port int, path string, want int) {
	c.Helper()
	c.await(fmt.Sprint(port, path, " answers ", want), func() bool { status, _ := c.ask(port, path, "", nil); return status == want })
}

// values returns the values of a key in SHOW CONFIG, ordered by type and instance.
func (c *operatedCluster) values(key string) (values []string) {
	for scan := range sqltest.Each(c, c.db, "SHOW CONFIG WHERE name = ?", key) {
		var instanceType, instance, name, value string
		scan(&instanceType, &instance, &name, &value)
		values = append(values, instanceType+"="+value)
	}
	return values
}

// TestOperatingACluster changes the configuration and steers scheduling, kills all processes, and checks that both still hold.
func TestOperatingACluster(t *testing.T) {
	parallel(t, light, 30)
	offset, err := strconv.Atoi(freeOffset(t))
	require.NoError(t, err)
	c := &operatedCluster{T: t, dir: t.TempDir(), offset: offset}
	c.start()
	awaitReplicas(t, c.pd)
	mustExec(t, c.db, "CREATE TABLE t (id VARCHAR(20) PRIMARY KEY, v LONGBLOB)", "INSERT INTO t VALUES ('a', REPEAT('x', 2000000))",
		"SET CONFIG tikv log.level = 'warn'", "SET CONFIG '"+c.addr(20161)+"' log.level = debug",
		"SET CONFIG tidb `memory-limit` = '1GiB'", "SET CONFIG tidb `query-memory-limit` = 2 * 1024 * 1024",
		"SET CONFIG pd schedule.max-store-down-time = '5m'", "SET CONFIG tikv server.snap-io-max-bytes-per-sec = '1KiB'")
	c.checkLimitsInForce()
	c.checkPrivileges()
	first := storeAt(t, c.pd, 20160+offset)
	ctl(t, c.pd, "evict-leaders", first)
	ctl(t, c.pd, "scheduler", "pause", "balance-region-scheduler")

	for _, p := range []*process{c.gateway, c.pd, c.stores[0], c.stores[1], c.stores[2]} {
		p.kill(t)
	}
	c.start()
	c.stores[3] = c.role("store", 3)
	c.checkLimitsInForce()
	require.Equal(t, []string{"pd=info", "tidb=info", "tikv=warn", "tikv=debug", "tikv=warn", "tikv=warn"}, c.values("log.level"))
	require.Equal(t, []string{"pd=5m0s"}, c.values("pd.max-store-down-time"))
	schedulers := ctl(t, c.pd, "scheduler")
	require.Contains(t, column(schedulers, "stores"), first)
	require.Equal(t, "paused", schedulers[slices.Index(column(schedulers, "name"), any("balance-region-scheduler"))]["state"])
	ctl(t, c.pd, "config", "reset", "log.level")
	require.Equal(t, []string{"pd=info", "tidb=info", "tikv=info", "tikv=info", "tikv=info", "tikv=info"}, c.values("log.level"))
	mustExec(t, c.db, "SET CONFIG tidb `query-memory-limit` = DEFAULT")
	require.NotContains(t, c.values("query-memory-limit"), "tidb=2MiB")

	c.checkNewReplica()
	c.checkReadiness()
	c.checkDiagnosis()
}

func (c *operatedCluster) checkLimitsInForce() {
	_, metrics := c.ask(10080, "/metrics", "", nil)
	require.Contains(c, metrics, `scree_query_memory_bytes{type="limit"} 2.097152e+06`)
	_, rest, _ := strings.Cut(metrics, "\ngo_gc_gomemlimit_bytes ")
	limit, err := strconv.ParseFloat(strings.Fields(rest)[0], 64)
	require.NoError(c, err)
	require.LessOrEqual(c, limit, float64(1<<30))
}

func (c *operatedCluster) checkPrivileges() {
	mustExec(c.T, c.db, "CREATE USER plain, tuner", "GRANT SYSTEM_VARIABLES_ADMIN ON *.* TO tuner")
	for user, isAllowed := range map[string]bool{"plain": false, "tuner": true} {
		db, err := sql.Open("mysql", user+"@tcp("+c.gateway.mysql+")/")
		require.NoError(c, err)
		for _, statement := range []string{"SHOW CONFIG", "SET CONFIG pd log.level = DEFAULT"} {
			if _, err := db.Exec(statement); isAllowed {
				require.NoError(c, err)
			} else {
				require.ErrorContains(c, err, "Error 1227")
			}
		}
		require.NoError(c, db.Close())
		login := func(r *http.Request) { r.SetBasicAuth(user, ""); r.Host = "scree.default.svc.:12321" }
		status, text := c.ask(12321, "/api/scheduling", `{"action": "pause", "name": "all", "seconds": 60}`, login)
		require.Equal(c, http.StatusUnprocessableEntity, status, text)
		require.Contains(c, text, "SUPER")
		status, text = c.ask(12321, "/api/scheduling", "", login)
		require.Equal(c, http.StatusOK, status, text)
		require.NotContains(c, text, "resume_at")
	}
	status, _ := c.ask(12321, "/", "", func(r *http.Request) { r.Host = "scree.default.svc.example" })
	require.Equal(c, http.StatusMisdirectedRequest, status)
	for _, path := range []string{"/config", "/debug/log"} {
		status, _ = c.ask(12321, path, "", nil)
		require.Equal(c, http.StatusNotFound, status, "the console's port does not serve %s", path)
	}
}

// checkNewReplica raises the replica count. At 1 KiB per second, the snapshot would take half an hour.
func (c *operatedCluster) checkNewReplica() {
	mustExec(c.T, c.db, "SET CONFIG pd replication.max-replicas = 4")
	step := "send a snapshot to store " + storeAt(c.T, c.pd, 20163+c.offset)
	var operators []map[string]any
	c.await(step, func() bool {
		operators = ctl(c.T, c.pd, "operators")
		return slices.Contains(column(operators, "step"), any(step))
	})
	require.Contains(c, column(operators, "reason"), "the region has 3 of 4 replicas")
	mustExec(c.T, c.db, "UPDATE t SET v = ''")
	require.Contains(c, column(ctl(c.T, c.pd, "operators"), "step"), step)
	ctl(c.T, c.pd, "config", "reset", "tikv", "server.snap-io-max-bytes-per-sec")
	c.await("the operators end", func() bool { return len(ctl(c.T, c.pd, "operators")) == 0 })
	var voters int
	require.NoError(c, c.db.QueryRow("SELECT COUNT(DISTINCT store_id) FROM information_schema.tikv_region_peers "+
		"WHERE NOT is_learner").Scan(&voters))
	require.Equal(c, 4, voters)
}

// checkReadiness leaves the fourth store down.
func (c *operatedCluster) checkReadiness() {
	ctl(c.T, c.pd, "split", "HIDDEN-key")
	for port, path := range map[int]string{2379: "/pd/api/v2/ready", 20180: "/ready", 20182: "/ready", 10080: "/ready"} {
		c.awaitStatus(port, path, http.StatusOK)
	}
	c.stores[2].kill(c.T)
	c.stores[3].kill(c.T)
	c.awaitStatus(20180, "/ready", http.StatusServiceUnavailable)
	c.awaitStatus(10080, "/ready", http.StatusServiceUnavailable)
	c.awaitStatus(10080, "/status", http.StatusOK)
	_, stderr, code := scree(c.T, "ctl", "ready", "tikv", c.addr(20180))
	require.Equal(c, 1, code)
	require.Contains(c, stderr, "have not caught up")
	c.stores[2] = c.role("store", 2)
	for _, port := range []int{20180, 20182, 10080} {
		c.awaitStatus(port, "/ready", http.StatusOK)
	}
	_, stderr, code = scree(c.T, "ctl", "config", "set", "tikv", "log.level", "info", "--pd", c.pd.pd)
	require.Equal(c, 0, code)
	require.Contains(c, stderr, "tikv "+c.addr(20163)+" has not applied the change of log.level: no response")
}

func (c *operatedCluster) checkDiagnosis() {
	mustExec(c.T, c.db, "ALTER USER plain IDENTIFIED BY 'HIDDEN-password'")
	path := filepath.Join(c.dir, "diagnosis.tar.gz")
	_, stderr, code := scree(c.T, "ctl", "diagnose", "--pd", c.pd.pd, "--cpu-profile", "1s", "-o", path)
	require.Equal(c, 0, code, stderr)
	files := readArchive(c.T, path)
	require.Regexp(c, "^tikv "+c.addr(20163)+": no response.*\n$", files["missing.txt"])
	require.Equal(c, "missing: "+files["missing.txt"], stderr)
	for instanceType, port := range map[string]int{"pd": 2379, "tikv": 20161, "tidb": 4000} {
		dir := instanceType + "-" + strings.Replace(c.addr(port), ":", "_", 1) + "/"
		require.Contains(c, files[dir+"scree.log"], "starting scree")
		require.Contains(c, files[dir+"config.json"], "log.level")
		require.Contains(c, files[dir+"metrics.txt"], "go_goroutines")
		require.Contains(c, files[dir+"goroutines.txt"], "goroutine profile")
		require.NotEmpty(c, files[dir+"cpu.pprof"])
		require.NotEmpty(c, files[dir+"heap.pprof"])
	}
	require.Contains(c, files["cluster/overrides.json"], "pd.max-replicas")
	for name, text := range files {
		require.NotContains(c, text, "HIDDEN", name)
		require.NotContains(c, text, "SElEREVO", "%s has a key in base64", name)
	}
}

// readArchive returns the files of a diagnosis by their paths below its directory.
func readArchive(t *testing.T, path string) map[string]string {
	f, err := os.Open(path)
	require.NoError(t, err)
	defer f.Close()
	zip, err := gzip.NewReader(f)
	require.NoError(t, err)
	files := make(map[string]string)
	for archive := tar.NewReader(zip); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		require.NoError(t, err)
		text, err := io.ReadAll(archive)
		require.NoError(t, err)
		_, name, _ := strings.Cut(header.Name, "/")
		files[name] = string(text)
	}
}
