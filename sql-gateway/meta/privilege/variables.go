package privilege

import (
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
)

// Restrictions are the settings that decide which session variables require a privilege.
type Restrictions struct {
	Mode compat.Mode
	// PrimaryKeys is the global value of sql_require_primary_key, which a session must not evade in any mode.
	PrimaryKeys bool
}

func (r Restrictions) cover(name string) bool {
	switch name {
	case "sql_log_bin", "gtid_next":
		return true
	case "sql_require_primary_key":
		return r.PrimaryKeys || r.Mode == compat.MySQL
	}
	return r.Mode == compat.MySQL && slices.Contains(restrictedByMySQL, name)
}

// restrictedByMySQL are the other session variables that require a privilege in MySQL 8.4. It omits max_error_count, which
// scree sql sets for every account.
var restrictedByMySQL = strings.Fields(`
	binlog_direct_non_transactional_updates binlog_format binlog_row_image binlog_row_value_options binlog_rows_query_log_events
	binlog_transaction_compression binlog_transaction_compression_level_zstd bulk_insert_buffer_size character_set_database
	character_set_filesystem connection_memory_chunk_size connection_memory_limit global_connection_memory_tracking
	histogram_generation_max_mem_size immediate_server_version internal_tmp_mem_storage_engine low_priority_updates
	max_delayed_threads max_insert_delayed_threads min_examined_row_limit original_commit_timestamp
	original_server_version preload_buffer_size pseudo_replica_mode pseudo_slave_mode pseudo_thread_id select_into_buffer_size
	select_into_disk_sync_delay sql_generate_invisible_primary_key sql_log_off xa_detach_on_prepare`)

// SessionVariable returns an error if the account may not set a variable for its session or for a statement. name is in lower case.
func (c *Checker) SessionVariable(name string, r Restrictions) error {
	if !r.cover(name) {
		return nil
	}
	return c.requireGlobal(account.Super, "SUPER, SYSTEM_VARIABLES_ADMIN or SESSION_VARIABLES_ADMIN",
		account.SystemVariablesAdmin, account.SessionVariablesAdmin)
}

// Set is Check for SET, whose rules depend on the session's settings.
func (c *Checker) Set(n *dialect.SetStmt, r Restrictions) (err error) {
	for _, v := range n.Variables {
		switch {
		case !v.IsSystem:
		case v.IsGlobal || v.IsInstance:
			err = c.configure()
		default:
			err = c.SessionVariable(strings.ToLower(v.Name), r)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
