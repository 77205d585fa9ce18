package kvclient

import "context"

// The wire versions from which stores decode datums in descending form, and revoke history tokens.
const (
	descendingVersion   = "v8.5.5"
	historyTokenVersion = "v8.5.6"
)

// CanScanDescendingKeys reports whether all stores run a release whose index scans decode keys with descending columns.
func (c *Client) CanScanDescendingKeys(ctx context.Context) (bool, error) {
	return c.storesHaveVersion(ctx, descendingVersion)
}

// StoresRevokeHistoryTokens reports whether all stores run a release that announces range deletions and ingestions to the holders
// of derived data, such as materialized views.
func (c *Client) StoresRevokeHistoryTokens(ctx context.Context) (bool, error) {
	return c.storesHaveVersion(ctx, historyTokenVersion)
}

func (c *Client) storesHaveVersion(ctx context.Context, version string) (bool, error) {
	lister, ok := c.placement.(storeLister)
	if !ok { // a placement driver in memory, whose stores are in this process
		return true, nil
	}
	stores, err := lister.Stores(ctx)
	return err == nil && allAtLeastVersion(stores, version), err
}
