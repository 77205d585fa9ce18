package filetable

import (
	"bytes"
	"cmp"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/files/filescan"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
)

// estimate converts what is known of files to the statistics of a table. Values are assumed to be uniform between their bounds.
func estimate(t *filescan.Table) *statistics.Table {
	out := &statistics.Table{Rows: max(t.Rows, 1), Columns: map[int64]*statistics.Column{}}
	rows := float64(out.Rows)
	for i := range t.Columns {
		c := &t.Columns[i]
		least, err1 := datum.AppendKey(nil, c.Min, c.Field())
		most, err2 := datum.AppendKey(nil, c.Max, c.Field())
		bounded := err1 == nil && err2 == nil && bytes.Compare(least, most) < 0 // an estimate can do without bounds
		if c.Distinct == 0 && !bounded {
			continue
		}
		st := &statistics.Column{Distinct: min(cmp.Or(float64(c.Distinct), rows), rows), Bytes: float64(c.Width)}
		if bounded {
			st.Min, st.Buckets = least, []statistics.Bucket{{Upper: most, Rows: rows, Distinct: st.Distinct}}
		}
		out.Columns[int64(i)+1] = st
	}
	return out
}
