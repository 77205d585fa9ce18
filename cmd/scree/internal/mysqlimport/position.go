package mysqlimport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/internal/sqlclient"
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

func logStatus(ctx context.Context, q querier) (map[string]string, error) {
	row, err := queryRow(ctx, q, "SHOW BINARY LOG STATUS")
	if sqlclient.IsCode(err, codeParse) {
		row, err = queryRow(ctx, q, "SHOW MASTER STATUS")
	}
	if err == nil && row["File"] == "" {
		err = errors.New("the source has no binary log: start it with --log-bin, or use --once to skip replication")
	}
	return row, err
}

// logEnd returns the current end of the source's binary log.
func logEnd(ctx context.Context, q querier) (position, error) {
	row, err := logStatus(ctx, q)
	if err != nil {
		return position{}, err
	}
	p := position{file: row["File"], gtids: strings.Join(strings.Fields(row["Executed_Gtid_Set"]), "")}
	p.offset, err = strconv.ParseUint(row["Position"], 10, 64)
	return p, err
}

// checkLogged returns an error unless the source logs the changes of all the databases.
func checkLogged(ctx context.Context, q querier, databases []string) error {
	status, err := logStatus(ctx, q)
	if err != nil {
		return err
	}
	only, ignored := status["Binlog_Do_DB"], status["Binlog_Ignore_DB"]
	for _, db := range databases {
		listed := func(list string) bool { return slices.Contains(strings.Split(list, ","), db) }
		if only != "" && !listed(only) || only == "" && listed(ignored) {
			return fmt.Errorf("the source does not log changes of database %s: see its options binlog-do-db and binlog-ignore-db", db)
		}
	}
	return checkRelayedChanges(ctx, q)
}

// checkLog returns an error unless the source logs the changed rows of all the databases.
func checkLog(ctx context.Context, q querier, databases []string) error {
	if err := checkLogged(ctx, q, databases); err != nil {
		return err
	}
	row, err := queryRow(ctx, q, "SELECT @@global.binlog_format AS format")
	if err == nil && row["format"] != "ROW" {
		err = fmt.Errorf("the source's binlog_format is %s: SET GLOBAL binlog_format = ROW, then reconnect its clients", row["format"])
	}
	return err
}

// logFilterWarning returns a warning if the source filters its log by database.
func logFilterWarning(ctx context.Context, q querier) (string, error) {
	status, err := logStatus(ctx, q)
	if err != nil || status["Binlog_Do_DB"]+status["Binlog_Ignore_DB"] == "" {
		return "", err
	}
	return "The source has binlog-do-db or binlog-ignore-db: it does not log DDL from sessions in an excluded database", nil
}

// checkRelayedChanges returns an error if the source is itself a replica, and keeps what it applies out of its log.
func checkRelayedChanges(ctx context.Context, q querier) error {
	setting, err := queryRow(ctx, q, "SHOW GLOBAL VARIABLES LIKE 'log_slave_updates'")
	if err != nil || setting["Value"] != "OFF" {
		return err
	}
	replica, err := isReplica(ctx, q)
	if err == nil && replica {
		err = errors.New("the source is a replica, and does not log what it applies: restart it with --log-slave-updates, " +
			"use its own source, or run RESET REPLICA ALL on it")
	}
	return err
}

// isReplica reports whether a MySQL or MariaDB server has a replication channel.
func isReplica(ctx context.Context, q querier) (bool, error) {
	version, err := queryStrings(ctx, q, "SELECT VERSION()")
	if err != nil || strings.Contains(version[0], "-Scree") {
		return false, err
	}
	query := "SHOW SLAVE STATUS"
	if strings.Contains(version[0], "MariaDB") {
		query = "SHOW ALL SLAVES STATUS"
	}
	channels, err := queryRows(ctx, q, query)
	if sqlclient.IsCode(err, codeParse) {
		channels, err = queryRows(ctx, q, "SHOW REPLICA STATUS")
	}
	if sqlclient.IsCode(err, codeSpecificAccessDenied) { // the status needs no privilege, but shows only channels that run
		channels, err = queryRows(ctx, q,
			"SHOW GLOBAL STATUS WHERE variable_name IN ('Slave_running', 'Slaves_running') AND value NOT IN ('OFF', '0')")
	}
	return len(channels) > 0, err
}
