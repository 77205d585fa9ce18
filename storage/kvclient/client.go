package kvclient

import (
	"context"
	"errors"
	"io"
	"iter"
	"log/slog"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/storage"
)

// Options tune a Client; the zero value is right for most.
type Options struct {
	// TxnBytesMax bounds the keys and values one transaction buffers (default 1 GiB), unless it can spill.
	TxnBytesMax int
	// Spill, if not nil, lets transactions of any size move their writes and locks to temporary files.
	Spill SpillSpace
	// SpillBytes is the memory from which a transaction spills (default 256 MiB). Smaller ones spill while all transactions
	// together have twice as much.
	SpillBytes int
	// FlushBytes is how much a bulk write has in its buffer when it is sent with some 100 bytes for each key (default 32 MiB).
	FlushBytes int
	// IngestBytes bounds the pairs that all ingestions have in flight together (default 1 GiB). Below 64 MiB, SSTables get smaller.
	IngestBytes int
	// Concurrency is the number of region requests that one operation has in flight (default: twice the cores, at least 4).
	Concurrency int
	// ReadBudget and WriteBudget bound the time an operation spends in back-off (defaults 20 s and 40 s).
	ReadBudget, WriteBudget time.Duration
	// Sleep, Now and Rand (uniform in [0, 1)) are time and chance; the simulation passes its own.
	Sleep  func(ctx context.Context, d time.Duration) error
	Now    func() time.Time
	Rand   func() float64
	Logger *slog.Logger
	// Slowdown returns a factor of at least 1 for the budgets and for the time to live of locks. By default it follows the CPU
	// shortage of a Scree server, and is 1 in other programs.
	Slowdown func() int
	// Zone is where the client is, as the label zone of stores says it; see FromClosest.
	Zone string
	// LocalStore is the store in the same process, if there is one; see TxnOptions.
	LocalStore LocalStore
	// TLS has the certificates for a cluster that speaks TLS. Open uses them.
	TLS TLSFiles
}

// LocalStore describes the store of a Scree node to the client in its process.
type LocalStore struct {
	ID uint64 // 0 if there is none
	// AwaitAcknowledged is that of storage.ReplicatedStore.
	AwaitAcknowledged func(context.Context, storage.LogPosition) error
	// NoteMultiRegionCommit, if set, is called for each region of a commit that takes one phase if one store leads them all.
	NoteMultiRegionCommit func(region uint64)
	// NoteCommitRegions, if set, is called once for such a commit, with the ascending IDs of its regions. keys yields
	// its keys in ascending order, each with the ID of its region. Both are valid only during the call.
	NoteCommitRegions func(regions []uint64, keys iter.Seq2[uint64, []byte])
}

// TLSFiles are the paths of the client's certificate and key, and of the certificate of the cluster's authority.
type TLSFiles = certificate.Files

func (o *Options) fill() {
	setDefault(&o.TxnBytesMax, 1<<30)
	setDefault(&o.SpillBytes, 256<<20)
	setDefault(&o.FlushBytes, 32<<20)
	setDefault(&o.IngestBytes, 1<<30)
	setDefault(&o.Concurrency, max(4, 2*runtime.GOMAXPROCS(0)))
	setDefault(&o.ReadBudget, 20*time.Second)
	setDefault(&o.WriteBudget, 40*time.Second)
	if o.Sleep == nil {
		o.Sleep = clock.Sleep
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Slowdown == nil {
		o.Slowdown = overload.Factor
	}
	if o.Rand == nil {
		o.Rand = rand.Float64
	}
	if o.Logger == nil {
		o.Logger = slog.Default()
	}
}

func setDefault[T int | time.Duration](v *T, d T) {
	if *v <= 0 {
		*v = d
	}
}

// Client reads and writes the keys of a cluster. One is enough for a program. Safe for concurrent use.
type Client struct {
	*router    // by keys of transactions
	placement  Placement
	features   *feature.Gate
	resolver   *resolver
	turn       atomic.Uint64 // of replicas to be read
	exchange   exchangeStores
	oracle     oracle
	barriers   sync.Map                                   // *leaderBarriers by store ID
	cleanups   sync.Map                                   // *Cleanup by start timestamp
	leaseEnded atomic.Pointer[func(storage.LeaseID) bool] // see WatchLeases

	followerAcks, speculation, replicaRefresh suspension
	buffered                                  atomic.Int64 // the memory of the large buffers that can spill
	plain                                     *router      // by raw keys of API V1
	owned                                     []io.Closer  // what Open has made

	ingestSlots chan struct{} // has an element for each SSTable in flight

	// background runs secondary commits and roll-backs of failed prewrites; Close lets it finish.
	background  sync.WaitGroup
	backlog     atomic.Int64 // see addToBacklog
	hugeBacklog atomic.Int64
	ctx         context.Context
	cancel      context.CancelCauseFunc
	// heartbeats are those of transactions under way, and beats counts their goroutines; Close ends them.
	heartbeats heartbeats
	beats      sync.WaitGroup
	beating    context.Context
	stopBeat   context.CancelFunc

	intentQueue intentQueue
}

// New makes a client of a cluster that is reached by other means than those of Open, such as one in the same process.
func New(p Placement, d Dialer, opts Options) *Client {
	opts.fill()
	c := &Client{placement: p, ingestSlots: make(chan struct{}, max(opts.IngestBytes/opts.sstableBytes(), 1))}
	c.router = &router{opts: opts, stores: newStores(p, d), regions: newRegionCache(p, txnKeys, opts.Now), metrics: newMetrics()}
	c.plain = &router{opts: opts, stores: c.stores, regions: newRegionCache(p, plainKeys, opts.Now), metrics: c.metrics}
	c.features = featuresOf(p)
	c.ctx, c.cancel = context.WithCancelCause(context.Background())
	c.beating, c.stopBeat = context.WithCancel(c.ctx)
	c.resolver = newResolver(c)
	return c
}

// closeGrace is how long Close lets secondary commits finish: locks they leave behind are resolved by later readers.
const closeGrace = 5 * time.Second

// Close waits for commits under way and stops background work.
func (c *Client) Close() error {
	c.stopBeat()
	c.beats.Wait()
	done := make(chan struct{})
	go func() { c.background.Wait(); close(done) }()
	grace, stop := context.WithTimeout(context.Background(), closeGrace)
	defer stop()
	select {
	case <-done:
	case <-grace.Done():
	}
	c.cancel(errClosed)
	<-done
	var err error
	for _, o := range c.owned {
		err = errors.Join(err, o.Close())
	}
	return err
}

// spawn runs f in the background, under a context that ends with the client.
func (c *Client) spawn(f func(ctx context.Context)) {
	c.background.Add(1)
	go func() {
		defer c.background.Done()
		f(c.ctx)
	}()
}

// TS returns a new timestamp.
func (c *Client) TS(ctx context.Context) (uint64, error) {
	defer c.took(c.metrics.timestamps, c.opts.Now())
	defer waits.Enter(ctx, waits.Timestamp).Leave()
	ts, err := c.placement.TS(ctx)
	if err == nil {
		return ts, nil
	}
	err = c.newBackoff(c.opts.ReadBudget).askPD(ctx, func() error {
		ts, err = c.placement.TS(ctx)
		return err
	})
	var spent *budgetError
	if errors.As(err, &spent) {
		return 0, &PlacementTimeoutError{Cause: spent.cause}
	}
	return ts, err
}

// Snapshot reads at ts. math.MaxUint64 is "latest" and allowed for single keys only.
func (c *Client) Snapshot(ts uint64) *Snapshot { return &Snapshot{c: c, ts: ts} }
