package views

import (
	"database/sql"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

var (
	firstSeed = flag.Uint64("first", 1, "first seed")
	seeds     = flag.Uint64("seeds", 2, "number of seeds; each has its own views")
	steps     = flag.Int("steps", 40, "steps per seed and phase")
)

const viewCount = 24

// trial is a database with generated views.
type trial struct {
	*fixture
	*generator
	t       *testing.T
	writer  *session // in UTC, which has no ambiguous times
	queries []string
}

func newTrial(t *testing.T, f *fixture, seed uint64) *trial {
	own := *f
	r := &trial{fixture: &own, generator: &generator{Rand: rand.New(rand.NewPCG(seed, 1))}, t: t, writer: connect(t, f.DB)}
	r.local, r.remote = connect(t, f.DB), connect(t, f.remoteDB)
	r.writer.exec("SET time_zone = '+00:00'", "DROP DATABASE IF EXISTS trial", "CREATE DATABASE trial", "USE trial")
	r.writer.exec(r.schema()...)
	r.local.exec("USE trial")
	r.remote.exec("USE trial")
	for i := range viewCount {
		r.queries = append(r.queries, r.definition())
		r.local.exec(fmt.Sprintf("CREATE MATERIALIZED VIEW v%d AS %s", i, r.queries[i]))
	}
	return r
}

// difference compares a view with its query in the open transaction of s, and describes the first difference. It also runs the
// query with a hint to use the view.
func (r *trial) difference(s *session, view int) string {
	query := strings.TrimPrefix(r.queries[view], "SELECT")
	wantTypes, want, err := s.query("SELECT /*+ NO_MV_REWRITE() */" + query)
	require.NoError(r.t, err, query)
	for _, text := range []string{
		fmt.Sprintf("SELECT * FROM v%d", view),
		fmt.Sprintf("SELECT %s * FROM v%d", uncached, view),
		fmt.Sprintf("SELECT /*+ SET_VAR(time_zone = '-05:00') SET_VAR(div_precision_increment = 1) */ * FROM v%d", view),
		fmt.Sprintf("SELECT /*+ MV_REWRITE(v%d) */%s", view, query),
	} {
		types, got, err := s.query(text)
		if strings.Contains(text, "'-05:00'") {
			got = r.inViewsZone(types, got)
		}
		if err != nil || !slices.Equal(got, want) || !slices.EqualFunc(types, wantTypes, sameType) {
			return fmt.Sprintf("%s\nv%d: SELECT%s\nerror %v\ngot  %q %q\nwant %q %q", text, view, query, err, types, got, wantTypes, want)
		}
	}
	// The first column may be a leading key of the stored rows, which makes the condition a range.
	where := " WHERE c0 " + pick(r.generator, "IS NULL", "IS NOT NULL", "< 1", "<=> NULL", "<> 0", "IN (1, 7)", "= '2024-01-15'")
	_, want, wantErr := s.query(fmt.Sprintf("SELECT /*+ NO_MV_REWRITE() */ * FROM v%d%s", view, where))
	_, got, err := s.query(fmt.Sprintf("SELECT * FROM v%d%s", view, where))
	if wantErr == nil && (err != nil || !slices.Equal(got, want)) {
		return fmt.Sprintf("v%d%s: SELECT%s\nerror %v\ngot  %q\nwant %q", view, where, query, err, got, want)
	}
	return ""
}

// sameType compares the types of two results. As in MySQL, a TEMPTABLE view reports computed text of any size as TEXT.
func sameType(got, want string) bool {
	return got == want || "LONG"+got == want || "MEDIUM"+got == want
}

// inViewsZone converts the TIMESTAMPs of rows that were read in the zone -05:00 to the zone of the views, and sorts the rows again.
func (r *trial) inViewsZone(types, rows []string) []string {
	zone, err := time.LoadLocation("Europe/Berlin")
	require.NoError(r.t, err)
	for i, row := range rows {
		fields := strings.Split(row, "|")
		for k, tp := range types {
			if !strings.HasPrefix(tp, "TIMESTAMP") || fields[k] == "NULL" {
				continue
			}
			at, err := time.Parse(time.DateTime+"-07", fields[k]+"-05")
			require.NoError(r.t, err)
			fields[k] = at.In(zone).Format(time.DateTime) + fields[k][len(time.DateTime):]
		}
		rows[i] = strings.Join(fields, "|")
	}
	slices.Sort(rows)
	return rows
}

// compare checks some views in one transaction, which begins with the given statements.
func (r *trial) compare(first ...string) {
	s := pick(r.generator, r.local, r.remote)
	s.exec("BEGIN")
	defer s.exec("ROLLBACK")
	s.exec(first...)
	for range 4 {
		require.Empty(r.t, r.difference(s, r.IntN(viewCount)))
	}
}

func (r *trial) changeRows() {
	for range 1 + r.IntN(6) {
		r.writer.exec(r.change())
	}
}

func (r *trial) refresh() string { return fmt.Sprint("REFRESH MATERIALIZED VIEW v", r.IntN(viewCount)) }

// disturb changes the schema, or refreshes a view at two gateways at once while the requests of one fail.
func (r *trial) disturb() {
	switch r.IntN(5) {
	case 0:
		r.writer.exec(r.schemaChange()...)
	case 1:
		r.faults.failChanges.Store(int64(1 + r.IntN(3)))
	case 2:
		r.compare(r.change())
	default:
		pick(r.generator, &r.faults.failWrite, &r.faults.loseAnswer, &r.faults.failChanges).Store(int64(r.IntN(2)))
		text := r.refresh() + pick(r.generator, "", "", " COMPLETE")
		var both sync.WaitGroup
		for _, s := range []*session{r.local, r.remote} {
			both.Go(func() {
				if err := s.try(text); err != nil {
					assert.ErrorContains(r.t, err, errInjected.Error(), text)
				}
			})
		}
		both.Wait()
	}
}

// Generated views equal their queries, in rows and types. With DML alone, they are never built again and never fall back to their
// queries. They are then compared through DDL, faults, competing refreshes and own writes.
func TestDifferential(t *testing.T) {
	t.Parallel()
	f := newFixture(t, testcluster.Options{})
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			r := newTrial(t, f, seed)
			for view, query := range r.queries {
				require.Equal(t, []string{fmt.Sprint("v", view)}, r.local.scannedTables(fmt.Sprint("SELECT * FROM v", view)), query)
			}
			for range *steps {
				r.changeRows()
				r.compare()
				pick(r.generator, r.local, r.remote).exec(r.refresh())
			}
			for _, s := range []*session{r.local, r.remote} {
				const views = " FROM information_schema.materialized_views"
				s.expect("SELECT view_definition" + views + " JOIN information_schema.views USING (table_name) " +
					"WHERE builds > 1 OR gateway_fallbacks > 0")
				require.Greater(t, s.number("SELECT SUM(gateway_reads)"+views), *steps)
				s.await("v0", "(SELECT SUM(gateway_cached_rows)"+views+") > 0")
				require.Greater(t, s.number("SELECT SUM(applied_changes)"+views), *steps)
			}
			for range *steps {
				r.changeRows()
				r.disturb()
				r.compare()
			}
			for _, counter := range []*atomic.Int64{&f.faults.failChanges, &f.faults.failWrite, &f.faults.loseAnswer} {
				counter.Store(0)
			}
		})
	}
}

