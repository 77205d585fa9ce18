package schema

import (
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// setTimeDefault sets the constant default of a DATETIME or TIMESTAMP column. text is interpreted in zone.
func (c *Column) setTimeDefault(text string, zone *time.Location) error {
	fsp := int(c.Type.Decimal)
	local, err := value.ParseTime([]byte(text), byte(c.Type.Tp), fsp, zone, value.TimeMode{})
	if err != nil {
		return NewError(mysql.ErrInvalidDefault, c.Name)
	}
	c.Default = c.timeText(local)
	if c.Type.Tp != column.TypeTimestamp || local == 0 {
		return nil
	}
	utc, err := local.UTC(zone, value.IsSecondPass([]byte(text), fsp, zone))
	if err != nil || utc < value.MinTimestamp || utc > value.MaxTimestamp || !utc.IsValid() {
		return NewError(mysql.ErrInvalidDefault, c.Name)
	}
	c.DefaultUTC = c.timeText(utc)
	return nil
}

func (c *Column) timeText(t value.Time) string {
	return string(datum.NewTime(t).AppendText(nil, c.Type))
}

// LocalDefault returns DefaultUTC, which must not be empty, as local time in zone.
func (c *Column) LocalDefault(zone *time.Location) (datum.Datum, error) {
	utc, err := ParseText(c.Type, c.DefaultUTC)
	if err != nil {
		return utc, err
	}
	local, again, err := utc.Time().Local(zone)
	return datum.NewLocalTime(local, again), err
}

// InZone returns the column with Default as a session in zone sees it; nil is UTC.
func (c *Column) InZone(zone *time.Location) (*Column, error) {
	if c.DefaultUTC == "" {
		return c, nil
	}
	if zone == nil {
		zone = time.UTC
	}
	d, err := c.LocalDefault(zone)
	if err != nil {
		return nil, err
	}
	local := *c
	local.Default = c.timeText(d.Time())
	return &local, nil
}

// CreateTableTextIn prints a table as SHOW CREATE TABLE does, with TIMESTAMP defaults in zone.
func CreateTableTextIn(t *Table, nextID uint64, zone *time.Location, style Style) (string, error) {
	local, err := t.inZone(zone)
	if err != nil {
		return "", err
	}
	return createTableText(local, nextID, style), nil
}

// inZone is Column.InZone for all columns.
func (t *Table) inZone(zone *time.Location) (_ *Table, err error) {
	local := *t
	local.Columns = slices.Clone(t.Columns)
	for i, c := range t.Columns {
		if local.Columns[i], err = c.InZone(zone); err != nil {
			return nil, err
		}
	}
	return &local, nil
}
