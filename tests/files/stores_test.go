package files

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

type batchSink = func(executor.Batch) error

// watchedStores is a dialer that records the requests for files, and can lose their ends.
type watchedStores struct {
	kvclient.Dialer
	deaths atomic.Int64 // the number of further requests whose store dies after it has sent its rows

	mu       sync.Mutex
	requests []*coprocessor.Request
	stores   map[string]distsql.Store // that got requests
}

func (d *watchedStores) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	st, err := d.Dialer.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return watchedStore{st.(distsql.Store), d, addr}, nil
}

// drain returns the requests since the last call, and their stores.
func (d *watchedStores) drain() ([]*coprocessor.Request, map[string]distsql.Store) {
	d.mu.Lock()
	defer d.mu.Unlock()
	requests, stores := d.requests, d.stores
	d.requests, d.stores = nil, map[string]distsql.Store{}
	return requests, stores
}

type watchedStore struct {
	distsql.Store
	d    *watchedStores
	addr string
}

func (s watchedStore) watch(req *coprocessor.Request, resp *coprocessor.Response, err error) (*coprocessor.Response, error) {
	if req.Tp != dag.RequestFiles {
		return resp, err
	}
	s.d.mu.Lock()
	defer s.d.mu.Unlock()
	s.d.requests, s.d.stores[s.addr] = append(s.d.requests, req), s.Store
	if s.d.deaths.Add(-1) >= 0 {
		return nil, errors.New("the store has died")
	}
	return resp, err
}

func (s watchedStore) ScanFiles(
	ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast, sink batchSink,
) (*coprocessor.Response, error) {
	resp, err := s.Store.ScanFiles(ctx, req, given, sink)
	return s.watch(req, resp, err)
}

func (s watchedStore) RunSender(
	ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast, sink batchSink,
) (*coprocessor.Response, error) {
	resp, err := s.Store.RunSender(ctx, req, given, sink)
	return s.watch(req, resp, err)
}

// bucket is a cluster of three stores and a gateway beside it. The table sales has the same rows as the files.
type bucket struct {
	*world
	s3      *objectstoretest.Server
	watched *watchedStores
	s       session
}

const salesFiles, salesPerFile = 6, 3000

func startBucket(t *testing.T, o testcluster.Options) *bucket {
	o.Stores = 3
	b := &bucket{world: start(t, o), s3: objectstoretest.Start(t), watched: &watchedStores{stores: map[string]distsql.Store{}}}
	b.s = connect(t, b.RemoteThrough(func(d kvclient.Dialer) kvclient.Dialer {
		b.watched.Dialer = d
		return b.watched
	}))
	b.fill()
	return b
}

// fill creates the tables and the files.
func (b *bucket) fill() {
	b.s.do(fmt.Sprintf(`CREATE TABLE sales AS SELECT n AS id, n %% 50 AS customer, CAST(n %% 997 / 4 AS DECIMAL(8, 2)) AS amount,
		2020 + n DIV %d AS year FROM generate_series(0, %d) s (n)`, salesPerFile, salesFiles*salesPerFile-1),
		"CREATE TABLE customers (customer INT PRIMARY KEY, segment CHAR(1))",
		"INSERT INTO customers SELECT n, CHAR(65 + n % 3) FROM generate_series(0, 49) s (n)")
	for year := 2020; year < 2020+salesFiles; year++ {
		b.put(fmt.Sprintf("year=%d/a.parquet", year),
			b.s.parquet(fmt.Sprint("SELECT id, customer, amount FROM sales WHERE year = ", year, " ORDER BY id")))
	}
}

func (b *bucket) put(name string, data []byte) {
	store, err := objectstore.Open(b.s3.URL("shop/sales"))
	require.NoError(b.t, err)
	require.NoError(b.t, store.Put(b.t.Context(), name, func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	}))
}

// overFiles returns a query with the files in place of the table sales.
func (b *bucket) overFiles(query string) string {
	return strings.ReplaceAll(query, " sales ", " read_parquet('"+b.s3.URL("shop/sales/*/*.parquet")+"') ")
}

// compare requires that a query has the same rows over the files as over the table.
func (b *bucket) compare(query string) {
	b.s.t.Helper()
	b.s.want(b.overFiles(query), b.s.do(query))
}

func (b *bucket) analyze(query string) string {
	return b.s.do("EXPLAIN ANALYZE FORMAT = 'row' " + b.overFiles(query))
}

const (
	joinQuery    = "SELECT segment, SUM(amount) FROM sales s JOIN customers USING (customer) WHERE year > 2020 GROUP BY 1 ORDER BY 1"
	shuffleQuery = "SELECT COUNT(*), SUM(a.amount - b.amount) FROM sales a JOIN sales b ON a.id = b.id + 7"
)

var storeQueries = []string{
	joinQuery, shuffleQuery,
	"SELECT COUNT(*) FROM sales s",
	"SELECT id, amount FROM sales s WHERE customer = 3 ORDER BY id",
	"SELECT id FROM sales s ORDER BY amount DESC, id LIMIT 5",
	"SELECT year, COUNT(DISTINCT amount), AVG(amount) FROM sales s GROUP BY year ORDER BY year",
}

