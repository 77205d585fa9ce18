// Package show answers SHOW statements and DESCRIBE.
//
// Each kind of statement has an entry in kinds: the columns of its result, and a function that makes the rows from a Source, which the
// session implements. Run filters them by LIKE and WHERE. Most sources are those of package infoschema, so that SHOW and the tables of
// information_schema cannot disagree.
//
// A Result is also how other statements answer whose rows are made in memory, such as EXPLAIN.
package show

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Source is what SHOW statements ask of the session and the cluster.
type Source interface {
	infoschema.Source
	LogSource
	// DB is the current database, empty for none.
	DB() string
	// User is the session's user.
	User() string
	// Warnings are those of the last statement that was not about warnings.
	Warnings() []Warning
	// NextAutoInc is the next AUTO_INCREMENT value of a table, 0 if it has none.
	NextAutoInc(ctx context.Context, t *schema.Table) (uint64, error)
	// Replication has the channels that the cluster replicates from.
	Replication(ctx context.Context) ([]replica.Status, error)
	// ImportJobs are the imports of files that the user may see.
	ImportJobs() []ImportJob
	// PlanContext is what the expressions of LIKE and WHERE are planned with.
	PlanContext() *planner.Context
}

// Warning is a line of SHOW WARNINGS.
type Warning struct {
	Level   string // Note, Warning or Error
	Code    uint16
	Message string
}

// kind is how one SHOW statement is answered.
type kind struct {
	// columns are the result's, as NewResult takes them; header is for statements where they depend on what is asked.
	columns []string
	header  func(*request) ([]string, error)
	// rows adds the result's rows; nil: there are no such things here.
	rows func(context.Context, *request, *Result) error
}

// request is a SHOW statement on its way to an answer.
type request struct {
	Source
	stmt *ast.ShowStmt
}

// kinds are the statements that are supported.
var kinds map[ast.ShowStmtType]kind

