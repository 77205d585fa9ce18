package kvclient

import (
	"context"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/internal/feature"
)

// Features reports which features the cluster version allows. All are active with a Placement that has no such method.
func (c *Client) Features() *feature.Gate { return c.features }

func featuresOf(p Placement) *feature.Gate {
	if versioned, ok := p.(interface{ Features() *feature.Gate }); ok {
		return versioned.Features()
	}
	return nil
}

// sharedMode is the mode of locks that others may share, as far as the stores support that.
func (c *Client) sharedMode() lockMode {
	if c.features.Active(feature.SharedLocks) {
		return lockedWith
	}
	return lockedAlone
}

// CanRunFunctions reports whether the stores evaluate user-defined functions in DAG requests.
//
// Deprecated: it is true in every cluster of version 0.4 or later.
func (c *Client) CanRunFunctions(context.Context) bool {
	return c.features.Active(feature.StoreFunctions)
}

// CanScanDescendingKeys reports whether index scans decode keys with descending columns.
//
// Deprecated: it is true in every cluster of version 0.5 or later.
func (c *Client) CanScanDescendingKeys(context.Context) (bool, error) {
	return c.features.Active(feature.DescendingIndexes), nil
}

// StoresRevokeHistoryTokens reports whether the stores announce range deletions and ingestions to materialized views.
//
// Deprecated: it is true in every cluster of version 0.5 or later.
func (c *Client) StoresRevokeHistoryTokens(context.Context) (bool, error) {
	return c.features.Active(feature.MaterializedViews), nil
}

// KnowIngestion reports whether stores is not empty and all of them, except destroyed ones, run a release that supports Ingest.
//
// Deprecated: use Client.CanIngest, which follows the cluster version.
func KnowIngestion(stores []*metapb.Store) bool {
	return feature.Implicit(stores) >= feature.Ingestion.Version()
}
