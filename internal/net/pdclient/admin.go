package pdclient

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/scree-db/scree/internal/setting"
)

const apiPrefix = "/pd/api/v1/"

// ErrOldRelease is returned if the placement driver that leads does not have a route.
var ErrOldRelease = errors.New("not supported by the release of the placement driver that leads: upgrade it first")

// exchange is send for a route that always exists, unless the leader's release lacks it.
func (c *Client) exchange(ctx context.Context, method, path string, query url.Values, in, out any) error {
	status, err := c.send(ctx, method, path, query, in, out)
	if status == http.StatusNotFound {
		return fmt.Errorf("%s: %w", path, ErrOldRelease)
	}
	return err
}

// exchangeNamed is send for a request that names a scheduler, a checker or a store, which may not exist.
func (c *Client) exchangeNamed(ctx context.Context, method, path string, in, out any) error {
	_, err := c.send(ctx, method, path, nil, in, out)
	return err
}

// send sends in, unless it is nil, to a path below apiPrefix at the leader. It decodes the answer into out, unless that is nil.
func (c *Client) send(ctx context.Context, method, path string, query url.Values, in, out any) (status int, err error) {
	var body []byte
	if in != nil {
		if body, err = json.Marshal(in); err != nil {
			return 0, err
		}
	}
	resp, err := c.request(ctx, method, apiPrefix+path, query, body)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	if err := responseError(resp, apiPrefix+path); err != nil || out == nil {
		return resp.StatusCode, err
	}
	return resp.StatusCode, decodeAnswer(resp, apiPrefix+path, out)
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
