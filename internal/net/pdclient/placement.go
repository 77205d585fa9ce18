package pdclient

import (
	"context"
	"encoding/hex"
	"net/http"
	"net/url"
	"strconv"

	pdhttp "github.com/tikv/pd/client/http"
)

// placementRules is PD's HTTP path for all placement rule groups.
const placementRules = "/pd/api/v1/config/placement-rule"

// SetPlacement replaces all placement rules with those of the given schema version. PD ignores a version that is older than the one
// it has.
func (c *Client) SetPlacement(ctx context.Context, version int64, groups []*pdhttp.GroupBundle) error {
	return c.update(ctx, http.MethodPost, placementRules, url.Values{"version": {strconv.FormatInt(version, 10)}}, groups)
}

// Placement returns the placement rules.
func (c *Client) Placement(ctx context.Context) (groups []*pdhttp.GroupBundle, err error) {
	err = c.getJSON(ctx, placementRules, nil, &groups)
	return groups, err
}

// ReplicatedState returns whether the regions in a range of encoded keys satisfy their placement rules: REPLICATED, INPROGRESS, or
// PENDING if there are no suitable stores.
func (c *Client) ReplicatedState(ctx context.Context, start, end []byte) (state string, err error) {
	query := url.Values{"startKey": {hex.EncodeToString(start)}, "endKey": {hex.EncodeToString(end)}}
	err = c.getJSON(ctx, "/pd/api/v1/regions/replicated", query, &state)
	return state, err
}
