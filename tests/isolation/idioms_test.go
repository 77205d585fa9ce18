package isolation

import (
	"flag"
	"hash/crc32"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/tests/lib/deployment"
)

var (
	randomOrders = flag.Int("orders", 1, "random orders of each idiom for each seed, in addition to its fixed orders")
	faultNames   = flag.String("faults", "", "faults to inject into each order of the idioms: a list of transfer, split and kill")
)

// idiom is a way in which applications keep their data consistent under concurrency. It holds on InnoDB.
type idiom struct {
	name   string
	level  string   // empty for the default
	schema []string // a parent table comes before its children
	rows   []string
	// clients are A, B and C.
	clients []program
	// orders name the client of each turn. A turn is a statement other than BEGIN. Afterwards the clients finish one by one.
	orders []string
	// invariant is a condition on the final data.
	invariant string
}

// TestIdioms shows that the idioms hold in their fixed orders and in random ones. Which client waits is not checked. Idioms run
// in parallel, each in its own database.
func TestIdioms(t *testing.T) {
	if *judge != "" {
		require.Empty(t, *faultNames, "-faults needs a Scree cluster")
		runIdioms(t, judgeSite(t), nil)
		return
	}
	suite := deployment.Suite{First: *firstSeed, Seeds: *seeds, Sufficient: 2, Exempt: map[optimization.ID]string{
		optimization.WritePrepared: "the idioms change few rows",
	}}
	if testing.Short() {
		suite.Seeds = 1
	}
	if *faultNames != "" {
		suite.Sufficient = int(suite.Seeds) + 1 // a restart resets the counters
	}
	suite.Run(t, func(t *testing.T, c *deployment.Cluster, seed uint64) {
		runIdioms(t, clusterSite(t, c, seed), newFaults(t, c, *faultNames))
	})
}

// idiomTotals counts what the idioms of one seed have done.
type idiomTotals struct{ orders, waits, retries, resolved, undecided atomic.Int64 }

func runIdioms(t *testing.T, s *site, f *faults) {
	totals, waiters := new(idiomTotals), new(waiterPoll)
	t.Cleanup(func() {
		t.Logf("%d orders, %d waits, %d retries, %d unknown commits resolved, %d orders undecided; faults: %v", totals.orders.Load(),
			totals.waits.Load(), totals.retries.Load(), totals.resolved.Load(), totals.undecided.Load(), f)
	})
	for _, i := range slices.Concat(searchIdioms, sourceIdioms, rowIdioms) {
		t.Run(i.name, func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(s.seed, uint64(crc32.ChecksumIEEE([]byte(i.name)))))
			fx := &fixture{T: t, idiom: i, site: s, faults: f, totals: totals, waiters: waiters, random: random}
			fx.open()
			defer f.join()()
			for _, order := range slices.Concat(i.orders, i.shuffle(random)) {
				fx.play(order)
			}
		})
	}
}

func (i idiom) shuffle(random *rand.Rand) (orders []string) {
	const turnsPerClient = 5
	for range *randomOrders {
		order := make([]byte, turnsPerClient*len(i.clients))
		for turn := range order {
			order[turn] = byte('A' + random.IntN(len(i.clients)))
		}
		orders = append(orders, string(order))
	}
	return orders
}

var createdTable = regexp.MustCompile(`CREATE TABLE (\w+)`)

func (i idiom) tables() (names []string) {
	for _, match := range createdTable.FindAllStringSubmatch(strings.Join(i.schema, "\n"), -1) {
		names = append(names, match[1])
	}
	return names
}
