package dml

import (
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
)

// defaultValue is what a column gets that a statement does not name, or that is set to DEFAULT. AUTO_INCREMENT columns get NULL,
// which generates, and so do computed ones: see rules.
func (tg *target) defaultValue(c *convert.Converter, f *field) (datum.Datum, error) {
	switch {
	case f.isComputed() || f.ft.Flag&column.FlagAutoIncr != 0 || f.HasDefault && f.DefaultNull:
		return datum.Datum{}, nil
	case f.HasDefault && f.DefaultExpr != "":
		return tg.now(f), nil
	case f.DefaultUTC != "":
		return f.LocalDefault(tg.env.Location())
	case f.HasDefault:
		return tg.textDefault(f)
	case !f.NotNull:
		return datum.Datum{}, nil
	case f.ft.Tp == column.TypeEnum:
		return convert.ImplicitDefault(&f.Field), nil
	case c.AllowNull:
		return datum.Datum{}, nil
	case !f.HasImplicitDefault():
		return datum.Datum{}, errorf(mysql.ErrNoDefaultForField, f.Name)
	}
	return convert.ImplicitDefault(&f.Field), c.Report(errorf(mysql.ErrNoDefaultForField, f.Name))
}

// provisionalValue returns the value that expressions read from a column that the statement has yet to assign.
func (tg *target) provisionalValue(c *convert.Converter, f *field) (datum.Datum, error) {
	lenient := *c
	lenient.Strict, lenient.Warnings = false, nil
	lenient.AllowNull = lenient.AllowNull || !f.HasImplicitDefault()
	return tg.defaultValue(&lenient, f)
}

// textDefault reads the text of a DEFAULT clause, which was checked when the column was made.
func (tg *target) textDefault(f *field) (datum.Datum, error) {
	c := newConverter(tg.env, true)
	c.Mode = value.TimeMode{}
	text := datum.NewString(f.Default)
	if f.ft.Tp == column.TypeBit {
		dec, _, err := value.ParseDecimal([]byte(f.Default))
		if err != nil {
			return datum.Datum{}, err
		}
		text = datum.NewDecimal(dec)
	}
	return c.Convert(&f.Field, text, nil)
}

// now is the statement's time for CURRENT_TIMESTAMP and ON UPDATE, in the column's precision.
func (tg *target) now(f *field) datum.Datum {
	fsp := max(int(f.ft.Decimal), 0)
	now := value.FromUnixMicro(tg.env.Plan.Vars.Now().UnixMicro(), utcZone)
	unit := value.Time(value.Pow10Int64(value.MaxFsp - min(fsp, value.MaxFsp)))
	now -= value.Time(now.Micro()) % unit // CURRENT_TIMESTAMP cuts, it does not round
	local, again, _ := now.Local(tg.env.Location())
	return datum.NewLocalTime(local, again)
}
