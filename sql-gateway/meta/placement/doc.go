// Package placement translates the placement policies of tables into placement rules, sends them to the placement driver, and
// scatters regions.
package placement

import (
	"context"

	pdhttp "github.com/tikv/pd/client/http"
)

// Driver is the part of the placement driver's API that this package uses.
type Driver interface {
	// Scatter asks for regions to be spread over the stores, evenly within a group. It does not wait, and returns the regions that
	// could not be scheduled.
	Scatter(ctx context.Context, regions []uint64, group string) (failed []uint64, err error)
	// IsScattering reports whether a region is still being moved by Scatter.
	IsScattering(ctx context.Context, region uint64) (bool, error)
	// SetPlacement replaces all placement rules with those of a schema version. It has no effect if the driver has the rules of a
	// newer version.
	SetPlacement(ctx context.Context, version int64, groups []*pdhttp.GroupBundle) error
	// Placement lists the placement rules.
	Placement(ctx context.Context) ([]*pdhttp.GroupBundle, error)
	StoreInfos(ctx context.Context) ([]pdhttp.StoreInfo, error)
}
