package session

import (
	"cmp"
	"context"
	"errors"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/types"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/exec/program"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// Execute implements replica.Session.
func (r *replicaSession) Execute(ctx context.Context, st *replica.Statement, f *replica.Filter, record replica.Record) error {
	r.setFor(st)
	defer r.setForRows()
	nodes, err := r.ses.syntax(st.Text)
	if err != nil || len(nodes) != 1 {
		return describeStatementError(ctx, st, st.Text, err)
	}
	s, names := newStatement(nodes[0]), &databaseNames{filter: f}
	s.effect = effects[reflect.TypeOf(s.node)]
	s.text = st.Text
	switch {
	case s.effect == writesRows:
		return sqlError(mysql.ErrNotSupportedYet, "The source has logged a change of rows as a statement: set its binlog_format to ROW, and copy the data anew. The statement: %s", st.Text)
	case s.effect != definesSchema && !changesAccounts(s.node), isTemporaryDDL(s.node), !isReplicated(s.node, st.DB, names):
		return nil // ANALYZE, FLUSH and the like are the source's own affairs
	}
	s.text = names.in(st.Text, r.ses.parser.mode)
	if create, ok := s.node.(*program.CreateStmt); ok && create.Kind == program.Event && create.Status != "DISABLED" && (!create.Alters || create.Status != "") {
		create.Status = "SLAVESIDE_DISABLED" // what the event does comes from the source
	}
	if st.MariaDB {
		keepDocumentsAsText(s.node)
	}
	ctx = catalog.WithRecord(ctx, func(ctx context.Context, txn catalog.Txn) error { return record(ctx, txn) })
	for attempt := 1; ; attempt++ {
		_, _, err = (&ownStatement{r.ses, s}).run(ctx)
		if err == nil {
			return nil
		}
		r.ses.txn.Rollback()
		if attempt == replicaAttempts || toSQLError(ctx, err).Code != mysql.ErrLockWaitTimeout || ctx.Err() != nil {
			hideSecrets(s, r.ses.parser.mode)
			return describeStatementError(ctx, st, s.text, err)
		}
	}
}

// describeStatementError names the statement, as MySQL does.
func describeStatementError(ctx context.Context, st *replica.Statement, text string, err error) error {
	if err == nil {
		return sqlError(mysql.ErrParse, "the source has logged several statements as one: %s", text)
	}
	if ctx.Err() != nil || isUndetermined(err) || errors.Is(err, replica.ErrTakenOver) {
		return err
	}
	e := toSQLError(ctx, err)
	return sqlError(e.Code, "Error '%s' on query. Default database: '%s'. Query: '%s'", e.Message, st.DB, text)
}

// setFor gives the session the variables that the statement ran with.
func (r *replicaSession) setFor(st *replica.Statement) {
	s := r.ses
	collation := func(id uint16) (name, charset string) {
		if c, ok := value.CollationByID(int32(id)); ok && id != 0 {
			return c.Name, c.Charset
		}
		return mysql.DefaultCollationName, mysql.DefaultCharset
	}
	connection, set := collation(st.Connection)
	server, serverSet := collation(st.Server)
	zone := cmp.Or(st.TimeZone, "SYSTEM")
	if _, err := time.LoadLocation(zone); zone != "SYSTEM" && !strings.ContainsAny(zone, "+-") && err != nil {
		zone = "SYSTEM"
	}
	mode, _, err := sysvar.ParseSQLMode(strconv.FormatUint(st.SQLMode, 10))
	if err != nil {
		mode = s.vars.Text("sql_mode")
	}
	vars := map[string]string{
		"sql_mode": mode, "time_zone": zone, "foreign_key_checks": onIf(st.ForeignKeyChecks), "timestamp": strconv.FormatInt(st.Time.Unix(), 10),
		"character_set_connection": set, "collation_connection": connection, "character_set_server": serverSet, "collation_server": server,
	}
	if st.UTF8MB4 != 0 {
		vars["default_collation_for_utf8mb4"], _ = collation(st.UTF8MB4)
	}
	for name, val := range vars {
		s.vars.Set(name, val)
	}
	s.setMode(s.vars.Text("sql_mode"))
	s.location = zoneOf(zone)
	s.setDB(st.DB)
}

// keepDocumentsAsText has new columns be what JSON means to MariaDB, whose documents keep their spaces.
func keepDocumentsAsText(node ast.StmtNode) {
	var columns []*ast.ColumnDef
	switch n := node.(type) {
	case *ast.CreateTableStmt:
		columns = n.Cols
	case *ast.AlterTableStmt:
		for _, spec := range n.Specs {
			columns = append(columns, spec.NewColumns...)
		}
	}
	for _, c := range columns {
		if c.Tp != nil && c.Tp.GetType() == mysql.TypeJSON {
			c.Tp = types.NewFieldType(mysql.TypeLongBlob)
			c.Tp.SetCharset(mysql.UTF8MB4Charset)
			c.Tp.SetCollate(mysql.UTF8MB4DefaultCollation)
		}
	}
}

func isTemporaryDDL(node ast.StmtNode) bool {
	switch n := node.(type) {
	case *ast.CreateTableStmt:
		return n.TemporaryKeyword != ast.TemporaryNone
	case *ast.DropTableStmt:
		return n.TemporaryKeyword != ast.TemporaryNone
	}
	return false
}

// isReplicated reports whether the filter lets a statement pass, and has it name databases as they are called here. Accounts are in the database mysql.
func isReplicated(node ast.StmtNode, db string, to *databaseNames) bool {
	f := to.filter
	switch n := node.(type) {
	case *ast.CreateDatabaseStmt:
		n.Name = ast.NewCIStr(to.here(n.Name.O, ""))
		return f.HasDatabase(n.Name.O)
	case *ast.AlterDatabaseStmt:
		n.Name = ast.NewCIStr(cmp.Or(to.here(n.Name.O, ""), db))
		n.AlterDefaultDatabase = false
		return f.HasDatabase(n.Name.O)
	case *ast.DropDatabaseStmt:
		n.Name = ast.NewCIStr(to.here(n.Name.O, ""))
		return f.HasDatabase(n.Name.O)
	case *program.CreateStmt:
		if n.Name.DB != "" {
			n.Name.DB = to.here(n.Name.DB, n.Name.Name)
		}
		if n.Table.DB != "" {
			n.Table.DB = to.here(n.Table.DB, n.Table.Name)
		}
		return f.HasDatabase(cmp.Or(n.Name.DB, n.Table.DB, db))
	}
	if changesAccounts(node) {
		return f.HasDatabase("mysql")
	}
	passes, found := false, false
	names(node, func(name *ast.TableName) bool {
		if name.Schema.O != "" {
			name.Schema = ast.NewCIStr(to.here(name.Schema.O, name.Name.O))
		}
		if _, view := node.(*ast.CreateViewStmt); !found || !view { // whose own name comes first
			passes = passes || f.HasTable(cmp.Or(name.Schema.O, db), name.Name.O)
		}
		found = true
		return false
	})
	return passes || !found && f.HasDatabase(db)
}

// ddlPoll is how often a schema change is looked at that was accepted before the channel was started.
const ddlPoll = 100 * time.Millisecond

// Await implements replica.Session.
func (r *replicaSession) Await(ctx context.Context, st *replica.Statement) (done bool, err error) {
	for {
		jobs, err := r.ses.srv.catalog.Jobs(ctx)
		if err != nil {
			return false, err
		}
		var last *catalog.Job
		for _, j := range jobs {
			if j.Query == st.Text && (last == nil || j.ID > last.ID) {
				last = j
			}
		}
		if last == nil || last.State == catalog.JobSynced {
			return true, nil
		}
		if last.State == catalog.JobCancelled {
			return false, nil
		}
		timer := time.NewTimer(ddlPoll)
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return false, context.Cause(ctx)
		}
	}
}
