package infoschema

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/account"
)

// variableTables are the tables of system, status and user variables. They describe the reader's gateway or session.
func variableTables() (tables []performanceTable) {
	for _, name := range []string{"global_variables", "session_variables", "global_status", "session_status"} {
		tables = append(tables, performanceTable{
			name: name, columns: "VARIABLE_NAME s, VARIABLE_VALUE l",
			rows: func(_ context.Context, r *request) error {
				r.rows = producers[strings.ToUpper(name)](r.Source)
				return nil
			},
		})
	}
	return append(tables, performanceTable{
		name: "user_variables_by_thread", rows: userVariables, columns: "THREAD_ID u, VARIABLE_NAME s, VARIABLE_VALUE t",
	})
}

// userVariables lists only the reader's variables. Those of other sessions may hold passwords.
func userVariables(_ context.Context, r *request) error {
	connection, variables := r.UserVariables()
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		r.add(cells{"THREAD_ID": connection, "VARIABLE_NAME": name, "VARIABLE_VALUE": variables[name]})
	}
	return nil
}

// sessionTables are the tables of connections. A connection's thread ID is its connection ID.
func sessionTables() []performanceTable {
	const connections = "CURRENT_CONNECTIONS i, TOTAL_CONNECTIONS i, MAX_SESSION_CONTROLLED_MEMORY u, MAX_SESSION_TOTAL_MEMORY u"
	const attributes = "PROCESSLIST_ID u, ATTR_NAME s, ATTR_VALUE l, ORDINAL_POSITION i"
	return []performanceTable{{
		name: "threads", rows: threads, gathered: true,
		columns: `THREAD_ID u, NAME s, TYPE s, PROCESSLIST_ID u, PROCESSLIST_USER s, PROCESSLIST_HOST s, PROCESSLIST_DB s,
			PROCESSLIST_COMMAND s, PROCESSLIST_TIME i, PROCESSLIST_STATE s, PROCESSLIST_INFO t, PARENT_THREAD_ID u, ROLE s,
			INSTRUMENTED s, HISTORY s, CONNECTION_TYPE s, THREAD_OS_ID u, RESOURCE_GROUP s, CONTROLLED_MEMORY u, EXECUTION_ENGINE s,
			MAX_CONTROLLED_MEMORY u, TOTAL_MEMORY u, MAX_TOTAL_MEMORY u, TELEMETRY_ACTIVE s`,
	}, {
		name: "processlist", rows: processes, gathered: true,
		columns: "ID u, USER s, HOST s, DB s, COMMAND s, TIME i, STATE s, INFO t, EXECUTION_ENGINE s",
	}, {
		name: "events_statements_current", rows: runningStatements, gathered: true, owner: "THREAD_ID",
		columns: `THREAD_ID u, EVENT_ID u, EVENT_NAME s, TIMER_WAIT u, SQL_TEXT t, DIGEST s, DIGEST_TEXT t, CURRENT_SCHEMA s,
			END_EVENT_ID u, SOURCE s, TIMER_START u, TIMER_END u, LOCK_TIME u, OBJECT_TYPE s, OBJECT_SCHEMA s, OBJECT_NAME s,
			OBJECT_INSTANCE_BEGIN u, RETURNED_SQLSTATE s, MESSAGE_TEXT l, NESTING_EVENT_ID u, NESTING_EVENT_TYPE s, STATEMENT_ID u,
			MAX_CONTROLLED_MEMORY u, MAX_TOTAL_MEMORY u, EXECUTION_ENGINE s`,
		zeros: `MYSQL_ERRNO ERRORS WARNINGS ROWS_AFFECTED ROWS_SENT ROWS_EXAMINED CREATED_TMP_DISK_TABLES CREATED_TMP_TABLES
			SELECT_FULL_JOIN SELECT_FULL_RANGE_JOIN SELECT_RANGE SELECT_RANGE_CHECK SELECT_SCAN SORT_MERGE_PASSES SORT_RANGE SORT_ROWS
			SORT_SCAN NO_INDEX_USED NO_GOOD_INDEX_USED NESTING_EVENT_LEVEL CPU_TIME`,
	}, {
		name: "session_waits", rows: sessionWaits, gathered: true,
		columns: "THREAD_ID u, USER s, STATE s, SINCE m, TXN_START_TS u, DIGEST_TEXT t, " + waitColumns + ", " + blockerColumns,
	}, {
		name: "blocking_statements", rows: blockingStatements, gathered: true,
		columns: "REQUESTING_ENGINE_TRANSACTION_ID u, BLOCKING_ENGINE_TRANSACTION_ID u, THREAD_ID u, USER s, DIGEST_TEXT t",
	}, {
		name: "session_connect_attrs", rows: connectAttributes, gathered: true, owner: "PROCESSLIST_ID", columns: attributes,
	}, {
		name: "session_account_connect_attrs", rows: ownConnectAttributes, columns: attributes,
	}, {
		name: "accounts", rows: logins, gathered: true, keys: 2, columns: "USER s, HOST s, " + connections,
	}, {
		name: "users", rows: logins, gathered: true, keys: 1, columns: "USER s, " + connections,
	}, {
		name: "hosts", rows: logins, gathered: true, keys: 1, needs: account.Process, columns: "HOST s, " + connections,
	}}
}

