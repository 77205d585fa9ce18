package node

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/pd"
)

// This file has how a node finds its cluster, or founds one, and how it keeps away from other clusters.

const (
	// foundingDelay is how long a node listens for an invitation before it founds a cluster. If it has lost its disk, the nodes of
	// its cluster miss it within this time, even if its --join lists none of them.
	foundingDelay = 4 * time.Second
	// inviteEvery is how often a node invites the absent ones, and joinCheckEvery how often it looks for other clusters in --join.
	inviteEvery    = time.Second
	joinCheckEvery = 5 * time.Second
)

// enter returns addresses of the node's cluster. It starts the node's member if it has one, or founds the cluster.
func (n *nodeDriver) enter(ctx context.Context) ([]string, error) {
	if n.server() != nil { // an earlier call has started it
		return []string{n.report.Addr}, nil
	}
	if err := n.checkJoin(ctx, n.cluster); err != nil {
		return nil, err
	}
	if pd.HasData(n.options.Dir) {
		if err := n.resume(ctx); !errors.Is(err, pd.ErrRemoved) {
			return []string{n.report.Addr}, err
		}
		n.log.Info("the placement driver of this node was removed from the cluster; continuing without it")
		n.notBefore = time.Now().Add(memberRetryPause)
	}
	if err := n.standby.Open(); err != nil {
		if n.report.Listed {
			return nil, err
		}
		n.log.Warn("this node cannot run a placement driver", "err", err)
		n.report.PeerAddr = ""
	}
	for since := time.Now(); ; {
		addrs, err := n.find(ctx, time.Since(since) > foundingWait)
		if err != nil || len(addrs) > 0 {
			return addrs, err
		}
		if n.mayFound(ctx) && time.Since(since) > foundingDelay {
			return []string{n.report.Addr}, n.startMember(ctx, nil)
		}
		if err := clock.Sleep(ctx, connectRetry); err != nil {
			return nil, fmt.Errorf("wait for the nodes at %s: %w", strings.Join(n.join, ","), err)
		}
	}
}

// resume starts the member in the directory. It gives up with pd.ErrRemoved if the cluster runs without that member, which may
// never hear so itself, because all the members that it knows can be gone.
func (n *nodeDriver) resume(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	var watch sync.WaitGroup
	defer watch.Wait()
	defer cancel(nil)
	watch.Go(func() {
		for n.storedMember != 0 && clock.Sleep(ctx, joinCheckEvery) == nil {
			for _, a := range n.identify(ctx, slices.Concat(n.join, n.book.addrsOf(n.cluster))) {
				if a.ClusterID == n.cluster && a.HasLeader && !slices.Contains(a.Members, n.storedMember) {
					cancel(pd.ErrRemoved)
				}
			}
		}
	})
	err := n.startMember(ctx, nil)
	if err != nil && errors.Is(context.Cause(ctx), pd.ErrRemoved) {
		return pd.ErrRemoved
	}
	return err
}

// identify returns the answers of the other nodes and placement drivers among addrs.
func (n *nodeDriver) identify(ctx context.Context, addrs []string) map[string]pdclient.Identity {
	return identifyDrivers(ctx, n.o, n.others(addrs), 0)
}

func (n *nodeDriver) others(addrs []string) []string {
	addrs = slices.Compact(slices.Sorted(slices.Values(addrs)))
	return slices.DeleteFunc(addrs, func(addr string) bool { return addr == n.options.AdvertiseAddr })
}

// find returns the addresses that answer for the node's cluster and know its leader. A node without a cluster takes the one in
// --join, or else one that invites it.
func (n *nodeDriver) find(ctx context.Context, impatient bool) ([]string, error) {
	cluster := n.cluster
	answers := n.identify(ctx, n.join)
	if cluster != 0 || len(answers) == 0 {
		maps.Copy(answers, n.identify(ctx, slices.Concat(n.book.addrsOf(cluster), n.standby.Invitation())))
	}
	if cluster == 0 {
		var err error
		if cluster, err = chooseCluster(answers, 0, impatient || len(answers) > len(n.others(n.join))/2); err != nil {
			return nil, err
		}
	}
	return leadingTo(answers, cluster), nil
}

