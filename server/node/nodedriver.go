package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/admission"
	"github.com/scree-db/scree/server/pd"
)

const (
	// reportEvery is how often a node reports to the leader of the placement drivers, and reportEagerly how often while it starts.
	reportEvery   = time.Second
	reportEagerly = 200 * time.Millisecond
	reportTimeout = 5 * time.Second
	// memberRetryPause is the pause after a member has failed or stopped. It gives the leader time to replace that member.
	memberRetryPause = 5 * time.Second
)

// nodeDriver starts and stops the placement driver of a node as the leader orders; see pd's memberplan.go. While the node runs
// none, a pd.Standby has the port.
//
// Invariant: member data is deleted only after the leader has confirmed that the cluster has no member at this address. Until then
// the node keeps trying to start it.
type nodeDriver struct {
	o       ClusterOptions
	options pd.Options
	join    []string
	// cluster and storedMember are what the directory had at the start; 0 if none.
	cluster, storedMember uint64

	book    *addressBook
	standby *pd.Standby
	client  *pdclient.Client // set before run
	log     *slog.Logger
	refuse  func(error)

	running    atomic.Pointer[driver]
	lastOrders atomic.Pointer[receivedOrders]
	stopped    chan struct{} // capacity 1; the running member has stopped itself

	// These belong to the start of the node, and then to run.
	report    pdclient.NodeReport
	started   chan error // capacity 1; the result of the start that report.Starting stands for
	notBefore time.Time  // of the next start
}

type receivedOrders struct {
	pdclient.NodeOrders
	received time.Time
}

func newNodeDriver(o ClusterOptions, options pd.Options, book *addressBook, refuse func(error)) (*nodeDriver, error) {
	options.AdvertiseAddr = cmp.Or(options.AdvertiseAddr, options.ClientAddr)
	n := &nodeDriver{
		o: o, options: options, join: slices.Compact(slices.Sorted(slices.Values(o.JoinPD))), book: book, log: o.Logger,
		refuse: refuse, stopped: make(chan struct{}, 1), started: make(chan error, 1),
	}
	n.report = pdclient.NodeReport{
		Addr: options.AdvertiseAddr, PeerAddr: cmp.Or(options.AdvertisePeerAddr, options.PeerAddr),
		Listed: slices.Contains(n.join, options.AdvertiseAddr), JoinSize: len(n.join),
	}
	store, err := admission.LoadIdent(vfs.Default, o.storeDir(0))
	if err != nil {
		return nil, err
	}
	if n.cluster, n.storedMember, err = pd.StoredIdentity(options.Dir, o.Logger); err != nil {
		return nil, err
	}
	n.cluster = cmp.Or(store.ClusterID, n.cluster)
	n.standby = pd.NewStandby(options, n.cluster)
	return n, nil
}

// connected records the cluster that the node has found, and fails if --join leads to another one too.
func (n *nodeDriver) connected(ctx context.Context, client *pdclient.Client) error {
	id := client.ClusterID()
	n.client, n.report.ClusterID, n.options.ClusterID = client, id, id
	n.standby.SetCluster(id, nil, nil)
	return n.checkJoin(ctx, id)
}

// server returns the running placement driver, or nil.
func (n *nodeDriver) server() *pd.Server {
	if d := n.running.Load(); d != nil {
		return d.current()
	}
	return nil
}

// ready returns nil if the node's placement driver has caught up, or if the cluster counts on none at its address.
func (n *nodeDriver) ready(ctx context.Context) error {
	if s := n.server(); s != nil {
		return s.Ready(ctx)
	}
	if n.report.PeerAddr == "" {
		return nil
	}
	members, _, err := n.client.Members(ctx)
	if err != nil {
		return fmt.Errorf("list the placement drivers: %w", err)
	}
	for _, m := range members {
		if slices.ContainsFunc(m.PeerUrls, func(url string) bool { return strings.HasSuffix(url, "//"+n.report.PeerAddr) }) {
			return errors.New("the placement driver of this node is a member, but does not run")
		}
	}
	return nil
}

// TS calls pd.Server.TS if the node runs a placement driver.
func (n *nodeDriver) TS(ctx context.Context) (ts uint64, ok bool, err error) {
	if s := n.server(); s != nil {
		return s.TS(ctx)
	}
	return 0, false, nil
}

