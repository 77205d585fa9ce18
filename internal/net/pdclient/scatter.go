package pdclient

import (
	"context"

	"github.com/pingcap/kvproto/pkg/pdpb"
)

// Scatter asks PD to distribute regions over the stores. Regions of the same group are balanced among themselves. Scatter does not
// wait for the moves. It returns the regions that PD cannot scatter.
func (c *Client) Scatter(ctx context.Context, regions []uint64, group string) (failed []uint64, err error) {
	rpc, err := c.leader()
	if err != nil {
		return nil, err
	}
	resp, err := rpc.ScatterRegion(ctx, &pdpb.ScatterRegionRequest{Header: c.header(), RegionsId: regions, Group: group})
	return resp.GetFailedRegionsId(), c.check(resp, err)
}

// IsScattering reports whether a scatter operator is still running for a region. None is for a region that the leader does not
// know, because it was merged, or because the leader is new: operators end with their leader.
func (c *Client) IsScattering(ctx context.Context, region uint64) (bool, error) {
	rpc, err := c.leader()
	if err != nil {
		return false, err
	}
	resp, err := rpc.GetOperator(ctx, &pdpb.GetOperatorRequest{Header: c.header(), RegionId: region})
	if resp.GetHeader().GetError().GetType() == pdpb.ErrorType_REGION_NOT_FOUND {
		return false, nil
	}
	if err := c.check(resp, err); err != nil {
		return false, err
	}
	return string(resp.Desc) == "scatter-region" && resp.Status == pdpb.OperatorStatus_RUNNING, nil
}
