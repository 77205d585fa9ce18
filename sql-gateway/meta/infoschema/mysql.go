package infoschema

import (
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// SystemName is the name of the database with MySQL's system tables. The account tables are read-only views of the accounts, which
// CREATE USER, GRANT and similar statements change. The tables func, proc and event are empty, and exist for clients that query
// them.
const SystemName = "mysql"

// systemDefinitions defines the tables of that database, in the format of definitions.
const systemDefinitions = ttlDefinitions + `
user
	Host s, User s, Select_priv s, Insert_priv s, Update_priv s, Delete_priv s, Create_priv s, Drop_priv s, Reload_priv s,
	Shutdown_priv s, Process_priv s, File_priv s, Grant_priv s, References_priv s, Index_priv s, Alter_priv s, Show_db_priv s,
	Super_priv s, Create_tmp_table_priv s, Lock_tables_priv s, Execute_priv s, Repl_slave_priv s, Repl_client_priv s,
	Create_view_priv s, Show_view_priv s, Create_routine_priv s, Alter_routine_priv s, Create_user_priv s, Event_priv s,
	Trigger_priv s, Create_tablespace_priv s, ssl_type s, ssl_cipher l, x509_issuer l, x509_subject l, max_questions u,
	max_updates u, max_connections u, max_user_connections u, plugin s, authentication_string t, password_expired s,
	password_last_changed d, password_lifetime u, account_locked s, Create_role_priv s, Drop_role_priv s, Password_reuse_history u,
	Password_reuse_time u, Password_require_current s, User_attributes j
db
	Host s, Db s, User s, Select_priv s, Insert_priv s, Update_priv s, Delete_priv s, Create_priv s, Drop_priv s, Grant_priv s,
	References_priv s, Index_priv s, Alter_priv s, Create_tmp_table_priv s, Lock_tables_priv s, Create_view_priv s,
	Show_view_priv s, Create_routine_priv s, Alter_routine_priv s, Execute_priv s, Event_priv s, Trigger_priv s
tables_priv
	Host s, Db s, User s, Table_name s, Grantor l, Timestamp d, Table_priv l, Column_priv l
columns_priv
	Host s, Db s, User s, Table_name s, Column_name s, Timestamp d, Column_priv l
role_edges
	FROM_HOST s, FROM_USER s, TO_HOST s, TO_USER s, WITH_ADMIN_OPTION s
default_roles
	HOST s, USER s, DEFAULT_ROLE_HOST s, DEFAULT_ROLE_USER s
global_grants
	USER s, HOST s, PRIV s, WITH_GRANT_OPTION s
procs_priv
	Host s, Db s, User s, Routine_name s, Routine_type s, Grantor l, Proc_priv l, Timestamp d
func
	name s, ret i, dl s, type s
proc
	db s, name s, type s, specific_name s, language s, sql_data_access s, is_deterministic s, security_type s, param_list t,
	returns t, body t, definer l, created d, modified d, sql_mode l, comment t, character_set_client s, collation_connection s,
	db_collation s, body_utf8 t
event
	db s, name s, body t, definer l, execute_at d, interval_value i, interval_field s, created d, modified d, last_executed d,
	starts d, ends d, status s, on_completion s, sql_mode l, comment s, originator u, time_zone s, character_set_client s,
	collation_connection s, db_collation s, body_utf8 t
`

// IsListed reports whether a database appears in listings. The mysql and sys databases appear only if they contain user tables. A
// tool that copies all databases therefore does not overwrite the accounts of another server.
func IsListed(src Source, db *schema.Database) bool {
	if db.Name != SystemName && db.Name != SysName {
		return true
	}
	for e := range src.Schema().Entries(db.Name) {
		if !e.Virtual {
			return true
		}
	}
	return false
}
