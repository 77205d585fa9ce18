package pdclient

import (
	"context"
	"fmt"
	"net/http"

	pdhttp "github.com/tikv/pd/client/http"
)

// Voters returns the client addresses of the placement drivers that vote, as a majority of them knows the list now. A voter that
// has never started has only a peer address, which stands in.
func (c *Client) Voters(ctx context.Context) ([]string, error) {
	etcd, err := c.SharedEtcd()
	if err != nil {
		return nil, err
	}
	list, err := etcd.MemberList(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the placement drivers: %w", err)
	}
	var voters []string
	for _, m := range list.Members {
		if !m.IsLearner {
			voters = append(voters, hosts(append(m.ClientURLs, m.PeerURLs...))[0])
		}
	}
	return voters, nil
}

// MissingReplicas returns the number of regions that need a voter on a store before they tolerate the failure of another one.
func (c *Client) MissingReplicas(ctx context.Context, store uint64) (int, error) {
	path := pdhttp.StoreByID(store) + "/missing-replicas"
	resp, err := c.request(ctx, http.MethodGet, path, nil, nil)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	if err := responseError(resp, path); err != nil {
		return 0, err
	}
	var doc struct {
		Regions int `json:"regions"`
	}
	err = decodeAnswer(resp, path, &doc)
	return doc.Regions, err
}
