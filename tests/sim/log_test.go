package sim

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/tests/lib/listappend"
)

// TestSeedsLog simulates gateways that write the change log while clients write rows; both crash at random. The log must contain
// every committed transaction exactly once, complete and in order, and a reader that tails it from the start must see the same.
func TestSeedsLog(t *testing.T) {
	defer func(all uint64) { *seeds = all }(*seeds)
	*seeds = (*seeds + 3) / 4 // these seeds are slower
	eachSeed(t, runLog)
}

const (
	shared       = 8    // number of rows that all transactions contend for
	ownRows      = 1000 // transaction n inserts row ownRows + n
	logWriters   = 3
	gateways     = 2
	gatewayLives = 400 // maximum number of requests before a gateway crashes
)

func runLog(w *raftsim.World) error {
	c, err := newCluster(w, size{machines: machines, joined: machines, replicas: 3, regions: 8})
	if err != nil {
		return err
	}
	l := &logSim{c: c, wl: newWorkload(c)}
	var end context.CancelFunc
	l.ctx, end = context.WithCancel(context.Background())
	l.begin()
	wl := newWorkload(c)
	l.wl.tasks.Then("end of the writers", func() bool { return wl.stop }, func() { l.wl.stop = true })
	err = wl.runChaos(func() {}, l.finished)
	end()
	return errors.Join(err, l.wl.quit())
}

// logSim is a simulated cluster with a change log, and the history of its clients. Only the simulation's tasks access it.
type logSim struct {
	ctx               context.Context // canceled at the end of the run
	replicated        bool            // the first region has been fully replicated
	c                 *cluster
	wl                *workload
	history           []*logTxn  // indexed by transaction number - 1
	started           bool       // the log has been started
	read              []logEntry // entries that the follower has read
	follower          *client
	checking, checked bool
}

// logTxn is a client transaction. It writes its own number into the rows that it changes, so every write is unique.
type logTxn struct {
	begin, end int // in ticks of the workload's clock
	status     listappend.Status
	rows       map[int64]int64 // written value by row ID; 0 means deleted
}

// logEntry is a transaction as read from the log.
type logEntry struct {
	seq    uint64
	before map[int64]int64
	after  map[int64]int64
}

func (l *logSim) begin() {
	l.follower = l.wl.client("follower", nil, -1)
	l.wl.task(func() {
		l.c.w.Fail(l.open(l.follower).Start(context.Background()))
		l.started = true
	})
	on := func() bool { return l.started }
	for id := range logWriters {
		rng := l.c.w.Fork()
		l.wl.task(func() {
			l.wl.tasks.Await(context.Background(), on)
			l.write(id, rng)
		})
	}
	for id := range gateways {
		rng := l.c.w.Fork()
		l.wl.tasks.Go(func() {
			l.wl.tasks.Await(context.Background(), on)
			l.gateway(id, rng)
		})
	}
	l.wl.tasks.Go(func() {
		l.wl.tasks.Await(context.Background(), on)
		l.follow()
	})
	rng := l.c.w.Fork()
	l.c.w.Every(func() time.Duration { return time.Duration(rng.Int64N(int64(3 * time.Second))) }, func() { l.split(rng) })
}

// split splits a region at a key of the table or of the log.
func (l *logSim) split(rng *rand.Rand) {
	led := l.c.Led()
	l.replicated = l.replicated || len(led) == 1 && len(led[0].Region.Peers) == l.c.replicas
	if !l.replicated || len(led) == 0 || len(led) >= l.c.regions || l.c.calm {
		return
	}
	key := rowKey(rng.Int64N(shared))
	if rng.IntN(3) == 0 {
		key = memcmp.AppendInt64([]byte("m_ys"), 1+rng.Int64N(100))
	}
	r := led[rng.IntN(len(led))]
	m, _ := l.c.Leader(r.Region.Id)
	if m == nil {
		return
	}
	l.c.w.Note("split of %d at %x", r.Region.Id, key)
	m.Raft.Operator(&pdpb.RegionHeartbeatResponse{
		RegionId: r.Region.Id, RegionEpoch: r.Region.RegionEpoch,
		SplitRegion: &pdpb.SplitRegion{Policy: pdpb.CheckPolicy_USEKEY, Keys: [][]byte{memcmp.AppendBytes(nil, key)}},
	})
}

// gateway runs the log writer in successive incarnations of a gateway. A crashed incarnation does not clean up.
func (l *logSim) gateway(id int, rng *rand.Rand) {
	for life := 0; !l.checked && l.ctx.Err() == nil; life++ {
		left := rng.IntN(gatewayLives)
		if l.wl.stop {
			left = -1
		}
		name := fmt.Sprintf("gateway %d.%d", id, life)
		cl := l.wl.client(name, rng, left)
		ctx, die := context.WithCancel(l.ctx)
		l.wl.tasks.Go(func() {
			l.wl.tasks.Await(raftsim.WithName(context.Background(), "end of "+name), func() bool { return cl.dead || l.checked })
			die()
		})
		l.open(cl).Run(ctx)
	}
}