// The comparison fails if a refresh misses one change.
func TestDifferentialFindsDroppedChange(t *testing.T) {
	t.Parallel()
	r := newTrial(t, newFixture(t, testcluster.Options{}), 1)
	require.Eventually(t, func() bool { // the background may apply the change first
		r.writer.exec("INSERT INTO f (id, k, i, dt) SELECT MAX(id) + 1, 1, 1, '2024-01-01' FROM f")
		for view := range viewCount {
			r.faults.dropChange.Store(1)
			r.remote.exec(fmt.Sprint("REFRESH MATERIALIZED VIEW v", view))
			r.faults.dropChange.Store(0)
			if r.difference(r.local, view) != "" {
				return true
			}
		}
		return false
	}, time.Minute, time.Millisecond)
}

// Transfers between groups keep the total, which every read must show while both gateways refresh the view.
func TestConcurrentWritersAndRefreshes(t *testing.T) {
	t.Parallel()
	f := newFixture(t, testcluster.Options{Stores: 3})
	f.local.exec("CREATE TABLE account (id INT PRIMARY KEY, branch INT, balance INT)",
		"INSERT INTO account SELECT n, n % 7, 100 FROM generate_series(0, 199) s (n)", "SPLIT TABLE account BY (50), (100), (150)",
		"CREATE MATERIALIZED VIEW v AS SELECT branch, COUNT(*) n, SUM(balance) total FROM account GROUP BY branch")
	var writers, others sync.WaitGroup
	var done atomic.Bool
	for i, db := range []*sql.DB{f.DB, f.remoteDB} {
		writer, refresher, random := connect(t, db), connect(t, db), rand.New(rand.NewPCG(1, uint64(i)))
		writers.Go(func() {
			for range 150 {
				from := random.IntN(100)
				assert.NoError(t, writer.try(fmt.Sprintf("UPDATE account SET balance = balance + IF(id < 100, -7, 7), branch = %d "+
					"WHERE id IN (%d, %d)", random.IntN(7), from, 100+random.IntN(100))))
			}
		})
		others.Go(func() {
			for !done.Load() {
				assert.NoError(t, refresher.try("REFRESH MATERIALIZED VIEW v"))
			}
		})
	}
	others.Go(func() { writers.Wait(); done.Store(true) })
	defer others.Wait()
	for !done.Load() {
		f.remote.expectStored("v", "SELECT SUM(n), SUM(total) FROM v", "200|20000")
		f.remote.expectStored("v", "SELECT "+uncached+" SUM(n), SUM(total) FROM v", "200|20000")
	}
	f.local.expectStored("v", "SELECT * FROM v",
		f.local.rows("SELECT /*+ NO_MV_REWRITE() */ branch, COUNT(*), SUM(balance) FROM account GROUP BY branch")...)
	require.Equal(t, "1", f.local.status("v", "builds"))
}
