package mysqlimport

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	gomysql "github.com/go-mysql-org/go-mysql/mysql"
)

// LateWrites is the result of WritesSince.
type LateWrites struct {
	// Changes describes each changed table and each statement once.
	Changes []string
	// Transactions is the number of transactions after a GTID set, and GTIDs is their set. Neither is known after a FILE:OFFSET.
	Transactions int
	GTIDs        string
}

// WritesSince describes what has been changed in the databases of the source since a position of its log, such as Cutover.End, or
// beyond a GTID set. It needs no cluster.
func WritesSince(ctx context.Context, source *Source, since string) (*LateWrites, error) {
	file, offset, _ := strings.Cut(since, ":")
	have, notGTIDs := gomysql.ParseMysqlGTIDSet(since)
	byGTID := notGTIDs == nil && offset != ""
	if _, err := strconv.ParseUint(offset, 10, 64); err != nil && !byGTID {
		return nil, fmt.Errorf("%q is neither a position of the form FILE:OFFSET nor a GTID set", since)
	}
	m := &migration{operation: operation{ctx: ctx}}
	m.from = source.connect(&m.operation)
	defer m.from.disconnect()
	databases, files := source.databases(m.from), m.from.list("SHOW BINARY LOGS")
	if len(source.Databases) == 0 && byGTID {
		databases = nil // a standby follows everything
	}
	late, known := new(LateWrites), false
	if byGTID {
		file, offset = m.firstFileAfter(since, files), "4"
		late.GTIDs = m.subtractGTIDs(m.logEnd().gtids, since)
	}
	first := slices.Index(files, file)
	if first < 0 || m.err != nil {
		return nil, cmp.Or(m.err, fmt.Errorf("the source has no log file with %s, so its changes since then are unknown", since))
	}
	for _, name := range files[first:] {
		m.eachEvent(name, offset, func(kind, info string) {
			if kind == "Gtid" && byGTID {
				_, quoted, _ := strings.Cut(info, "'")
				id, err := gomysql.ParseMysqlGTIDSet(strings.TrimSuffix(quoted, "'"))
				if m.fail(err); err == nil {
					if known = have.Contain(id); !known {
						late.Transactions++
					}
				}
			}
			if w := describeWrite(kind, info, databases); !known && w != "" && !slices.Contains(late.Changes, w) {
				late.Changes = append(late.Changes, w)
			}
		})
		offset = "4"
	}
	return late, m.err
}

// firstFileAfter returns the last of the log's files before which all transactions are in a GTID set, or "" if there is none.
func (m *migration) firstFileAfter(gtids string, files []string) string {
	if !m.isGTIDSubset(gtids, m.logEnd().gtids) {
		m.failf("the source's log lacks transactions of %s: it is another server, or it has been restored", gtids)
	}
	for _, name := range slices.Backward(files) {
		for _, row := range m.from.records("SHOW BINLOG EVENTS IN " + quoteText(name) + " LIMIT 2") {
			if row["Event_type"] == "Previous_gtids" && m.isGTIDSubset(row["Info"], gtids) {
				return name
			}
		}
	}
	return ""
}

// eventsPerPage is below the number of events that Scree shows at once.
const eventsPerPage = 50_000

// eachEvent calls visit for the events of a file of the source's log, from an offset on.
func (m *migration) eachEvent(file, offset string, visit func(kind, info string)) {
	const typeColumn, endColumn, infoColumn = 2, 4, 5
	for more := true; more; {
		page := m.from.rows(fmt.Sprintf("SHOW BINLOG EVENTS IN %s FROM %s LIMIT %d", quoteText(file), offset, eventsPerPage))
		for _, row := range page {
			visit(row[typeColumn], row[infoColumn])
			offset = row[endColumn]
		}
		more = len(page) == eventsPerPage
	}
}

// describeWrite describes an event of SHOW BINLOG EVENTS that may change one of the databases, or anything if they are nil. It
// returns "" for any other.
func describeWrite(kind, info string, databases []string) string {
	concerns := func(before, after string) bool {
		return databases == nil || slices.ContainsFunc(databases, func(db string) bool { return strings.Contains(info, before+db+after) })
	}
	switch {
	case kind == "Query" && strings.HasPrefix(info, "XA COMMIT "): // its rows were logged at XA PREPARE, which may be earlier
		return fmt.Sprintf("statement %q, which may have changed any database", info)
	case kind == "Table_map" && concerns(" (", "."):
		return "rows of table " + strings.TrimSuffix(info[strings.Index(info, " (")+len(" ("):], ")")
	case kind == "Rows_query" || strings.HasSuffix(info, "BEGIN"):
	case strings.Contains(strings.ToLower(kind), "query") && concerns("", ""):
		text, _, _ := strings.Cut(info, " IDENTIFIED ") // a password hash follows
		return fmt.Sprintf("statement %.200q", text)
	}
	return ""
}
