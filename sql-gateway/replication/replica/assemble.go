package replica

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-mysql-org/go-mysql/replication"
	"github.com/google/uuid"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Flags of row events.
const noForeignKeyChecks = 2

// assembler makes transactions of the events of a log.
type assembler struct {
	filter *Filter
	ignore []uint32 // servers

	file string
	open *Transaction
	// inside: a BEGIN has come, or a row. Statements belong to the transaction then.
	inside bool
	maria  bool
	// partBytes is from when on a transaction is given in parts, and parts are those that nobody has got yet.
	partBytes int
	parts     []*Transaction
	// rowsRead counts the changes of the open transaction. The first ones of the first transaction that has any are applied.
	rowsRead, applied int
	split             bool // a part of the open transaction was given, or is applied
	tables            map[*replication.TableMapEvent]*target
}

// target is a table of the log as it is here.
type target struct {
	db, table string
	wanted    bool
	columns   *columns
}

func newAssembler(f *Filter, ignore []uint32, from Position, partBytes int) *assembler {
	return &assembler{filter: f, ignore: ignore, file: from.File, applied: from.Rows, partBytes: partBytes, tables: make(map[*replication.TableMapEvent]*target)}
}

// add takes an event, and returns the transaction that ends with it; else nil.
func (a *assembler) add(e *replication.BinlogEvent) (*Transaction, error) {
	h := e.Header
	switch ev := e.Event.(type) {
	case *replication.RotateEvent:
		a.file = string(ev.NextLogName)
	case *replication.GTIDEvent:
		id := ""
		if h.EventType != replication.ANONYMOUS_GTID_EVENT {
			id = gtid(ev.SID, "", ev.GNO)
		}
		a.begin(h, id)
	case *replication.GtidTaggedLogEvent:
		a.begin(h, gtid(ev.SID, ev.Tag.String(), ev.GNO))
	case *replication.MariadbGTIDEvent:
		a.maria = true
		a.begin(h, fmt.Sprintf("%d-%d-%d", ev.GTID.DomainID, ev.GTID.ServerID, ev.GTID.SequenceNumber))
		a.inside = !ev.IsStandalone()
	case *replication.TransactionPayloadEvent:
		var done *Transaction
		for _, inner := range ev.Events {
			inner.Header.LogPos = h.LogPos
			t, err := a.add(inner)
			if err != nil {
				return nil, err
			}
			if t != nil {
				done = t
			}
		}
		return done, nil
	case *replication.QueryEvent:
		return a.query(h, ev)
	case *replication.RowsEvent:
		return nil, a.rows(h, ev)
	case *replication.XIDEvent:
		return a.end(h), nil
	default:
		return nil, a.other(h)
	}
	return nil, nil
}

// gtid is a GTID as MySQL writes it.
func gtid(sid []byte, tag string, number int64) string {
	id, err := uuid.FromBytes(sid)
	if err != nil {
		return ""
	}
	if tag != "" {
		return id.String() + ":" + tag + ":" + strconv.FormatInt(number, 10)
	}
	return id.String() + ":" + strconv.FormatInt(number, 10)
}

// other are events that are no part of transactions in row format.
func (a *assembler) other(h *replication.EventHeader) error {
	switch h.EventType {
	case replication.BEGIN_LOAD_QUERY_EVENT, replication.EXECUTE_LOAD_QUERY_EVENT, replication.LOAD_EVENT, replication.NEW_LOAD_EVENT:
		return errStatementFormat("LOAD DATA")
	case replication.XA_PREPARE_LOG_EVENT:
		return sqlerr.NotSupported("XA transactions of a replication source")
	case replication.INCIDENT_EVENT:
		return &sqlerr.Error{Code: mysql.ErrSlaveIncident, Message: "The incident LOST_EVENTS occurred on the source: its log lacks changes, so that the data have to be copied anew"}
	}
	return nil
}

func errStatementFormat(what string) error {
	return &sqlerr.Error{Code: mysql.ErrNotSupportedYet, Message: "The source has logged a change of rows as a statement, which may do something else here. " +
		"Set its binlog_format to ROW, and copy the data anew. The statement: " + what}
}

// begin begins a transaction.
func (a *assembler) begin(h *replication.EventHeader, id string) {
	a.open = &Transaction{GTID: id, Time: time.Unix(int64(h.Timestamp), 0)}
	a.inside = false
}

// current is the open transaction: sources without GTIDs do not say where one begins.
func (a *assembler) current(h *replication.EventHeader) *Transaction {
	if a.open == nil {
		a.begin(h, "")
	}
	return a.open
}

// end ends the open transaction.
func (a *assembler) end(h *replication.EventHeader) *Transaction {
	t := a.current(h)
	a.open, a.inside, a.split = nil, false, false
	if a.rowsRead > 0 {
		a.rowsRead, a.applied = 0, 0
	}
	clear(a.tables)
	t.End.File, t.End.Pos = a.file, h.LogPos
	if t.ID = t.GTID; t.ID == "" {
		t.ID = fmt.Sprintf("%s:%d", a.file, h.LogPos)
	}
	return t
}

