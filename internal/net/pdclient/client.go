// Package pdclient talks to the placement driver: what a gateway asks of it (timestamps, regions, stores: kvclient's
// Placement) and what a storage node tells it (registration, heartbeats, splits).
//
// Discovery and region queries go through tikv/pd/client, as do timestamps while there is no multiplexed connection. That library
// has no calls of the storage side, which therefore go to the leader's pdpb.PD directly.
package pdclient

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/tikv/pd/client/clients/router"
	"github.com/tikv/pd/client/errs"
	"github.com/tikv/pd/client/opt"
	"google.golang.org/grpc"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/coalesce"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/internal/net/mux"
)

// Options tune a Client; the zero value is right for a client of a remote placement driver.
type Options struct {
	// TS, when not nil, gives timestamps without asking over the network: where a placement driver runs in this process. ok is false
	// while another one leads.
	TS     func(ctx context.Context) (ts uint64, ok bool, err error)
	TLS    *certificate.Mutual // nil: plain text
	Logger *slog.Logger        // nil: discard
	Dial   channel.DialFunc    // opens direct connections to placement drivers and stores; nil: TCP
	// Driver is the value of DriverHeader, if the process runs a placement driver.
	Driver string
	// Outdated, if not nil, is called whenever the client finds that the cluster needs another release. It must not block.
	Outdated func(error)
	// AnyVersion accepts a cluster below feature.Floor. It is for operators, who inspect and finalize such a cluster.
	AnyVersion bool
}

// Client is safe for concurrent use.
type Client struct {
	library    atomic.Pointer[library]
	tls        *certificate.Mutual
	router     *channel.Router
	clusterID  uint64
	ts         func(ctx context.Context) (ts uint64, ok bool, err error) // nil: there is none in this process
	dial       []grpc.DialOption
	driver     string
	features   *feature.Gate
	outdated   func(error)
	belowFloor atomic.Bool // see checkFloor
	anyVersion bool
	http       *http.Client
	log        *slog.Logger
	latest     atomic.Uint64 // the greatest timestamp returned
	opened     time.Time
	origin     atomic.Int64 // the placement driver's clock at opened, in milliseconds, as derived from latest
	batcher    coalesce.Group[uint64]
	etcds      etcdClients
	shared     sharedEtcd
	slow       slowMembers
	running    context.Context // done when the client is closed
	end        context.CancelFunc
	wg         sync.WaitGroup

	mu     sync.Mutex
	conn   *grpc.ClientConn // to the leader at url
	url    string
	mux    *mux.Client // to the leader at muxURL; nil before the first timestamp
	muxURL string
}

// Connect finds the cluster behind addrs (host:port each).
func Connect(ctx context.Context, addrs []string, o Options) (*Client, error) {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	links := channel.NewRouter(channel.RouterOptions{TLS: o.TLS, Dial: o.Dial, Logger: o.Logger})
	links.SetDrivers(hosts(addrs))
	c := &Client{
		tls: o.TLS, router: links, ts: o.TS, driver: o.Driver, http: newHTTPClient(o.TLS, links), log: o.Logger, opened: time.Now(),
	}
	links.SetSlow(c.isSlowAddress)
	c.features, c.outdated, c.anyVersion = feature.NewGate(0, c.refreshVersion), o.Outdated, o.AnyVersion
	codec := grpc.WithDefaultCallOptions(grpc.ForceCodecV2(channel.Codec()))
	c.dial = []grpc.DialOption{grpc.WithTransportCredentials(o.TLS.Credentials()), channel.ConnectParams(), codec}
	lib, err := c.openPatiently(ctx, addrs)
	if err != nil {
		err = errors.Join(err, links.Close())
		return nil, fmt.Errorf("connect to the placement driver at %s: %w", strings.Join(addrs, ", "), err)
	}
	c.library.Store(lib)
	c.clusterID = lib.GetClusterID(ctx)
	links.SetCluster(c.clusterID)
	c.running, c.end = context.WithCancel(context.Background())
	c.batcher.Request, c.batcher.Lifetime = c.requestTimestamps, c.running
	if err := c.awaitVersion(ctx); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	c.wg.Go(func() { c.followMembers(c.running) })
	c.wg.Go(func() { c.followStores(c.running) })
	return c, nil
}

// Close ends all streams.
func (c *Client) Close() (err error) {
	c.end()
	c.wg.Wait()
	closed := c.shared.close()
	defer func() { err = errors.Join(closed, err) }()
	c.library.Load().close()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closeMux()
	if c.conn == nil {
		return c.router.Close()
	}
	conn := c.conn
	c.conn = nil
	return errors.Join(conn.Close(), c.router.Close())
}

// ClusterID names the cluster.
func (c *Client) ClusterID() uint64 { return c.clusterID }

// TS returns a new timestamp.
func (c *Client) TS(ctx context.Context) (uint64, error) {
	ts, err := c.newTS(ctx)
	if err != nil {
		return 0, err
	}
	for latest := c.latest.Load(); latest < ts && !c.latest.CompareAndSwap(latest, ts); {
		latest = c.latest.Load()
	}
	c.origin.Store(tso.Time(ts).UnixMilli() - time.Since(c.opened).Milliseconds())
	return ts, nil
}

// LatestTS is the greatest timestamp that TS has returned; 0 before the first.
func (c *Client) LatestTS() uint64 { return c.latest.Load() }

