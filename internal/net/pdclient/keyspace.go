package pdclient

import (
	"context"

	"github.com/pingcap/kvproto/pkg/keyspacepb"
)

// Keyspace returns the ID of the keyspace with the given name.
func (c *Client) Keyspace(ctx context.Context, name string) (uint32, error) {
	client, err := c.keyspaceClient()
	if err != nil {
		return 0, err
	}
	resp, err := client.LoadKeyspace(ctx, &keyspacepb.LoadKeyspaceRequest{Header: c.header(), Name: name})
	if err := c.check(resp, err); err != nil {
		return 0, err
	}
	return resp.Keyspace.GetId(), nil
}

// Keyspaces returns the IDs of all keyspaces, by name.
func (c *Client) Keyspaces(ctx context.Context) (map[string]uint32, error) {
	client, err := c.keyspaceClient()
	if err != nil {
		return nil, err
	}
	resp, err := client.GetAllKeyspaces(ctx, &keyspacepb.GetAllKeyspacesRequest{Header: c.header()})
	if err := c.check(resp, err); err != nil {
		return nil, err
	}
	ids := make(map[string]uint32, len(resp.Keyspaces))
	for _, k := range resp.Keyspaces {
		ids[k.Name] = k.GetId()
	}
	return ids, nil
}

// keyspaceClient returns a client of the keyspace service on the PD leader.
func (c *Client) keyspaceClient() (keyspacepb.KeyspaceClient, error) {
	conn, err := c.leaderConn()
	if err != nil {
		return nil, err
	}
	return keyspacepb.NewKeyspaceClient(conn), nil
}
