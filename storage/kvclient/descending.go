package kvclient

import "context"

// descendingVersion is the wire version of the first release whose stores decode datums in descending form.
const descendingVersion = "v8.5.5"

// CanScanDescendingKeys reports whether all stores run a release whose index scans decode keys with descending columns.
func (c *Client) CanScanDescendingKeys(ctx context.Context) (bool, error) {
	lister, ok := c.placement.(storeLister)
	if !ok { // a placement driver in memory, whose stores are in this process
		return true, nil
	}
	stores, err := lister.Stores(ctx)
	return err == nil && allAtLeastVersion(stores, descendingVersion), err
}
