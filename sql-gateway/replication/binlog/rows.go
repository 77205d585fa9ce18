package binlog

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// Flags of row events.
const (
	rowsEndStatement = 0x01 // the last event of a statement
	// rowsNoForeignKeys has replicas neither check foreign keys nor cascade: rows that were changed so are in the log. The second flag is that of
	// MySQL from 9.6 on.
	rowsNoForeignKeys = 0x02 | 0x10
)

// rowsEventSize is from which size on a row event gets no more rows, as binlog_row_event_max_size is by default.
const rowsEventSize = 8192

// rowEvents are the row events of a transaction on their way. The rows of one kind are gathered by their tables, so that tables that
// take turns do not each need an event for every row. An event waits until it is known whether it ends its statement.
type rowEvents struct {
	forms   map[*schema.Table]*tableForm
	mariaDB bool
	emit    func(typ byte, body []byte) error

	kind   byte
	open   []*rowsEvent // of that kind, by the order in which their tables came
	waits  *rowsEvent
	mapped *tableForm // the table whose statement is open
	free   []*rowsEvent
}

// rowsEvent gathers rows of a table.
type rowsEvent struct {
	typ  byte
	form *tableForm
	body []byte
}

// flagsAt is where the flags of a row event are.
const flagsAt = 6

func (r *rowEvents) add(row *changes.Row) error {
	typ := byte(eventUpdateRows)
	switch {
	case row.Before == nil:
		typ = eventWriteRows
	case row.After == nil:
		typ = eventDeleteRows
	}
	if typ != r.kind {
		if err := r.flush(); err != nil {
			return err
		}
		r.kind = typ
	}
	e := r.eventOf(row.Table)
	for _, image := range [][]datum.Datum{row.Before, row.After} {
		if image == nil {
			continue
		}
		if err := e.appendImage(image); err != nil {
			return err
		}
	}
	if len(e.body) < rowsEventSize {
		return nil
	}
	r.open = slices.DeleteFunc(r.open, func(o *rowsEvent) bool { return o == e })
	return r.wait(e)
}

// eventOf is the event that gathers rows of a table.
func (r *rowEvents) eventOf(t *schema.Table) *rowsEvent {
	for _, e := range r.open {
		if e.form.table == t {
			return e
		}
	}
	form := r.forms[t]
	if form == nil {
		form = newTableForm(t, r.mariaDB)
		r.forms[t] = form
	}
	e := new(rowsEvent)
	if n := len(r.free); n > 0 {
		e, r.free = r.free[n-1], r.free[:n-1]
	}
	e.begin(r.kind, form)
	r.open = append(r.open, e)
	return e
}

// begin begins the body:
//
//	table u48 | flags u16 | length of extra data, of itself only, u16 | number of columns | which of them the images have | rows
func (e *rowsEvent) begin(typ byte, form *tableForm) {
	e.typ, e.form = typ, form
	e.body = appendLittle(e.body[:0], uint64(form.table.ID), 6)
	e.body = append(e.body, 0, 0, 2, 0)
	e.body = appendLength(e.body, uint64(len(form.fields)))
	images := 1
	if typ == eventUpdateRows {
		images = 2
	}
	for range images { // the bits that are left over are set, too
		for range (len(form.fields) + 7) / 8 {
			e.body = append(e.body, 0xff)
		}
	}
}

// appendImage appends which values are NULL, and the others.
func (e *rowsEvent) appendImage(image []datum.Datum) (err error) {
	if len(image) != len(e.form.table.Columns) {
		return fmt.Errorf("a change of %s.%s has %d of %d columns", e.form.table.DB, e.form.table.Name, len(image), len(e.form.table.Columns))
	}
	fields := e.form.fields
	e.body = appendBits(e.body, len(fields), func(i int) bool { return image[fields[i].offset].IsNull() })
	for i := range fields {
		d := image[fields[i].offset]
		if d.IsNull() {
			continue
		}
		if e.body, err = fields[i].append(e.body, d); err != nil {
			return fmt.Errorf("%s.%s.%s: %w", e.form.table.DB, e.form.table.Name, e.form.table.Columns[fields[i].offset].Name, err)
		}
	}
	return nil
}

// flush has the gathered events go.
func (r *rowEvents) flush() error {
	for _, e := range r.open {
		if err := r.wait(e); err != nil {
			return err
		}
	}
	r.open = r.open[:0]
	return nil
}

// wait lets the event before e go, and keeps e.
func (r *rowEvents) wait(e *rowsEvent) error {
	if err := r.release(r.waits != nil && r.waits.form != e.form); err != nil {
		return err
	}
	r.waits = e
	return nil
}

// finish lets the last event go.
func (r *rowEvents) finish() error {
	if err := r.flush(); err != nil {
		return err
	}
	return r.release(true)
}

// release sends the event that waits, behind the map of its table at the beginning of a statement.
func (r *rowEvents) release(ends bool) error {
	e := r.waits
	if e == nil {
		return nil
	}
	if r.mapped != e.form {
		if err := r.emit(eventTableMap, e.form.body); err != nil {
			return err
		}
	}
	r.mapped = e.form
	flags := uint16(rowsNoForeignKeys)
	if ends {
		flags |= rowsEndStatement
		r.mapped = nil
	}
	binary.LittleEndian.PutUint16(e.body[flagsAt:], flags)
	r.waits, r.free = nil, append(r.free, e)
	return r.emit(e.typ, e.body)
}
