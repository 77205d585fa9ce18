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
	"github.com/scree-db/scree/tests/listappend"
)

// TestSeedsLog runs seeds in which gateways write the log of changes while clients write rows, and die like them. The log has every committed transaction once, whole and
// in order, and a reader that has followed it from the beginning has seen the same.
func TestSeedsLog(t *testing.T) {
	defer func(all uint64) { *seeds = all }(*seeds)
	*seeds = (*seeds + 3) / 4 // they take longer than others
	eachSeed(t, runLog)
}

const (
	shared       = 8    // rows that transactions change beside their own
	ownRows      = 1000 // the transaction n has inserted the row ownRows + n
	logWriters   = 3
	gateways     = 2
	gatewayLives = 400 // requests until a gateway dies, at most
)

func runLog(w *raftsim.World) error {
	c, err := newCluster(w, size{machines: machines, joined: machines, replicas: 3, regions: 8})
	if err != nil {
		return err
	}
	l := &logged{c: c, wl: newWorkload(c)}
	var end context.CancelFunc
	l.ctx, end = context.WithCancel(context.Background())
	l.begin()
	err = runChaos(c, func() { l.wl.stop = true }, l.finished)
	end()
	return errors.Join(err, l.wl.quit())
}

// logged is a cluster with a log, and what clients have written.
type logged struct {
	ctx               context.Context // until the end of the run
	whole             bool            // the first region has had all replicas
	c                 *cluster
	wl                *workload
	history           []*logTxn // by their numbers
	on                bool      // there is a log
	read              []changed // what the follower has
	follows           *client
	checking, checked bool
}

// logTxn is a transaction that changes rows of the table. Each sets its number, so that no two write the same.
type logTxn struct {
	begin, end int // in ticks of the workload's clock
	status     listappend.Status
	rows       map[int64]int64 // number by row; 0: deleted
}

// changed is a transaction of the log.
type changed struct {
	seq    uint64
	before map[int64]int64
	after  map[int64]int64
}

func (l *logged) begin() {
	l.follows = l.wl.client("follower", nil, -1)
	l.wl.task(func() {
		l.c.w.Fail(l.open(l.follows).Start(context.Background()))
		l.on = true
	})
	on := func() bool { return l.on }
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

// split has a region split between rows, or in the log.
func (l *logged) split(rng *rand.Rand) {
	led := l.c.Led()
	l.whole = l.whole || len(led) == 1 && len(led[0].Region.Peers) == l.c.replicas
	if !l.whole || len(led) == 0 || len(led) >= l.c.regions || l.wl.stop {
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

// gateway runs the log's writer of one gateway after the other. Those that die leave everything as it is.
func (l *logged) gateway(id int, rng *rand.Rand) {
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

func (l *logged) open(cl *client) *changes.Store {
	return changes.Open(changes.Options{
		ID: cl.name, Client: cl.Client, Sizer: rowSizer{}, Logger: quiet,
		Schema:   func(context.Context, uint64) (*schema.Snapshot, error) { return logSchema(), nil },
		Barrier:  func(context.Context, uint64) error { return nil }, // nothing is collected
		Settings: func() changes.Settings { return changes.Settings{FileBytes: 100} },
	})
}

// rowSizer has each row take one byte.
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

// logSchema has the table t (id BIGINT PRIMARY KEY, n BIGINT).
func logSchema() *schema.Snapshot {
	t := &schema.Table{ID: logTable, DBID: 1, DB: "log", Name: "t"}
	for i, name := range []string{"id", "n"} {
		t.Columns = append(t.Columns, &schema.Column{ID: int64(i + 1), Name: name, Offset: i, Type: &tipb.FieldType{Tp: column.TypeLongLong, Flag: column.FlagNotNull}})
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

func (l *logged) write(id int, rng *rand.Rand) {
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

// change runs a transaction that inserts a row of its own, and changes some that all share.
func (l *logged) change(cl *client, rng *rand.Rand, n int64, out *logTxn) error {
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

// follow reads the log as it grows.
func (l *logged) follow() {
	ctx := l.ctx
	log := l.open(l.follows)
	for next := uint64(0); !l.checked && l.ctx.Err() == nil; {
		r, err := l.reader(ctx, log, next)
		for err == nil && !l.checked {
			var t *changes.Transaction
			var c changed
			if t, err = r.Next(ctx); err == nil {
				c, err = decode(ctx, t)
			}
			if err == nil {
				l.read, next = append(l.read, c), t.Seq+1
			}
		}
		l.c.w.Note("follower: goes on with %d after %v", next, err)
		if l.follows.sleep(ctx, time.Second) != nil {
			return
		}
	}
}

// reader begins with a transaction, or with the oldest for 0.
func (l *logged) reader(ctx context.Context, log *changes.Store, next uint64) (changes.Reader, error) {
	if next == 0 {
		files, err := log.Files(ctx)
		if err != nil {
			return nil, err
		}
		next = files[0].First
	}
	return log.Read(ctx, next)
}

func decode(ctx context.Context, t *changes.Transaction) (changed, error) {
	c := changed{seq: t.Seq, before: map[int64]int64{}, after: map[int64]int64{}}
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
