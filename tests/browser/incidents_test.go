package browser

import (
	"fmt"
	"math/rand/v2"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/clientsuite/launch"
)

// shop is a cluster with an application that runs at all nodes.
type shop struct {
	t     *testing.T
	nodes [3]*node
	root  client // at the first node, which is never disturbed
}

// incident is a period of slowness. cause matches the finding that explains it.
type incident struct {
	name       string
	begin, end int64
	cause      string
}

const orderCount = "SELECT SUM(total) FROM orders WHERE customer = ?"

func openShop(t *testing.T) *shop {
	t.Setenv("TZ", "Asia/Kolkata")
	s := &shop{t: t, nodes: startNodes(t)}
	s.root = s.nodes[0].connect(t, "root")
	s.root.exec("SET GLOBAL tidb_redact_log = OFF") // the pages name locked rows
	s.root.exec(`CREATE TABLE accounts (id INT PRIMARY KEY, balance INT);
		CREATE TABLE orders (id INT PRIMARY KEY, customer INT, total INT, note VARCHAR(100), KEY by_customer (customer));
		CREATE TABLE ` + "`<i>stock`" + ` (id INT PRIMARY KEY);
		INSERT INTO accounts SELECT generate_series, 0 FROM generate_series(1, 1000);
		INSERT INTO orders SELECT generate_series, generate_series % 20000, 1, MD5(generate_series) FROM generate_series(1, 100000);
		SPLIT TABLE accounts BETWEEN (0) AND (1000) REGIONS 9; SPLIT TABLE orders BETWEEN (0) AND (100000) REGIONS 9;
		ANALYZE TABLE accounts, orders;
		CREATE USER app, batch, analyst; GRANT ALL ON test.* TO app, batch, analyst`)
	s.awaitHealth()
	repeat(s.everywhere("app"), 50*time.Millisecond, "UPDATE accounts SET balance = balance + 1 WHERE id = ?",
		func() int { return 100 + rand.IntN(900) })
	return s
}

func (s *shop) everywhere(user string) (clients []client) {
	for _, n := range s.nodes {
		clients = append(clients, n.connect(s.t, user))
	}
	return clients
}

func (s *shop) awaitHealth() {
	s.root.await(`SELECT SUM(status = 'NORMAL' AND NOT is_learner) = 3 * COUNT(DISTINCT region_id)
		FROM information_schema.tikv_region_peers`)
}

// awaitLoad waits until sessions have spent some seconds under a condition.
func (s *shop) awaitLoad(seconds int, condition string) {
	s.root.await(fmt.Sprintf("SELECT SUM(seconds) >= %d FROM information_schema.cluster_session_history WHERE %s", seconds, condition))
}

func (s *shop) awaitEvent(pattern string) {
	s.root.await("SELECT COUNT(*) > 0 FROM information_schema.cluster_event_history WHERE message LIKE '" + pattern + "'")
}

// nextWindow waits for a new window of the history, so that incidents do not share one, and returns its beginning.
func (s *shop) nextWindow() int64 {
	next := time.Now().Unix()/5*5 + 5
	s.root.await(fmt.Sprintf("SELECT COUNT(*) > 0 FROM information_schema.cluster_metric_history WHERE time >= FROM_UNIXTIME(%d)",
		next))
	return next
}

func (s *shop) holdLocks() (cause string) {
	holder := s.nodes[2].connect(s.t, "batch")
	id := holder.value("SELECT CONNECTION_ID()")
	holder.exec("BEGIN; UPDATE accounts SET balance = 987654 WHERE id IN (14, 20)")
	first := s.nodes[0].connect(s.t, "app").begin("UPDATE accounts SET balance = 1 WHERE id = 14")
	second := s.nodes[1].connect(s.t, "app").begin("UPDATE accounts SET balance = 1 WHERE id = 20")
	s.awaitLoad(14, "state = 'row lock'")
	holder.exec("COMMIT")
	first()
	second()
	return "row lock.*Connection " + id + ` of user batch held a lock on test.accounts(, row (14|20))?. It was idle after: update`
}

