// Package placement says where the data of tables is to be, and has the placement driver see to it.
package placement

import (
	"context"

	pdhttp "github.com/tikv/pd/client/http"
)

// Driver is the placement driver.
type Driver interface {
	// Scatter has regions spread over the stores, those of a group evenly among themselves. It returns at once, with the regions that stay
	// where they are.
	Scatter(ctx context.Context, regions []uint64, group string) (failed []uint64, err error)
	// IsScattering reports whether a region is on its way to where Scatter wants it.
	IsScattering(ctx context.Context, region uint64) (bool, error)
	// SetPlacement replaces all placement rules by those of a version of the schema. Older ones than there are have no effect.
	SetPlacement(ctx context.Context, version int64, groups []*pdhttp.GroupBundle) error
	// Placement lists the placement rules. Placement drivers of older releases fail.
	Placement(ctx context.Context) ([]*pdhttp.GroupBundle, error)
	StoreInfos(ctx context.Context) ([]pdhttp.StoreInfo, error)
}
