package infoschema

import "time"

// PerformanceName is the name of the database that shows the server's current activity. Only the tables that clients commonly read
// exist.
const PerformanceName = "performance_schema"

// performanceDefinitions defines the tables of that database, in the format of definitions.
const performanceDefinitions = `
global_variables
	VARIABLE_NAME s, VARIABLE_VALUE l
session_variables
	VARIABLE_NAME s, VARIABLE_VALUE l
global_status
	VARIABLE_NAME s, VARIABLE_VALUE l
session_status
	VARIABLE_NAME s, VARIABLE_VALUE l
threads
	THREAD_ID u, NAME s, TYPE s, PROCESSLIST_ID u, PROCESSLIST_USER s, PROCESSLIST_HOST s, PROCESSLIST_DB s, PROCESSLIST_COMMAND s,
	PROCESSLIST_TIME i, PROCESSLIST_STATE s, PROCESSLIST_INFO t
events_statements_current
	THREAD_ID u, EVENT_ID u, EVENT_NAME s, TIMER_WAIT u, SQL_TEXT t, DIGEST s, DIGEST_TEXT t, CURRENT_SCHEMA s
data_locks
	ENGINE s, ENGINE_LOCK_ID l, ENGINE_TRANSACTION_ID u, THREAD_ID u, OBJECT_SCHEMA s, OBJECT_NAME s, INDEX_NAME s, LOCK_TYPE s,
	LOCK_MODE s, LOCK_STATUS s, LOCK_DATA l
data_lock_waits
	ENGINE s, REQUESTING_ENGINE_LOCK_ID l, REQUESTING_ENGINE_TRANSACTION_ID u, REQUESTING_THREAD_ID u, BLOCKING_ENGINE_LOCK_ID l,
	BLOCKING_ENGINE_TRANSACTION_ID u, BLOCKING_THREAD_ID u
`

// statusDefinitions defines the tables of information_schema that mirror session_status and global_status.
const statusDefinitions = `
SESSION_STATUS
	VARIABLE_NAME s, VARIABLE_VALUE l
GLOBAL_STATUS
	VARIABLE_NAME s, VARIABLE_VALUE l
`

// performanceProducers maps a table of performance_schema to the function that produces its rows.
var performanceProducers = map[string]func(Source) []Row{
	"global_variables":          func(src Source) []Row { return variables(src.Variables(true)) },
	"session_variables":         func(src Source) []Row { return variables(src.Variables(false)) },
	"global_status":             func(src Source) []Row { return variables(src.Status(true)) },
	"session_status":            func(src Source) []Row { return variables(src.Status(false)) },
	"threads":                   threads,
	"events_statements_current": runningStatements,
}

// threads returns one row per connection. The thread id is the connection id.
func threads(src Source) []Row {
	var rows []Row
	for _, p := range src.Processes() {
		rows = append(rows, Row{p.ID, "thread/sql/one_connection", "FOREGROUND", p.ID, p.User, p.Host, textOrNull(p.DB), p.Command,
			int64(time.Since(p.Since) / time.Second), textOrNull(p.State), textOrNull(p.Info)})
	}
	return rows
}

func runningStatements(src Source) []Row {
	var rows []Row
	for _, p := range src.Processes() {
		if p.Digest == nil {
			continue
		}
		const picoseconds = 1000 // per nanosecond
		rows = append(rows, Row{p.ID, uint64(1), "statement/sql/statement", uint64(time.Since(p.Since)) * picoseconds,
			p.Info, p.Digest.Hash,
			p.Digest.Text, textOrNull(p.DB)})
	}
	return rows
}
