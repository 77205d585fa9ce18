package replica

import (
	"context"
	"log/slog"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// Options of a Manager. All are needed.
type Options struct {
	// ID tells this gateway from others, and Cluster the cluster from others.
	ID      string
	Cluster func(ctx context.Context) (uint64, error)
	Client  *kvclient.Client
	// Lead reports whether this gateway is the one that runs a channel, and makes it so if no other is. Leave ends that.
	Lead  func(ctx context.Context, channel string) (bool, error)
	Leave func(ctx context.Context, channel string)
	Dial  Dial
	// Session makes a session for a worker; Workers is how many a channel has that starts now.
	Session func() Session
	Workers func() int
	// Table finds a table; nil: there is none.
	Table func(db, name string) *schema.Table
	// Failure gives an error the code and text that clients see.
	Failure func(ctx context.Context, err error) (code uint16, message string)
	// Passing reports whether an error is one of the cluster's, and has nothing to do with what is applied.
	Passing func(ctx context.Context, err error) bool
	Now     func() time.Time
	Logger  *slog.Logger
}

// Manager runs channels in a gateway.
type Manager struct {
	o       Options
	wake    chan struct{}
	running map[string]*run
	cluster uint64 // 0: not known yet
}

// NewManager makes a Manager; Run is its life.
func NewManager(o Options) *Manager {
	return &Manager{o: o, wake: make(chan struct{}, 1), running: make(map[string]*run)}
}

// lookEvery is how often the channels are looked at.
const lookEvery = time.Second

// Wake has the manager look at the channels now.
func (m *Manager) Wake() {
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

// Run runs channels until ctx ends.
func (m *Manager) Run(ctx context.Context) {
	tick := time.NewTicker(lookEvery)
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
		if err := m.look(ctx); err != nil && ctx.Err() == nil {
			m.o.Logger.Warn("cannot look at the replication channels", "err", err)
		}
	}
}

// look starts the channels that are to run here, and ends the others.
func (m *Manager) look(ctx context.Context) error {
	list, err := Statuses(ctx, m.o.Client)
	if err != nil || len(list)+len(m.running) == 0 {
		return err
	}
	if m.cluster == 0 {
		if m.cluster, err = m.o.Cluster(ctx); err != nil {
			return err
		}
	}
	wanted := make(map[string]*Status, len(list))
	for i := range list {
		if s := &list[i]; s.goesOn(m.cluster) {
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
			m.start(ctx, s.Channel)
		}
	}
	return nil
}

func (m *Manager) start(ctx context.Context, ch *Channel) {
	r := &run{m: m, ch: ch, ended: make(chan struct{})}
	ctx, r.cancel = context.WithCancelCause(ctx)
	m.running[ch.Name] = r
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
