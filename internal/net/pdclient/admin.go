package pdclient

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"

	"github.com/scree-db/scree/internal/setting"
)

const apiPrefix = "/pd/api/v1/"

// exchange sends in, unless it is nil, to a path below apiPrefix at the leader. It decodes the answer into out, unless that is nil.
func (c *Client) exchange(ctx context.Context, method, path string, query url.Values, in, out any) (err error) {
	var body []byte
	if in != nil {
		if body, err = json.Marshal(in); err != nil {
			return err
		}
	}
	resp, err := c.request(ctx, method, apiPrefix+path, query, body)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if err := responseError(resp, apiPrefix+path); err != nil || out == nil {
		return err
	}
	return decodeAnswer(resp, apiPrefix+path, out)
}

// Overrides returns the cluster's configuration overrides.
func (c *Client) Overrides(ctx context.Context) (list setting.Overrides, err error) {
	err = c.exchange(ctx, http.MethodGet, "config/overrides", nil, nil, &list)
	return list, err
}

// ChangeOverrides stores all of the changes, or none if one is invalid. It returns them in their canonical form.
func (c *Client) ChangeOverrides(ctx context.Context, changes []setting.Override) (stored []setting.Override, err error) {
	err = c.exchange(ctx, http.MethodPost, "config/overrides", nil, changes, &stored)
	return stored, err
}

// GatewayRecords decodes the records of the registered gateways into the slice that list points to.
func (c *Client) GatewayRecords(ctx context.Context, list any) error {
	return c.exchange(ctx, http.MethodGet, "gateways", nil, nil, list)
}
