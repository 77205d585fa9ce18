package apply

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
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

// checkPaddedCascade returns an error if an update cascades a short value of a CHAR column to a VARCHAR column. InnoDB copies the
// padding, and the source has not logged the child rows.
func (a *Applier) checkPaddedCascade(st *rowsStatement, c *replica.Change) error {
	if c.Kind != replica.Update || !c.ForeignKeyChecks {
		return nil
	}
	for _, r := range st.table.ReferencedBy {
		if r.Key.OnUpdate != schema.Cascade {
			continue
		}
		for i, name := range r.Key.RefColumns {
			key := st.table.Column(name)
			if key == nil || key.Type.Tp != column.TypeString || !isText(key) || !setsShortText(c, st.position(key), key) {
				continue
			}
			child, err := a.catalog.Current().BaseTable(r.Child.DB, r.Child.Name)
			if err != nil {
				return err
			}
			if to := child.Columns[child.ChildColumns(r.Key)[i]]; to.Type.Tp == column.TypeVarchar {
				return sqlerr.Errorf(mysql.ErrNotSupportedYet, "The source cascades CHAR column %s with its padding to VARCHAR column %s of "+
					"%s.%s, and has not logged the values: give both columns one type, and copy the tables again",
					key.Name, to.Name, child.DB, child.Name)
			}
		}
	}
	return nil
}

// setsShortText reports whether an update changes the logged column at a position to a text that does not fill it.
func setsShortText(c *replica.Change, at int, col *schema.Column) bool {
	if !c.After.Has(at) || c.After.Values[at] == nil {
		return false
	}
	text := fmt.Sprintf("%s", c.After.Values[at])
	changed := !c.Before.Has(at) || fmt.Sprintf("%s", c.Before.Values[at]) != text
	return changed && (utf8.RuneCountInString(text) < int(col.Type.Flen) || isWide(col.Type.Charset))
}

// isWide reports whether a character set has several bytes for an ASCII character.
func isWide(set string) bool {
	return slices.Contains([]string{"ucs2", "utf16", "utf16le", "utf32"}, set)
}
