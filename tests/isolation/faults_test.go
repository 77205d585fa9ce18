package isolation

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/deployment"
)

// faultWeights makes kills rare, because a restart takes seconds.
var faultWeights = map[string]int{"transfer": 5, "split": 5, "kill": 1}

// faults disturbs a cluster, with one kind of fault at a time. Nil does nothing.
//
// A transfer or a kill takes seconds, so the idioms that run in parallel share it: a round begins when each of them has reached the
// turn at which its current order wants a fault.
type faults struct {
	cluster *deployment.Cluster
	choices []string // each name as often as its weight says
	splits  sync.Map // the index keys at which regions were split

	mu     sync.Mutex
	counts map[string]int
	idioms int // that take part in rounds
	next   *round
}

// round is one fault for all running idioms.
type round struct {
	arrived int
	begun   chan struct{}
	name    string
	shared  sync.Once
}

func newRound() *round { return &round{begun: make(chan struct{})} }

func newFaults(t *testing.T, c *deployment.Cluster, names string) *faults {
	if names == "" {
		return nil
	}
	require.Positive(t, c.Nodes, "-faults needs a seed whose cluster has nodes")
	f := &faults{cluster: c, counts: map[string]int{}, next: newRound()}
	for name := range strings.SplitSeq(names, ",") {
		require.Positive(t, faultWeights[name], "unknown fault %q: want transfer, split or kill", name)
		f.choices = append(f.choices, slices.Repeat([]string{name}, faultWeights[name])...)
	}
	return f
}

func (f *faults) String() string {
	if f == nil {
		return "none"
	}
	return fmt.Sprint(f.counts)
}

func (f *faults) kills() bool { return f != nil && slices.Contains(f.choices, "kill") }

// suspend delays other faults until its result is called.
func (f *faults) suspend() (resume func()) {
	if f == nil {
		return func() {}
	}
	f.mu.Lock()
	return sync.OnceFunc(f.mu.Unlock)
}

// join has rounds wait for one more idiom, until its result is called.
func (f *faults) join() (leave func()) {
	if f == nil {
		return func() {}
	}
	f.update(func() { f.idioms++ })
	return func() { f.update(func() { f.idioms-- }) }
}

// update applies a change, and returns the round that was next. It begins that round if all idioms have arrived.
func (f *faults) update(change func()) *round {
	defer f.suspend()()
	change()
	next := f.next
	if next.arrived == f.idioms {
		close(next.begun)
		f.next = newRound()
	}
	return next
}

// await waits for the next round. Its result returns when the fault of that round is over.
func (f *faults) await(r *run) (inject func()) {
	if f == nil {
		return func() {}
	}
	next := f.update(func() {
		f.next.arrived++
		f.next.name = f.choices[r.random.IntN(len(f.choices))]
	})
	<-next.begun
	return func() {
		r.record(nil, next.name+" begins")
		if next.name == "split" { // it affects only the tables of r
			f.inject(r, next.name)
		} else {
			next.shared.Do(func() { f.inject(r, next.name) })
		}
		r.record(nil, next.name+" ends")
	}
}

func (f *faults) inject(r *run, name string) {
	resume := f.suspend()
	defer resume()
	tables := r.tables()
	table, server := tables[r.random.IntN(len(tables))], f.cluster.Server(r.random.Uint64())
	f.counts[name]++
	switch name {
	case "transfer":
		f.cluster.TransferLeaders(r.T, r.administer(fmt.Sprintf(`SELECT leader_store_id FROM information_schema.tikv_region_status
			WHERE db_name = DATABASE() AND table_name = '%s' ORDER BY leader_store_id DESC`, table))[0])
	case "split":
		resume() // the splits of a round run concurrently, and the next round waits for r
		r.splitRows(table)
		f.splitIndex(r, table)
	case "kill":
		require.NoError(r, server.Kill())
		server.Restart(r.T)
	}
}

// splitIndex splits the key range of a table's first or second index at an integer. SQL has no statement for that.
func (f *faults) splitIndex(r *run, table string) {
	const query = "SELECT tidb_table_id FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name = '%s'"
	id, err := strconv.ParseUint(r.administer(fmt.Sprintf(query, table))[0], 10, 64)
	require.NoError(r, err)
	const sign, intFlag = 1 << 63, 3
	key := fmt.Sprintf("hex:%x%016x%x%016x%02x%016x", "t", sign|id, "_i", sign|(1+r.random.Uint64N(2)),
		intFlag, sign|r.random.Uint64N(splitLimit))
	if _, done := f.splits.LoadOrStore(key, true); !done {
		defer f.suspend()() // dozens of processes at once would exceed their timeouts
		f.cluster.Ctl(r.T, "split", key)
	}
}