// query takes an event with a text: the bounds of a transaction, or a statement.
func (a *assembler) query(h *replication.EventHeader, ev *replication.QueryEvent) (*Transaction, error) {
	text := string(ev.Query)
	t := a.current(h)
	first, _, _ := strings.Cut(strings.ToUpper(text), " ")
	switch first {
	case "BEGIN":
		a.inside = true
		return nil, nil
	case "COMMIT":
		return a.end(h), nil
	case "ROLLBACK":
		if strings.Contains(strings.ToUpper(text), " TO ") {
			return nil, sqlerr.NotSupported("ROLLBACK TO SAVEPOINT in the log of a replication source, which is about tables without transactions")
		}
		if a.split {
			return nil, sqlerr.NotSupported("ROLLBACK in the log of a replication source, of a transaction that is so large that it is applied in parts")
		}
		t.Changes, t.Statement = nil, nil
		return a.end(h), nil
	case "SAVEPOINT":
		return nil, nil
	case "XA":
		return nil, sqlerr.NotSupported("XA transactions of a replication source")
	}
	if slices.Contains(a.ignore, h.ServerID) {
		return a.endOrGoOn(h), nil
	}
	create, rows := strings.CutSuffix(text, " START TRANSACTION")
	if a.inside { // CREATE TABLE ... SELECT: the rows follow
		rows = first == "CREATE" && t.Statement == nil && len(t.Changes) == 0
	}
	if a.inside && !rows {
		return nil, errStatementFormat(text)
	}
	t.Statement = &Statement{Text: create, DB: a.filter.Database(string(ev.Schema)), Variables: readVariables(ev.StatusVars)}
	t.Statement.Time, t.Statement.MariaDB = time.Unix(int64(h.Timestamp), 0), a.maria
	if rows {
		a.inside = true
		return nil, nil
	}
	return a.end(h), nil
}

// endOrGoOn ends a transaction that is a statement by itself.
func (a *assembler) endOrGoOn(h *replication.EventHeader) *Transaction {
	if a.inside {
		return nil
	}
	return a.end(h)
}

func (a *assembler) target(t *replication.TableMapEvent) *target {
	known := a.tables[t]
	if known == nil {
		known = &target{db: a.filter.Database(string(t.Schema)), table: string(t.Table), columns: columnsOf(t)}
		known.wanted = !isSystem(string(t.Schema)) && a.filter.HasTable(known.db, known.table)
		a.tables[t] = known
	}
	return known
}

// isSystem reports whether a database is the server's own: its tables describe the source, and not its data.
func isSystem(db string) bool {
	return slices.Contains([]string{"mysql", "sys", "information_schema", "performance_schema"}, strings.ToLower(db))
}

// rows takes the changed rows of an event.
func (a *assembler) rows(h *replication.EventHeader, ev *replication.RowsEvent) error {
	t := a.current(h)
	a.inside = true
	step := 1
	if ev.Type() == replication.EnumRowsEventTypeUpdate {
		step = 2
	}
	if len(ev.Rows)%step != 0 {
		return fmt.Errorf("an update of %s.%s without a new row", ev.Table.Schema, ev.Table.Table)
	}
	first := min(max(a.applied-a.rowsRead, 0), len(ev.Rows)/step)
	a.rowsRead += len(ev.Rows) / step
	a.split = a.split || first > 0
	to := a.target(ev.Table)
	if !to.wanted || first*step == len(ev.Rows) || slices.Contains(a.ignore, h.ServerID) {
		return nil
	}
	if h.EventType == replication.PARTIAL_UPDATE_ROWS_EVENT {
		return sqlerr.NotSupported("PARTIAL_JSON in binlog_row_value_options of a replication source")
	}
	t.size += int(h.EventSize)
	row := func(i int) *Row {
		r := &Row{Values: ev.Rows[i], columns: to.columns}
		if i < len(ev.SkippedColumns) && len(ev.SkippedColumns[i]) > 0 {
			r.missing = ev.SkippedColumns[i]
		}
		return r
	}
	for i := first * step; i < len(ev.Rows); i += step {
		c := Change{DB: to.db, Table: to.table, ForeignKeyChecks: ev.Flags&noForeignKeyChecks == 0}
		switch ev.Type() {
		case replication.EnumRowsEventTypeInsert:
			c.Kind, c.After = Insert, row(i)
		case replication.EnumRowsEventTypeDelete:
			c.Kind, c.Before = Delete, row(i)
		default:
			c.Kind, c.Before, c.After = Update, row(i), row(i+1)
		}
		t.Changes = append(t.Changes, c)
	}
	if t.size >= a.partBytes && t.Statement == nil {
		a.parts = append(a.parts, &Transaction{GTID: t.GTID, Time: t.Time, End: Position{Rows: a.rowsRead}, Changes: t.Changes, Part: true, size: t.size})
		t.Changes, t.size, a.split = nil, 0, true
	}
	return nil
}
