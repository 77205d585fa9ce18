package show

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// This file implements the SHOW statements for databases and tables.

// withPattern returns the column name followed by the statement's LIKE pattern in parentheses, as in MySQL.
func (q *request) withPattern(name string) (string, error) {
	if q.stmt.Pattern == nil {
		return name, nil
	}
	pattern, null, err := q.evalText(q.stmt.Pattern.Pattern)
	if err != nil || null {
		return name, err
	}
	return fmt.Sprintf("%s (%s)", name, pattern), nil
}

// evalText evaluates a constant expression and formats the result as text.
func (q *request) evalText(node ast.ExprNode) (text string, null bool, err error) {
	c := q.PlanContext()
	e, err := bind.BuildScalar(c, node, nil, nil)
	if err != nil {
		return "", true, err
	}
	arr, err := expr.EvalConst(e, c.Expr)
	if err != nil || arr.IsNull(0) {
		return "", true, err
	}
	d := datum.FromColumn(arr, 0, e.FieldType)
	return string(d.AppendText(nil, e.FieldType)), false, nil
}

func databasesHeader(q *request) ([]string, error) {
	name, err := q.withPattern("Database")
	return []string{name}, err
}

func databases(_ context.Context, q *request, t *Result) error {
	for _, db := range q.Schema().Databases() {
		if infoschema.IsListed(q, db) {
			t.Add(db.Name)
		}
	}
	return nil
}

func tablesHeader(q *request) ([]string, error) {
	db, err := q.database()
	if err != nil {
		return nil, err
	}
	name, err := q.withPattern("Tables_in_" + db.Name)
	if q.stmt.Full {
		return []string{name, "Table_type"}, err
	}
	return []string{name}, err
}

func tables(_ context.Context, q *request, t *Result) error {
	db, err := q.database()
	if err != nil {
		return err
	}
	for _, tbl := range slices.SortedFunc(q.Schema().Entries(db.Name), schema.CompareNames) {
		row := []any{tbl.Name, infoschema.TableType(tbl.Virtual, tbl.IsView)}
		t.Add(row[:len(t.Fields)]...)
	}
	return nil
}

var tableStatusColumns = []string{"Name", "Engine", "#Version", "Row_format", "#Rows", "#Avg_row_length",
	"#Data_length", "#Max_data_length",
	"#Index_length", "#Data_free", "#Auto_increment", "@Create_time", "@Update_time", "@Check_time",
	"Collation", "#Checksum", "Create_options",
	"Comment"}

func tableStatus(ctx context.Context, q *request, t *Result) error {
	db, err := q.database()
	if err != nil {
		return err
	}
	rows, err := q.infoschema(ctx, "TABLES", infoschema.InDatabase(db.Name))
	const name, engine, comment = 2, 4, 20
	for _, row := range rows {
		t.Add(append([]any{row[name]}, row[engine:comment+1]...)...)
	}
	return err
}

// columnsHeader returns the columns of SHOW [FULL] COLUMNS and DESCRIBE.
func columnsHeader(q *request) ([]string, error) {
	if q.stmt.Full {
		return []string{"Field", "Type", "Collation", "Null", "Key", "Default", "Extra", "Privileges", "Comment"}, nil
	}
	return []string{"Field", "Type", "Null", "Key", "Default", "Extra"}, nil
}

func columns(_ context.Context, q *request, t *Result) error {
	tbl, err := q.table()
	if err != nil {
		return err
	}
	if tbl.View != nil {
		if err := q.CheckView(tbl); err != nil {
			return err
		}
	}
	for _, c := range q.Columns(tbl) {
		privileges, ok := infoschema.PrivilegesOn(q.Access(), tbl, c)
		if !ok || q.stmt.Column != nil && !strings.EqualFold(q.stmt.Column.Name.L, c.Name) {
			continue
		}
		typ, null := schema.ShownType(c.Type), infoschema.YesNo(c.Type.Flag&column.FlagNotNull == 0)
		key, def, extra := infoschema.KeyOf(c), infoschema.DefaultOf(c), any(infoschema.ExtraOf(c))
		if extra == "" && schema.IsTemporary(tbl.ID) {
			extra = nil // as in MySQL
		}
		if q.stmt.Full {
			t.Add(c.Name, typ, infoschema.TextOrNull(schema.CollationName(c.Type)), null, key, def, extra, privileges, c.Comment)
		} else {
			t.Add(c.Name, typ, null, key, def, extra)
		}
	}
	return nil
}

