package ctl

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	pdhttp "github.com/tikv/pd/client/http"

	"github.com/scree-db/scree/internal/net/pdclient"
)

// node is a node with its store.
type node struct {
	addr, driver string
	pdhttp.StoreInfo
}

// nodes returns the nodes that have not been removed, and the number of the other stores. After a lost disk an address appears
// twice, until the old store is empty.
func (a *Admin) nodes(ctx context.Context) (list []node, otherStores int, err error) {
	nodes, err := a.PD.Nodes(ctx)
	if err != nil {
		return nil, 0, err
	}
	stores, err := a.PD.StoreInfos(ctx)
	if err != nil {
		return nil, 0, err
	}
	for _, s := range stores {
		if i := slices.IndexFunc(nodes, func(n pdclient.NodeInfo) bool { return n.Store == uint64(s.Store.ID) }); i >= 0 {
			list = append(list, node{addr: nodes[i].Addr, driver: nodes[i].Driver, StoreInfo: s})
		}
	}
	return list, len(stores) - len(list), nil
}

// Nodes lists the nodes with their stores and placement drivers.
func (a *Admin) Nodes(ctx context.Context) (*Table, error) {
	nodes, otherStores, err := a.nodes(ctx)
	if err != nil {
		return nil, err
	}
	t := &Table{Columns: []string{"address", "store", "state", "placement_driver", "regions", "leaders", "labels"}}
	for _, n := range nodes {
		t.add(n.addr, uint64(n.Store.ID), n.Store.StateName, n.driver, int(n.Status.RegionCount), int(n.Status.LeaderCount),
			labelText(n.Store.Labels))
	}
	if otherStores > 0 {
		a.Notify(fmt.Sprintf("%d more stores are in other processes; see scree ctl stores", otherStores))
	}
	a.WarnOfFewDrivers(ctx)
	return t, nil
}

// FindNode returns the address and the store of the node that name stands for: its address, that of its store, its host, or the ID
// of its store. Of several stores at one address it prefers the one that is not being removed.
func (a *Admin) FindNode(ctx context.Context, name string) (addr string, store uint64, err error) {
	nodes, _, err := a.nodes(ctx)
	if err != nil {
		return "", 0, err
	}
	var all, matches []string
	for _, n := range nodes {
		all = append(all, n.addr)
		host, _, err := net.SplitHostPort(n.addr)
		if err != nil {
			return "", 0, fmt.Errorf("address of a node: %w", err)
		}
		if !slices.Contains([]string{n.addr, n.Store.Address, host, strconv.FormatInt(n.Store.ID, 10)}, name) {
			continue
		}
		if store == 0 || n.Store.StateName != "Offline" {
			addr, store = n.addr, uint64(n.Store.ID)
		}
		if !slices.Contains(matches, n.addr) {
			matches = append(matches, n.addr)
		}
	}
	switch {
	case len(all) == 0:
		return "", 0, fmt.Errorf("no node %s: the cluster has none; use scree ctl remove-store", name)
	case len(matches) == 0:
		return "", 0, fmt.Errorf("no node %s; the nodes are %s", name, strings.Join(all, ", "))
	case len(matches) > 1:
		return "", 0, fmt.Errorf("%s has several nodes: want one of %s", name, strings.Join(matches, ", "))
	}
	return addr, store, nil
}

// WarnOfFewDrivers notifies the operator if a cluster with nodes cannot survive the loss of a placement driver.
func (a *Admin) WarnOfFewDrivers(ctx context.Context) {
	nodes, err := a.PD.Nodes(ctx)
	if err != nil || len(nodes) == 0 {
		return
	}
	switch members, _, err := a.PD.Members(ctx); {
	case err != nil:
		a.Notify(fmt.Sprintf("warning: cannot count the placement drivers: %v", err))
	case len(members) < 3:
		a.Notify(fmt.Sprintf("warning: the cluster has %d of three placement drivers, and stops if one of them fails", len(members)))
	}
}
