package pd

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/prometheus/client_golang/prometheus"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3client"
	"google.golang.org/grpc"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/clusterclock"
	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/internal/net/mux"
	"github.com/scree-db/scree/server/authz"
	"github.com/scree-db/scree/server/stopcheck"
	"github.com/scree-db/scree/storage/autoinc"
	"github.com/scree-db/scree/storage/engine/encryption"
)

// Options say where a member keeps its data and how it is reached.
type Options struct {
	Config
	Etcd EtcdConfig
	// Dir holds etcd's data.
	Dir string
	// ClientAddr serves pdpb and etcd, PeerAddr etcd's peers: host:port. Port 0 takes a free one.
	ClientAddr, PeerAddr string
	// AdvertiseAddr is what clients are told to dial, AdvertisePeerAddr the same for other members; empty: where they are served.
	AdvertiseAddr, AdvertisePeerAddr string
	// Join are addresses of members that run: this one joins them if Dir is new. None but its own: it is the first.
	Join []string
	// ClusterID, unless it is 0, is the only cluster that the member may join.
	ClusterID uint64
	// SelfContained is set if the process is a whole cluster. A copy of its directory may then run beside the original.
	SelfContained bool
	// ServerOptions are gRPC's: the codec above all.
	ServerOptions []grpc.ServerOption
	TLS           *certificate.Mutual // nil: plain text
	Guard         *authz.Guard        // nil: every client may do everything
	Dial          channel.DialFunc    // opens the connections that this member relays; nil: TCP
	// Hosts are the names of the process; see package crosssite.
	Hosts []string
	// StopCheck serves /can-stop. It may be nil.
	StopCheck *stopcheck.Process
	// AutoIncrement owns the AUTO_INCREMENT counters while this member leads. If it is nil, no values are served.
	AutoIncrement *autoinc.Service
	// PeerNames are the common names of certificates that may speak for other members; none: all may.
	PeerNames []string
	Keys      *encryption.Keyring // for what of etcd's data is encrypted; nil: nothing
	Logger    *slog.Logger        // nil: discard
	Now       func() time.Time
	// Clock is the cluster's time, which the caller runs; nil: Now.
	Clock *clusterclock.Clock
	// IsLocalStore reports whether the store at an address has this process's vote on the time. It is required with Clock.
	IsLocalStore func(addr string) bool
	Rand         *rand.Rand // nil: seeded by the runtime
}

func (o *Options) setDefaults() {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.AutoIncrement == nil {
		o.AutoIncrement = new(autoinc.Service)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Rand == nil {
		o.Rand = rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64()))
	}
	o.Etcd = o.Etcd.withDefaults()
	o.AdvertiseAddr = cmp.Or(o.AdvertiseAddr, o.ClientAddr)
	o.AdvertisePeerAddr = cmp.Or(o.AdvertisePeerAddr, o.PeerAddr)
}

// Server is one placement driver, in an embedded etcd. Of several one leads: see elections.
type Server struct {
	o         Options
	etcd      *embed.Etcd
	restarted bool             // etcd started with an existing raft log
	client    *clientv3.Client // of etcd, without a network
	elections *elections
	service   *Service
	meta      *metaService
	metrics   prometheus.Registerer
	mute      func() // silences etcd, which calls its end a failure
	stop      context.CancelFunc
	done      sync.WaitGroup
	closing   sync.Once
	closed    error // of the orderly end

	slow       atomic.Pointer[[]string] // see SetSlowMembers
	slowNotice atomic.Uint64            // the member under keySlowLeader, or 0
	fitness    *attachment              // detached while this member is slow

	attachment *attachment
	lost       lostRequests
	calls      clientCalls
	router     *channel.Router // of the relay service
	fileMu     sync.Mutex      // guards file and refused once the member serves
	refused    bool            // the file is final, and mistaken has the reason
	file       memberFile
	mistaken   chan error // capacity 1
	outOfRoom  chan error // capacity 1

	ports listeners
	mux   *mux.Server
}

// listen starts a member's etcd, on free ports where the options ask for that.
func listen(ctx context.Context, o Options) (*Server, error) {
	var ports listeners
	err := ports.open(&o, true)
	o.setDefaults()
	s := &Server{o: o, ports: ports, attachment: newAttachment(), mistaken: make(chan error, 1), outOfRoom: make(chan error, 1)}
	s.calls.self, s.fitness = o.AdvertiseAddr, newAttachment()
	s.router = channel.NewRouter(channel.RouterOptions{TLS: o.TLS, Dial: o.Dial}) // connects directly: nothing to close
	if err == nil {
		err = s.checkOwnDirectory(ctx)
	}
	if err == nil {
		err = s.ports.open(&s.o, false)
	}
	if err == nil {
		err = s.startEtcd(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, s.ports.closeClients(), s.ports.closePeers())
	}
	return s, nil
}

