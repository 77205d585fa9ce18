package apply

import (
	"fmt"
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// deletedRows has the rows that the first changes of a transaction have deleted. It is filled only when a row is missing.
type deletedRows struct {
	changes int
	images  map[string]bool
}

func deletedImage(c *replica.Change) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%q%q", c.DB, c.Table)
	for _, v := range c.Before.Values {
		fmt.Fprintf(&b, "%T%q", v, fmt.Sprint(v))
	}
	return b.String()
}

// repeatsCascade reports whether changes[at] deletes a row that the transaction has deleted before. MySQL logs a child row twice if
// one DELETE names it and also cascades to it.
func (a *Applier) repeatsCascade(d *deletedRows, changes []replica.Change, at int) bool {
	c := &changes[at]
	t, err := a.catalog.Current().BaseTable(c.DB, c.Table)
	if err != nil || c.Kind != replica.Delete || c.ForeignKeyChecks ||
		!slices.ContainsFunc(t.ForeignKeys, func(f *schema.ForeignKey) bool { return f.OnDelete == schema.Cascade }) {
		return false
	}
	if d.images == nil {
		d.images = make(map[string]bool)
	}
	for ; d.changes < at; d.changes++ {
		if earlier := &changes[d.changes]; earlier.Kind == replica.Delete {
			d.images[deletedImage(earlier)] = true
		}
	}
	return d.images[deletedImage(c)]
}
