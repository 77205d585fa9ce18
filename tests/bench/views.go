package main

import (
	"context"
	"database/sql"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-sql-driver/mysql"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/internal/tpch"
)

// viewOptions are the flags of -views.
type viewOptions struct {
	sizes  string
	length time.Duration
	rounds int
	rate   int
}

func (o *viewOptions) register(fs *flag.FlagSet) {
	fs.StringVar(&o.sizes, "views", "", "measure materialized views over tables with these comma-separated numbers of rows")
	fs.DurationVar(&o.length, "view-time", 20*time.Second, "for -views: length of each measurement")
	fs.IntVar(&o.rate, "rate", 1000, "for -views: updates a second")
	fs.IntVar(&o.rounds, "view-rounds", 3, "for -views: pairs of measurements of the writers, without and with views; 0: none")
}

// dashboardViews have 10,000, 1,000 and 20 groups. Updates change the inputs of all of them.
var dashboardViews = []string{
	"SELECT shop, day, COUNT(*) AS n, SUM(amount) AS revenue FROM sales GROUP BY shop, day",
	"SELECT product, SUM(quantity) AS units, AVG(amount) AS mean FROM sales GROUP BY product",
	"SELECT s.region, COUNT(*) AS n, SUM(amount) AS revenue FROM sales JOIN shops s ON s.id = shop GROUP BY s.region",
}

// dashboards name only tables. A hint selects the views, which the optimizer would not choose for a small table.
var dashboards = []struct{ name, text string }{
	{"top 10 of 10,000 groups", "shop, day, SUM(amount) FROM sales GROUP BY shop, day ORDER BY 3 DESC, 1, 2 LIMIT 10"},
	{"1,000 groups", "product, SUM(quantity), AVG(amount) FROM sales GROUP BY product ORDER BY 1"},
	{"join, 20 groups", "s.region, COUNT(*), SUM(amount) FROM sales JOIN shops s ON s.id = shop GROUP BY s.region ORDER BY 1"},
}

const (
	viewWriters = 8
	updateSale  = "UPDATE sales SET amount = amount + 1, quantity = quantity + 1 WHERE id = ?"
	withView    = "SELECT /*+ MV_REWRITE() */ "
	withoutView = "SELECT /*+ NO_MV_REWRITE() */ "
	// uncached reads as a gateway does that has not read the view for a minute.
	uncached = "SELECT /*+ MV_REWRITE() SET_VAR(scree_disabled_optimizations = 'materialized_view_cache') */ "
)

// viewRun measures views over a table of one size.
type viewRun struct {
	*deployedEngine
	o    *options
	rows int
	pool *sql.DB // in the database
}

// measureViews prints the times of dashboard queries with and without materialized views while rows are updated, and what the views
// cost writers and an idle cluster.
func measureViews(ctx context.Context, o *options, w io.Writer, dir string) error {
	var reads, costs table
	for size := range strings.SplitSeq(o.views.sizes, ",") {
		rows, err := strconv.Atoi(size)
		if err != nil || rows < 1 || o.views.rate < 1 {
			return fmt.Errorf("-views %q: want positive numbers of rows, and a positive -rate", size)
		}
		scree, err := deploy(ctx, o, o.topology, dir, "dashboard")
		if err != nil {
			return err
		}
		r := &viewRun{deployedEngine: scree, o: o, rows: rows}
		if err := scree.discard(r.measure(ctx, &reads, &costs)); err != nil {
			return err
		}
	}
	_, err := fmt.Fprintf(w, "%s, %s, %d cores. Queries run every %s beside the updates; times are medians in ms.\n\n%s\n%s",
		o.scree, o.topology, runtime.NumCPU(), dashboardPause, reads.String(), costs.String())
	return err
}

func (r *viewRun) measure(ctx context.Context, reads, costs *table) (err error) {
	if r.pool, err = sql.Open("mysql", strings.Replace(r.dsn(), "/?", "/"+r.database+"?interpolateParams=true&", 1)); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.pool.Close()) }()
	r.pool.SetMaxIdleConns(2 * viewWriters)
	if err := r.loadSales(ctx); err != nil {
		return err
	}
	bare, err := r.idleShare(ctx)
	if err != nil {
		return err
	}
	began := time.Now()
	if err := r.setViews(ctx, true); err != nil {
		return err
	}
	creation := time.Since(began)
	idle, err := r.idleShare(ctx)
	if err != nil {
		return err
	}
	if err := r.measureReads(ctx, reads); err != nil {
		return err
	}
	writers, err := r.measureWriters(ctx)
	costs.head("rows", "creating 3 views, s", "idle CPU, % of a core: without / with", "updates/s: without / with", "ratio",
		"CPU per update, µs: without / with")
	cells := []string{fmt.Sprint(r.rows), fixed(creation.Seconds(), 1), fixed(100*bare, 1) + " / " + fixed(100*idle, 1)}
	log.Print(costs.line(append(cells, writers...)...))
	return err
}