// Start runs a member until Close. It returns once it serves, or ctx is done.
func Start(ctx context.Context, o Options) (*Server, error) {
	s, err := listen(ctx, o)
	if err != nil {
		return nil, err
	}
	run, stop := context.WithCancel(context.Background())
	s.stop = stop
	lead, err := s.load(ctx)
	if err != nil {
		stop()
		s.abandon()
		return nil, err
	}
	s.serveClients()
	s.done.Go(func() { s.closed = s.run(run, lead) })
	for _, watch := range []func(context.Context){
		s.watchQuorum, s.watchClients, s.watchSpace, s.watchDisk, s.watchMembers, s.evictSlowLeaders, s.notifySlowLeaders,
		s.watchSlowNotices,
	} {
		s.done.Go(func() { s.runAttached(run, watch) })
	}
	s.done.Go(func() { s.lost.follow(run, s.etcd.Server.LeaderChangedNotify) })
	return s, nil
}

// runAttached runs task until ctx is done or etcd begins to stop, and keeps etcd's database open until task has returned. A member
// that is removed stops its etcd without Close, and a local read of the closed database would panic.
func (s *Server) runAttached(ctx context.Context, task func(context.Context)) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	returned, stopping := make(chan struct{}), s.etcd.Server.StoppingNotify()
	defer close(returned)
	s.etcd.Server.GoAttach(func() {
		<-stopping
		cancel()
		<-returned
	})
	select {
	case <-stopping: // etcd may have refused to attach the function
	default:
		task(ctx)
	}
}

// abandon ends a member that does not come to serve.
func (s *Server) abandon() {
	select {
	case <-s.etcd.Server.ReadyNotify():
	default:
		s.etcd.Server.HardStop() // it has no leadership to hand over
	}
	s.closeEtcd()
}

// load finds the cluster once etcd can read and write, and takes the lead if it is vacant: then it returns the reign.
func (s *Server) load(ctx context.Context) (*leaderTerm, error) {
	if err := s.awaitEtcd(ctx); err != nil {
		return nil, err
	}
	s.client = v3client.New(s.etcd.Server)
	var lead *leaderTerm
	err := s.retryDuringElection(ctx, func() (err error) {
		lead, err = s.enter(ctx)
		return err
	})
	return lead, err
}

// enter is one attempt of load.
func (s *Server) enter(ctx context.Context) (*leaderTerm, error) {
	if err := s.updateMembership(ctx); err != nil {
		return nil, err
	}
	if len(s.measureSpace().alarms) > 0 { // the following steps write
		if _, err := s.reclaimSpace(ctx); err != nil {
			return nil, err
		}
	}
	s.elections = &elections{
		etcd: s.client, member: uint64(s.etcd.Server.MemberID()),
		voters: s.voters, now: s.o.Now, config: s.o.Etcd,
	}
	id, err := clusterID(ctx, s.client, s.o.Now(), s.o.Rand)
	if err != nil {
		return nil, err
	}
	if err := s.checkFloor(ctx); err != nil {
		return nil, err
	}
	s.service = &Service{clusterID: id, addr: s.o.AdvertiseAddr, members: s.announcedMembers, etcd: s.client}
	s.meta = &metaService{clusterID: id, etcd: s.client}
	// etcd shows the process's registry at /metrics of the port that it serves. Several clusters may share a process.
	labels := prometheus.Labels{"cluster_id": strconv.FormatUint(id, 10)}
	s.metrics = prometheus.WrapRegistererWith(labels, prometheus.DefaultRegisterer)
	if err := s.stamp(ctx); err != nil {
		s.o.Logger.Warn("cannot stamp the placement driver's directory; retrying", "err", err)
	}
	s.o.Clock.SetMembers(s.OtherMembers())
	if s.hasWrongClock() {
		return nil, nil
	}
	return s.begin(ctx)
}

// begin takes the lead if it is vacant. nil: another member has it.
func (s *Server) begin(ctx context.Context) (*leaderTerm, error) {
	office, err := s.elections.campaign(ctx)
	if office == nil || err != nil {
		return nil, err
	}
	state, err := newEncryptedState(ctx, etcdState{office, &s.lost}, s.o.Keys)
	if err != nil {
		return nil, errors.Join(err, office.resign(ctx))
	}
	core, err := NewCore(ctx, s.o.Config, state, s.clocks(), s.o.Rand)
	if err == nil && s.voters() > 1 {
		err = clock.Sleep(ctx, office.takeoverPause(core.oracle))
	}
	if err == nil {
		err = s.metrics.Register(leaderMetrics{s, core})
	}
	if err != nil {
		return nil, errors.Join(err, office.resign(ctx))
	}
	core.log = s.o.Logger
	if s.o.SelfContained { // its stores have the same directory, and new ones need their ids before any has reported
		clear(core.reports.stores)
	}
	lead := newLeaderTerm(core, office)
	lead.expectsClocks.Store(core.expectClocks(!s.o.SelfContained))
	s.service.lead.Store(lead)
	return lead, nil
}

