// Package show executes SHOW statements and DESCRIBE.
//
// Each statement type has an entry in handlers: the result columns, and a function that builds the rows from a Source, which the
// session implements. Run filters the rows by LIKE and WHERE. Most rows come from package infoschema, so that SHOW and the
// information_schema tables cannot disagree.
//
// Other statements that build their rows in memory, such as EXPLAIN, also return a Result.
package show

import (
	"cmp"
	"context"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/cluster/backup"
	"github.com/scree-db/scree/sql-gateway/cluster/instances"
	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Source provides the session and cluster state that SHOW statements read.
type Source interface {
	infoschema.Source
	LogSource
	// Style returns the style in which definitions are shown.
	Style() schema.Style
	// DB returns the current database, or "" if none is selected.
	DB() string
	// Warnings returns the warnings of the last statement, ignoring statements that only inspect warnings.
	Warnings() []interpreter.Diagnostic
	// NextAutoInc returns the next AUTO_INCREMENT value of a table, or 0 if it has no such column.
	NextAutoInc(ctx context.Context, t *schema.Table) (uint64, error)
	// Replication returns the status of the channels from which the cluster replicates.
	Replication(ctx context.Context) ([]replica.Status, error)
	// WarnOfChannel adds the stored warnings of a replication channel to those of the statement.
	WarnOfChannel(ctx context.Context, name string) error
	// BackupSchedules returns the backup schedules, and the timestamp at which they were read.
	BackupSchedules(ctx context.Context) (_ []*backup.Schedule, now uint64, _ error)
	// ImportJobs returns the file import jobs that the user may see.
	ImportJobs() []ImportJob
	// Configs returns the configuration of every instance of the cluster.
	Configs(ctx context.Context) ([]instances.Config, error)
	// Module returns the WebAssembly module with a digest.
	Module(ctx context.Context, digest string) ([]byte, error)
	// CheckView returns error 1356 if a view refers to a table, column or function that no longer exists.
	CheckView(view *schema.Table) error
	// PlanContext returns the context for resolving the table, and for planning the LIKE and WHERE expressions. It takes no locks.
	PlanContext() *bind.Context
}

// handler implements one type of SHOW statement.
type handler struct {
	// columns lists the result columns in the notation of NewResult. If the columns depend on the statement, header computes them
	// instead.
	columns []string
	header  func(*request) ([]string, error)
	// rows adds the rows to the result. It is nil if the result is always empty.
	rows func(context.Context, *request, *Result) error
}

// request is a SHOW statement together with its Source.
type request struct {
	Source
	stmt *ast.ShowStmt
}

// handlers has an entry for each supported statement type.
var handlers map[ast.ShowStmtType]handler

func init() { // assigned here to avoid an initialization cycle
	handlers = map[ast.ShowStmtType]handler{
		ast.ShowDatabases:       {header: databasesHeader, rows: databases},
		ast.ShowTables:          {header: tablesHeader, rows: tables},
		ast.ShowTableStatus:     {columns: tableStatusColumns, rows: tableStatus},
		ast.ShowColumns:         {header: columnsHeader, rows: columns},
		ast.ShowIndex:           {columns: indexColumns, rows: indexes},
		ast.ShowCreateTable:     {header: createTableHeader, rows: createTable},
		ast.ShowCreateView:      {columns: createViewColumns, rows: createView},
		ast.ShowCreateDatabase:  {columns: []string{"Database", "Create Database"}, rows: createDatabase},
		ast.ShowStatsMeta:       {columns: infoschema.StatsMetaColumns, rows: copyRows(infoschema.StatsMeta)},
		ast.ShowStatsHealthy:    {columns: infoschema.StatsHealthyColumns, rows: copyRows(infoschema.StatsHealthy)},
		ast.ShowStatsHistograms: {columns: infoschema.StatsHistogramsColumns, rows: copyRows(infoschema.StatsHistograms)},
		ast.ShowStatsTopN:       {columns: infoschema.StatsTopNColumns, rows: copyRows(infoschema.StatsTopN)},
		ast.ShowStatsBuckets:    {columns: infoschema.StatsBucketsColumns, rows: copyRows(infoschema.StatsBuckets)},
		ast.ShowRegions:         {columns: regionColumns, rows: regions},
		ast.ShowOpenTables:      {columns: []string{"Database", "Table", "#In_use", "#Name_locked"}},

		dialect.ShowCreateMaterializedView: {columns: createMaterializedViewColumns, rows: createMaterializedView},
		dialect.ShowBackupSchedules:        {columns: backupScheduleColumns, rows: backupSchedules},

		ast.ShowTriggers:        {columns: triggerColumns, rows: triggers},
		ast.ShowEvents:          {columns: eventColumns, rows: events},
		ast.ShowProcedureStatus: {columns: routineColumns, rows: routineStatus(schema.ProcedureKind)},
		ast.ShowFunctionStatus:  {columns: routineColumns, rows: routineStatus(schema.FunctionKind)},

		ast.ShowVariables:     {columns: []string{"Variable_name", "Value"}, rows: variables},
		ast.ShowStatus:        {columns: []string{"Variable_name", "Value"}, rows: status},
		ast.ShowConfig:        {columns: []string{"Type", "Instance", "Name", "Value"}, rows: config},
		ast.ShowWarnings:      {header: warningsHeader, rows: warnings},
		ast.ShowErrors:        {header: warningsHeader, rows: warnings},
		ast.ShowEngines:       {columns: engineColumns, rows: infoschemaRows("ENGINES")},
		ast.ShowCharset:       {columns: []string{"Charset", "Description", "Default collation", "#Maxlen"}, rows: charsets},
		ast.ShowCollation:     {columns: collationColumns, rows: infoschemaRows("COLLATIONS")},
		ast.ShowProcessList:   {columns: []string{"#Id", "User", "Host", "db", "Command", "#Time", "State", "Info"}, rows: processList},
		ast.ShowGrants:        {header: grantsHeader, rows: grants},
		ast.ShowCreateUser:    {header: createUserHeader, rows: createUser},
		ast.ShowPlugins:       {columns: []string{"Name", "Status", "Type", "Library", "License"}, rows: plugins},
		ast.ShowPrivileges:    {columns: []string{"Privilege", "Context", "Comment"}, rows: privileges},
		ast.ShowMasterStatus:  {columns: logStatusColumns, rows: logStatus},
		ast.ShowBinlogStatus:  {columns: logStatusColumns, rows: logStatus},
		ast.ShowReplicaStatus: {columns: replicaColumns, rows: replicaStatus},
		ast.ShowImportJobs:    {columns: importJobColumns, rows: importJobs},
		ast.ShowBindings:      {columns: bindingColumns, rows: bindings},
		ast.ShowProfiles:      {columns: []string{"#Query_ID", "Duration", "Query"}},
		ast.ShowProfile:       {columns: []string{"Status", "Duration"}},

		ast.ShowPlacement:             {columns: placementColumns, rows: placements},
		ast.ShowPlacementForDatabase:  {columns: placementColumns, rows: databasePlacement},
		ast.ShowPlacementForTable:     {columns: placementColumns, rows: tablePlacement},
		ast.ShowPlacementForPartition: {columns: placementColumns, rows: partitionPlacement},
		ast.ShowPlacementLabels:       {columns: []string{"Key", "Values"}, rows: placementLabels},
		ast.ShowCreatePlacementPolicy: {columns: []string{"Policy", "Create Policy"}, rows: createPolicy},
		ast.ShowCreateResourceGroup:   {columns: []string{"Resource_Group", "Create Resource Group"}, rows: createResourceGroup},

		dialect.ShowCreateEvent:    {columns: createEventColumns, rows: createEvent},
		dialect.ShowCreateTrigger:  {columns: createTriggerColumns, rows: createTrigger},
		ast.ShowCreateProcedure:    {columns: createProcedureColumns, rows: createRoutine(schema.ProcedureKind)},
		dialect.ShowCreateFunction: {columns: createFunctionColumns, rows: createRoutine(schema.FunctionKind)},
		dialect.ShowEngineStatus:   {columns: []string{"Type", "Name", "Status"}, rows: engineStatus},
		dialect.ShowBinaryLogs:     {columns: []string{"Log_name", "#File_size", "Encrypted"}, rows: binaryLogs},
		dialect.ShowSlaveStatus:    {header: slaveColumns, rows: replicaStatus},
		dialect.ShowReplicas:       {columns: []string{"#Server_Id", "Host", "#Port", "#Source_Id", "Replica_UUID"}, rows: replicas},
		dialect.ShowLogEvents:      {columns: logEventColumns, rows: logEvents},
	}
}

// Run executes a SHOW statement.
func Run(ctx context.Context, src Source, stmt *ast.ShowStmt) (*Result, error) {
	k, t, err := describe(src, stmt)
	if err != nil || k.rows == nil {
		return t, err
	}
	if err := k.rows(ctx, &request{src, stmt}, t); err != nil {
		return nil, err
	}
	infoschema.SpellCharsets(t.rows, func(i int) string { return t.Fields[i].Name })
	t.filter(src.PlanContext(), stmt)
	return t, nil
}

// Fields returns the columns of the result that Run would return.
func Fields(src Source, stmt *ast.ShowStmt) ([]logical.Field, error) {
	_, t, err := describe(src, stmt)
	if err != nil {
		return nil, err
	}
	return t.Fields, nil
}

// describe returns the handler for stmt and an empty result with its columns.
func describe(src Source, stmt *ast.ShowStmt) (k handler, t *Result, err error) {
	k, ok := handlers[stmt.Tp]
	if !ok {
		return k, nil, sqlerr.StatementNotSupported(stmt.Text())
	}
	names := k.columns
	if k.header != nil {
		if names, err = k.header(&request{src, stmt}); err != nil {
			return k, nil, err
		}
	}
	t = NewResult(names...)
	for i, f := range t.Fields {
		if slices.Contains(exactColumns[stmt.Tp], f.Name) {
			t.Fields[i].Type = infoschema.ExactText(f.Type)
		}
	}
	return k, t, nil
}

// exactColumns are the columns that distinguish case, as those of information_schema do that they show.
var exactColumns = map[ast.ShowStmtType][]string{
	ast.ShowTables:          {"Table_type"},
	ast.ShowTableStatus:     {"Row_format"},
	ast.ShowColumns:         {"Type", "Key", "Default", "Comment"},
	ast.ShowIndex:           {"Index_type", "Index_comment", "Expression"},
	ast.ShowTriggers:        {"Event", "Statement", "Timing", "Definer"},
	ast.ShowProcedureStatus: {"Type", "Definer", "Security_type", "Comment"},
	ast.ShowFunctionStatus:  {"Type", "Definer", "Security_type", "Comment"},
	ast.ShowEvents:          {"Definer", "Interval field", "Status"},
}

// dbName returns the database name in the statement, or else the current database.
func (q *request) dbName() (string, error) {
	for _, name := range []string{q.stmt.DBName, q.DB()} {
		if name != "" {
			return name, nil
		}
	}
	return "", sqlerr.New(mysql.ErrNoDB)
}

// database returns the database that dbName names.
func (q *request) database() (*schema.Database, error) {
	name, err := q.dbName()
	if err != nil {
		return nil, err
	}
	return q.Schema().Database(name)
}

// table resolves the table that the statement names.
func (q *request) table() (*schema.Table, error) {
	name := &ast.TableName{Schema: ast.NewCIStr(cmp.Or(q.stmt.Table.Schema.O, q.stmt.DBName)), Name: q.stmt.Table.Name}
	use, creates := privilege.Use{Rule: privilege.Describe}, false
	switch q.stmt.Tp {
	case ast.ShowCreateTable, ast.ShowCreateView, dialect.ShowCreateMaterializedView:
		use.Rule, creates = privilege.ShowCreate, true
	case ast.ShowRegions: // their bounds are values of keys
		use = privilege.Use{Need: account.Select, Rule: privilege.WholeTable}
	case ast.ShowPlacementForTable, ast.ShowPlacementForPartition:
		use.Rule = privilege.ShowCreate
	}
	ctx := q.PlanContext()
	g, err := ctx.Table(name, use)
	if err != nil {
		return nil, err
	}
	if creates && g.Table.View != nil && !g.Table.Virtual {
		_, err = ctx.AuthorizeTable(name, privilege.Use{Need: account.Select | account.ShowView, Rule: privilege.WholeTable})
	}
	return g.Table, err
}

// infoschemaRows returns a rows function that copies the leading columns of an information_schema table.
func infoschemaRows(name string) func(context.Context, *request, *Result) error {
	return func(ctx context.Context, q *request, t *Result) error {
		rows, err := q.infoschema(ctx, name, nil)
		for _, row := range rows {
			t.Add(row[:len(t.Fields)]...)
		}
		return err
	}
}

// copyRows returns a rows function that copies the given rows unchanged.
func copyRows(rows func(infoschema.Source) []infoschema.Row) func(context.Context, *request, *Result) error {
	return func(_ context.Context, q *request, t *Result) error {
		for _, row := range rows(q) {
			t.Add(row...)
		}
		return nil
	}
}

// infoschema reads an information_schema table. names is an optional filter: rows that do not match it may be omitted.
func (q *request) infoschema(ctx context.Context, name string, filter schema.NameFilter) ([]infoschema.Row, error) {
	def, err := q.Schema().Table(infoschema.Name, name)
	if err != nil {
		return nil, err
	}
	return infoschema.Rows(ctx, def, q, filter)
}