var indexColumns = []string{"Table", "#Non_unique", "Key_name", "#Seq_in_index", "Column_name", "Collation",
	"#Cardinality", "#Sub_part",
	"Packed", "Null", "Index_type", "Comment", "Index_comment", "Visible", "Expression"}

func indexes(_ context.Context, q *request, t *Result) error {
	tbl, err := q.table()
	if err != nil {
		return err
	}
	const table, nonUnique, index = 2, 3, 5
	for _, r := range infoschema.IndexRows(q, tbl) {
		t.Add(slices.Concat(r[table:nonUnique+1], r[index:])...)
	}
	return nil
}

var createViewColumns = []string{"View", "Create View", "character_set_client", "collation_connection"}

func createTableHeader(q *request) ([]string, error) {
	tbl, err := q.table()
	if err != nil {
		return nil, err
	}
	if tbl.View != nil {
		return createViewColumns, nil
	}
	return []string{"Table", "Create Table"}, nil
}

func createTable(ctx context.Context, q *request, t *Result) error {
	tbl, err := q.table()
	if err != nil {
		return err
	}
	if tbl.View != nil {
		return createView(ctx, q, t)
	}
	next, err := q.NextAutoInc(ctx, tbl)
	if err != nil {
		return err
	}
	shown, err := bind.ShownTable(q.Schema().WithExplicitPolicy(tbl), q.variable)
	if err != nil {
		return err
	}
	var text string
	if q.hasMode("ANSI") {
		text, err = schema.StandardTableText(shown, q.Location(), q.Style())
	} else {
		text, err = schema.CreateTableTextIn(shown, next, q.Location(), q.Style())
	}
	if err != nil {
		return err
	}
	t.Add(tbl.Name, q.quoted(text))
	return nil
}

func createView(_ context.Context, q *request, t *Result) error {
	v, err := q.table()
	if err != nil {
		return err
	}
	if v.View == nil && v.Virtual {
		v = infoschema.AsView(v)
	}
	if v.View == nil {
		return sqlerr.New(mysql.ErrWrongObject, v.DB, v.Name, "VIEW")
	}
	text := catalog.PortableViewText(q.Schema(), v, q.DB(), bind.NeedsQualifier)
	if q.hasMode("ANSI") {
		parts := syntax.Parts(text, 0)
		text = "CREATE" + text[parts[parts.Find("sql security")+2].To():]
	}
	t.Add(v.Name, q.quoted(text), v.View.Charset, v.View.Collate)
	return nil
}

var createMaterializedViewColumns = append(slices.Clip(createViewColumns), "sql_mode", "time_zone")

func createMaterializedView(_ context.Context, q *request, t *Result) error {
	v, err := q.table()
	if err != nil {
		return err
	}
	if !v.IsMaterialized() {
		return sqlerr.New(mysql.ErrWrongObject, v.DB, v.Name, "MATERIALIZED VIEW")
	}
	text, settings := catalog.CreateMaterializedViewText(v, q.DB(), bind.NeedsQualifier), v.View.Materialized
	t.Add(v.Name, q.quoted(text), v.View.Charset, v.View.Collate, settings.Get("sql_mode"), settings.Get("time_zone"))
	return nil
}

func createDatabase(_ context.Context, q *request, t *Result) error {
	db, err := q.database()
	if err != nil {
		return err
	}
	t.Add(db.Name, q.quoted(schema.CreateDatabaseText(db, q.stmt.IfNotExists, q.Style())))
	return nil
}

// The columns of SHOW TRIGGERS, SHOW EVENTS, and SHOW PROCEDURE STATUS or SHOW FUNCTION STATUS.
var (
	triggerColumns = []string{"Trigger", "Event", "Table", "Statement", "Timing", "@Created", "sql_mode",
		"Definer", "character_set_client",
		"collation_connection", "Database Collation"}
	eventColumns = []string{"Db", "Name", "Definer", "Time zone", "Type", "@Execute At",
		"Interval Value", "Interval Field", "@Starts", "@Ends",
		"Status", "#Originator", "character_set_client", "collation_connection", "Database Collation"}
	routineColumns = []string{"Db", "Name", "Type", "Definer", "@Modified", "@Created", "Security_type",
		"Comment", "character_set_client",
		"collation_connection", "Database Collation", "Language"}
)
