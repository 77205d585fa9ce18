package replica

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"uuid"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Flags of row events. MySQL 9.6 and later set cascadesLogged if the changes that foreign keys cascade to are in the log.
const (
	noForeignKeyChecks = 1 << 1
	cascadesLogged     = 1 << 4
)

// referencedByForeignKey is a flag of MySQL's TABLE_MAP events.
const referencedByForeignKey = 1 << 1

// Flags of MariaDB's GTID events.
const (
	mariaTransactional = 1 << 2
	mariaPreparedXA    = 1 << 6
)

// assembler assembles binary log events into transactions.
type assembler struct {
	filter *Filter
	ignore []uint32 // server IDs whose events are ignored

	file string
	open *Transaction
	// inTxn is set after a BEGIN or a row event. A statement then belongs to the open transaction.
	inTxn bool
	// innoDB is set if a flag shows that the open transaction may have changed InnoDB tables with foreign keys.
	innoDB     bool
	savepoints []savepoint
	version    Version
	annotation annotation // of the current statement
	// userVariables has the bodies of the USER_VAR events of the open transaction.
	userVariables [][]byte
	// caseSensitive is set if the source has lower_case_table_names = 0.
	caseSensitive bool
	defaultEngine string // see Statement.DefaultEngine
	standby       bool   // see Statement.Standby
	reloading     string // see Position.Reloading
	// inXA is set in an XA transaction, whose ID is xid. excludedXA has the IDs of prepared ones without replicated changes.
	inXA       bool
	xid        string
	excludedXA map[string]bool
	// A transaction is split into parts when it reaches partBytes. parts holds those that the caller has not collected yet.
	partBytes int
	parts     []*Transaction
	// rowsRead counts the row changes of the open transaction. applied is the number of changes to skip in the first transaction
	// that has any, because an earlier run applied them.
	rowsRead, applied int
	emitted           int // the value of rowsRead when the last part of the open transaction was emitted
	tables            map[*replication.TableMapEvent]*target
}

// target is the local table that a source table maps to.
type target struct {
	db, table       string
	wanted, renamed bool
	columns         *columns
}

func newAssembler(f *Filter, ignore []uint32, from Position, partBytes int) *assembler {
	return &assembler{
		filter: f, ignore: ignore, file: from.File, applied: from.Rows, reloading: from.Reloading, partBytes: partBytes,
		tables: make(map[*replication.TableMapEvent]*target), excludedXA: make(map[string]bool),
	}
}

// add processes an event. It returns the transaction that the event completes, or nil.
func (a *assembler) add(e *replication.BinlogEvent) *Transaction {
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
		a.begin(h, fmt.Sprintf("%d-%d-%d", ev.GTID.DomainID, ev.GTID.ServerID, ev.GTID.SequenceNumber))
		a.inTxn, a.innoDB, a.inXA = !ev.IsStandalone(), ev.Flags&mariaTransactional != 0, ev.Flags&mariaPreparedXA != 0
	case *replication.FormatDescriptionEvent:
		a.version = parseVersion(ev.ServerVersion)
	case *replication.QueryEvent:
		return a.query(h, ev)
	case *replication.MariadbAnnotateRowsEvent:
		a.annotation = annotation{text: ev.Query}
	case *replication.RowsEvent:
		if err := a.rows(h, ev); err != nil {
			a.refuse(err)
		}
		if ev.Flags&replication.RowsEventStmtEndFlag != 0 {
			a.annotation = annotation{}
		}
	case undecodedRows:
		a.current(h)
		a.inTxn = true
		if to := a.target(ev.Table); to.wanted && !slices.Contains(a.ignore, h.ServerID) {
			a.refuse(sqlerr.NotSupported("the values that the source logs for table %s.%s, of column types %d",
				to.db, to.table, ev.Table.ColumnType))
		}
	case *replication.XIDEvent:
		return a.end(h)
	case *replication.GenericEvent:
		return a.other(h, ev.Data)
	}
	return nil
}

// formatGTID formats a GTID in MySQL's notation.
func formatGTID(sid []byte, tag string, number int64) string {
	if len(sid) != len(uuid.UUID{}) {
		return ""
	}
	id := uuid.UUID(sid)
	if tag != "" {
		return id.String() + ":" + tag + ":" + strconv.FormatInt(number, 10)
	}
	return id.String() + ":" + strconv.FormatInt(number, 10)
}

