package infoschema

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	values "github.com/scree-db/scree/sql-gateway/meta/statistics"
)

// The columns of the SHOW STATS_… statements. The prefix "#" marks a numeric column, and "@" a time column.
var (
	StatsMetaColumns = []string{"Db_name", "Table_name", "Partition_name", "@Update_time", "#Modify_count", "#Row_count"}

	StatsHistogramsColumns = []string{
		"Db_name", "Table_name", "Partition_name", "Column_name", "#Is_index", "@Update_time",
		"#Distinct_count", "#Null_count", "Avg_col_size",
	}
	StatsTopNColumns = []string{"Db_name", "Table_name", "Partition_name", "Column_name", "#Is_index", "Value", "#Count"}

	StatsBucketsColumns = []string{
		"Db_name", "Table_name", "Partition_name", "Column_name", "#Is_index",
		"#Bucket_id", "#Count", "#Repeats", "Lower_Bound", "Upper_Bound", "#Ndv",
	}
)

// StatsMeta returns each table's row count and the number of rows modified since the last ANALYZE.
func StatsMeta(src Source) (rows []Row) {
	eachAnalyzed(src, func(t *schema.Table, st catalog.TableStats) {
		rows = append(rows, Row{t.DB, t.Name, "", time.Unix(st.Analyzed, 0), st.Changed, st.Rows})
	})
	return rows
}

// StatsHistograms returns the distinct count, NULL count and average size of each column and index.
func StatsHistograms(src Source) (rows []Row) {
	eachSubject(src, func(s *subject) {
		size := strconv.FormatFloat(s.bytes, 'f', 2, 64)
		rows = append(rows, append(s.row(), time.Unix(s.stats.Analyzed, 0), int64(s.distinct), int64(s.nulls), size))
	})
	return rows
}

// StatsTopN lists the most frequent values.
func StatsTopN(src Source) (rows []Row) {
	eachSubject(src, func(s *subject) {
		for _, b := range s.Buckets {
			if b.Single {
				rows = append(rows, append(s.row(), values.Text(b.Upper, s.types), int64(b.Rows)))
			}
		}
	})
	return rows
}

// StatsBuckets lists the histogram buckets other than the top-N values. Count is cumulative, as in TiDB.
func StatsBuckets(src Source) (rows []Row) {
	eachSubject(src, func(s *subject) {
		lower, sum, id := s.Min, 0.0, int64(0)
		for _, b := range s.Buckets {
			if !b.Single {
				sum += b.Rows
				rows = append(rows, append(s.row(), id, int64(sum), int64(b.Rows/max(b.Distinct, 1)),
					values.Text(lower, s.types), values.Text(b.Upper, s.types), int64(b.Distinct)))
				id++
			}
			lower = b.Upper
		}
	})
	return rows
}

// subject is an analyzed column or index.
type subject struct {
	*values.Histogram
	stats                  catalog.TableStats
	table                  *schema.Table
	name                   string
	isIndex                int64
	types                  []*tipb.FieldType
	distinct, nulls, bytes float64
}

func (s *subject) row() Row { return Row{s.table.DB, s.table.Name, "", s.name, s.isIndex} }

func eachAnalyzed(src Source, do func(*schema.Table, catalog.TableStats)) {
	for _, db := range src.Schema().Databases() {
		for _, t := range slices.SortedFunc(src.Schema().Entries(db.Name), schema.CompareNames) {
			if st, ok := src.Catalog().Stats(t.ID); ok && !t.Virtual {
				do(t.Table(), st)
			}
		}
	}
}

// eachSubject calls do for the analyzed columns and then the analyzed indexes of each table. Statistics reveal values, so it omits
// those with a column that the user may not read.
func eachSubject(src Source, do func(*subject)) {
	eachAnalyzed(src, func(t *schema.Table, st catalog.TableStats) {
		if st.Evicted {
			st.Values = src.LoadHistograms(t.ID)
		}
		readable := func(c *schema.Column) bool {
			return src.Access().Column(strings.ToLower(t.DB), strings.ToLower(t.Name), strings.ToLower(c.Name))&account.Select != 0
		}
		for _, c := range t.Columns {
			if v := st.Values.Column(c.ID); v != nil && readable(c) {
				do(&subject{
					Histogram: &v.Histogram, stats: st, table: t, name: strings.ToLower(c.Name), types: []*tipb.FieldType{c.Type},
					distinct: v.Distinct, nulls: v.Nulls, bytes: v.Bytes,
				})
			}
		}
		for _, ix := range t.Indexes {
			hidden := slices.ContainsFunc(ix.Columns, func(c schema.IndexColumn) bool { return !readable(t.Columns[c.Offset]) })
			if s := indexSubject(t, st, ix); s != nil && !hidden {
				do(s)
			}
		}
	})
}

// indexSubject returns the statistics of an index, or nil. A single-column index uses those of its column.
func indexSubject(t *schema.Table, st catalog.TableStats, ix *schema.Index) *subject {
	s := &subject{stats: st, table: t, name: ix.Name, isIndex: 1}
	for _, c := range ix.Columns {
		col := t.Columns[c.Offset]
		s.types = append(s.types, col.Type)
		if v := st.Values.Column(col.ID); v != nil {
			s.bytes += v.Bytes
		}
	}
	if k := st.Values.Key(ix.ID); k != nil {
		s.Histogram, s.distinct = &k.Histogram, k.Prefixes[len(k.Prefixes)-1]
		s.types = s.types[:len(k.Prefixes)]
		return s
	}
	if v := st.Values.Column(t.Columns[ix.Columns[0].Offset].ID); v != nil && len(ix.Columns) == 1 {
		s.Histogram, s.distinct, s.nulls = &v.Histogram, v.Distinct, v.Nulls
		return s
	}
	return nil
}

// StatsHealthyColumns are the columns of SHOW STATS_HEALTHY.
var StatsHealthyColumns = []string{"Db_name", "Table_name", "Partition_name", "#Healthy"}

// StatsHealthy returns, for each analyzed table, the percentage of rows that have not been modified since ANALYZE.
func StatsHealthy(src Source) (rows []Row) {
	eachAnalyzed(src, func(t *schema.Table, st catalog.TableStats) {
		if st.Values == nil {
			return
		}
		changed := min(st.Changed, st.Rows)
		rows = append(rows, Row{t.DB, t.Name, "", 100 - 100*changed/max(st.Rows, 1)})
	})
	return rows
}
