package mysqlimport

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// position is a position in the source's binary log.
type position struct {
	file   string
	offset uint64
	// gtids is the executed GTID set. It is empty unless the source is MySQL with GTIDs enabled.
	gtids string
}

// compare orders positions by file and offset. A file's number has at least six digits: bin.1000000 follows bin.999999.
func (p position) compare(other position) int {
	number := func(file string) string { return file[strings.LastIndexByte(file, '.')+1:] }
	a, b := number(p.file), number(other.file)
	return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b), cmp.Compare(p.offset, other.offset))
}

func (m *migration) logStatus(from *session) (row map[string]string) {
	if m.try(func() { row = from.record("SHOW BINARY LOG STATUS") }, codeParse) != nil {
		row = from.record("SHOW MASTER STATUS")
	}
	if row["File"] == "" {
		m.failf("the source has no binary log: start it with --log-bin, or use --once to skip replication")
	}
	return row
}

// logEnd returns the current end of the source's binary log.
func (m *migration) logEnd() position { return m.logEndOf(m.from) }

// logEndOf is logEnd in a session of the source. Inside a transaction, Scree shows the position of its snapshot.
func (m *migration) logEndOf(from *session) position {
	row := m.logStatus(from)
	offset, err := strconv.ParseUint(row["Position"], 10, 64)
	m.fail(err)
	return position{row["File"], offset, strings.Join(strings.Fields(row["Executed_Gtid_Set"]), "")}
}

// checkLogged fails unless the source logs the changes of all the databases, including those that it applies as a replica.
func (m *migration) checkLogged() {
	status := m.logStatus(m.from)
	only, ignored := status["Binlog_Do_DB"], status["Binlog_Ignore_DB"]
	for _, db := range m.databases {
		listed := func(list string) bool { return slices.Contains(strings.Split(list, ","), db) }
		if only != "" && !listed(only) || only == "" && listed(ignored) {
			m.failf("the source does not log changes of database %s: see its options binlog-do-db and binlog-ignore-db", db)
		}
	}
	if m.from.globals("log_slave_updates")["log_slave_updates"] == "OFF" && m.sourceIsReplica() {
		m.failf("the source is a replica, and does not log what it applies: restart it with --log-slave-updates, " +
			"use its own source, or run RESET REPLICA ALL on it")
	}
}

// logFilterWarning returns a warning if the source filters its log by database.
const logFilterWarning = "The source has binlog-do-db or binlog-ignore-db: " +
	"it does not log DDL from sessions in an excluded database"

// filtersLog reports whether the source filters its log by database.
func (m *migration) filtersLog() bool {
	status := m.logStatus(m.from)
	return status["Binlog_Do_DB"]+status["Binlog_Ignore_DB"] != ""
}

// sourceIsReplica reports whether the source is a MySQL or MariaDB server with a replication channel.
func (m *migration) sourceIsReplica() bool {
	if m.from.isScree() {
		return false
	}
	query := "SHOW SLAVE STATUS"
	if strings.Contains(m.from.version, "MariaDB") {
		query = "SHOW ALL SLAVES STATUS"
	}
	var channels [][]string
	denied := m.try(func() {
		if m.try(func() { channels = m.from.rows(query) }, codeParse) != nil {
			channels = m.from.rows("SHOW REPLICA STATUS")
		}
	}, codeSpecificAccessDenied)
	if denied != nil { // the status needs no privilege, but shows only channels that run
		channels = m.from.rows("SHOW GLOBAL STATUS WHERE variable_name IN ('Slave_running', 'Slaves_running')" +
			" AND value NOT IN ('OFF', '0')")
	}
	return len(channels) > 0
}
