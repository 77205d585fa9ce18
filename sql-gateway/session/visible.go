package session

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// What SHOW and information_schema show of the cluster to an account without all privileges.

// visibleSchema is a schema as an account sees it. The last one is kept: statements about the schema come one after the other.
type visibleSchema struct {
	access *account.Access
	of     *schema.Snapshot
	schema *schema.Snapshot
}

// visibleSchema leaves out databases and tables that the session's account has no privileges on. It is called while statements run, and takes
// the privileges that they were authorized with.
func (s *Session) visibleSchema(all *schema.Snapshot) *schema.Snapshot {
	access := s.known
	if s.everything || access == nil || access.Global()&account.OnTable != 0 {
		return all
	}
	if v := s.visible.Load(); v != nil && v.access == access && v.of == all {
		return v.schema
	}
	seen := all.Restrict(func(db string) bool { return privilege.IsSystemDB(db) || access.Sees(db) }, func(t *schema.Table) bool {
		own, columns := access.Table(strings.ToLower(t.DB), strings.ToLower(t.Name))
		return privilege.IsSystemDB(t.DB) || (own|columns)&account.OnTable != 0
	})
	s.visible.Store(&visibleSchema{access, all, seen})
	return seen
}

// seesColumn reports whether the session's account has a privilege on a column, so that an error may name it.
func (s *Session) seesColumn(db, table, column string) bool {
	return s.everything || s.known == nil || privilege.IsSystemDB(db) ||
		s.known.Column(strings.ToLower(db), strings.ToLower(table), strings.ToLower(column))&account.OnTable != 0
}

// sees reports whether what a user does is shown to the session's account.
func (src source) sees(user string) bool {
	s := src.e.s
	return s.everything || s.known != nil && s.known.Has(account.Process) || user == s.user()
}

// ownRows gives a condition for the rows that other gateways have sent of a table: what other users do is for those with PROCESS.
func (src source) ownRows(t *schema.Table) func(infoschema.Row) bool {
	at := slices.IndexFunc(t.Columns, func(c *schema.Column) bool { return c.Name == "USER" || c.Name == "SAMPLE_USER" })
	return func(row infoschema.Row) bool {
		if at < 0 {
			return true // PROCESS was asked for
		}
		user, _ := row[at].(string)
		return src.sees(user)
	}
}

// needProcess are the tables of information_schema about the cluster and all of its users.
var needProcess = map[string]bool{
	"metadata_locks": true, "cluster_metadata_locks": true, "memory_usage": true, "cluster_memory_usage": true, "cluster_info": true,
	"tikv_store_status": true, "tikv_region_status": true, "tikv_region_peers": true, "tidb_hot_regions": true, "data_lock_waits": true,
}

// checkProcess refuses such a table to an account without the privilege PROCESS.
func (src source) checkProcess(t *schema.Table) error {
	if t.DB != infoschema.Name || !needProcess[strings.ToLower(t.Name)] || src.Access().Has(account.Process) {
		return nil
	}
	return privilege.Lacks("PROCESS")
}

// Access implements infoschema.Source.
func (src source) Access() *account.Access {
	if known := src.e.s.known; known != nil { // of the statement that asks
		return known
	}
	return src.e.s.access()
}

// AllAccounts implements infoschema.Source.
func (src source) AllAccounts() *account.Set { return src.e.s.srv.catalog.Accounts() }

// viewQueries are the queries of views that were checked last, by their text.
type viewQueries struct {
	parser *sqlParser // of its own: the session's still has the statements that run
	nodes  map[string]ast.StmtNode
}

// viewQueriesMax bounds how many are kept.
const viewQueriesMax = 64

// parse gives the syntax tree of a view's query, nil if it does not parse, which the planner says.
func (q *viewQueries) parse(s *Session, text string) ast.StmtNode {
	if node, ok := q.nodes[text]; ok {
		return node
	}
	if q.parser == nil || len(q.nodes) >= viewQueriesMax {
		*q = viewQueries{newParser(s.srv.log), make(map[string]ast.StmtNode)}
	}
	node, err := q.parser.ParseOneStmt(text, "", "")
	if err != nil {
		return nil
	}
	q.nodes[text] = node
	return node
}
