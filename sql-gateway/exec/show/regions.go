package show

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

var regionColumns = []string{"#REGION_ID", "START_KEY", "END_KEY", "#LEADER_ID", "#LEADER_STORE_ID", "PEERS",
	"#SCATTERING", "#WRITTEN_BYTES",
	"#READ_BYTES", "#APPROXIMATE_SIZE(MB)", "#APPROXIMATE_KEYS", "SCHEDULING_CONSTRAINTS", "SCHEDULING_STATE"}

// regions implements SHOW TABLE t [PARTITION (p)] [INDEX i] REGIONS.
func regions(ctx context.Context, q *request, t *Result) error {
	tbl, err := q.table()
	if err != nil {
		return err
	}
	chosen, err := bind.SelectPartitions(tbl, q.stmt.Table.PartitionNames)
	if err != nil {
		return err
	}
	keys, err := keyRanges(tbl, chosen, q.stmt.IndexName.L)
	if err != nil {
		return err
	}
	cluster := q.Cluster()
	if cluster == nil {
		return nil
	}
	for _, r := range keys {
		if err := addRegions(ctx, cluster, tbl, r, t); err != nil {
			return err
		}
	}
	return nil
}

// addRegions adds a row for each region that overlaps r. It skips a region that is already the last row, because one region can
// span consecutive ranges.
func addRegions(ctx context.Context, cluster infoschema.Cluster, of *schema.Table, r tablekey.Range, t *Result) error {
	list, err := infoschema.Regions(ctx, cluster, memcmp.AppendBytes(nil, r.Start), memcmp.AppendBytes(nil, r.End))
	for _, g := range list {
		if n := len(t.rows); n > 0 && t.rows[n-1][0] == any(g.ID) {
			continue
		}
		peers := make([]string, len(g.Peers))
		for i, p := range g.Peers {
			peers[i] = strconv.FormatInt(p.ID, 10)
		}
		t.Add(g.ID, formatBound(of, g.Start), formatBound(of, g.End),
			g.Leader.ID, g.Leader.StoreID, strings.Join(peers, ", "),
			int64(0), int64(g.WrittenBytes), int64(g.ReadBytes), g.ApproximateSize, g.ApproximateKeys, "", "")
	}
	return err
}

// formatBound formats a bound of one of a table's regions. A bound within another table is shown without its values, which the
// account may not be allowed to read.
func formatBound(of *schema.Table, encoded []byte) string {
	if key, _, err := memcmp.DecodeBytes(encoded, nil); err == nil {
		if id := tablekey.TableID(key); id != 0 && !slices.Contains(of.PhysicalIDs(), id) {
			encoded = memcmp.AppendBytes(nil, tablekey.TableRange(id).Start)
		}
	}
	return infoschema.FormatBound(encoded)
}

// keyRanges returns the key range of t, or of one of its indexes, for each selected partition. chosen selects partitions by
// position, and nil selects all.
func keyRanges(t *schema.Table, chosen []bool, index string) (list []tablekey.Range, err error) {
	if t.Virtual || t.View != nil {
		return nil, sqlerr.New(mysql.ErrWrongObject, t.DB, t.Name, "BASE TABLE")
	}
	rangeOf := tablekey.TableRange
	if index != "" {
		i := slices.IndexFunc(t.Indexes, func(ix *schema.Index) bool { return strings.EqualFold(ix.Name, index) })
		if i < 0 {
			return nil, sqlerr.New(mysql.ErrKeyDoesNotExist, index, t.Name)
		}
		if rangeOf = tablekey.RecordRange; !t.Indexes[i].Clustered {
			rangeOf = func(id int64) tablekey.Range { return tablekey.IndexRange(id, t.Indexes[i].ID) }
		}
	}
	for i, id := range t.PhysicalIDs() {
		if chosen == nil || chosen[i] {
			list = append(list, rangeOf(id))
		}
	}
	return list, nil
}
