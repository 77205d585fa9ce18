package binlog

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// Row event flags.
const (
	rowsEndStatement = 0x01 // last event of a statement
	// rowsNoForeignKeys disables foreign key checks and cascades on the replica, because the log already contains the cascaded
	// changes. MySQL 9.6 and later use the second bit.
	rowsNoForeignKeys = 0x02 | 0x10
)

// rowsEventSize is the size at which a row event is closed. It equals the default of binlog_row_event_max_size.
const rowsEventSize = 8192

// rowEvents builds the row events of a transaction. Consecutive changes of one kind (insert, update or delete) are grouped by
// table, so that interleaved tables do not need an event per row. A complete event stays pending until it is known whether it is
// the last of its statement.
type rowEvents struct {
	tableMaps map[*schema.Table]*tableMap
	mariaDB   bool
	vectors   VectorForm
	emit      func(typ byte, body []byte) error

	used    map[*schema.Table]*tableMap // the results of tableMapOf
	kind    byte
	open    []*rowsEvent // open events of that kind, in order of their table's first row
	pending *rowsEvent
	mapped  *tableMap // table whose TABLE_MAP was sent for the current statement
	free    []*rowsEvent
	// grows is set once JSON has been sent as text. Any later event may be the first in an overflow file, and MariaDB rejects a
	// rotation within a statement. So each event is then a statement of its own.
	grows bool
}

// rowsEvent accumulates the rows of one table.
type rowsEvent struct {
	typ      byte
	tableMap *tableMap
	body     []byte
}

// flagsOffset is the offset of the flags in the body of a row event.
const flagsOffset = 6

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
	return r.enqueue(e)
}

// eventOf returns the open event for t, starting one if necessary.
func (r *rowEvents) eventOf(t *schema.Table) *rowsEvent {
	m := r.tableMapOf(t)
	for _, e := range r.open {
		if e.tableMap == m {
			return e
		}
	}
	e := new(rowsEvent)
	if n := len(r.free); n > 0 {
		e, r.free = r.free[n-1], r.free[:n-1]
	}
	e.begin(r.kind, m)
	r.open = append(r.open, e)
	return e
}

// tableMapOf returns the same tableMap for all definitions of the transaction that are encoded alike. The log's writer and its
// readers have different copies of a definition, even within a transaction, and must arrive at the same events.
func (r *rowEvents) tableMapOf(t *schema.Table) *tableMap {
	if m := r.used[t]; m != nil {
		return m
	}
	m := r.tableMaps[t]
	if m == nil {
		m = newTableMap(t, r.mariaDB, r.vectors)
		r.tableMaps[t] = m
	}
	for _, other := range r.used {
		if other.equal(m) {
			m = other
			break
		}
	}
	if r.used == nil {
		r.used = make(map[*schema.Table]*tableMap)
	}
	r.used[t] = m
	return m
}

// begin writes the start of the body, up to the rows:
//
//	table ID u48 | flags u16 | extra data length (2: none) u16 | column count | present-columns bitmap per image | rows
func (e *rowsEvent) begin(typ byte, m *tableMap) {
	e.typ, e.tableMap = typ, m
	e.body = appendLittle(e.body[:0], uint64(m.table.ID), 6)
	e.body = append(e.body, 0, 0, 2, 0)
	e.body = appendLength(e.body, uint64(len(m.fields)))
	images := 1
	if typ == eventUpdateRows {
		images = 2
	}
	for range images { // the padding bits are set too
		for range (len(m.fields) + 7) / 8 {
			e.body = append(e.body, 0xff)
		}
	}
}

// appendImage appends a row image: the NULL bitmap and the values that are not NULL.
func (e *rowsEvent) appendImage(image []datum.Datum) (err error) {
	if len(image) != len(e.tableMap.table.Columns) {
		return fmt.Errorf("row change of %s.%s has %d of %d columns",
			e.tableMap.table.DB, e.tableMap.table.Name, len(image), len(e.tableMap.table.Columns))
	}
	fields := e.tableMap.fields
	e.body = appendBits(e.body, len(fields), func(i int) bool { return image[fields[i].offset].IsNull() })
	for i := range fields {
		d := image[fields[i].offset]
		if d.IsNull() {
			continue
		}
		if e.body, err = fields[i].append(e.body, d); err != nil {
			t := e.tableMap.table
			return fmt.Errorf("%s.%s.%s: %w", t.DB, t.Name, t.Columns[fields[i].offset].Name, err)
		}
	}
	return nil
}

// flush completes all open events.
func (r *rowEvents) flush() error {
	for _, e := range r.open {
		if err := r.enqueue(e); err != nil {
			return err
		}
	}
	r.open = r.open[:0]
	return nil
}

// enqueue sends the pending event and makes e pending.
func (r *rowEvents) enqueue(e *rowsEvent) error {
	if err := r.sendPending(r.pending != nil && r.pending.tableMap != e.tableMap); err != nil {
		return err
	}
	r.pending = e
	return nil
}

// finish sends all remaining events.
func (r *rowEvents) finish() error {
	if err := r.flush(); err != nil {
		return err
	}
	return r.sendPending(true)
}

// sendPending sends the pending event, preceded by its TABLE_MAP if it starts a statement. ends marks it as the last event of the
// statement.
func (r *rowEvents) sendPending(ends bool) error {
	e := r.pending
	if e == nil {
		return nil
	}
	if r.mapped != e.tableMap {
		if err := r.emit(eventTableMap, e.tableMap.body); err != nil {
			return err
		}
	}
	r.mapped = e.tableMap
	flags := uint16(rowsNoForeignKeys)
	r.grows = r.grows || slices.ContainsFunc(e.tableMap.fields, func(f field) bool { return f.textJSON })
	if ends || r.grows {
		flags |= rowsEndStatement
		r.mapped = nil
	}
	binary.LittleEndian.PutUint16(e.body[flagsOffset:], flags)
	r.pending, r.free = nil, append(r.free, e)
	return r.emit(e.typ, e.body)
}
