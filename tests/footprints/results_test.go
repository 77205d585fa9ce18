package footprints

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/deployment"
)

var queries = flag.Int("queries", 80, "generated queries of each seed in TestLockingReadsHavePlainResults")

// Locking reads have plans of their own. They must return what a plain query does, or under LIMIT the right number of its rows.
func TestLockingReadsHavePlainResults(t *testing.T) {
	db := deployment.Start(t, deployment.Config{}).Servers[0].DB
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		g := &generator{Rand: rand.New(rand.NewPCG(seed, 1))}
		g.world = newWorld(seed, g.Rand)
		s := newSite(t, db, g.world, false)
		for i := range *queries {
			if i == *queries/2 {
				s.analyze()
			}
			query := g.query(reference{oneOf(g, g.owner, g.job, g.part), "a"}, " FOR SHARE")
			if g.oneIn(4) {
				query = g.firstMembers()
			}
			s.checkQuery(query)
		}
		s.checkNulls()
	}
}

// checkQuery runs a query with its locking clauses, and without them as the source of an INSERT.
func (s *site) checkQuery(query string) {
	plain := strings.ReplaceAll(query, " FOR SHARE", "")
	s.checkResult(query, plain, s.run(s.holder, "BEGIN", query))
	s.checkResult(plain, plain, s.run(s.holder, "BEGIN", "INSERT INTO sink "+plain, "SELECT v FROM sink"))
	s.run(s.holder, "ROLLBACK")
}

// checkNulls covers the lookups that must also find NULL, or all rows for it. The generated tables have none.
func (s *site) checkNulls() {
	s.run(s.holder, "CREATE TABLE n (id INT PRIMARY KEY, k INT, KEY (k))", "INSERT INTO n VALUES (1, NULL), (2, 2), (3, 3), (4, 9)")
	for outer := 1; outer <= 4; outer++ {
		for _, query := range []string{
			"SELECT b.id FROM n a JOIN n b ON b.k <=> a.k WHERE a.id = %d",
			"SELECT a.k + 1 IN (SELECT k FROM n FOR SHARE) FROM n a WHERE a.id = %d",
			"SELECT a.id FROM n a WHERE a.id = %d AND a.k + 1 NOT IN (SELECT k FROM n WHERE id + 0 > 1 FOR SHARE)",
		} {
			s.checkQuery(fmt.Sprintf(query, outer) + " FOR SHARE")
		}
	}
}

// firstMembers returns a semi-join that is best begun with its subquery, whose values repeat.
func (g *generator) firstMembers() string {
	r := reference{oneOf(g, g.owner, g.job), "a"}
	other := reference{oneOf(g, g.job, g.part), "s"}
	return fmt.Sprintf("SELECT a.id FROM %s WHERE a.id IN (SELECT %s FROM %s WHERE %s FOR SHARE) LIMIT %d FOR SHARE", r,
		other.column(g.IntN(len(other.columns)-1)), other, g.condition(other), 1+g.IntN(20))
}

var limitClause = regexp.MustCompile(` LIMIT (\d+)(?: OFFSET (\d+))?$`)

// checkResult compares the rows of a locking statement with those of its query plain.
func (s *site) checkResult(statement, plain string, rows [][]string) {
	var all []string
	for _, row := range s.run(s.prober, limitClause.ReplaceAllString(plain, "")) {
		all = append(all, row[0])
	}
	wanted := len(all)
	if m := limitClause.FindStringSubmatch(plain); m != nil {
		offset, err := strconv.Atoi("0" + m[2])
		require.NoError(s, err)
		wanted = min(max(wanted-offset, 0), s.parseKey(m[1])[0])
	}
	require.Len(s, rows, wanted, statement)
	for _, row := range rows {
		at := slices.Index(all, row[0])
		require.GreaterOrEqual(s, at, 0, "one %q too many: %s", row[0], statement)
		all = slices.Delete(all, at, at+1)
	}
}