func TestStores(t *testing.T) {
	t.Parallel()
	shared := startBucket(t, testcluster.Options{LogBin: true})
	for _, part := range []struct {
		name string
		test func(*bucket)
	}{
		{"spread", testSpread}, {"skipping", testSkipping}, {"deaths", testDeaths}, {"direct requests", testDirectRequests},
		{"secrets", testSecrets}, {"wrong guess", testWrongGuess}, {"changed file", testChangedFile},
	} {
		t.Run(part.name, func(t *testing.T) {
			b := *shared
			b.world, b.s.t = &world{b.Cluster, t, b.dir}, t
			part.test(&b)
		})
	}
}

// withExchanges has joins shuffle their rows during f.
func (b *bucket) withExchanges(f func()) {
	b.s.do("SET tidb_enforce_mpp = ON, tidb_opt_broadcast_join = OFF")
	defer b.s.do("SET tidb_enforce_mpp = OFF, tidb_opt_broadcast_join = ON")
	f()
}

func testSpread(b *bucket) {
	compareAll := func() {
		for _, query := range storeQueries {
			b.watched.drain()
			b.compare(query)
			_, stores := b.watched.drain()
			assert.Len(b.t, stores, 3, query)
		}
	}
	compareAll()
	plan := b.analyze(joinQuery)
	for _, operator := range []string{"HashAgg", "HashJoin", "Selection", "FileScan"} {
		assert.Regexp(b.t, operator+`_\d+(\(\w+\))?\|[\d.]+\|[1-9]\d*\|cop\[scree\]`, plan)
	}
	assert.Contains(b.t, plan, "parts:{stores:3, gateway:0}")
	b.s.want(b.overFiles("SELECT id FROM sales s WHERE id % 3000 = 1"), "1; 3001; 6001; 9001; 12001; 15001")
	b.withExchanges(func() {
		compareAll()
		plan := b.analyze(shuffleQuery)
		assert.Contains(b.t, plan, "Exchange")
		assert.Len(b.t, regexp.MustCompile(`parts:\{stores:3, gateway:0\}`).FindAllString(plan, -1), 2, plan)
	})
}

// scanned returns the actual rows of the FileScan in a plan.
func (b *bucket) scanned(query string) string {
	b.compare(query)
	return regexp.MustCompile(`FileScan_\d+(?:\(\w+\))?\|[\d.]+\|(\d+)`).FindStringSubmatch(b.analyze(query))[1]
}

func testSkipping(b *bucket) {
	assert.Equal(b.t, "3000", b.scanned("SELECT SUM(amount) FROM sales s WHERE year = 2023"))
	assert.Equal(b.t, "6000", b.scanned("SELECT SUM(amount) FROM sales s WHERE id BETWEEN 2000 AND 4000"))
	assert.Equal(b.t, "0", b.scanned("SELECT SUM(amount) FROM sales s WHERE id < 0"))
	b.s.do("ANALYZE TABLE customers")
	assert.Equal(b.t, "3000", b.scanned("SELECT SUM(amount) FROM sales s JOIN customers c ON id = c.customer"))
}

// The rows of a store that dies are discarded, whether another store or the gateway repeats its part.
func testDeaths(b *bucket) {
	defer b.watched.deaths.Store(0)
	compareAll := func() {
		for _, deaths := range []int64{1, 1000} {
			for _, query := range storeQueries {
				b.watched.deaths.Store(deaths)
				b.compare(query)
				assert.Less(b.t, b.watched.deaths.Load(), deaths, query)
			}
		}
	}
	compareAll()
	assert.Contains(b.t, b.analyze(joinQuery), "parts:{stores:0, gateway:3}")
	b.watched.deaths.Store(1)
	assert.Contains(b.t, b.analyze(joinQuery), "parts:{stores:3, gateway:0}")
	b.withExchanges(compareAll)
}

// A store makes no request for a client that lacks a gateway's signature of both the plan and the files.
func testDirectRequests(b *bucket) {
	b.watched.drain()
	b.compare("SELECT SUM(amount) FROM sales s")
	requests, stores := b.watched.drain()
	b.compare("SELECT MAX(id) FROM sales s")
	otherPlan, _ := b.watched.drain()
	decode := func(req *coprocessor.Request) dag.Files {
		files, err := dag.DecodeFiles(req.Data)
		require.NoError(b.t, err)
		return files
	}
	own, before := decode(requests[0]), b.s3.Requests(http.MethodGet)
	ignore := func(executor.Batch) error { return nil }
	for _, store := range stores {
		for _, files := range []dag.Files{
			{Plan: own.Plan, Task: own.Task},
			{Plan: own.Plan, Task: decode(requests[1]).Task, Signature: own.Signature},
			{Plan: decode(otherPlan[0]).Plan, Task: own.Task, Signature: own.Signature},
		} {
			req := &coprocessor.Request{Tp: dag.RequestFiles, Data: files.Encode()}
			_, err := store.ScanFiles(b.t.Context(), req, nil, ignore)
			assert.Equal(b.t, codes.PermissionDenied, status.Code(err), err)
			_, err = store.RunSender(b.t.Context(), req, nil, ignore)
			assert.Equal(b.t, codes.PermissionDenied, status.Code(err), err)
		}
	}
	assert.Equal(b.t, before, b.s3.Requests(http.MethodGet))
}

