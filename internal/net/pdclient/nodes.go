package pdclient

import (
	"context"
	"net/http"
)

// NodeReport describes a node's placement driver to the leader.
type NodeReport struct {
	ClusterID uint64 `json:"cluster_id"`
	Store     uint64 `json:"store"`
	// Addr and PeerAddr are where the node's placement driver listens, or would. PeerAddr is empty if it cannot run one.
	Addr     string `json:"address"`
	PeerAddr string `json:"peer_address,omitempty"`
	// Member is the ID of the member that the node runs, or 0.
	Member uint64 `json:"member,omitempty"`
	// Listed is set if Addr is in the node's --join, which has JoinSize addresses.
	Listed   bool `json:"listed,omitempty"`
	JoinSize int  `json:"join_size,omitempty"`
	// Starting is set while a member starts.
	Starting bool `json:"starting,omitempty"`
	// Failures counts the members that did not start, or were removed, since the last one started.
	Failures int `json:"failures,omitempty"`
}

// NodeOrders is the leader's answer to a NodeReport.
type NodeOrders struct {
	// Vacant confirms that no member is at the node's address, so member data in its directory is obsolete.
	Vacant bool `json:"vacant,omitempty"`
	// Join has the addresses through which the node is to join as a new member.
	Join []string `json:"join,omitempty"`
	// Pending is set if the node may soon be told to join.
	Pending bool `json:"pending,omitempty"`
	// Nodes has the addresses of all nodes, and Absent those that do not report.
	Nodes  []string `json:"nodes"`
	Absent []string `json:"absent,omitempty"`
}

// ReportNode sends a node's report to the leader.
func (c *Client) ReportNode(ctx context.Context, r NodeReport) (orders NodeOrders, err error) {
	err = c.exchange(ctx, http.MethodPost, "nodes/report", nil, r, &orders)
	return orders, err
}

// NodeInfo describes a node.
type NodeInfo struct {
	Addr  string `json:"address"`
	Store uint64 `json:"store"`
	// Removed is set once the store is a tombstone.
	Removed bool `json:"removed,omitempty"`
	// Driver is the role of its placement driver: "leader", "follower", "joining", or empty if it has none.
	Driver string `json:"placement_driver,omitempty"`
}

// Nodes lists the nodes by store ID, including removed ones.
func (c *Client) Nodes(ctx context.Context) (list []NodeInfo, err error) {
	err = c.exchange(ctx, http.MethodGet, "nodes", nil, nil, &list)
	return list, err
}

// Drivers returns the last known addresses of the placement drivers. It sends no request.
func (c *Client) Drivers() []string { return hosts(c.urls()) }
