package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/hotspot"
)

// A cluster serves clients even if their requests are spread so thinly that no region is reported.
func TestIsServingWithoutBusyRegions(t *testing.T) {
	now, a, r := time.Unix(1e9, 0), NewAffinities(), hotspot.New(hotspot.Options{})
	for _, regions := range []uint64{servingQueries - 1, servingQueries} {
		for id := range regions {
			r.Record(hotspot.Access{Region: id})
		}
		d := r.Demand(1)
		require.Empty(t, d.Regions)
		a.Report(now, 1, &d, NewLoads())
		require.Equal(t, regions == servingQueries, a.IsServing(now, nil))
	}
}