func (l *logSim) open(cl *client) *changes.Store {
	return changes.Open(changes.Options{
		ID: cl.name, Client: cl.Client, Sizer: rowSizer{}, Logger: quiet,
		Schema:   func(context.Context, uint64) (*schema.Snapshot, error) { return logSchema(), nil },
		Barrier:  func(context.Context, uint64) error { return nil }, // the simulation has no garbage collection
		Settings: func() changes.Settings { return changes.Settings{FileBytes: 100} },
	})
}

// rowSizer counts one byte per row.
type rowSizer struct{}

func (rowSizer) Header() uint64 { return 4 }

func (rowSizer) Size(ctx context.Context, t *changes.Transaction) (n uint64, err error) {
	for _, err := range t.Rows(ctx) {
		if err != nil {
			return 0, err
		}
		n++
	}
	return n, nil
}

const logTable = 100

// logSchema returns a schema with the table t (id BIGINT PRIMARY KEY, n BIGINT).
func logSchema() *schema.Snapshot {
	t := &schema.Table{ID: logTable, DBID: 1, DB: "log", Name: "t"}
	for i, name := range []string{"id", "n"} {
		t.Columns = append(t.Columns, &schema.Column{ID: int64(i + 1), Name: name, Offset: i,
			Type: &tipb.FieldType{Tp: column.TypeLongLong, Flag: column.FlagNotNull}})
	}
	s := schema.NewSnapshot()
	s.PutDatabase(&schema.Database{ID: 1, Name: "log"})
	s.PutTable(t)
	s.Publish()
	return s
}

func rowKey(id int64) []byte {
	return tablekey.AppendRecordKey(nil, logTable, memcmp.AppendInt64(nil, id))
}

func rowValue(n int64) ([]byte, error) {
	var e row.Encoder
	e.AppendInt64(2, n)
	return e.Encode(nil)
}

func (l *logSim) write(id int, rng *rand.Rand) {
	var cl *client
	for life := 0; !l.wl.stop; {
		if cl == nil || cl.dead {
			life++
			cl = l.wl.client(fmt.Sprintf("rows %d.%d", id, life), rng, rng.IntN(livesMax))
		}
		l.wl.tasks.Sleep(context.Background(), time.Duration(rng.Int64N(int64(100*time.Millisecond))))
		out := &logTxn{begin: l.wl.now(), status: listappend.Aborted, rows: map[int64]int64{}}
		l.history = append(l.history, out)
		n := int64(len(l.history))
		if err := l.change(cl, rng, n, out); err != nil {
			l.c.w.Note("%s: transaction %d: %v", cl.name, n, err)
		}
		out.end = l.wl.now()
	}
}

// change runs a transaction that inserts its own row and changes some shared rows.
func (l *logSim) change(cl *client, rng *rand.Rand, n int64, out *logTxn) error {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	txn, pessimistic, err := begin(ctx, cl, rng)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	out.rows[ownRows+n] = n
	for range rng.IntN(4) {
		id := rng.Int64N(shared)
		old, err := get(ctx, txn, string(rowKey(id)), pessimistic, false)
		if err != nil {
			return err
		}
		if out.rows[id] = n; old != nil && rng.IntN(3) == 0 {
			out.rows[id] = 0
		}
	}
	for _, id := range slices.Sorted(maps.Keys(out.rows)) {
		n := out.rows[id]
		if n == 0 {
			err = errors.Join(err, txn.Delete(rowKey(id)))
			continue
		}
		val, e := rowValue(n)
		err = errors.Join(err, e, txn.Set(rowKey(id), val))
	}
	if err != nil {
		return err
	}
	err = txn.Commit(ctx)
	out.status = status(err)
	return err
}

// follow tails the log.
func (l *logSim) follow() {
	ctx := l.ctx
	log := l.open(l.follower)
	for next := uint64(0); !l.checked && l.ctx.Err() == nil; {
		r, err := l.reader(ctx, log, next)
		for err == nil && !l.checked {
			var t *changes.Transaction
			var c logEntry
			if t, err = r.Next(ctx); err == nil {
				c, err = decode(ctx, t)
			}
			if err == nil {
				l.read, next = append(l.read, c), t.Seq+1
			}
		}
		l.c.w.Note("follower: resumes at %d after %v", next, err)
		if l.follower.sleep(ctx, time.Second) != nil {
			return
		}
	}
}

// reader returns a reader that starts at sequence number next, or at the oldest transaction if next is 0.
func (l *logSim) reader(ctx context.Context, log *changes.Store, next uint64) (changes.Reader, error) {
	if next == 0 {
		files, err := log.Files(ctx)
		if err != nil {
			return nil, err
		}
		next = files[0].First
	}
	return log.Read(ctx, next)
}

func decode(ctx context.Context, t *changes.Transaction) (logEntry, error) {
	c := logEntry{seq: t.Seq, before: map[int64]int64{}, after: map[int64]int64{}}
	for r, err := range t.Rows(ctx) {
		if err != nil {
			return c, err
		}
		if r.Before != nil {
			c.before[r.Before[0].Int64()] = r.Before[1].Int64()
		}
		if r.After != nil {
			c.after[r.After[0].Int64()] = r.After[1].Int64()
		}
	}
	return c, nil
}
