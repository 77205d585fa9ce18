package sim

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/sql-gateway/meta/autoid"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/autoinc"
)

// idCluster has processes that each run a gateway's autoid.Allocator and an autoinc.Service, on simulated stores. It models what
// surrounds them: the election of the leader, and the messages to it.
type idCluster struct {
	*workload
	table   *schema.Table
	version int64 // of the schema
	lossy   bool  // messages to the leader get lost, and so do its responses

	processes []*idProcess // the latest life of each
	lives     []*idProcess
	leader    *idProcess // may be nil
	term      int        // the one whose lease is valid
}

type idProcess struct {
	*client
	service autoinc.Service
	ids     *autoid.Allocator
	// stopping is set when it accepts no more statements, of which it is running some.
	stopping   bool
	statements int
}

func newIDCluster(wl *workload, processes int) *idCluster {
	id := &schema.Column{Type: &tipb.FieldType{Tp: column.TypeLongLong, Flag: column.FlagAutoIncr}}
	table := &schema.Table{ID: 100, AutoIncStart: 1, Columns: []*schema.Column{id}}
	c := &idCluster{workload: wl, table: table, processes: make([]*idProcess, processes)}
	for i := range c.processes {
		c.start(i)
	}
	return c
}

func (c *idCluster) start(i int) {
	p := &idProcess{client: c.client(fmt.Sprintf("process %d.%d", i, len(c.lives)), nil, -1)}
	remote := func(ctx context.Context, message []byte) ([]byte, error) { return c.askLeader(ctx, p, message) }
	p.service.Start(autoinc.Options{Client: p.Client, Sleep: p.sleep, Logger: quiet}, remote)
	begin := func(ctx context.Context) (autoid.Txn, error) { return p.Begin(ctx) }
	p.ids = autoid.New(begin, &p.service, func() int64 { return c.version })
	c.processes[i], c.lives = p, append(c.lives, p)
}

// askLeader is an autoinc.Remote. A message reaches the process that led when it was sent.
func (c *idCluster) askLeader(ctx context.Context, from *idProcess, message []byte) ([]byte, error) {
	for {
		to := c.leader
		if err := from.travel(ctx, raftsim.Name(ctx)+" asks"); err != nil {
			return nil, err
		}
		if to != nil && !to.dead && !to.paused {
			response, err := to.service.Serve(ctx, message)
			if err := from.travel(ctx, raftsim.Name(ctx)+" is answered"); err != nil {
				return nil, err
			}
			if lost := to.dead || c.lossy && c.c.w.Rand().IntN(50) == 0; !lost && !errors.Is(err, autoinc.ErrNotOwner) {
				return response, err
			}
		}
		if err := from.sleep(ctx, 20*time.Millisecond); err != nil {
			return nil, err
		}
	}
}

// elect ends the lease of the leader, which does not learn of that, and begins a term of p.
func (c *idCluster) elect(p *idProcess) {
	c.term++
	term := c.term
	c.leader = p
	c.c.w.Note("%s leads in term %d", p.name, term)
	p.service.BeginTerm(autoinc.Term{Valid: func() bool { return c.term == term }})
}

// step runs a part of a stop, and then waits for the task's turn.
func (c *idCluster) step(do func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	err := do(ctx)
	c.await("step", always)
	return err
}

func (c *idCluster) await(what string, ready func() bool) {
	c.tasks.Await(raftsim.WithName(context.Background(), what), ready)
}

func (c *idCluster) sleep(d time.Duration) {
	c.tasks.Sleep(raftsim.WithName(context.Background(), "pause"), d)
}

// successor returns another process than number i.
func (c *idCluster) successor(i int) *idProcess {
	return c.processes[(i+1+c.c.w.Rand().IntN(len(c.processes)-1))%len(c.processes)]
}

// transfer has process i resign, if it leads.
func (c *idCluster) transfer(i int) error {
	p := c.processes[i]
	if c.leader != p {
		return nil
	}
	err := c.step(p.service.EndTerm)
	c.elect(c.successor(i))
	return err
}

// restart stops process i in the order of server/node, and starts it again.
func (c *idCluster) restart(i int) error {
	p := c.processes[i]
	p.stopping = true
	c.await("statements", func() bool { return p.statements == 0 })
	err := c.step(p.service.Drain)
	c.sleep(time.Duration(c.c.w.Rand().IntN(100)) * time.Millisecond)
	err = errors.Join(err, c.step(p.service.Close), c.transfer(i))
	c.start(i)
	return err
}

// crash kills process i, and starts it again.
func (c *idCluster) crash(i int) {
	p := c.processes[i]
	p.dead, p.stopping = true, true
	if c.start(i); c.leader == p {
		c.elect(c.successor(i))
	}
}

// close ends the goroutines of all owners, after their clients have died.
func (c *idCluster) close() {
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	for _, p := range c.lives {
		_ = p.service.Close(ended) // it cannot return values any more
	}
}

func updateCounter(ctx context.Context, cl *client, key []byte, change func(stored uint64) (value uint64, writes bool)) error {
	txn, err := cl.Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	stored, err := readCounter(ctx, txn.Get, key)
	if err != nil {
		return err
	}
	if value, writes := change(stored); writes {
		return errors.Join(txn.Set(key, autoinc.EncodeCounter(value)), txn.Commit(ctx))
	}
	return nil
}

func readCounter(ctx context.Context, get func(context.Context, []byte) ([]byte, error), key []byte) (uint64, error) {
	val, err := get(ctx, key)
	if err != nil {
		return 0, err
	}
	return autoinc.DecodeCounter(key, val)
}