// mayFound reports whether the node is to found a new cluster. Otherwise it says what the node waits for.
func (n *nodeDriver) mayFound(ctx context.Context) bool {
	invitation := n.standby.Invitation()
	switch list := strings.Join(n.join, ", "); {
	case n.cluster != 0:
		n.waiting(fmt.Sprintf("a majority of the placement drivers of cluster %d, through %s. Check that their TLS settings "+
			"match. Only if all are permanently lost, stop this node and run: scree ctl recover pd %s --cluster-id %[1]d",
			n.cluster, list, n.o.Dir))
	case len(invitation) > 0:
		n.waiting("the cluster at " + strings.Join(n.others(invitation), ", ") + ", which has a node with this address")
	case !n.report.Listed:
		n.waiting(fmt.Sprintf("a cluster at %s; this node founds none, because its address %s is not listed", list, n.report.Addr))
	default:
		found, missing := n.standby.MayFound(ctx, n.join)
		if len(missing) > 0 {
			n.waiting(strings.Join(missing, ", "))
		} else {
			n.waiting("the new cluster of " + list + " to form")
		}
		return found
	}
	return false
}

func (n *nodeDriver) waiting(what string) {
	if n.o.Waiting != nil {
		n.o.Waiting(what)
	}
}

// checkJoin returns an error if an address in --join answers for another cluster than the given one, unless that is 0. A starting
// node checks again once it answers itself, so of two nodes of different clusters at least one notices the other.
func (n *nodeDriver) checkJoin(ctx context.Context, cluster uint64) error {
	if cluster == 0 {
		return nil
	}
	answers := n.identify(ctx, n.join)
	for _, addr := range slices.Sorted(maps.Keys(answers)) {
		if a := answers[addr]; a.ClusterID != cluster && !a.Empty {
			return fmt.Errorf("%s in --join belongs to another cluster: it is in cluster %d, and %s in cluster %d. To keep this "+
				"node's data, stop that process or remove it from --join. To add this node to that cluster, start it with an empty "+
				"data directory", addr, a.ClusterID, n.o.Dir, cluster)
		}
	}
	return nil
}

// watchJoin repeats checkJoin until ctx is done. Only a node that is alone in its cluster stops: otherwise one stray process could
// stop all the nodes that list its address.
func (n *nodeDriver) watchJoin(ctx context.Context) {
	logged := false
	clock.Every(ctx, joinCheckEvery, func() {
		err := n.checkJoin(ctx, n.client.ClusterID())
		switch known := n.book.get(); {
		case err == nil:
		case len(n.others(slices.Concat(known.Drivers, known.Nodes))) == 0:
			n.refuse(err)
		case !logged:
			n.log.Error("another cluster is using an address in --join; this node will refuse to start again", "err", err)
		}
		logged = err != nil
	})
}

// inviteAbsent sends the cluster's addresses to the nodes that do not report, until ctx is done. Without a leader, all are absent.
func (n *nodeDriver) inviteAbsent(ctx context.Context) {
	clock.Every(ctx, inviteEvery, func() {
		known := n.book.get()
		absent := known.Nodes
		if last := n.lastOrders.Load(); last != nil && time.Since(last.received) < 2*reportEvery {
			absent = last.Absent
		}
		var calls sync.WaitGroup
		for _, addr := range n.others(absent) {
			calls.Go(func() {
				if err := n.standby.Invite(ctx, addr, known.ID, slices.Concat(known.Drivers, known.Nodes)); err != nil {
					n.log.Debug("absent node takes no invitation", "address", addr, "err", err)
				}
			})
		}
		calls.Wait()
	})
}
