package main

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/server/stopcheck"
	"github.com/scree-db/scree/sql-gateway/cluster/instances"
)

// fakePages has the bodies of pages by address and path. An empty one stands for an instance that does not respond.
type fakePages map[string]string

func (p fakePages) Fetch(_ context.Context, in instances.Instance, _, path string) ([]byte, error) {
	body, found := p[in.StatusAddr+path]
	switch {
	case !found:
		return nil, instances.ErrOldRelease
	case body == "":
		return nil, instances.ErrUnreachable
	}
	return []byte(body), nil
}

// Each port of an old process leads to all its roles, and not to those of other processes on its host.
func TestRolesOfOldProcess(t *testing.T) {
	const node = `{"host": "0.0.0.0", "advertise-host": "a", "port-offset": 1, "data-dir": "/node"}`
	pages := fakePages{
		"a:2380/pd/api/v1/config": node, "a:20181/config": node, "a:20182/config": node,
		"a:10081/config": node, "alias:10081/config": node,
		"a:20181/status": `{"store_id": 1}`, "a:20182/status": `{"store_id": 2}`, "b:20180/status": `{"store_id": 3}`,
		"b:2379/pd/api/v1/config": `{"host": "b", "data-dir": "/pd"}`,
		"b:20180/config":          `{"host": "b", "data-dir": "/store"}`,
		"b:10080/config":          `{"host": "b", "data-dir": "/gateway"}`,
		"stranger:10080/config":   `{"host": "stranger", "data-dir": "/node"}`,
		"down:20180/config":       "",
	}
	var all []instances.Instance
	for kind, addrs := range map[string][]string{
		setting.PD: {"a:2380", "b:2379"}, setting.Store: {"a:20181", "a:20182", "b:20180", "down:20180"},
		setting.Gateway: {"a:10081", "b:10080"},
	} {
		for _, addr := range addrs {
			all = append(all, instances.Instance{Type: kind, Addr: addr, StatusAddr: addr})
		}
	}
	find := func(addr string) (stopcheck.Target, error) {
		p, err := findOldProcess(t.Context(), pages, addr)
		require.NoError(t, err)
		return p.target(t.Context(), pages, all)
	}
	whole := stopcheck.Target{Driver: "a:2380", Stores: []uint64{1, 2}}
	for addr, want := range map[string]stopcheck.Target{
		"a:2380": whole, "a:20182": whole, "alias:10081": whole,
		"b:2379": {Driver: "b:2379"}, "b:20180": {Stores: []uint64{3}}, "b:10080": {},
	} {
		got, err := find(addr)
		require.NoError(t, err, addr)
		require.Equal(t, want, got, addr)
	}
	_, err := find("stranger:10080")
	require.ErrorContains(t, err, "does not list this process")
	pages["a:20181/config"] = ""
	_, err = find("a:10081")
	require.ErrorIs(t, err, instances.ErrUnreachable)
}
