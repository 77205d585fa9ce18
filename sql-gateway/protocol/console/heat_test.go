package console

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

// The heat map has the bytes read and written per second, by region and interval. Longer periods have longer intervals.
func TestHeat(t *testing.T) {
	var h heat
	begin := time.Date(2026, 12, 31, 12, 0, 0, 0, time.UTC)
	one, other := insight.Place{Region: 2, Table: 101}, insight.Place{Region: 9, Table: 77}
	for i := range 12 {
		flows := map[insight.Place]insight.Flow{one: {Read: 100}}
		if i == 11 {
			flows[other] = insight.Flow{Written: 6000}
		}
		h.add(begin.Add(time.Duration(i)*heatStep), flows)
	}
	m := h.forPeriod("")
	require.Len(t, m.Ends, 12)
	require.EqualValues(t, 77, m.Rows[0].Table)
	require.EqualValues(t, 600, m.Rows[0].Written[11])
	require.EqualValues(t, 10, m.Rows[1].Read[0])
	m = h.forPeriod("hour")
	require.Equal(t, []int64{begin.Add(time.Minute).UnixMilli(), begin.Add(2 * time.Minute).UnixMilli()}, m.Ends)
	require.Equal(t, []int64{10, 10}, m.Rows[1].Read)
	require.Equal(t, []int64{0, 100}, m.Rows[0].Written)
}

// With many regions, the busiest are tracked individually and the total traffic is preserved.
func TestHeatAggregatesColdRegions(t *testing.T) {
	flows := make(map[insight.Place]insight.Flow)
	for i := range 3 * heatPlaces {
		flows[insight.Place{Region: uint64(i + 1), Table: 5}] = insight.Flow{Read: int64(i)}
	}
	kept, total := busiest(flows), int64(0)
	for _, f := range kept {
		total += f.Read
	}
	require.Len(t, kept, heatPlaces+1)
	require.Contains(t, kept, insight.Place{Region: 3 * heatPlaces, Table: 5})
	require.EqualValues(t, 3*heatPlaces*(3*heatPlaces-1)/2, total)
}