// other processes the events that need no decoding. It ignores those that do not affect the data.
func (a *assembler) other(h *replication.EventHeader, body []byte) *Transaction {
	switch h.EventType {
	case replication.LOAD_EVENT, replication.NEW_LOAD_EVENT:
		a.current(h)
		a.refuse(errStatementFormat("LOAD DATA"))
	case replication.USER_VAR_EVENT:
		a.userVariables = append(a.userVariables, slices.Clone(body))
	case replication.XA_PREPARE_LOG_EVENT:
		return a.prepareXA(h, body)
	case replication.INCIDENT_EVENT:
		a.current(h)
		a.refuse(&sqlerr.Error{
			Code:    mysql.ErrSlaveIncident,
			Message: "The incident LOST_EVENTS occurred on the source: its binary log is missing changes, so the data must be copied again",
		})
		return a.end(h)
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
	a.open, a.inTxn, a.inXA, a.innoDB, a.savepoints, a.emitted = nil, false, false, false, nil, 0
	if a.rowsRead > 0 {
		a.rowsRead, a.applied = 0, 0
	}
	clear(a.tables)
	a.annotation, a.userVariables = annotation{}, nil
	a.trackReload(t)
	t.End.File, t.End.Pos, t.End.Reloading = a.file, h.LogPos, a.reloading
	if t.ID = t.GTID; t.ID == "" {
		t.ID = fmt.Sprintf("%s:%d", a.file, h.LogPos)
	}
	return t
}

// trackReload updates a.reloading for a complete transaction. Only schema changes come between a reload's TRUNCATE and its rows.
func (a *assembler) trackReload(t *Transaction) {
	switch st := t.Statement; {
	case !t.defines:
		a.reloading = ""
	case st != nil && st.Source.Scree:
		table, isTruncate := strings.CutPrefix(st.Text, "TRUNCATE TABLE ")
		table, isMarked := strings.CutSuffix(table, changes.ReloadMark)
		if table = sqlquote.Identifier(st.DB) + "." + table; isTruncate && isMarked && !strings.Contains(a.reloading, table) {
			a.reloading = strings.TrimPrefix(a.reloading+", "+table, ", ")
		}
	}
}

// refuse marks the open transaction as one that cannot be applied. Its remaining events are still read, so that it can be skipped.
func (a *assembler) refuse(reason error) {
	if t := a.open; t.Refused == nil {
		t.Refused, t.Changes, t.Statement, t.size = reason, nil, nil, 0
	}
}

func (a *assembler) target(t *replication.TableMapEvent) *target {
	known := a.tables[t]
	if known == nil {
		known = &target{db: a.filter.Database(string(t.Schema)), table: string(t.Table), columns: columnsOf(t)}
		known.wanted = a.filter.includes(object{string(t.Schema), known.table})
		known.renamed = known.db != string(t.Schema)
		a.innoDB = a.innoDB || !a.version.MariaDB && t.Flags&referencedByForeignKey != 0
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
	to := a.target(ev.Table)
	if !to.wanted || first*step == len(ev.Rows) || t.Refused != nil || slices.Contains(a.ignore, h.ServerID) {
		return nil
	}
	if a.inXA {
		return sqlerr.NotSupported("XA transactions of a replication source, for table %s.%s", to.db, to.table)
	}
	if h.EventType == replication.PARTIAL_UPDATE_ROWS_EVENT {
		return sqlerr.NotSupported("PARTIAL_JSON in binlog_row_value_options of a replication source, for table %s.%s", to.db, to.table)
	}
	t.size += int(h.EventSize)
	row := func(i int) *Row {
		r := &Row{Values: ev.Rows[i], columns: to.columns}
		if i < len(ev.SkippedColumns) && len(ev.SkippedColumns[i]) > 0 {
			r.missing = ev.SkippedColumns[i]
		}
		return r
	}
	checks := ev.Flags&noForeignKeyChecks == 0 && (a.version.MariaDB || ev.Flags&cascadesLogged == 0)
	for i := first * step; i < len(ev.Rows); i += step {
		c := Change{DB: to.db, Table: to.table, CaseSensitive: a.caseSensitive, Renamed: to.renamed, ForeignKeyChecks: checks}
		switch ev.Type() {
		case replication.EnumRowsEventTypeUpdate:
			c.Kind, c.Before, c.After = Update, row(i), row(i+1)
			if a.version.MariaDB && c.After.missing != nil {
				c.Omitted = a.annotation.omission(to.table)
			}
		case replication.EnumRowsEventTypeDelete:
			c.Kind, c.Before = Delete, row(i)
		default:
			c.Kind, c.After = Insert, row(i)
		}
		t.Changes = append(t.Changes, c)
	}
	if t.size >= a.partBytes && t.Statement == nil {
		a.parts = append(a.parts, &Transaction{
			GTID: t.GTID, Time: t.Time, End: Position{Rows: a.rowsRead}, Changes: t.Changes, Part: true, size: t.size,
		})
		t.Changes, t.size, a.emitted = nil, 0, a.rowsRead
	}
	return nil
}
