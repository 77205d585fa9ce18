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

// A member renews its lease of leaseTime every renewEvery. It gives the lease up when the last renewal is abandonAfter old: before
// etcd does, and others can take the locks.
const (
	leaseTime    = 20 * time.Second
	abandonAfter = 15 * time.Second
	renewEvery   = 5 * time.Second
	retryEvery   = 500 * time.Millisecond
	leaveMax     = 2 * time.Second
)

// ErrLeaseLost means that the gateway has lost contact with the placement driver for so long that others may hold its locks.
var ErrLeaseLost = errors.New("placement driver unreachable")

// Options of a Member. The callbacks run on the goroutine that renews the lease.
type Options struct {
	// Etcd is the placement driver's. It stays the caller's, and must outlive the member.
	Etcd *clientv3.Client
	// Gateway is this gateway's record, without a number. A member that joins with the ID of another one takes its place: that
	// process must have died.
	Gateway Gateway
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
	entries atomic.Uint64    // names entries in queues
	granted clientv3.LeaseID // the latest, whether or not registration succeeded; belongs to register

	variables follower

	expired chan struct{} // an operation has found the lease expired
	notices chan struct{} // a notice of a schema change is pending

	ctx  context.Context
	stop context.CancelFunc
	wg   sync.WaitGroup
}

// lease is one lease of etcd. Its context ends when the member gives it up, with ErrLeaseLost as the cause.
type lease struct {
	id  clientv3.LeaseID
	ctx context.Context
	end context.CancelCauseFunc
}

// Join makes a gateway a member until Close.
func Join(ctx context.Context, o Options) (*Member, error) {
	o.Gateway.Supports = feature.Latest()
	m := &Member{o: o, etcd: o.Etcd, log: o.Logger, expired: make(chan struct{}, 1), notices: make(chan struct{}, 1)}
	m.variables.reading = semaphore.NewWeighted(1)
	m.ctx, m.stop = context.WithCancel(context.Background())
	enter := func() error {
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
	m.wg.Go(m.renew)
	return m, nil
}

// Close releases the number and all locks. No method may be running.
func (m *Member) Close() {
	m.stop()
	m.wg.Wait()
	m.lease.Load().end(ErrLeaseLost)
	ctx, cancel := context.WithTimeout(context.Background(), leaveMax)
	defer cancel()
	if err := m.revoke(ctx, m.granted); err != nil { // which may be of a registration whose end was not awaited
		m.log.Debug("gateway lease not released; it will expire", "err", err)
	}
}

// Number is unique among the gateways that run, and from 1 to NumberMax.
func (m *Member) Number() uint32 { return m.number.Load() }

// renew keeps the lease alive, and replaces it when it is lost.
func (m *Member) renew() {
	renewed, wait := time.Now(), renewEvery
	for {
		select {
		case <-time.After(wait):
		case <-m.expired:
		case <-m.ctx.Done():
			return
		}
		sent := time.Now()
		ctx, cancel := context.WithTimeout(m.ctx, min(renewEvery, abandonAfter-sent.Sub(renewed)))
		_, err := m.etcd.KeepAliveOnce(ctx, m.lease.Load().id)
		cancel()
		switch {
		case err == nil:
			renewed, wait = sent, renewEvery
		case m.ctx.Err() != nil:
			return
		case errors.Is(err, rpctypes.ErrLeaseNotFound), time.Since(renewed) > abandonAfter-retryEvery:
			m.log.Warn("gateway lease lost; closing connections that hold user-level locks", "err", err)
			m.rejoin()
			renewed, wait = time.Now(), renewEvery
		default:
			wait = retryEvery
		}
	}
}

// rejoin replaces a lost lease.
func (m *Member) rejoin() {
	m.lease.Load().end(ErrLeaseLost)
	m.o.LocksLost()
	number := m.Number()
	for {
		ctx, cancel := context.WithTimeout(m.ctx, renewEvery)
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

// leaseExpired is called by operations that find that etcd does not know l any more, before renew notices.
func (m *Member) leaseExpired() {
	select {
	case m.expired <- struct{}{}:
	default: // renew is about to look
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
