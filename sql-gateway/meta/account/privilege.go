package account

import (
	"encoding/json"
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// Privileges is a set of MySQL's static privileges.
type Privileges uint64

// The static privileges.
const (
	Select            = Privileges(mysql.SelectPriv)
	Insert            = Privileges(mysql.InsertPriv)
	Update            = Privileges(mysql.UpdatePriv)
	Delete            = Privileges(mysql.DeletePriv)
	Create            = Privileges(mysql.CreatePriv)
	Drop              = Privileges(mysql.DropPriv)
	Reload            = Privileges(mysql.ReloadPriv)
	Shutdown          = Privileges(mysql.ShutdownPriv)
	Process           = Privileges(mysql.ProcessPriv)
	File              = Privileges(mysql.FilePriv)
	References        = Privileges(mysql.ReferencesPriv)
	Index             = Privileges(mysql.IndexPriv)
	Alter             = Privileges(mysql.AlterPriv)
	ShowDatabases     = Privileges(mysql.ShowDBPriv)
	Super             = Privileges(mysql.SuperPriv)
	CreateTemporary   = Privileges(mysql.CreateTMPTablePriv)
	LockTables        = Privileges(mysql.LockTablesPriv)
	Execute           = Privileges(mysql.ExecutePriv)
	ReplicationSlave  = Privileges(mysql.ReplicationSlavePriv)
	ReplicationClient = Privileges(mysql.ReplicationClientPriv)
	CreateView        = Privileges(mysql.CreateViewPriv)
	ShowView          = Privileges(mysql.ShowViewPriv)
	CreateRoutine     = Privileges(mysql.CreateRoutinePriv)
	AlterRoutine      = Privileges(mysql.AlterRoutinePriv)
	CreateUser        = Privileges(mysql.CreateUserPriv)
	Event             = Privileges(mysql.EventPriv)
	Trigger           = Privileges(mysql.TriggerPriv)
	CreateTablespace  = Privileges(mysql.CreateTablespacePriv)
	CreateRole        = Privileges(mysql.CreateRolePriv)
	DropRole          = Privileges(mysql.DropRolePriv)
	// GrantOption lets its holder grant the other privileges in the same set.
	GrantOption = Privileges(mysql.GrantPriv)
)

// The privileges that can be granted at each level, excluding GrantOption.
const (
	onColumn   = Select | Insert | Update | References
	onTable    = onColumn | Delete | Create | Drop | Index | Alter | CreateView | ShowView | Trigger
	onDatabase = onTable | CreateTemporary | LockTables | Execute | CreateRoutine | AlterRoutine | Event
	onServer   = onDatabase | Reload | Shutdown | Process | File | ShowDatabases | Super | ReplicationSlave |
		ReplicationClient | CreateUser | CreateTablespace | CreateRole | DropRole
)

type staticPrivilege struct {
	bit    Privileges
	name   string
	column string // the column in mysql.user
}

// static lists the privileges in the order of SHOW GRANTS.
var static = []staticPrivilege{
	{Select, "SELECT", "Select_priv"},
	{Insert, "INSERT", "Insert_priv"},
	{Update, "UPDATE", "Update_priv"},
	{Delete, "DELETE", "Delete_priv"},
	{Create, "CREATE", "Create_priv"},
	{Drop, "DROP", "Drop_priv"},
	{Reload, "RELOAD", "Reload_priv"},
	{Shutdown, "SHUTDOWN", "Shutdown_priv"},
	{Process, "PROCESS", "Process_priv"},
	{File, "FILE", "File_priv"},
	{References, "REFERENCES", "References_priv"},
	{Index, "INDEX", "Index_priv"},
	{Alter, "ALTER", "Alter_priv"},
	{ShowDatabases, "SHOW DATABASES", "Show_db_priv"},
	{Super, "SUPER", "Super_priv"},
	{CreateTemporary, "CREATE TEMPORARY TABLES", "Create_tmp_table_priv"},
	{LockTables, "LOCK TABLES", "Lock_tables_priv"},
	{Execute, "EXECUTE", "Execute_priv"},
	{ReplicationSlave, "REPLICATION SLAVE", "Repl_slave_priv"},
	{ReplicationClient, "REPLICATION CLIENT", "Repl_client_priv"},
	{CreateView, "CREATE VIEW", "Create_view_priv"},
	{ShowView, "SHOW VIEW", "Show_view_priv"},
	{CreateRoutine, "CREATE ROUTINE", "Create_routine_priv"},
	{AlterRoutine, "ALTER ROUTINE", "Alter_routine_priv"},
	{CreateUser, "CREATE USER", "Create_user_priv"},
	{Event, "EVENT", "Event_priv"},
	{Trigger, "TRIGGER", "Trigger_priv"},
	{CreateTablespace, "CREATE TABLESPACE", "Create_tablespace_priv"},
	{CreateRole, "CREATE ROLE", "Create_role_priv"},
	{DropRole, "DROP ROLE", "Drop_role_priv"},
	{GrantOption, "GRANT OPTION", "Grant_priv"},
}

// OnTable is the set of all privileges that can be granted on a table.
const OnTable = onTable

// Names lists the privileges of a set in the order of SHOW GRANTS.
func (p Privileges) Names() []string {
	names := make([]string, 0, bits.OnesCount64(uint64(p)))
	for _, s := range static {
		if p&s.bit != 0 {
			names = append(names, s.name)
		}
	}
	return names
}

// String returns the name of the first privilege only, as MySQL's access errors do.
func (p Privileges) String() string {
	if names := p.Names(); len(names) > 0 {
		return names[0]
	}
	return "USAGE"
}

// HasColumn reports whether the set contains the privilege that a mysql.user column, such as Select_priv, represents.
func (p Privileges) HasColumn(column string) bool {
	return slices.ContainsFunc(static, func(s staticPrivilege) bool { return s.column == column && p&s.bit != 0 })
}

// MarshalJSON implements json.Marshaler. It stores names, because other releases may number the privileges differently.
func (p Privileges) MarshalJSON() ([]byte, error) { return json.Marshal(p.Names()) }

// UnmarshalJSON implements json.Unmarshaler. It rejects an unknown name, because the next change of the account would otherwise
// lose that privilege.
func (p *Privileges) UnmarshalJSON(b []byte) error {
	var names []string
	if err := json.Unmarshal(b, &names); err != nil {
		return err
	}
	*p = 0
	for _, name := range names {
		i := slices.IndexFunc(static, func(s staticPrivilege) bool { return s.name == name })
		if i < 0 {
			return fmt.Errorf("unknown privilege %q", name)
		}
		*p |= static[i].bit
	}
	return nil
}

// Dynamic privileges that Scree's checks refer to.
const (
	ConnectionAdmin       = "CONNECTION_ADMIN"
	RoleAdmin             = "ROLE_ADMIN"
	SetUserID             = "SET_USER_ID"
	SystemVariablesAdmin  = "SYSTEM_VARIABLES_ADMIN"
	SessionVariablesAdmin = "SESSION_VARIABLES_ADMIN"
	SystemUser            = "SYSTEM_USER"
)

// FileRead is the part of File that only reads. It is no part of ALL PRIVILEGES, which has File, so that accounts of earlier
// releases still have all privileges.
const FileRead = "FILE_READ"

// dynamic lists MySQL's dynamic privileges, and those that TiDB adds.
var dynamic = strings.Fields(`
	APPLICATION_PASSWORD_ADMIN AUDIT_ADMIN BACKUP_ADMIN BINLOG_ADMIN BINLOG_ENCRYPTION_ADMIN CLONE_ADMIN CONNECTION_ADMIN
	DASHBOARD_CLIENT ENCRYPTION_KEY_ADMIN FLUSH_OPTIMIZER_COSTS FLUSH_STATUS FLUSH_TABLES FLUSH_USER_RESOURCES
	GROUP_REPLICATION_ADMIN INNODB_REDO_LOG_ARCHIVE INNODB_REDO_LOG_ENABLE PASSWORDLESS_USER_ADMIN PERSIST_RO_VARIABLES_ADMIN
	PLACEMENT_ADMIN REPLICATION_APPLIER REPLICATION_SLAVE_ADMIN RESOURCE_GROUP_ADMIN RESOURCE_GROUP_USER RESTORE_ADMIN
	ROLE_ADMIN SERVICE_CONNECTION_ADMIN SESSION_VARIABLES_ADMIN SET_USER_ID SHOW_ROUTINE
	SYSTEM_USER SYSTEM_VARIABLES_ADMIN TABLE_ENCRYPTION_ADMIN XA_RECOVER_ADMIN`)

// DynamicNames returns the dynamic privileges of ALL PRIVILEGES.
func DynamicNames() []string { return slices.Clone(dynamic) }