// EstimateTS returns the last timestamp that TS has returned, advanced by the time since then; 0 before the first. It does not
// depend on this machine's wall clock. The result is not a timestamp to read or write at.
func (c *Client) EstimateTS() uint64 {
	origin := c.origin.Load()
	if origin == 0 {
		return 0
	}
	return tso.Compose(origin+time.Since(c.opened).Milliseconds(), 0)
}

func (c *Client) newTS(ctx context.Context) (uint64, error) {
	if ts, ok, err := c.LocalTS(ctx); ok || err != nil {
		return ts, err
	}
	if first, position, err := c.batcher.Do(ctx); err == nil { // otherwise the library finds the leader, or reports the error
		return first + uint64(position), nil
	}
	physical, logical, err := c.lib().GetTS(ctx)
	if err != nil {
		return 0, fmt.Errorf("timestamp: %w", err)
	}
	return tso.Compose(physical, uint64(logical)), nil
}

// Region finds the region of an encoded key, with its leader (nil if unknown). Without a region it returns nil, nil, nil.
func (c *Client) Region(ctx context.Context, encodedKey []byte) (*metapb.Region, *metapb.Peer, error) {
	r, err := withLeader(ctx, c, 0, func() (*router.Region, error) { return c.lib().GetRegion(ctx, encodedKey) })
	if err != nil || r == nil {
		return nil, nil, err
	}
	return r.Meta, r.Leader, nil
}

// ScanRegions lists up to limit regions in key order, from the one with the encoded key start on, as far as end; an
// empty end is no bound.
func (c *Client) ScanRegions(ctx context.Context, start, end []byte, limit int) ([]*pdpb.Region, error) {
	rpc, err := c.leader()
	if err != nil {
		return nil, err
	}
	//nolint:staticcheck // placement drivers of all releases serve it
	resp, err := rpc.ScanRegions(ctx, &pdpb.ScanRegionsRequest{Header: c.header(), StartKey: start, EndKey: end, Limit: int32(limit)})
	return resp.GetRegions(), c.check(resp, err)
}

// Store finds a store by id that has not been removed.
func (c *Client) Store(ctx context.Context, id uint64) (*metapb.Store, error) {
	store, err := withLeader(ctx, c, 0, func() (*metapb.Store, error) { return c.lib().GetStore(ctx, id) })
	if err == nil && store == nil {
		err = fmt.Errorf("store %d has been removed from the cluster", id)
	}
	return store, err
}

// Stores lists all stores but the buried.
func (c *Client) Stores(ctx context.Context) ([]*metapb.Store, error) {
	stores, err := withLeader(ctx, c, c.failoverTime(), func() ([]*metapb.Store, error) {
		return c.lib().GetAllStores(ctx, opt.WithExcludeTombstone())
	})
	if err == nil {
		c.setRelays(stores)
	}
	return stores, err
}

// leader is pdpb.PD at the member that leads now.
func (c *Client) leader() (pdpb.PDClient, error) {
	conn, err := c.leaderConn()
	if err != nil {
		return nil, err
	}
	return pdpb.NewPDClient(conn), nil
}

// leaderConn returns the connection to the current leader.
func (c *Client) leaderConn() (*grpc.ClientConn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.running.Err() != nil {
		return nil, errors.New("the client of the placement driver is closed")
	}
	url := c.lib().GetLeaderURL()
	if url == "" {
		return nil, errors.New("the placement driver has no leader")
	}
	if c.conn != nil && c.url == url {
		return c.conn, nil
	}
	_, addr, ok := strings.Cut(url, "://")
	if !ok {
		addr = url
	}
	retry := []grpc.DialOption{grpc.WithChainUnaryInterceptor(c.retryAtLeader)}
	conn, err := grpc.NewClient("passthrough:///"+addr, slices.Concat(retry, c.router.LivenessOptions(), c.dial)...)
	if err != nil {
		return nil, fmt.Errorf("dial the placement driver: %w", err)
	}
	if c.conn != nil {
		if err := c.conn.Close(); err != nil {
			c.log.Debug("close the connection to the placement driver's old leader", "err", err)
		}
	}
	c.conn, c.url = conn, url
	return conn, nil
}

// Component is the caller that the requests of all releases name in their header.
const Component = "scree"

func (c *Client) header() *pdpb.RequestHeader {
	return &pdpb.RequestHeader{ClusterId: c.clusterID, CallerComponent: Component}
}

// Error is an application error of the placement driver.
type Error struct{ Pb *pdpb.Error }

func (e *Error) Error() string { return "placement driver: " + e.Pb.Message }

// IsAlreadyBootstrapped reports whether somebody else has created the cluster first.
func IsAlreadyBootstrapped(err error) bool {
	var e *Error
	return errors.As(err, &e) && e.Pb.Type == pdpb.ErrorType_ALREADY_BOOTSTRAPPED
}

// check joins the two ways a call can fail. After some failures another member may lead: the client looks for it.
func (c *Client) check(resp interface{ GetHeader() *pdpb.ResponseHeader }, err error) error {
	if err == nil {
		if e := resp.GetHeader().GetError(); e != nil && e.Type != pdpb.ErrorType_OK {
			err = &Error{e}
		}
	}
	if errs.IsLeaderChange(err) || errs.IsNetworkError(status.Code(err)) {
		c.lib().GetServiceDiscovery().ScheduleCheckMemberChanged()
	}
	return err
}
