package pdclient

import (
	"context"
	"encoding/hex"
	"net/http"
	"net/url"
	"strconv"

	pdhttp "github.com/tikv/pd/client/http"
)

// placementRules is PD's path for all groups.
const placementRules = "/pd/api/v1/config/placement-rule"

// SetPlacement replaces all placement rules by those of a version of the schema. Older ones than there are have no effect.
func (c *Client) SetPlacement(ctx context.Context, version int64, groups []*pdhttp.GroupBundle) error {
	return c.change(ctx, http.MethodPost, placementRules, url.Values{"version": {strconv.FormatInt(version, 10)}}, groups)
}

// Placement lists the placement rules. Placement drivers of older releases fail.
func (c *Client) Placement(ctx context.Context) (groups []*pdhttp.GroupBundle, err error) {
	return groups, c.getJSON(ctx, placementRules, nil, &groups)
}

// ReplicatedState tells whether the regions of a range of encoded keys are where placement rules want them: REPLICATED, INPROGRESS, or PENDING
// where there are no stores for it.
func (c *Client) ReplicatedState(ctx context.Context, start, end []byte) (state string, err error) {
	query := url.Values{"startKey": {hex.EncodeToString(start)}, "endKey": {hex.EncodeToString(end)}}
	return state, c.getJSON(ctx, "/pd/api/v1/regions/replicated", query, &state)
}