// startMember starts the member in the directory. If there is none, it joins through the given addresses, and without those founds
// a cluster.
func (n *nodeDriver) startMember(ctx context.Context, join []string) error {
	if err := n.standby.Close(); err != nil {
		return err
	}
	options := n.options
	options.Join = join
	d, err := startDriver(ctx, options, "", func(reason error) {
		if errors.Is(reason, pd.ErrRemoved) {
			n.stopped <- struct{}{} // each driver calls once, and the next one starts only after run has received this
		} else {
			n.refuse(reason)
		}
	})
	if err == nil {
		n.running.Store(d)
	}
	return err
}

// run reports to the leader and follows its orders until ctx is done. It calls settled when the node has its member, or the
// cluster does not want one from it.
func (n *nodeDriver) run(ctx context.Context, settled func()) {
	var starts sync.WaitGroup
	defer starts.Wait()
	for pause := reportEagerly; ; {
		orders, err := n.exchange(ctx)
		if err != nil {
			n.log.Debug("cannot report to the leader of the placement drivers", "err", err)
		}
		if join, start := n.decide(orders); start {
			n.log.Info("starting a placement driver on this node", "join", join)
			n.report.Starting = true
			starts.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, driverTimeout)
				defer cancel()
				n.started <- n.startMember(ctx, join)
			})
		}
		if err == nil && !n.report.Starting && (!orders.Pending || n.report.Failures > 0) {
			settled()
			pause = reportEvery
		}
		select {
		case <-ctx.Done():
			return
		case err := <-n.started:
			n.afterStart(err)
		case <-n.stopped:
			n.afterRemoval()
		case <-time.After(clock.Coalesce(pause)):
		}
	}
}

// exchange sends a report and returns the orders.
func (n *nodeDriver) exchange(ctx context.Context) (pdclient.NodeOrders, error) {
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	n.report.Member = 0
	if s := n.server(); s != nil {
		n.report.Member = s.MemberID()
	} else if !n.report.Starting {
		n.refreshStandby(ctx)
	}
	orders, err := n.client.ReportNode(ctx, n.report)
	if err != nil {
		return pdclient.NodeOrders{}, err
	}
	n.lastOrders.Store(&receivedOrders{orders, time.Now()})
	if err := n.book.update(func(k *knownCluster) { k.Nodes = orders.Nodes }); err != nil {
		n.log.Debug("cannot record the addresses of the nodes", "err", err) // rememberDrivers retries, and warns
	}
	return orders, nil
}

// refreshStandby opens the standby if need be, and gives it the current members.
func (n *nodeDriver) refreshStandby(ctx context.Context) {
	if n.report.PeerAddr == "" {
		return
	}
	err := n.standby.Open()
	if err == nil {
		members, leader, failed := n.client.Members(ctx)
		if err = failed; err == nil {
			n.standby.SetCluster(n.report.ClusterID, members, leader)
		}
	}
	if err != nil {
		n.log.Debug("cannot refer clients to the placement drivers", "err", err)
	}
}

// decide deletes obsolete member data, and reports whether to start a member, and through which addresses a new one joins.
func (n *nodeDriver) decide(orders pdclient.NodeOrders) (join []string, start bool) {
	if n.report.Starting || n.report.Member != 0 || n.report.PeerAddr == "" {
		return nil, false
	}
	if orders.Vacant {
		if err := pd.Discard(n.options.Dir); err != nil {
			n.log.Error("cannot delete the data of a removed placement driver", "err", err)
			n.backOff()
			return nil, false
		}
	}
	if time.Now().Before(n.notBefore) {
		return nil, false
	}
	join = n.others(orders.Join)
	return join, len(join) > 0 || pd.HasData(n.options.Dir)
}

func (n *nodeDriver) afterStart(err error) {
	if n.report.Starting = false; err == nil {
		n.report.Failures = 0
		return
	}
	n.log.Warn("cannot start a placement driver on this node", "err", err)
	n.backOff()
}

// backOff delays the next start, and makes the leader prefer other nodes.
func (n *nodeDriver) backOff() {
	n.report.Failures++
	n.notBefore = time.Now().Add(min(time.Duration(n.report.Failures)*memberRetryPause, driverTimeout))
}

// afterRemoval closes a member that was removed. The node stops asking to be one, because the operator may have removed it.
func (n *nodeDriver) afterRemoval() {
	n.log.Info("the placement driver of this node was removed from the cluster; continuing without it")
	if err := n.running.Swap(nil).Close(); err != nil {
		n.log.Debug("the removed placement driver has not stopped in order", "err", err)
	}
	n.report.Listed = false
	n.backOff()
}

// Close stops the member or the standby. run must have returned.
func (n *nodeDriver) Close() error {
	err := n.standby.Close()
	if d := n.running.Load(); d != nil {
		err = errors.Join(err, d.Close())
	}
	return err
}
