package replica

import (
	"context"
	"fmt"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// warnOfDefaults warns, once for each table, of rows whose partial image omits a column that gets a default here. The source may
// have converted that default in another way.
func (r *runner) warnOfDefaults(ctx context.Context, t *Transaction) error {
	var messages []string
	for i := range t.Changes {
		c := &t.Changes[i]
		if c.After == nil || c.After.missing == nil || c.Kind != Insert && c.Omitted != Reset || r.defaulted[object{c.DB, c.Table}] {
			continue
		}
		if table := r.m.o.Table(c.DB, c.Table); table != nil && omitsDefault(table, c.After) {
			r.defaulted[object{c.DB, c.Table}] = true
			messages = append(messages, fmt.Sprintf("The log omits columns of %s.%s, which get this cluster's defaults; "+
				"set binlog_row_image = FULL at the source, or compare with scree import --verify", c.DB, c.Table))
		}
	}
	return r.warnOnce(ctx, messages)
}

// omitsDefault reports whether row lacks a column of t whose default is not NULL.
func omitsDefault(t *schema.Table, row *Row) bool {
	columns := Logged(t)
	for _, i := range row.missing {
		if i >= len(columns) {
			continue // the row is rejected
		}
		if c := columns[i]; c.HasDefault && !c.DefaultNull || c.DefaultExpr != "" || c.DefaultGenerated != "" {
			return true
		}
	}
	return false
}