// run leads, or waits until it can, until ctx is done. An error is that of the orderly end.
func (s *Server) run(ctx context.Context, lead *leaderTerm) error {
	for {
		if lead != nil {
			if err := s.reign(ctx, lead); ctx.Err() != nil {
				return err
			}
			if lead.leadership.yielded.Load() && clock.Sleep(ctx, s.o.Etcd.attemptTimeout()) != nil {
				return nil
			}
			lead = nil
		}
		err := s.elections.awaitVacancy(ctx)
		if err == nil {
			err = s.elections.awaitSuccessor(ctx)
		}
		if err == nil {
			err = s.awaitHealthyCandidates(ctx)
		}
		if err == nil {
			lead, err = s.begin(ctx)
		}
		if err != nil {
			s.o.Logger.Warn("cannot take part in the election of a placement driver", "err", err)
			err = clock.Sleep(ctx, memberRetry)
		}
		if err != nil {
			return nil
		}
	}
}

// reign leads until the office is lost or ctx is done.
func (s *Server) reign(ctx context.Context, lead *leaderTerm) error {
	s.o.Logger.Info("this placement driver leads", "address", s.o.AdvertiseAddr)
	running, stop := context.WithCancel(ctx)
	var tasks sync.WaitGroup
	tasks.Go(func() { lead.run(running, s.service.header, s.o.Logger) })
	tasks.Go(func() { s.followWorkload(running, lead) })
	tasks.Go(func() { s.followGCProposals(running, lead) })
	tasks.Go(func() { s.reconcileMembers(running, lead) })
	s.beginAutoIncTerm(lead)
	lost := lead.leadership.keepAlive(ctx)
	s.endAutoIncTerm(lead)
	s.service.lead.Store(nil)
	stop()
	tasks.Wait()
	err := s.end(lead)
	if lead.leadership.transferred.Load() && err == nil {
		return nil
	}
	if lost != nil || err != nil && s.voters() > 1 { // a majority may have stopped before: whoever leads next can do without
		s.o.Logger.Warn("this placement driver no longer leads", "err", errors.Join(lost, err))
		return nil
	}
	return err
}

// end lets others lead, after what is not yet written.
func (s *Server) end(lead *leaderTerm) error {
	close(lead.over)
	s.metrics.Unregister(leaderMetrics{s, lead.Core})
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	return errors.Join(lead.Close(ctx), lead.leadership.resign(ctx))
}

// closeTimeout bounds what is written at the end.
const closeTimeout = 5 * time.Second

// Core is what this member knows while it leads; else nil.
func (s *Server) Core() *Core {
	if lead := s.service.lead.Load(); lead != nil {
		return lead.Core
	}
	return nil
}

// TS returns a timestamp without a round trip. ok is false if another member leads, who has to be asked.
func (s *Server) TS(ctx context.Context) (ts uint64, ok bool, err error) {
	lead := s.service.lead.Load()
	if lead == nil {
		return 0, false, nil
	}
	t, err := lead.timestamps(ctx, 1)
	if errors.Is(err, errNotLeader) {
		return 0, false, nil
	}
	return uint64(t), true, err
}

// Removed is closed when others have removed this member: it serves nobody any more.
func (s *Server) Removed() <-chan struct{} { return s.etcd.Server.StoppingNotify() }

// Addr is the address that clients dial.
func (s *Server) Addr() string { return s.o.AdvertiseAddr }

// Turn is the place of this member among all, from 0 on, for what they are to do one after another.
func (s *Server) Turn() int {
	return max(0, slices.IndexFunc(s.listMembers().all, func(m *pdpb.Member) bool { return m.MemberId == s.elections.member }))
}

// Restart stops the member, and starts it with the same options at the same addresses. After an error it can be called again.
func (s *Server) Restart(ctx context.Context) (*Server, error) {
	if err := s.Close(); err != nil {
		s.o.Logger.Warn("the placement driver has not stopped in order", "err", err)
	}
	return Start(ctx, s.o)
}

// Close writes what is not yet written and stops. Streams of clients are cut. Further calls do nothing.
func (s *Server) Close() error {
	s.closing.Do(s.close)
	return s.closed
}

func (s *Server) close() {
	s.stop()
	s.done.Wait()
	s.mute()
	s.mux.Close()
	s.closeEtcd()
}

// closeEtcd stops etcd, and returns when its database and the ports are closed. It needs the peer port to hand over its leadership.
func (s *Server) closeEtcd() {
	err := s.ports.closeClients()
	s.etcd.Close()
	if err = errors.Join(err, s.ports.closePeers()); err != nil {
		s.o.Logger.Warn("cannot close a port of the placement driver", "err", err)
	}
}
