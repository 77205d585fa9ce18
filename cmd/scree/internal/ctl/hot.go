package ctl

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/pingcap/kvproto/pkg/pdpb"
	pdhttp "github.com/tikv/pd/client/http"
)

// HotRegions lists the regions with the most requests: read hotspots first, then write hotspots. The numbers are rates per second.
func (a *Admin) HotRegions(ctx context.Context) (*Table, error) {
	names, err := a.tableNames(ctx)
	if err != nil {
		return nil, err
	}
	reads, err := a.PD.HotReads(ctx)
	if err != nil {
		return nil, err
	}
	writes, err := a.PD.HotWrites(ctx)
	if err != nil {
		return nil, err
	}
	begins := make(map[uint64]string)
	err = a.eachRegion(ctx, nil, nil, func(r *pdpb.Region) {
		begins[r.Region.Id] = names.place(decodedBound(r.Region.StartKey))
	})
	t := &Table{Columns: []string{"region", "begins_in", "leader_store", "requests", "queries", "keys", "bytes"}}
	for _, kind := range []struct {
		name string
		pdhttp.StoreHotPeersStat
	}{{"reads", reads}, {"writes", writes}} {
		var list []pdhttp.HotPeerStatShow
		for _, s := range kind.StoreHotPeersStat {
			list = append(list, s.Stats...)
		}
		slices.SortFunc(list, func(a, b pdhttp.HotPeerStatShow) int {
			return cmp.Or(cmp.Compare(b.QueryRate, a.QueryRate), cmp.Compare(a.RegionID, b.RegionID))
		})
		for _, p := range list {
			rate := func(n float64) uint64 { return uint64(math.Round(n)) }
			t.add(p.RegionID, begins[p.RegionID], p.StoreID, kind.name, rate(p.QueryRate), rate(p.KeyRate), rate(p.ByteRate))
		}
	}
	return t, err
}
