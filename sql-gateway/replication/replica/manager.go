package replica

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	driver "github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// Options configures a Manager. All fields are required.
type Options struct {
	// ID identifies this gateway. Cluster returns the cluster ID.
	ID      string
	Cluster func(ctx context.Context) (uint64, error)
	Client  *kvclient.Client
	// Lead reports whether this gateway is the leader that runs a channel. It acquires the leadership if there is no leader. Leave
	// resigns it.
	Lead  func(ctx context.Context, channel string) (bool, error)
	Leave func(ctx context.Context, channel string)
	Dial  Dial
	// Session creates a session for a worker. Workers returns the number of workers for a channel that starts now.
	Session func() Session
	Workers func() int
	// Table returns the named table, or nil.
	Table func(db, name string) *schema.Table
	// Gateway returns the configuration of a client connection to this gateway that may read all tables.
	Gateway func() *driver.Config
	// Failure converts an error to the code and message that clients see.
	Failure func(ctx context.Context, err error) (code uint16, message string)
	// Passing reports whether an error is a transient failure of the cluster, unrelated to the transaction being applied.
	Passing func(ctx context.Context, err error) bool
	Now     func() time.Time
	Logger  *slog.Logger
	// Variable returns a global integer variable, and ResetVariables restores the defaults of global variables. START REPLICA
	// consumes sql_replica_skip_counter with them.
	Variable       func(name string) int64
	ResetVariables func(ctx context.Context, names ...string) error
	// Purged returns the GTID set that was assigned to gtid_purged: the transactions that the cluster has from a dump.
	Purged func() string
}

// Manager runs the replication channels that this gateway leads. The goroutine that calls Run owns running and cluster. Other
// goroutines may only call Wake and Known. Each running channel has its own goroutine.
type Manager struct {
	o       Options
	wake    chan struct{}
	running map[string]*runner
	cluster uint64 // cluster ID; 0 until it is known
	known   atomic.Pointer[[]Status]
}

// NewManager returns a Manager. Call Run to start it.
func NewManager(o Options) *Manager {
	return &Manager{o: o, wake: make(chan struct{}, 1), running: make(map[string]*runner)}
}

// reconcileInterval is how often the manager reads the stored channels.
const reconcileInterval = time.Second

// Wake makes the manager read the stored channels without waiting for the next interval.
func (m *Manager) Wake() {
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

// Known returns, without I/O, the status of all channels as the manager last read it. The caller must not change it.
func (m *Manager) Known() []Status {
	if list := m.known.Load(); list != nil {
		return *list
	}
	return nil
}

// Run runs channels until ctx is done.
func (m *Manager) Run(ctx context.Context) {
	tick := clock.NewTicker(reconcileInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			for name := range m.running {
				m.stop(context.WithoutCancel(ctx), name)
			}
			return
		case <-tick.C:
		case <-m.wake:
		}
		if err := m.reconcile(ctx); err != nil && ctx.Err() == nil {
			m.o.Logger.Warn("cannot reconcile replication channels", "err", err)
		}
	}
}

// reconcile starts the channels that should run on this gateway and stops the others.
func (m *Manager) reconcile(ctx context.Context) error {
	list, err := Statuses(ctx, m.o.Client)
	if err != nil {
		return err
	}
	if m.known.Store(&list); len(list)+len(m.running) == 0 {
		return nil
	}
	if m.cluster == 0 {
		if m.cluster, err = m.o.Cluster(ctx); err != nil {
			return err
		}
	}
	wanted := make(map[string]*Status, len(list))
	for i := range list {
		if s := &list[i]; s.shouldRun(m.cluster) {
			wanted[s.Channel.Name] = s
		}
	}
	for name, r := range m.running {
		s := wanted[name]
		select {
		case <-r.ended:
			s = nil
		default:
		}
		if s == nil || s.Channel.Generation != r.ch.Generation {
			m.stop(ctx, name)
		}
	}
	for name, s := range wanted {
		if m.running[name] != nil {
			continue
		}
		leads, err := m.o.Lead(ctx, name)
		if err != nil {
			return err
		}
		if leads {
			m.start(ctx, s)
		}
	}
	return nil
}

func (m *Manager) start(ctx context.Context, s *Status) {
	ch := *s.Channel // the runner changes it, and Known shares the original
	r := &runner{m: m, ch: &ch, ended: make(chan struct{})}
	r.state = State{Gateway: m.o.ID, Generation: s.Channel.Generation, Complete: s.State.Complete}
	if s.State.Generation == ch.Generation { // only the gateway is new, so the source stays known while it reconnects
		r.state.ServerID, r.state.ServerUUID = s.State.ServerID, s.State.ServerUUID
	}
	ctx, r.cancel = context.WithCancelCause(ctx)
	m.running[r.ch.Name] = r
	go r.loop(ctx)
}

func (m *Manager) stop(ctx context.Context, name string) {
	r := m.running[name]
	r.cancel(ErrTakenOver)
	<-r.ended
	delete(m.running, name)
	m.o.Leave(ctx, name)
}

func (m *Manager) failure(ctx context.Context, err error) *Failure {
	code, message := m.o.Failure(ctx, err)
	return &Failure{Code: code, Message: message, Time: m.o.Now()}
}
