package session

import (
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// This file restricts what SHOW and information_schema reveal to accounts with limited privileges.

// visibleSchema returns all without the databases and tables on which the session's account has no privileges. It is called during
// execution, and uses the privileges with which the statement was authorized.
func (s *Session) visibleSchema(all *schema.Snapshot) *schema.Snapshot {
	access := s.cachedAccess
	if s.unrestricted || access == nil || access.Global()&account.OnTable != 0 {
		return all
	}
	return all.Restrict(func(db string) bool { return privilege.IsSystemDB(db) || access.Sees(db) }, func(t *schema.Entry) bool {
		own, columns := access.Table(strings.ToLower(t.DB), strings.ToLower(t.Name))
		return privilege.IsSystemDB(t.DB) || (own|columns)&account.OnTable != 0
	})
}

// seesColumn reports whether the session's account has any privilege on a column, so that an error message may name it.
func (s *Session) seesColumn(db, table, column string) bool {
	return s.unrestricted || s.cachedAccess == nil || privilege.IsSystemDB(db) ||
		s.cachedAccess.Column(strings.ToLower(db), strings.ToLower(table), strings.ToLower(column))&account.OnTable != 0
}

// sees reports whether the session's account may see the activity of user.
func (src source) sees(user string) bool {
	s := src.e.s
	return s.unrestricted || s.cachedAccess != nil && s.cachedAccess.Has(account.Process) || user == s.user()
}

// visibleRows returns a filter for the rows of t that other gateways have sent. Rows about other users require the PROCESS
// privilege.
func (src source) visibleRows(t *schema.Table) func(infoschema.Row) bool {
	at := slices.IndexFunc(t.Columns, func(c *schema.Column) bool {
		return c.Name == "USER" || c.Name == "SAMPLE_USER" || c.Name == "PROCESSLIST_USER"
	})
	return func(row infoschema.Row) bool {
		if at < 0 {
			return true // checkProcess has required PROCESS, or package infoschema filters by connection or table
		}
		user, _ := row[at].(string)
		return src.sees(user)
	}
}

// needProcess lists the information_schema tables that require the PROCESS privilege, because they describe the cluster and all its
// users.
var needProcess = map[string]bool{
	"metadata_locks": true, "cluster_metadata_locks": true, "memory_usage": true, "cluster_memory_usage": true, "cluster_info": true,
	"tikv_store_status": true, "tikv_region_status": true, "tikv_region_peers": true,
	"tidb_hot_regions": true, "data_lock_waits": true, "cluster_metric_history": true, "cluster_event_history": true,
}

// checkProcess returns an error if t requires PROCESS or another global privilege, and the account lacks it.
func (src source) checkProcess(t *schema.Table) error {
	if need := infoschema.Needs(t); need != 0 && !src.Access().Has(need) {
		return privilege.Lacks(need.Names()[0])
	}
	if t.DB != infoschema.Name || !needProcess[strings.ToLower(t.Name)] || src.Access().Has(account.Process) {
		return nil
	}
	return privilege.Lacks("PROCESS")
}

// Access implements infoschema.Source.
func (src source) Access() *account.Access {
	if known := src.e.s.cachedAccess; known != nil { // the privileges with which the statement was authorized
		return known
	}
	return src.e.s.access()
}
