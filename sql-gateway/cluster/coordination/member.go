package coordination

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/semaphore"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/sql-gateway/cluster/liveness"
)

const (
	prefix        = "/scree/sql/"
	gatewayPrefix = prefix + "gateway/"
	lastKey       = prefix + "last"
	lockPrefix    = prefix + "lock/"
	fencePrefix   = prefix + "fence/"

	// The range of the gateways' records, whose keys end in a number. The placement driver has another key under gatewayPrefix,
	// which makes gateways of 0.5.0 and earlier fail.
	gatewaysStart, gatewaysEnd = gatewayPrefix + "0", gatewayPrefix + ":"

	variablePrefix = prefix + "variable/"
	restoreKey     = prefix + "restore"
	restorerKey    = prefix + "restorer"
	clusterKey     = prefix + "cluster"

	schemaNoticeKey = prefix + "schema"
)

const (
	// abandonAfter is for how long the gateway's lease may be expired before the holders of locks are told. They are fenced from the
	// expiry on, so this only has to outlast an election among the placement drivers.
	abandonAfter = 12 * time.Second
	requestMax   = 5 * time.Second
	retryEvery   = 500 * time.Millisecond
	leaveMax     = 2 * time.Second
	// livenessPoll is how often a wait for another gateway checks that it is alive.
	livenessPoll = 200 * time.Millisecond
)

// ErrLeaseLost means that the gateway has lost contact with the placement driver for so long that others may hold its locks.
var ErrLeaseLost = errors.New("placement driver unreachable")

// Options of a Member. The callbacks run on one goroutine of the member.
type Options struct {
	// Etcd is the placement driver's. It stays the caller's, and must outlive the member.
	Etcd *clientv3.Client
	// Lease is the gateway's, and must have its records in Etcd. The member's number and locks end with its epoch.
	Lease *liveness.Lease
	// Gateway is this gateway's record, without a number. A member that joins with the ID of another one takes its place: that
	// process must have died.
	Gateway Gateway
	// InitialVariables are the global variables that the first gateway of a cluster stores.
	InitialVariables map[string]string
	// LocksLost is called when user-level locks may have been lost.
	LocksLost func()
	// NumberLost is called when the gateway has a new number because another one has got the old one.
	NumberLost func()
	Logger     *slog.Logger
}

// Member is the membership of this gateway. It is safe for concurrent use.
type Member struct {
	o    Options
	etcd *clientv3.Client
	log  *slog.Logger

	number  atomic.Uint32
	lease   atomic.Pointer[lease]
	entries atomic.Uint64 // names entries in queues

	variables follower

	notices chan struct{} // a notice of a schema change is pending

	ctx  context.Context
	stop context.CancelFunc
	wg   sync.WaitGroup
}

// lease is the part of an epoch in which the member grants locks. Its context ends when the member gives those up, with
// ErrLeaseLost as the cause.
type lease struct {
	epoch *liveness.Epoch
	id    clientv3.LeaseID // the epoch's
	ctx   context.Context
	end   context.CancelCauseFunc
}

// Join makes a gateway a member until Close.
func Join(ctx context.Context, o Options) (*Member, error) {
	o.Gateway.Supports = feature.Latest()
	m := &Member{o: o, etcd: o.Etcd, log: o.Logger, notices: make(chan struct{}, 1)}
	m.variables.reading = semaphore.NewWeighted(1)
	m.ctx, m.stop = context.WithCancel(context.Background())
	enter := func() error {
		if err := m.storeInitialVariables(ctx); err != nil {
			return err
		}
		if err := m.evict(ctx); err != nil {
			return err
		}
		return m.register(ctx)
	}
	err := enter()
	for transient(err) && clock.Sleep(ctx, retryEvery) == nil { // such as during an election among the placement drivers
		err = enter()
	}
	if err != nil {
		return nil, fmt.Errorf("register the gateway with the placement driver: %w", err)
	}
	m.wg.Go(m.followLease)
	return m, nil
}

// Close stops the member. No method may be running. Closing Options.Lease then releases the number and all locks.
func (m *Member) Close() {
	m.stop()
	m.wg.Wait()
	m.lease.Load().end(ErrLeaseLost)
}

// Number is unique among the gateways that run, and from 1 to NumberMax.
func (m *Member) Number() uint32 { return m.number.Load() }

// followLease gives up the member's locks whenever their epoch has ended, or has been expired for abandonAfter.
func (m *Member) followLease() {
	for m.ctx.Err() == nil {
		l := m.lease.Load()
		select {
		case <-time.After(retryEvery):
			if l.epoch.Overdue() < abandonAfter {
				continue
			}
			m.log.Warn("cannot renew the gateway's lease; closing connections that hold locks")
		case <-l.epoch.Context().Done():
		case <-m.ctx.Done():
			return
		}
		m.rejoin()
	}
}

// rejoin replaces a lost lease.
func (m *Member) rejoin() {
	m.lease.Load().end(ErrLeaseLost)
	m.o.LocksLost()
	number := m.Number()
	for {
		ctx, cancel := context.WithTimeout(m.ctx, requestMax)
		err := m.register(ctx)
		cancel()
		if err == nil {
			break
		}
		m.log.Info("cannot get a gateway lease; retrying", "err", err)
		if clock.Sleep(m.ctx, retryEvery) != nil {
			return
		}
	}
	if m.Number() != number {
		m.o.NumberLost()
	}
}

// transient reports whether an operation that failed with err may succeed later.
func transient(err error) bool {
	var e rpctypes.EtcdError
	if errors.As(err, &e) {
		return e.Code() == codes.Unavailable
	}
	return status.Code(err) == codes.Unavailable
}

// Cluster returns a random id that distinguishes this cluster from all others, including one whose backup it was restored from. The
// first call in the cluster generates it.
func (m *Member) Cluster(ctx context.Context) (uint64, error) {
	own := strconv.FormatUint(rand.Uint64()|1, 10)
	resp, err := m.etcd.Txn(ctx).If(absent(clusterKey)).Then(clientv3.OpPut(clusterKey, own)).Else(clientv3.OpGet(clusterKey)).Commit()
	if err != nil {
		return 0, err
	}
	if !resp.Succeeded {
		own = string(resp.Responses[0].GetResponseRange().Kvs[0].Value)
	}
	return strconv.ParseUint(own, 10, 64)
}
