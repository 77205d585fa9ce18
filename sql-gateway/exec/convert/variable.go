package convert

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/datum"
)

// Variable converts v, of type from, to the type of a stored program's variable, as assigning it to a column does.
func Variable(c *Converter, name string, to *tipb.FieldType, v datum.Datum, from *tipb.FieldType) (datum.Datum, error) {
	f, err := assign.NewTarget(name, to)
	if err != nil {
		return datum.Datum{}, err
	}
	c.AllowNull = true
	d, err := c.Converter.Assign(&f, v, from)
	return d.Clone(), err
}
