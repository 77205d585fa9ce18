package pd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/scree-db/scree/internal/net/pdclient"
)

// This file keeps the leader's records of nodes: processes with a store that start or stop a placement driver on request. Each
// reports once a second, and the answer carries the current memberPlan.

const keyNodes = keyRoot + "node/" // + store id: pdclient.NodeReport as JSON

// nodeSilenceMax is how long a node counts as live after a report.
const nodeSilenceMax = 5 * time.Second

// nodeRegistry holds the nodes. The Core's lock guards it.
type nodeRegistry struct {
	byStore map[uint64]*nodeRecord
	loaded  time.Time
	// generation counts the changes of reports. A plan applies only to the generation that it was made for.
	generation uint64
	plan       *memberPlan   // nil until one is made for this generation
	changed    chan struct{} // capacity 1; immutable
}

// nodeRecord is the last report of a node.
type nodeRecord struct {
	pdclient.NodeReport
	received time.Time // zero if the report was loaded
}

func nodeKey(store uint64) string { return fmt.Sprintf("%s%020d", keyNodes, store) }

func (c *Core) loadNodes(ctx context.Context) error {
	c.nodes = nodeRegistry{byStore: map[uint64]*nodeRecord{}, loaded: c.now(), changed: make(chan struct{}, 1)}
	return loadByID(ctx, c.state, keyNodes, func(id uint64, value []byte) error {
		c.nodes.byStore[id] = new(nodeRecord)
		return json.Unmarshal(value, &c.nodes.byStore[id].NodeReport)
	})
}

// invalidate drops the plan, and asks for a new one.
func (r *nodeRegistry) invalidate() {
	r.generation, r.plan = r.generation+1, nil
	select {
	case r.changed <- struct{}{}:
	default:
	}
}

// reportNode records a report and returns the node's orders. self is the address of this member.
func (c *Core) reportNode(ctx context.Context, report pdclient.NodeReport, self string) (orders pdclient.NodeOrders, err error) {
	if report.Addr == "" {
		return orders, errors.New("the report of a node needs its address")
	}
	if err := c.enter(); err != nil {
		return orders, err
	}
	defer c.mu.Unlock()
	if _, err := c.member(report.Store); err != nil {
		return orders, errors.New(err.Error()) // not errNotFound: a node of 0.8.0 takes status 404 for a leader without this route
	}
	n, err := c.recordNode(ctx, report)
	if err != nil {
		return orders, err
	}
	switch plan := c.nodes.plan; {
	case n.Member != 0 || n.Starting:
	case plan == nil:
		orders.Pending = true
	case plan.join == n.Store:
		orders.Vacant, orders.Join = true, []string{self}
		n.Starting = true // so that its learner is not taken for an abandoned one before the next report
		c.nodes.invalidate()
	default:
		orders.Vacant, orders.Pending = !plan.seated[n.Store], plan.pending[n.Store]
	}
	for _, v := range c.nodeViews() {
		if v.removed || slices.Contains(orders.Nodes, v.Addr) {
			continue
		}
		orders.Nodes = append(orders.Nodes, v.Addr)
		if !v.live {
			orders.Absent = append(orders.Absent, v.Addr)
		}
	}
	slices.Sort(orders.Nodes)
	return orders, nil
}

// recordNode replaces the record of a node. The caller holds the lock.
func (c *Core) recordNode(ctx context.Context, report pdclient.NodeReport) (*nodeRecord, error) {
	old := c.nodes.byStore[report.Store]
	if old == nil || old.NodeReport != report {
		value, err := json.Marshal(report)
		if err != nil {
			return nil, err
		}
		if err := c.state.Save(ctx, Pair{nodeKey(report.Store), value}); err != nil {
			return nil, err
		}
	}
	if old == nil || old.NodeReport != report || c.now().Sub(old.received) > nodeSilenceMax {
		c.nodes.invalidate()
	}
	n := &nodeRecord{NodeReport: report, received: c.now()}
	c.nodes.byStore[report.Store] = n
	return n, nil
}

// nodeViews returns the nodes, the newest store first. The caller holds the lock.
func (c *Core) nodeViews() (views []nodeView) {
	v := c.view()
	for _, id := range slices.Backward(slices.Sorted(maps.Keys(c.nodes.byStore))) {
		n, s := c.nodes.byStore[id], c.stores[id]
		if s == nil {
			continue
		}
		view := nodeView{NodeReport: n.NodeReport, serving: s.Serving(), removed: c.isRemoved(id), down: v.DownTooLong(s)}
		view.live = !view.removed && !c.isGone(s) && v.Now.Sub(n.received) <= nodeSilenceMax
		for _, label := range v.LocationLabels {
			view.location = append(view.location, s.Label(label))
		}
		views = append(views, view)
	}
	return views
}

// surveyNodes returns the nodes for a plan. complete is set once every live node has had the time to report to this leader.
func (c *Core) surveyNodes() (views []nodeView, generation uint64, complete bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	views = c.nodeViews()
	unheard := func(v nodeView) bool { return !v.removed && c.nodes.byStore[v.Store].received.IsZero() }
	return views, c.nodes.generation, c.now().Sub(c.nodes.loaded) > nodeSilenceMax || !slices.ContainsFunc(views, unheard)
}

// adoptPlan makes a plan the current one, unless a report has changed since surveyNodes.
func (c *Core) adoptPlan(plan memberPlan, generation uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.nodes.generation != generation {
		return false
	}
	c.nodes.plan = &plan
	return true
}

// runsMember reports whether the node of a store may be running a member. A node exits when its store becomes a tombstone, so
// that has to wait. The caller holds the lock.
func (c *Core) runsMember(store uint64) bool {
	n := c.nodes.byStore[store]
	if n == nil || n.Member == 0 && !n.Starting {
		return false
	}
	plan := c.nodes.plan
	return plan == nil || plan.seated[store] || n.Starting && c.now().Sub(n.received) <= nodeSilenceMax
}

// memberObstacle explains why the removal of an emptied store waits, or returns "". The caller holds the lock.
func (c *Core) memberObstacle(store uint64) string {
	if c.regions.Held(store).Count > 0 || !c.runsMember(store) {
		return ""
	}
	return "its placement driver is still a member; that needs another node to take over, and the other placement drivers to be up " +
		"(see scree ctl nodes)"
}
