package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/scree-db/scree/server/pd"
)

// This file has what is specific to a node: a store, a gateway and possibly a placement driver in one process, of which a cluster
// has several.

// startNode starts the node's placement driver, if it has one, and sets the addresses at which the node finds the cluster.
func (c *Cluster) startNode(ctx context.Context, o ClusterOptions) error {
	self := hostPort(o.AdvertiseHost, o.Ports.PDClient, 0)
	listed := slices.Contains(o.JoinPD, self)
	if listed || pd.HasData(o.driverDir()) {
		switch err := c.startDriver(ctx, o); {
		case err == nil:
			c.demand = newDemandMeter(c.pdAddr)
			return nil
		case listed || !errors.Is(err, pd.ErrRemoved):
			return explainRemoval(err, o)
		}
	}
	o.Logger.Info("this node runs no placement driver, because it is not in the list", "address", self, "join", o.JoinPD)
	c.pdAddr, c.demand = strings.Join(o.JoinPD, ","), newDemandMeter("")
	if o.Waiting != nil {
		o.Waiting(fmt.Sprintf("the placement drivers at %s; this node runs none, because its address %s is not listed", c.pdAddr, self))
	}
	return nil
}

// explainRemoval replaces pd.ErrRemoved in a node, whose data directory has a store too.
func explainRemoval(err error, o ClusterOptions) error {
	if !o.Node || !errors.Is(err, pd.ErrRemoved) {
		return err
	}
	return fmt.Errorf("the placement driver of this node was removed from the cluster: "+
		"start the node without its own address in --join, or delete %s to add a new member", o.driverDir())
}

// NodeReady returns nil if the process is no node, or its store and placement driver have caught up with the others, so that the
// next node may be stopped. Otherwise it returns the reason.
func (c *Cluster) NodeReady(ctx context.Context) error {
	if c.demand == nil {
		return nil
	}
	if c.pd != nil {
		if err := c.pd.current().Ready(ctx); err != nil {
			return err
		}
	}
	return c.stores[0].Ready(ctx)
}
