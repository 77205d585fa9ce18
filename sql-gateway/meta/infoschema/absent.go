package infoschema

// This file defines the tables that describe parts of MySQL which Scree does not have. They are always empty, and exist because
// tools read them. docs/reference/limitations.md lists them.

// absentDefinitions are those of information_schema, in the format of definitions.
const absentDefinitions = `
INNODB_CMP
	page_size i, ` + compressionColumns + `
INNODB_CMP_RESET
	page_size i, ` + compressionColumns + `
INNODB_CMP_PER_INDEX
	database_name s, table_name s, index_name s, ` + compressionColumns + `
INNODB_CMP_PER_INDEX_RESET
	database_name s, table_name s, index_name s, ` + compressionColumns + `
INNODB_CMPMEM
	` + compressedPageColumns + `
INNODB_CMPMEM_RESET
	` + compressedPageColumns + `
TABLESPACES_EXTENSIONS
	TABLESPACE_NAME l, ENGINE_ATTRIBUTE j
INNODB_METRICS
	NAME l, SUBSYSTEM l, COUNT i, MAX_COUNT i, MIN_COUNT i, AVG_COUNT f, COUNT_RESET i, MAX_COUNT_RESET i, MIN_COUNT_RESET i,
	AVG_COUNT_RESET f, TIME_ENABLED d, TIME_DISABLED d, TIME_ELAPSED i, TIME_RESET d, STATUS s, TYPE s, COMMENT l
INNODB_TABLESPACES
	SPACE u, NAME l, FLAG u, ROW_FORMAT s, PAGE_SIZE u, ZIP_PAGE_SIZE u, SPACE_TYPE s, FS_BLOCK_SIZE u, FILE_SIZE u, ALLOCATED_SIZE u,
	AUTOEXTEND_SIZE u, SERVER_VERSION s, SPACE_VERSION u, ENCRYPTION s, STATE s
OPTIMIZER_TRACE
	QUERY t, TRACE t, MISSING_BYTES_BEYOND_MAX_MEM_SIZE i, INSUFFICIENT_PRIVILEGES i
PROFILING
	QUERY_ID i, SEQ i, STATE s, DURATION f, CPU_USER f, CPU_SYSTEM f, CONTEXT_VOLUNTARY i, CONTEXT_INVOLUNTARY i, BLOCK_OPS_IN i,
	BLOCK_OPS_OUT i, MESSAGES_SENT i, MESSAGES_RECEIVED i, PAGE_FAULTS_MAJOR i, PAGE_FAULTS_MINOR i, SWAPS i, SOURCE_FUNCTION s,
	SOURCE_FILE s, SOURCE_LINE i
`

const (
	compressionColumns    = "compress_ops i, compress_ops_ok i, compress_time i, uncompress_ops i, uncompress_time i"
	compressedPageColumns = "page_size i, buffer_pool_instance i, pages_used i, pages_free i, relocation_ops i, relocation_time i"
)

// absentTables are those of performance_schema. Gateways have no data files, do not resolve host names, and do not take part in
// group replication.
func absentTables() []performanceTable {
	files := timerColumns("WAIT", "READ") + ", SUM_NUMBER_OF_BYTES_READ i, " +
		timerColumns("WRITE") + ", SUM_NUMBER_OF_BYTES_WRITE i, " + timerColumns("MISC")
	return []performanceTable{{
		name: "file_summary_by_event_name", columns: "EVENT_NAME l, " + files,
	}, {
		name: "file_summary_by_instance", columns: "FILE_NAME l, EVENT_NAME l, OBJECT_INSTANCE_BEGIN u, " + files,
	}, {
		name: "host_cache", reset: func(Source) {},
		columns: `IP s, HOST l, HOST_VALIDATED s, SUM_CONNECT_ERRORS i, COUNT_HOST_BLOCKED_ERRORS i, COUNT_NAMEINFO_TRANSIENT_ERRORS i,
			COUNT_NAMEINFO_PERMANENT_ERRORS i, COUNT_FORMAT_ERRORS i, COUNT_ADDRINFO_TRANSIENT_ERRORS i,
			COUNT_ADDRINFO_PERMANENT_ERRORS i, COUNT_FCRDNS_ERRORS i, COUNT_HOST_ACL_ERRORS i, COUNT_NO_AUTH_PLUGIN_ERRORS i,
			COUNT_AUTH_PLUGIN_ERRORS i, COUNT_HANDSHAKE_ERRORS i, COUNT_PROXY_USER_ERRORS i, COUNT_PROXY_USER_ACL_ERRORS i,
			COUNT_AUTHENTICATION_ERRORS i, COUNT_SSL_ERRORS i, COUNT_MAX_USER_CONNECTIONS_ERRORS i,
			COUNT_MAX_USER_CONNECTIONS_PER_HOUR_ERRORS i, COUNT_DEFAULT_DATABASE_ERRORS i, COUNT_INIT_CONNECT_ERRORS i,
			COUNT_LOCAL_ERRORS i, COUNT_UNKNOWN_ERRORS i, FIRST_SEEN d, LAST_SEEN d, FIRST_ERROR_SEEN d, LAST_ERROR_SEEN d`,
	}, {
		name: "replication_group_members",
		columns: `CHANNEL_NAME s, MEMBER_ID s, MEMBER_HOST l, MEMBER_PORT i, MEMBER_STATE s, MEMBER_ROLE s, MEMBER_VERSION s,
			MEMBER_COMMUNICATION_STACK s`,
	}, {
		name: "replication_group_member_stats",
		columns: `CHANNEL_NAME s, VIEW_ID s, MEMBER_ID s, COUNT_TRANSACTIONS_IN_QUEUE u, COUNT_TRANSACTIONS_CHECKED u,
			COUNT_CONFLICTS_DETECTED u, COUNT_TRANSACTIONS_ROWS_VALIDATING u, TRANSACTIONS_COMMITTED_ALL_MEMBERS t,
			LAST_CONFLICT_FREE_TRANSACTION t, COUNT_TRANSACTIONS_REMOTE_IN_APPLIER_QUEUE u, COUNT_TRANSACTIONS_REMOTE_APPLIED u,
			COUNT_TRANSACTIONS_LOCAL_PROPOSED u, COUNT_TRANSACTIONS_LOCAL_ROLLBACK u`,
	}}
}
