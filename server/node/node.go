package node

import (
	"context"
	"strings"
	"sync"
	"time"
)

// This file has what is specific to a node: a store, a gateway and possibly a placement driver in one process, of which a cluster
// has several.

// startNode prepares the node's placement driver, which starts when the node connects or the leader orders it.
func (c *Cluster) startNode(_ context.Context, o ClusterOptions) error {
	options, err := c.driverOptions(o)
	if err != nil {
		return err
	}
	if c.node, err = newNodeDriver(o, options, c.book, c.Refuse); err != nil {
		return err
	}
	c.pdAddr = c.node.report.Addr
	c.demand = newDemandMeter(c.pdAddr)
	c.tasks.Go(func() { c.node.inviteAbsent(c.running) })
	return nil
}

// confirmCluster fails if the process is a node whose --join also leads to another cluster than the one that it has connected to.
func (c *Cluster) confirmCluster(ctx context.Context) error {
	if c.node == nil {
		return nil
	}
	if c.node.report.PeerAddr == "" { // another process has the port
		c.pdAddr = strings.Join(c.client.Drivers(), ",")
	}
	return c.node.connected(ctx, c.client)
}

// followOrders lets the leader decide whether the node runs a placement driver. If it is to run one, followOrders waits for that,
// so that a cluster whose nodes are ready can lose one.
func (c *Cluster) followOrders(ctx context.Context, _ ClusterOptions) error {
	n := c.node
	if n == nil {
		return nil
	}
	n.report.Store = c.stores[0].id
	c.tasks.Go(func() { c.shareVerdicts(c.running) })
	n.waiting("the placement drivers to accept this node")
	settled := make(chan struct{})
	c.tasks.Go(func() { n.run(c.running, sync.OnceFunc(func() { close(settled) })) })
	c.tasks.Go(func() { n.watchJoin(c.running) })
	select {
	case <-settled:
	case <-time.After(driverTimeout):
		c.log.Warn("this node serves before the placement drivers have settled")
	case err := <-c.refused:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}

// NodeHealth is the part of NodeReady that sends no requests. On a slow node, other checks may only time out.
func (c *Cluster) NodeHealth() error {
	if c.node == nil {
		return nil
	}
	return c.stores[0].checkHealth()
}

// NodeReady returns nil if the process is no node, or its store and placement driver have caught up with the others, so that the
// next node may be stopped. Otherwise it returns the reason.
func (c *Cluster) NodeReady(ctx context.Context) error {
	if c.node == nil {
		return nil
	}
	if err := c.node.ready(ctx); err != nil {
		return err
	}
	return c.stores[0].Ready(ctx)
}
