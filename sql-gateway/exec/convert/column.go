package convert

import (
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Field is a column as the target of conversions. It is not modified once it is in use, so statements may share it.
type Field struct {
	*schema.Column
	assign.Target
}

// NewField returns the Field of a column. It fails if the column's collation is unknown.
func NewField(c *schema.Column) (Field, error) {
	target, err := assign.NewTarget(c.Name, c.Type)
	return Field{c, target}, err
}

// ImplicitDefault returns the zero of a column's type.
func ImplicitDefault(f *Field) datum.Datum { return assign.ImplicitDefault(&f.Target) }

// Converter is an assign.Converter for Fields.
type Converter struct{ assign.Converter }

// New returns a Converter with the time zone, SQL mode and warnings of ctx.
func New(ctx *expr.Context, clock assign.Clock, strict bool) *Converter {
	c := new(Converter)
	c.Init(ctx, clock, strict)
	return c
}

// Init makes c the Converter that New returns.
func (c *Converter) Init(ctx *expr.Context, clock assign.Clock, strict bool) {
	c.Converter = assign.New(ctx.Location, ctx.SQLMode, ctx.Warnings, clock, strict)
}

// Convert converts d, a value of type src, by the basic rules.
func (c *Converter) Convert(f *Field, d datum.Datum, src *tipb.FieldType) (datum.Datum, error) {
	return c.Converter.Convert(&f.Target, d, src)
}

// Assign converts a value that a statement assigns.
func (c *Converter) Assign(f *Field, d datum.Datum, src *tipb.FieldType) (datum.Datum, error) {
	if column.IsVector(f.Type) {
		return c.assignVector(f, d, src)
	}
	return c.Converter.Assign(&f.Target, d, src)
}

// Alter converts d, a non-NULL value of column was, to column f.
func (c *Converter) Alter(was, f *Field, d datum.Datum) (datum.Datum, error) {
	return c.Converter.Alter(&was.Target, &f.Target, d)
}

// NewError returns the error with a MySQL error code and MySQL's message for it.
func NewError(code uint16, args ...any) *value.Error {
	msg, ok := mysql.MySQLErrName[code]
	if !ok {
		return value.Errorf(code, "error %d %v", code, args)
	}
	return value.Errorf(code, msg.Raw, args...)
}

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

// assignVector is Assign for a VECTOR. Dump programs write its bytes as plain strings, and load them outside strict mode. There, a
// string that is no text of a vector, but has exactly the column's size, counts as bytes even if all of them are printable.
func (c *Converter) assignVector(f *Field, d datum.Datum, src *tipb.FieldType) (datum.Datum, error) {
	v, err := c.Converter.Assign(&f.Target, d, src)
	if err == nil || c.Strict || d.Kind() != datum.Bytes || len(d.Bytes()) != int(f.Type.Flen) {
		return v, err
	}
	asBytes := &tipb.FieldType{Tp: column.TypeVarString, Flag: column.FlagMayBeBytes}
	if v, err = c.Converter.Assign(&f.Target, d, asBytes); err != nil {
		return v, err
	}
	return v, c.Report(value.Errorf(value.CodeIncorrectVector, "The string '%.64s' was read as the bytes of a vector at row %d",
		d.Bytes(), c.Row))
}