func testSecrets(b *bucket) {
	s, query := b.s, b.overFiles("SELECT COUNT(*) FROM sales s")
	shown := []string{
		s.do("EXPLAIN FORMAT = 'row' " + query), s.do("EXPLAIN FORMAT = 'json' " + query), s.do("EXPLAIN ANALYZE " + query),
		s.do(b.overFiles("SELECT DISTINCT info FROM information_schema.processlist, sales s WHERE info IS NOT NULL")),
		s.do(b.overFiles("SELECT MIN(filename) FROM sales s")),
		s.fails(1017, strings.Replace(query, "*.parquet", "none", 1)),
		s.fails(1235, "CREATE VIEW v AS "+query), s.fails(1235, "CREATE PROCEDURE p() "+query),
		s.fails(1235, "CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO "+query),
		s.fails(1235, "CREATE TRIGGER t BEFORE INSERT ON customers FOR EACH ROW SET @n = ("+query+")"),
	}
	s.do("SET GLOBAL tidb_redact_log = OFF")
	s.do("SET GLOBAL tidb_slow_log_threshold = 0", query, "CREATE TABLE copied AS "+query, `PREPARE p FROM "`+query+`"`, "EXECUTE p",
		"PREPARE q FROM 'SELECT COUNT(*) FROM read_parquet(?)'", "SET @url = '"+b.s3.URL("shop/sales/*/*")+"'", "EXECUTE q USING @url",
		strings.NewReplacer("read_parquet(", "read_parquet(CONCAT(", "secret-access-key=", "secret-access-key=', '",
			"') ", "')) ").Replace(query))
	s.do("CREATE PROCEDURE count_rows(url TEXT) SELECT COUNT(*) INTO @n FROM read_parquet(url)",
		"CALL count_rows('"+b.s3.URL("shop/sales/*/*")+"')")
	log := connect(b.t, b.DB).binaryLog("count_rows")
	assert.Contains(b.t, log, "copied")
	shown = append(shown, log)
	for _, table := range []string{
		"information_schema.statements_summary", "information_schema.slow_query",
		"performance_schema.events_statements_summary_by_digest",
	} {
		shown = append(shown, s.do("SELECT * FROM "+table))
	}
	all := strings.Join(append(shown, s.do("ADMIN SHOW DDL JOBS"), s.do("SHOW CREATE TABLE copied")), "\n")
	assert.Contains(b.t, all, "secret-access-key=<secret>")
	assert.NotRegexp(b.t, regexp.QuoteMeta(objectstoretest.SecretKey)+"|"+objectstoretest.AccessKey, all)
}

func testChangedFile(b *bucket) {
	other := b.s.parquet("SELECT id, customer, amount FROM sales WHERE id < 10")
	var once sync.Once
	b.s3.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.Contains(r.URL.Path, "2025/a.parquet") {
			once.Do(func() { b.s3.Change("shop/sales/year=2025/a.parquet", func([]byte) []byte { return other }) })
		}
		return false
	})
	assert.Contains(b.t, b.s.fails(1105, b.overFiles("SELECT SUM(amount) FROM sales s")), "changed")
}

// A store keeps to the endpoints of its own configuration, whatever the gateway allows.
func TestRestrictedStores(t *testing.T) {
	t.Parallel()
	b := startBucket(t, testcluster.Options{Adjust: func(o *node.ClusterOptions) { o.BackupLocations.S3.AllowUnlisted = false }})
	b.compare(joinQuery)
	assert.Regexp(t, `parts:\{stores:0, gateway:3\}, repeated:"store \d+: .*endpoint is not allowed`, b.analyze(joinQuery))
	b.withExchanges(func() { b.compare(shuffleQuery) })
}

// A statement also runs again if it is a store that meets the row which contradicts the sample.
func testWrongGuess(b *bucket) {
	for i, last := range []string{"2.5", "2.5", "0.125"} {
		b.put(fmt.Sprintf("prices/%d.csv", i), []byte("id,price\n"+strings.Repeat("1,2.5\n", 20)+fmt.Sprint(2+i, ",", last)))
	}
	file := "read_csv('" + b.s3.URL("shop/sales/prices/*.csv") + "', sample_size = 10)"
	check := func() {
		b.watched.drain()
		b.s.want("SELECT MIN(a.price), COUNT(*) FROM "+file+" a JOIN "+file+" b USING (id)", "0.125|3603")
		requests, _ := b.watched.drain()
		assert.NotEmpty(b.t, requests)
	}
	check()
	b.withExchanges(check)
}
