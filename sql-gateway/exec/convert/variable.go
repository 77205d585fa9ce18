package convert

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Variable converts v, of type from, to the type of a stored program's variable, as assigning it to a column does.
func Variable(c *Converter, name string, to *tipb.FieldType, v datum.Datum, from *tipb.FieldType) (datum.Datum, error) {
	f, err := NewField(&schema.Column{Name: name, Type: to})
	if err != nil {
		return datum.Datum{}, err
	}
	c.AllowNull = true
	d, err := c.Assign(&f, v, from)
	return d.Clone(), err
}