func (s *shop) floodWithScans() (cause string) {
	stop := repeat(append(s.everywhere("analyst"), s.everywhere("analyst")...), time.Millisecond,
		"SELECT COUNT(*) FROM orders WHERE SHA2(CONCAT(note, ?), 256) LIKE '%abc%'", rand.Int)
	s.awaitLoad(40, "user = 'analyst'")
	stop()
	return `heavy statement.*select count\(\?\) from orders where sha2.*scans a whole table` +
		`.*User analyst.*Table test.orders.*Client 127`
}

// changePlan deploys a version of the application that has a bad hint.
func (s *shop) changePlan() (cause string) {
	customer := func() int { return rand.IntN(20000) }
	s.root.exec("CREATE INDEX by_total ON orders (total)")
	stop := repeat(s.everywhere("app"), 20*time.Millisecond, orderCount, customer)
	s.root.await("SELECT SUM(exec_count) > 300 FROM information_schema.cluster_statement_history WHERE plan LIKE '%by_customer%'")
	stop()
	stop = repeat(s.everywhere("app"), 20*time.Millisecond, withBadHint(orderCount), customer)
	s.awaitLoad(15, "user = 'app' AND table_names = 'test.orders'")
	stop()
	return "plan change.*with its new plan, and took .* with the earlier plan.*customer = "
}

func withBadHint(query string) string {
	return "SELECT /*+ USE_INDEX(orders, by_total) */" + query[len("SELECT"):]
}

// stallDisk delays the syncs of a node.
func (s *shop) stallDisk() (cause string) {
	n := s.nodes[1]
	strace := launch.Run(s.t, exec.Command("strace", "-f", "-qq", "-o", "/dev/null", "-p", strconv.Itoa(n.Pid()),
		"-e", "trace=fsync,fdatasync", "-e", "inject=fsync,fdatasync:delay_enter=60s"))
	s.awaitEvent("The disk of % hangs.")
	require.NoError(s.t, strace.Kill())
	s.awaitEvent("The disk of % responds again.")
	s.awaitHealth()
	return `fault.*The disk of store \d+ at ` + n.store + " hangs"
}

func (s *shop) killNode() (cause string) {
	n := s.nodes[2]
	require.NoError(s.t, n.Kill())
	s.awaitEvent("Store % at " + n.store + " is down%")
	s.t.Run("while down", func(t *testing.T) {
		ctx := openActivity(t, s.nodes[0].Console, "last=300")
		require.Contains(t, section(t, ctx, "Findings"), n.store+" is down")
		require.Contains(t, value[string](t, ctx, texts(".warning")+".join()"), "the history of the store "+n.store+" is missing")
		for _, page := range []string{"Overview", "Running"} {
			navigate(t, ctx, "#"+strings.ToLower(page))
			until(t, ctx, texts("h1")+"[0] === "+quoted(page)+" && "+texts(".warning")+".join().includes("+quoted(n.store)+")")
			picture(t, ctx, page)
		}
	})
	n.start(s.t)
	n.awaitReady(s.t)
	s.awaitHealth()
	return "fault.*The process " + n.MySQL + " ended without a shutdown"
}

func (s *shop) blockDDL() (cause string) {
	reader := s.nodes[0].connect(s.t, "analyst")
	id := reader.value("SELECT CONNECTION_ID()")
	reader.exec("BEGIN; SELECT COUNT(*) FROM `<i>stock`")
	altered := s.nodes[1].connect(s.t, "batch").begin("ALTER TABLE `<i>stock` ADD COLUMN amount INT")
	s.awaitLoad(7, "state = 'metadata lock' AND user = 'batch'")
	reader.exec("COMMIT")
	altered()
	return "metadata lock.*Connection " + id + " of user analyst held a lock on test.<i>stock. It was idle after: select.*alter table"
}

// stage causes the incidents one after another, and then restarts the second node.
func (s *shop) stage() (incidents []incident) {
	begin := s.nextWindow()
	for _, step := range []struct {
		name string
		run  func() string
	}{
		{"lock", s.holdLocks}, {"scans", s.floodWithScans}, {"plan", s.changePlan},
		{"disk", s.stallDisk}, {"kill", s.killNode}, {"ddl", s.blockDDL},
	} {
		cause := step.run()
		end := s.nextWindow()
		incidents, begin = append(incidents, incident{step.name, begin, end, "(?s)" + cause}), end
	}
	require.NoError(s.t, s.nodes[1].Stop())
	s.nodes[1].start(s.t)
	s.nodes[1].awaitReady(s.t)
	return incidents
}
