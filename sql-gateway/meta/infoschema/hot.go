package infoschema

import (
	"bytes"
	"context"
	"math"

	pdhttp "github.com/tikv/pd/client/http"
)

// hotRegions returns one row per read-hot region, then one per write-hot region. A row names a table or index only if the region
// contains no other.
func hotRegions(ctx context.Context, src Source, c Cluster) ([]Row, error) {
	reads, err := c.HotReads(ctx)
	if err != nil {
		return nil, err
	}
	writes, err := c.HotWrites(ctx)
	if err != nil {
		return nil, err
	}
	regions, err := Regions(ctx, c, nil, nil)
	if err != nil {
		return nil, err
	}
	parts := spans(src.Schema())
	rows := hotRows(reads, "read", regions, parts)
	return append(rows, hotRows(writes, "write", regions, parts)...), nil
}

func hotRows(stores pdhttp.StoreHotPeersStat, kind string, regions []Region, parts []span) (rows []Row) {
	hot := make(map[uint64]pdhttp.HotPeerStatShow)
	for _, s := range stores {
		for _, p := range s.Stats {
			hot[p.RegionID] = p
		}
	}
	for i := range regions {
		p, ok := hot[uint64(regions[i].ID)]
		if !ok {
			continue
		}
		tableID, indexID, db, table, index := soleOwner(&regions[i], parts)
		rows = append(rows, Row{tableID, indexID, db, table, index, regions[i].ID, kind,
			int64(p.HotDegree), int64(stores[p.StoreID].Count),
			int64(math.Round(p.ByteRate))})
	}
	return rows
}

// soleOwner returns the table and the index that all keys of a region belong to. Each is nil unless it is unique.
func soleOwner(r *Region, parts []span) (tableID, indexID, db, table, index any) {
	var found []*span
	for i := range parts {
		if p := &parts[i]; bytes.Compare(p.end, r.Start) > 0 && (len(r.End) == 0 || bytes.Compare(p.start, r.End) < 0) {
			found = append(found, p)
		}
	}
	for _, p := range found {
		if p.table != found[0].table {
			return nil, nil, nil, nil, nil
		}
	}
	if len(found) == 0 {
		return nil, nil, nil, nil, nil
	}
	tableID, db, table = found[0].table.ID, found[0].table.DB, found[0].table.Name
	if ix := found[0].index; len(found) == 1 && ix != nil {
		indexID, index = ix.ID, ix.Name
	}
	return tableID, indexID, db, table, index
}