func init() { // these functions lead back to kinds
	kinds = map[ast.ShowStmtType]kind{
		ast.ShowDatabases:       {header: databasesHeader, rows: databases},
		ast.ShowTables:          {header: tablesHeader, rows: tables},
		ast.ShowTableStatus:     {columns: tableStatusColumns, rows: tableStatus},
		ast.ShowColumns:         {header: columnsHeader, rows: columns},
		ast.ShowIndex:           {columns: indexColumns, rows: indexes},
		ast.ShowCreateTable:     {header: createTableHeader, rows: createTable},
		ast.ShowCreateView:      {columns: createViewColumns, rows: createView},
		ast.ShowCreateDatabase:  {columns: []string{"Database", "Create Database"}, rows: createDatabase},
		ast.ShowStatsMeta:       {columns: infoschema.StatsMetaColumns, rows: all(infoschema.StatsMeta)},
		ast.ShowStatsHealthy:    {columns: infoschema.StatsHealthyColumns, rows: all(infoschema.StatsHealthy)},
		ast.ShowStatsHistograms: {columns: infoschema.StatsHistogramsColumns, rows: all(infoschema.StatsHistograms)},
		ast.ShowStatsTopN:       {columns: infoschema.StatsTopNColumns, rows: all(infoschema.StatsTopN)},
		ast.ShowStatsBuckets:    {columns: infoschema.StatsBucketsColumns, rows: all(infoschema.StatsBuckets)},
		ast.ShowRegions:         {columns: regionColumns, rows: regions},
		ast.ShowOpenTables:      {columns: []string{"Database", "Table", "#In_use", "#Name_locked"}},

		ast.ShowTriggers:        {columns: triggerColumns, rows: triggers},
		ast.ShowEvents:          {columns: eventColumns, rows: events},
		ast.ShowProcedureStatus: {columns: routineColumns, rows: routineStatus(schema.ProcedureKind)},
		ast.ShowFunctionStatus:  {columns: routineColumns, rows: routineStatus(schema.FunctionKind)},

		ast.ShowVariables:     {columns: []string{"Variable_name", "Value"}, rows: variables},
		ast.ShowStatus:        {columns: []string{"Variable_name", "Value"}, rows: status},
		ast.ShowWarnings:      {header: warningsHeader, rows: warnings},
		ast.ShowErrors:        {header: warningsHeader, rows: warnings},
		ast.ShowEngines:       {columns: []string{"Engine", "Support", "Comment", "Transactions", "XA", "Savepoints"}, rows: from("ENGINES")},
		ast.ShowCharset:       {columns: []string{"Charset", "Description", "Default collation", "#Maxlen"}, rows: charsets},
		ast.ShowCollation:     {columns: collationColumns, rows: from("COLLATIONS")},
		ast.ShowProcessList:   {columns: []string{"#Id", "User", "Host", "db", "Command", "#Time", "State", "Info"}, rows: processList},
		ast.ShowGrants:        {header: grantsHeader, rows: grants},
		ast.ShowCreateUser:    {header: createUserHeader, rows: createUser},
		ast.ShowPlugins:       {columns: []string{"Name", "Status", "Type", "Library", "License"}, rows: plugins},
		ast.ShowPrivileges:    {columns: []string{"Privilege", "Context", "Comment"}, rows: privileges},
		ast.ShowMasterStatus:  {columns: logStatusColumns, rows: logStatus},
		ast.ShowBinlogStatus:  {columns: logStatusColumns, rows: logStatus},
		ast.ShowReplicaStatus: {columns: replicaColumns, rows: replicaStatus},
		ast.ShowImportJobs:    {columns: importJobColumns, rows: importJobs},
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

// Run answers a SHOW statement.
func Run(ctx context.Context, src Source, stmt *ast.ShowStmt) (*Result, error) {
	k, t, err := describe(src, stmt)
	if err != nil || k.rows == nil {
		return t, err
	}
	if err := k.rows(ctx, &request{src, stmt}, t); err != nil {
		return nil, err
	}
	t.filter(src.PlanContext(), stmt)
	return t, nil
}

// Fields are the columns that Run's result will have.
func Fields(src Source, stmt *ast.ShowStmt) ([]planner.Field, error) {
	_, t, err := describe(src, stmt)
	if err != nil {
		return nil, err
	}
	return t.Fields, nil
}

// describe finds the kind of a statement, and makes its result without rows.
func describe(src Source, stmt *ast.ShowStmt) (k kind, t *Result, err error) {
	k, ok := kinds[stmt.Tp]
	if !ok {
		return k, nil, sqlerr.StatementNotSupported(stmt.Text())
	}
	names := k.columns
	if k.header != nil {
		if names, err = k.header(&request{src, stmt}); err != nil {
			return k, nil, err
		}
	}
	return k, NewResult(names...), nil
}

// dbName is the database that the statement names, else the current one.
func (q *request) dbName() (string, error) {
	for _, name := range []string{q.stmt.DBName, q.DB()} {
		if name != "" {
			return name, nil
		}
	}
	return "", sqlerr.New(mysql.ErrNoDB)
}

// database is the one that the statement is about.
func (q *request) database() (*schema.Database, error) {
	name, err := q.dbName()
	if err != nil {
		return nil, err
	}
	return q.Schema().Database(name)
}

// table is the one that the statement names.
func (q *request) table() (*schema.Table, error) {
	db := q.stmt.Table.Schema.O
	if db == "" {
		var err error
		if db, err = q.dbName(); err != nil {
			return nil, err
		}
	}
	return q.Schema().Table(db, q.stmt.Table.Name.O)
}

// from shows the first columns of a table of information_schema.
func from(name string) func(context.Context, *request, *Result) error {
	return func(ctx context.Context, q *request, t *Result) error {
		rows, err := q.infoschema(ctx, name, nil)
		for _, row := range rows {
			t.Add(row[:len(t.Fields)]...)
		}
		return err
	}
}

// all shows rows as they are.
func all(rows func(infoschema.Source) []infoschema.Row) func(context.Context, *request, *Result) error {
	return func(_ context.Context, q *request, t *Result) error {
		for _, row := range rows(q) {
			t.Add(row...)
		}
		return nil
	}
}

// infoschema reads a table of information_schema, of which names may leave out rows.
func (q *request) infoschema(ctx context.Context, name string, names infoschema.Names) ([]infoschema.Row, error) {
	def, err := q.Schema().Table(infoschema.Name, name)
	if err != nil {
		return nil, err
	}
	return infoschema.Rows(ctx, def, q, names)
}
