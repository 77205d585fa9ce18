package dml

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner"
)

// ConvertVariable gives a value of type from the type of a variable, as assigning it to a column does.
func ConvertVariable(plan *planner.Context, strict bool, name string, to *tipb.FieldType, v datum.Datum, from *tipb.FieldType) (datum.Datum, error) {
	env := &Env{Plan: plan}
	f, err := newField(&schema.Column{Name: name, Type: to}, true)
	if err != nil {
		return datum.Datum{}, err
	}
	c := newConverter(env, strict)
	c.nulls = true
	d, err := c.assign(f, v, from)
	return d.Clone(), err
}
