package apply

import (
	"cmp"
	"context"
	"errors"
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
func (a *Applier) Execute(ctx context.Context, st *replica.Statement, f *replica.Filter, record replica.Record) error {
	a.configureForStatement(st)
	defer a.configureForRows()
	s, err := a.ses.Parse(st.Text)
	if err != nil || s == nil {
		return a.describeStatementError(ctx, st, st.Text, err)
	}
	node, kind, names := s.Node(), s.Kind(), &databaseNames{filter: f}
	switch {
	case kind == ChangesRows:
		return sqlError(mysql.ErrNotSupportedYet, "The source has logged a row change as a statement: "+
			"set its binlog_format to ROW, and copy the data again. The statement: %s", st.Text)
	case kind == Other, isTemporaryDDL(node), !isReplicated(node, kind, st.DB, names):
		return nil // ANALYZE, FLUSH and the like are local to the source
	}
	_, mode := a.ses.SQLMode()
	text := names.rewriteText(st.Text, mode)
	if create, ok := node.(*program.CreateStmt); ok && create.Kind == program.Event && create.Status != "DISABLED" &&
		(!create.Alters || create.Status != "") {
		create.Status = "SLAVESIDE_DISABLED" // the event's effects are replicated from the source
	}
	if st.MariaDB {
		convertMariaDBJSON(node)
	}
	ctx = catalog.WithRecord(ctx, func(ctx context.Context, txn catalog.Txn) error { return record(ctx, txn) })
	for attempt := 1; ; attempt++ {
		err = s.Run(ctx, text)
		if err == nil {
			return nil
		}
		a.ses.Txn().Rollback()
		if attempt == maxAttempts || a.ses.SQLError(ctx, err).Code != mysql.ErrLockWaitTimeout || ctx.Err() != nil {
			return a.describeStatementError(ctx, st, s.Redacted(), err)
		}
	}
}

// describeStatementError adds the statement's text to err, as MySQL does. A nil err means that the text is not exactly one
// statement.
func (a *Applier) describeStatementError(ctx context.Context, st *replica.Statement, text string, err error) error {
	if err == nil {
		return sqlError(mysql.ErrParse, "the source has logged several statements as one: %s", text)
	}
	if ctx.Err() != nil || isUndetermined(err) || errors.Is(err, replica.ErrTakenOver) {
		return err
	}
	e := a.ses.SQLError(ctx, err)
	return sqlError(e.Code, "Error '%s' on query. Default database: '%s'. Query: '%s'", e.Message, st.DB, text)
}

// configureForStatement sets the session variables that the statement ran with on the source.
func (a *Applier) configureForStatement(st *replica.Statement) {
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
		mode, _ = a.ses.SQLMode()
	}
	vars := map[string]string{
		"sql_mode": mode, "time_zone": zone, "foreign_key_checks": onOff(st.ForeignKeyChecks),
		"timestamp":                strconv.FormatInt(st.Time.Unix(), 10),
		"character_set_connection": set, "collation_connection": connection,
		"character_set_server": serverSet, "collation_server": server,
	}
	if st.UTF8MB4 != 0 {
		vars["default_collation_for_utf8mb4"], _ = collation(st.UTF8MB4)
	}
	location, err := sysvar.ParseZone(zone)
	if err != nil {
		location = value.SystemZone()
	}
	a.ses.Configure(vars, location)
	a.ses.SetDatabase(st.DB)
}

// convertMariaDBJSON changes new JSON columns to LONGTEXT. In MariaDB, JSON is an alias of that type, and documents keep their
// whitespace.
func convertMariaDBJSON(node ast.StmtNode) {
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

// isReplicated reports whether a statement passes the filter, and rewrites the database names in its syntax tree. Account
// statements are filtered as changes to the database mysql.
func isReplicated(node ast.StmtNode, kind Kind, db string, to *databaseNames) bool {
	f := to.filter
	switch n := node.(type) {
	case *ast.CreateDatabaseStmt:
		n.Name = ast.NewCIStr(to.rewrite(n.Name.O, ""))
		return f.HasDatabase(n.Name.O)
	case *ast.AlterDatabaseStmt:
		n.Name = ast.NewCIStr(cmp.Or(to.rewrite(n.Name.O, ""), db))
		n.AlterDefaultDatabase = false
		return f.HasDatabase(n.Name.O)
	case *ast.DropDatabaseStmt:
		n.Name = ast.NewCIStr(to.rewrite(n.Name.O, ""))
		return f.HasDatabase(n.Name.O)
	case *program.CreateStmt:
		if n.Name.DB != "" {
			n.Name.DB = to.rewrite(n.Name.DB, n.Name.Name)
		}
		if n.Table.DB != "" {
			n.Table.DB = to.rewrite(n.Table.DB, n.Table.Name)
		}
		return f.HasDatabase(cmp.Or(n.Name.DB, n.Table.DB, db))
	}
	if kind == ChangesAccounts {
		return f.HasDatabase("mysql")
	}
	passes, found := false, false
	node.Accept(tableVisitor(func(name *ast.TableName) {
		if name.Schema.O != "" {
			name.Schema = ast.NewCIStr(to.rewrite(name.Schema.O, name.Name.O))
		}
		if _, view := node.(*ast.CreateViewStmt); !found || !view { // for a view, only its own name counts, which comes first
			passes = passes || f.HasTable(cmp.Or(name.Schema.O, db), name.Name.O)
		}
		found = true
	}))
	return passes || !found && f.HasDatabase(db)
}

// tableVisitor is called for each table name in a syntax tree.
type tableVisitor func(*ast.TableName)

// Enter implements ast.Visitor.
func (v tableVisitor) Enter(n ast.Node) (ast.Node, bool) {
	if name, ok := n.(*ast.TableName); ok {
		v(name)
	}
	return n, false
}

// Leave implements ast.Visitor.
func (v tableVisitor) Leave(n ast.Node) (ast.Node, bool) { return n, true }

// ddlPoll is the polling interval for a DDL job that was accepted before the channel started.
const ddlPoll = 100 * time.Millisecond

// Await implements replica.Session.
func (a *Applier) Await(ctx context.Context, st *replica.Statement) (done bool, err error) {
	for {
		jobs, err := a.catalog.Jobs(ctx)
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