func threads(_ context.Context, r *request) error {
	for _, p := range r.Processes() {
		r.add(cells{
			"THREAD_ID": p.ID, "NAME": "thread/sql/one_connection", "TYPE": "FOREGROUND", "PROCESSLIST_ID": p.ID,
			"PROCESSLIST_USER": p.User, "PROCESSLIST_HOST": p.Host, "PROCESSLIST_DB": TextOrNull(p.DB), "PROCESSLIST_COMMAND": p.Command,
			"PROCESSLIST_TIME": int64(time.Since(p.Since) / time.Second), "PROCESSLIST_STATE": TextOrNull(p.State),
			"PROCESSLIST_INFO": TextOrNull(p.Info), "INSTRUMENTED": "YES", "HISTORY": "NO", "CONTROLLED_MEMORY": p.Memory,
			"TOTAL_MEMORY": p.Memory, "MAX_CONTROLLED_MEMORY": p.SessionMemoryMax, "MAX_TOTAL_MEMORY": p.SessionMemoryMax,
			"EXECUTION_ENGINE": "PRIMARY", "TELEMETRY_ACTIVE": "NO",
		})
	}
	return nil
}

func processes(_ context.Context, r *request) error {
	for _, p := range r.Processes() {
		r.add(cells{
			"ID": p.ID, "USER": p.User, "HOST": p.Host, "DB": TextOrNull(p.DB), "COMMAND": p.Command,
			"TIME": int64(time.Since(p.Since) / time.Second), "STATE": p.State, "INFO": TextOrNull(p.Info), "EXECUTION_ENGINE": "PRIMARY",
		})
	}
	return nil
}

func runningStatements(_ context.Context, r *request) error {
	for _, p := range r.Processes() {
		if p.Digest != nil {
			// As in MySQL, the timers count from the start of the server, and wrap around.
			start, wait := uint64(p.Since.Sub(r.Gateway().Started))*picosecondsPerNanosecond, picoseconds(time.Since(p.Since))
			r.add(cells{
				"THREAD_ID": p.ID, "EVENT_ID": uint64(1), "EVENT_NAME": statementInstrument, "TIMER_WAIT": wait,
				"SQL_TEXT": p.Info, "DIGEST": p.Digest.Hash, "DIGEST_TEXT": p.Digest.Text, "CURRENT_SCHEMA": TextOrNull(p.DB),
				"TIMER_START": start, "TIMER_END": start + wait, "LOCK_TIME": picoseconds(lockTime(&p.Waits)),
				"MAX_CONTROLLED_MEMORY": p.StatementMemoryMax, "MAX_TOTAL_MEMORY": p.StatementMemoryMax, "EXECUTION_ENGINE": "PRIMARY",
			})
		}
	}
	return nil
}

// connectAttributes lists the attributes of a connection by name, because their original order is not kept.
func connectAttributes(_ context.Context, r *request) error {
	for _, p := range r.Processes() {
		for i, name := range slices.Sorted(maps.Keys(p.Attributes)) {
			r.add(cells{
				"PROCESSLIST_ID": p.ID, "ATTR_NAME": strings.ToValidUTF8(name, "?"),
				"ATTR_VALUE": strings.ToValidUTF8(p.Attributes[name], "?"), "ORDINAL_POSITION": int64(i),
			})
		}
	}
	return nil
}

// ownConnectAttributes lists the attributes of the connections that have the reader's user name.
func ownConnectAttributes(ctx context.Context, r *request) error {
	own := r.Access().Account
	processes, err := rowsOf(ctx, r.Source, "CLUSTER_PROCESSLIST", "ID", "USER")
	if err != nil || own == nil {
		return err
	}
	ids := make(map[uint64]bool)
	for _, p := range processes {
		ids[unsigned(p[0])] = p[1] == own.User
	}
	all, err := r.Schema().Table(PerformanceName, "session_connect_attrs")
	if err != nil {
		return err
	}
	rows, err := performanceRows(ctx, all, r.scope)
	r.rows = slices.DeleteFunc(rows, func(row Row) bool { return !ids[unsigned(row[0])] })
	return err
}

// Logins counts the connections of a user from a host. Both names are empty for the sum of those that exceed the gateway's limit.
type Logins struct {
	User, Host     string
	Current, Total uint64
	MemoryMax      int64 // the greatest Process.SessionMemoryMax
}

func logins(_ context.Context, r *request) error {
	for _, l := range r.Logins() {
		r.add(cells{"USER": TextOrNull(l.User), "HOST": TextOrNull(l.Host), "CURRENT_CONNECTIONS": l.Current,
			"TOTAL_CONNECTIONS": l.Total, "MAX_SESSION_CONTROLLED_MEMORY": l.MemoryMax, "MAX_SESSION_TOTAL_MEMORY": l.MemoryMax})
	}
	return nil
}