func (r *viewRun) exec(ctx context.Context, statements ...string) error {
	for _, text := range statements {
		if _, err := r.pool.ExecContext(ctx, text); err != nil {
			return fmt.Errorf("%s: %w", text, err)
		}
	}
	return nil
}

func (r *viewRun) loadSales(ctx context.Context) error {
	mysql.RegisterReaderHandler("sales", func() io.Reader { return &salesReader{rows: r.rows, random: rand.New(rand.NewPCG(1, 1))} })
	err := r.exec(ctx,
		"CREATE TABLE sales (id BIGINT PRIMARY KEY, shop INT NOT NULL, day DATE NOT NULL, product INT NOT NULL, quantity INT, "+
			"amount DECIMAL(10,2))",
		"CREATE TABLE shops (id INT PRIMARY KEY, region VARCHAR(20))",
		"INSERT INTO shops SELECT n, CONCAT('région ', n % 20) FROM generate_series(0, 99) s (n)",
		"LOAD DATA LOCAL INFILE 'Reader::sales' INTO TABLE sales", "ANALYZE TABLE sales, shops")
	for range 2 { // the columnar replicas exist before anything is measured
		for _, d := range dashboards {
			if err == nil {
				err = r.exec(ctx, withoutView+d.text)
			}
		}
		if err == nil {
			err = r.cluster.settle(ctx)
		}
	}
	return err
}

// salesReader generates the rows of the table as text.
type salesReader struct {
	rows, next int
	random     *rand.Rand
	pending    []byte
}

func (s *salesReader) Read(p []byte) (int, error) {
	for ; len(s.pending) < len(p) && s.next < s.rows; s.next++ {
		day := s.next * 100 / s.rows
		s.pending = fmt.Appendf(s.pending, "%d\t%d\t2026-%02d-%02d\t%d\t%d\t%d.%02d\n", s.next, s.random.IntN(100), 1+day/25, 1+day%25,
			s.random.IntN(1000), 1+s.random.IntN(9), s.random.IntN(1000), s.random.IntN(100))
	}
	if len(s.pending) == 0 {
		return 0, io.EOF
	}
	n := copy(p, s.pending)
	s.pending = s.pending[:copy(s.pending, s.pending[n:])]
	return n, nil
}

// setViews creates or drops the views.
func (r *viewRun) setViews(ctx context.Context, exist bool) error {
	for i, query := range dashboardViews {
		text := fmt.Sprint("DROP MATERIALIZED VIEW v", i)
		if exist {
			text = fmt.Sprintf("CREATE MATERIALIZED VIEW v%d AS %s", i, query)
		}
		if err := r.exec(ctx, text); err != nil {
			return err
		}
	}
	return nil
}

// idleShare returns the share of a core that the cluster uses without statements.
func (r *viewRun) idleShare(ctx context.Context) (float64, error) {
	if err := r.cluster.settle(ctx); err != nil {
		return 0, err
	}
	cpu, err := r.cpuOf(func() error { time.Sleep(r.o.views.length); return nil })
	return cpu.Seconds() / r.o.views.length.Seconds(), err
}

func (r *viewRun) cpuOf(work func() error) (time.Duration, error) {
	before, err := r.cluster.cpu()
	if err := errors.Join(err, work()); err != nil {
		return 0, err
	}
	after, err := r.cluster.cpu()
	return after - before, err
}

// whileUpdating updates random rows while work runs, at most rate a second unless that is 0. It returns their number.
func (r *viewRun) whileUpdating(ctx context.Context, rate int, work func() error) (int64, error) {
	var (
		writers errgroup.Group
		updates atomic.Int64
		done    atomic.Bool
	)
	began := time.Now()
	for range viewWriters {
		writers.Go(func() (err error) {
			for err == nil && !done.Load() {
				if n := updates.Add(1); rate > 0 {
					time.Sleep(time.Until(began.Add(time.Duration(n) * time.Second / time.Duration(rate))))
				}
				_, err = r.pool.ExecContext(ctx, updateSale, rand.IntN(r.rows))
			}
			return err
		})
	}
	err := work()
	done.Store(true)
	err = errors.Join(err, writers.Wait())
	return updates.Load(), err
}

// dashboardPause is the time between two queries.
const dashboardPause = 50 * time.Millisecond

