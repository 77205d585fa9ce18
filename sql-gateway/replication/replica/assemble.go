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

// noForeignKeyChecks is a row event flag.
const noForeignKeyChecks = 2

// assembler assembles binary log events into transactions.
type assembler struct {
	filter *Filter
	ignore []uint32 // server IDs whose events are ignored

	file string
	open *Transaction
	// inTxn is set after a BEGIN or a row event. A statement then belongs to the open transaction.
	inTxn bool
	maria bool
	// A transaction is split into parts when it reaches partBytes. parts holds those that the caller has not collected yet.
	partBytes int
	parts     []*Transaction
	// rowsRead counts the row changes of the open transaction. applied is the number of changes to skip in the first transaction
	// that has any, because an earlier run applied them.
	rowsRead, applied int
	split             bool // a part of the open transaction was emitted or already applied
	tables            map[*replication.TableMapEvent]*target
}

// target is the local table that a source table maps to.
type target struct {
	db, table string
	wanted    bool
	columns   *columns
}

func newAssembler(f *Filter, ignore []uint32, from Position, partBytes int) *assembler {
	return &assembler{
		filter: f, ignore: ignore, file: from.File, applied: from.Rows, partBytes: partBytes,
		tables: make(map[*replication.TableMapEvent]*target),
	}
}

// add processes an event. It returns the transaction that the event completes, or nil.
func (a *assembler) add(e *replication.BinlogEvent) (*Transaction, error) {
	h := e.Header
	switch ev := e.Event.(type) {
	case *replication.RotateEvent:
		a.file = string(ev.NextLogName)
	case *replication.GTIDEvent:
		id := ""
		if h.EventType != replication.ANONYMOUS_GTID_EVENT {
			id = formatGTID(ev.SID, "", ev.GNO)
		}
		a.begin(h, id)
	case *replication.GtidTaggedLogEvent:
		a.begin(h, formatGTID(ev.SID, ev.Tag.String(), ev.GNO))
	case *replication.MariadbGTIDEvent:
		a.maria = true
		a.begin(h, fmt.Sprintf("%d-%d-%d", ev.GTID.DomainID, ev.GTID.ServerID, ev.GTID.SequenceNumber))
		a.inTxn = !ev.IsStandalone()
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
		return nil, a.checkUnsupported(h)
	}
	return nil, nil
}

// formatGTID formats a GTID in MySQL's notation.
func formatGTID(sid []byte, tag string, number int64) string {
	id, err := uuid.FromBytes(sid)
	if err != nil {
		return ""
	}
	if tag != "" {
		return id.String() + ":" + tag + ":" + strconv.FormatInt(number, 10)
	}
	return id.String() + ":" + strconv.FormatInt(number, 10)
}

// checkUnsupported returns an error for events that cannot be applied as row-based transactions. Other events are ignored.
func (a *assembler) checkUnsupported(h *replication.EventHeader) error {
	switch h.EventType {
	case replication.BEGIN_LOAD_QUERY_EVENT, replication.EXECUTE_LOAD_QUERY_EVENT, replication.LOAD_EVENT, replication.NEW_LOAD_EVENT:
		return errStatementFormat("LOAD DATA")
	case replication.XA_PREPARE_LOG_EVENT:
		return sqlerr.NotSupported("XA transactions of a replication source")
	case replication.INCIDENT_EVENT:
		return &sqlerr.Error{
			Code:    mysql.ErrSlaveIncident,
			Message: "The incident LOST_EVENTS occurred on the source: its binary log is missing changes, so the data must be copied again",
		}
	}
	return nil
}

func errStatementFormat(what string) error {
	return &sqlerr.Error{
		Code: mysql.ErrNotSupportedYet,
		Message: "The source has logged a row change as a statement, which may have a different effect on the replica. " +
			"Set its binlog_format to ROW, and copy the data again. The statement: " + what,
	}
}

// begin opens a transaction with the GTID id, which may be empty.
func (a *assembler) begin(h *replication.EventHeader, id string) {
	a.open = &Transaction{GTID: id, Time: time.Unix(int64(h.Timestamp), 0)}
	a.inTxn = false
}

// current returns the open transaction. It opens one if necessary, because sources without GTIDs send no event that starts a
// transaction.
func (a *assembler) current(h *replication.EventHeader) *Transaction {
	if a.open == nil {
		a.begin(h, "")
	}
	return a.open
}

// end closes the open transaction and returns it.
func (a *assembler) end(h *replication.EventHeader) *Transaction {
	t := a.current(h)
	a.open, a.inTxn, a.split = nil, false, false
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

// query processes a QUERY event, which is either transaction control or a statement.
func (a *assembler) query(h *replication.EventHeader, ev *replication.QueryEvent) (*Transaction, error) {
	text := string(ev.Query)
	t := a.current(h)
	first, _, _ := strings.Cut(strings.ToUpper(text), " ")
	switch first {
	case "BEGIN":
		a.inTxn = true
		return nil, nil
	case "COMMIT":
		return a.end(h), nil
	case "ROLLBACK":
		if strings.Contains(strings.ToUpper(text), " TO ") {
			return nil, sqlerr.NotSupported(
				"ROLLBACK TO SAVEPOINT in the log of a replication source, caused by non-transactional tables")
		}
		if a.split {
			return nil, sqlerr.NotSupported(
				"ROLLBACK in the log of a replication source, for a large transaction that is applied in parts")
		}
		t.Changes, t.Statement = nil, nil
		return a.end(h), nil
	case "SAVEPOINT":
		return nil, nil
	case "XA":
		return nil, sqlerr.NotSupported("XA transactions of a replication source")
	}
	if slices.Contains(a.ignore, h.ServerID) {
		return a.endIfStandalone(h), nil
	}
	create, rows := strings.CutSuffix(text, " START TRANSACTION")
	if a.inTxn { // CREATE TABLE ... SELECT: the rows follow
		rows = first == "CREATE" && t.Statement == nil && len(t.Changes) == 0
	}
	if a.inTxn && !rows {
		return nil, errStatementFormat(text)
	}
	t.Statement = &Statement{Text: create, DB: a.filter.Database(string(ev.Schema)), Variables: readVariables(ev.StatusVars)}
	t.Statement.Time, t.Statement.MariaDB = time.Unix(int64(h.Timestamp), 0), a.maria
	if rows {
		a.inTxn = true
		return nil, nil
	}
	return a.end(h), nil
}

// endIfStandalone closes and returns the open transaction if the statement is not inside BEGIN and COMMIT. Otherwise it returns
// nil.
func (a *assembler) endIfStandalone(h *replication.EventHeader) *Transaction {
	if a.inTxn {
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

// isSystem reports whether db is a system database. Its tables describe the source server and are not replicated.
func isSystem(db string) bool {
	return slices.Contains([]string{"mysql", "sys", "information_schema", "performance_schema"}, strings.ToLower(db))
}

// rows adds the row changes of an event to the open transaction.
func (a *assembler) rows(h *replication.EventHeader, ev *replication.RowsEvent) error {
	t := a.current(h)
	a.inTxn = true
	step := 1
	if ev.Type() == replication.EnumRowsEventTypeUpdate {
		step = 2
	}
	if len(ev.Rows)%step != 0 {
		return fmt.Errorf("update event for %s.%s has no after image", ev.Table.Schema, ev.Table.Table)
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
		a.parts = append(a.parts, &Transaction{
			GTID: t.GTID, Time: t.Time, End: Position{Rows: a.rowsRead}, Changes: t.Changes, Part: true, size: t.size,
		})
		t.Changes, t.size, a.split = nil, 0, true
	}
	return nil
}