// measureReads times the dashboards, first with the views and then without. The queries without views come last, because they would
// delay maintenance and the writers.
func (r *viewRun) measureReads(ctx context.Context, out *table) error {
	var times [3][][]time.Duration // by variant and dashboard
	var rates [3]string
	cpu, err := r.cpuPerQuery(ctx)
	if err != nil {
		return err
	}
	for variant, prefix := range []string{withView, uncached, withoutView} {
		times[variant] = make([][]time.Duration, len(dashboards))
		began := time.Now()
		updates, err := r.whileUpdating(ctx, r.o.views.rate, func() error {
			for i := 0; time.Since(began) < r.o.views.length || i < len(dashboards); i++ {
				time.Sleep(dashboardPause)
				start, d := time.Now(), i%len(dashboards)
				if err := r.exec(ctx, prefix+dashboards[d].text); err != nil {
					return err
				}
				times[variant][d] = append(times[variant][d], time.Since(start))
			}
			return r.checkDashboards(ctx)
		})
		if err != nil {
			return err
		}
		rates[variant] = fixed(float64(updates)/time.Since(began).Seconds(), 0)
	}
	out.head("rows", "query", "without the view", "with it", "99th percentile", "times faster", "not cached",
		"updates/s: without / with", "CPU without updates: without / with")
	for i, d := range dashboards {
		ms := func(variant, percentile int) float64 {
			sorted := slices.Sorted(slices.Values(times[variant][i]))
			return 1000 * sorted[len(sorted)*percentile/100].Seconds()
		}
		log.Print(out.line(fmt.Sprint(r.rows), d.name, fixed(ms(2, 50), 1), fixed(ms(0, 50), 1), fixed(ms(0, 99), 1),
			fixed(ms(2, 50)/ms(0, 50), 1), fixed(ms(1, 50), 1), rates[2]+" / "+rates[0], cpu[i]))
	}
	return nil
}

// cpuPerQuery returns for each dashboard the CPU time of one query on the unchanged table, without and with the views.
func (r *viewRun) cpuPerQuery(ctx context.Context) (cells []string, err error) {
	for _, d := range dashboards {
		var pair []string
		for _, prefix := range []string{withoutView, withView} {
			runs, began := 0, time.Now()
			used, err := r.cpuOf(func() (err error) {
				for ; err == nil && (runs == 0 || time.Since(began) < r.o.views.length/8); runs++ {
					err = r.exec(ctx, prefix+d.text)
				}
				return err
			})
			if err != nil {
				return nil, err
			}
			pair = append(pair, fixed(1000*used.Seconds()/float64(runs), 1))
		}
		cells = append(cells, strings.Join(pair, " / "))
	}
	return cells, nil
}

// checkDashboards compares the answers with and without views in one snapshot, and fails unless the views were used throughout.
func (r *viewRun) checkDashboards(ctx context.Context) (err error) {
	conn, err := r.pool.Conn(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	if _, err := conn.ExecContext(ctx, "BEGIN"); err != nil {
		return err
	}
	for _, d := range dashboards {
		got, gotErr := tpch.Rows(ctx, conn, withView+d.text)
		want, wantErr := tpch.Rows(ctx, conn, withoutView+d.text)
		if err := errors.Join(gotErr, wantErr); err != nil {
			return err
		}
		if !reflect.DeepEqual(got, want) {
			return fmt.Errorf("%s: the answer differs with the view", d.name)
		}
	}
	var unused int
	err = conn.QueryRowContext(ctx, "SELECT COUNT(*) FROM information_schema.materialized_views "+
		"WHERE gateway_reads = 0 OR gateway_fallbacks > 0").Scan(&unused)
	if unused > 0 {
		return fmt.Errorf("%d views were not used by all of their queries", unused)
	}
	_, ended := conn.ExecContext(ctx, "COMMIT")
	return errors.Join(err, ended)
}

// measureWriters alternates between updates at full speed with and without the views, and returns the cells of the result.
func (r *viewRun) measureWriters(ctx context.Context) (cells []string, err error) {
	if r.o.views.rounds < 1 {
		return []string{"-", "-", "-"}, nil
	}
	var updates, cpu [2]float64 // without and with views
	exist := 1
	for run := range 2 * r.o.views.rounds { // with, without, without, with: a trend affects both alike
		if run%2 == 1 {
			exist = 1 - exist
			if err := r.setViews(ctx, exist == 1); err != nil {
				return nil, err
			}
		}
		var n int64
		used, err := r.cpuOf(func() (err error) {
			n, err = r.whileUpdating(ctx, 0, func() error { time.Sleep(r.o.views.length); return nil })
			return err
		})
		if err != nil {
			return nil, err
		}
		updates[exist], cpu[exist] = updates[exist]+float64(n), cpu[exist]+float64(used.Microseconds())
	}
	seconds := float64(r.o.views.rounds) * r.o.views.length.Seconds()
	return []string{fixed(updates[0]/seconds, 0) + " / " + fixed(updates[1]/seconds, 0), fixed(updates[1]/updates[0], 2),
		fixed(cpu[0]/updates[0], 0) + " / " + fixed(cpu[1]/updates[1], 0)}, nil
}
