package flightsql

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql/schema_ref"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/internal/sqlquote"
)

// catalogName is the name of the only catalog, as in information_schema. Its schemas are the databases.
const catalogName = "def"

// inCatalog reports whether a catalog filter matches catalogName. A nil filter matches every catalog; an empty one matches only
// objects without a catalog.
func inCatalog(filter *string) bool { return filter == nil || *filter == catalogName }

// metadataInfo returns the FlightInfo for a metadata request. Its ticket is the request itself, which DoGet then executes.
func metadataInfo(d *flight.FlightDescriptor, schema *arrow.Schema) (*flight.FlightInfo, error) {
	return &flight.FlightInfo{
		FlightDescriptor: d, Schema: flight.SerializeSchema(schema, memory.DefaultAllocator), TotalRecords: -1, TotalBytes: -1,
		Endpoint: []*flight.FlightEndpoint{{Ticket: &flight.Ticket{Ticket: d.Cmd}}},
	}, nil
}

// queryRows runs a SELECT and calls do with each row as strings, whatever sql_select_limit is. NULL becomes the empty string.
func (c *client) queryRows(ctx context.Context, do func(row []string) error, text string, args ...any) error {
	return c.queryRowsIn(ctx, "", do, text+" LIMIT 9223372036854775807", args...)
}

// queryRowsIn runs any statement in the transaction txn, and calls do as queryRows does.
func (c *client) queryRowsIn(ctx context.Context, txn string, do func(row []string) error, text string, args ...any) error {
	r, err := c.run(ctx, txn, statement(text, args...))
	if err != nil {
		return err
	}
	return r.each(func(record arrow.Record) error {
		row := make([]string, record.NumCols())
		for i := range int(record.NumRows()) {
			for j, a := range record.Columns() {
				row[j] = ""
				if a.IsValid(i) {
					row[j] = a.ValueStr(i)
				}
			}
			if err := do(row); err != nil {
				return err
			}
		}
		return nil
	})
}

// singleRecord returns a stream of one record with the given schema. fill adds the rows, as strings.
func singleRecord(
	schema *arrow.Schema, fill func(add func(row []string) error) error,
) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	defer b.Release()
	err := fill(func(row []string) error {
		for i, value := range row {
			if err := b.Field(i).AppendValueFromString(value); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	out := make(chan flight.StreamChunk, 1)
	out <- flight.StreamChunk{Data: b.NewRecord()}
	close(out)
	return schema, out, nil
}

// GetFlightInfoCatalogs implements flightsql.Server.
func (s *Service) GetFlightInfoCatalogs(_ context.Context, d *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	return metadataInfo(d, schema_ref.Catalogs)
}

// DoGetCatalogs implements flightsql.Server.
func (s *Service) DoGetCatalogs(context.Context) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	return singleRecord(schema_ref.Catalogs, func(add func([]string) error) error { return add([]string{catalogName}) })
}

// GetFlightInfoSchemas implements flightsql.Server.
func (s *Service) GetFlightInfoSchemas(
	_ context.Context, _ flightsql.GetDBSchemas, d *flight.FlightDescriptor,
) (*flight.FlightInfo, error) {
	return metadataInfo(d, schema_ref.DBSchemas)
}

// DoGetDBSchemas implements flightsql.Server.
func (s *Service) DoGetDBSchemas(ctx context.Context, q flightsql.GetDBSchemas) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	return singleRecord(schema_ref.DBSchemas, func(add func([]string) error) error {
		if !inCatalog(q.GetCatalog()) {
			return nil
		}
		return clientOf(ctx).queryRows(ctx, add,
			`SELECT catalog_name, schema_name FROM information_schema.schemata WHERE schema_name LIKE ? ESCAPE '!' ORDER BY schema_name`,
			pattern(q.GetDBSchemaFilterPattern()))
	})
}

// patternEscapes replaces the escape character of a filter, because the meaning of a backslash in LIKE depends on sql_mode.
var patternEscapes = strings.NewReplacer(`\\`, `\`, `\%`, `!%`, `\_`, `!_`, `\!`, `!!`, `!`, `!!`)

// pattern returns the pattern of a filter for LIKE with ESCAPE '!'. A nil filter matches all names.
func pattern(filter *string) string {
	if filter == nil {
		return "%"
	}
	return patternEscapes.Replace(*filter)
}

// GetFlightInfoTables implements flightsql.Server.
func (s *Service) GetFlightInfoTables(
	_ context.Context, q flightsql.GetTables, d *flight.FlightDescriptor,
) (*flight.FlightInfo, error) {
	return metadataInfo(d, tablesSchema(q))
}

func tablesSchema(q flightsql.GetTables) *arrow.Schema {
	if q.GetIncludeSchema() {
		return schema_ref.TablesWithIncludedSchema
	}
	return schema_ref.Tables
}

// The type of ordinary tables in information_schema, and the one that JDBC and ODBC programs ask for.
const (
	baseTable = "BASE TABLE"
	jdbcTable = "TABLE"
)

// DoGetTables implements flightsql.Server. Ordinary tables have the type by which the client asked for them.
func (s *Service) DoGetTables(ctx context.Context, q flightsql.GetTables) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	c := clientOf(ctx)
	text := `SELECT table_catalog, table_schema, table_name, table_type FROM information_schema.tables` +
		` WHERE table_schema LIKE ? ESCAPE '!' AND table_name LIKE ? ESCAPE '!'`
	args := []any{pattern(q.GetDBSchemaFilterPattern()), pattern(q.GetTableNameFilterPattern())}
	types := q.GetTableTypes()
	if len(types) > 0 {
		text += ` AND table_type IN (?` + strings.Repeat(", ?", len(types)-1) + `)`
		for _, t := range types {
			if strings.EqualFold(t, jdbcTable) {
				t = baseTable
			}
			args = append(args, t)
		}
	}
	var found [][]string
	if inCatalog(q.GetCatalog()) {
		err := c.queryRows(ctx, func(row []string) error { found = append(found, append([]string(nil), row...)); return nil },
			text+` ORDER BY 2, 3`, args...)
		if err != nil {
			return nil, nil, err
		}
	}
	schema := tablesSchema(q)
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	defer b.Release()
	asksFor := func(name string) bool {
		return slices.ContainsFunc(types, func(t string) bool { return strings.EqualFold(t, name) })
	}
	for _, row := range found {
		if row[3] == baseTable && asksFor(jdbcTable) && !asksFor(baseTable) {
			row[3] = jdbcTable
		}
		for i, value := range row {
			b.Field(i).(*array.StringBuilder).Append(value)
		}
		if q.GetIncludeSchema() {
			d, err := c.describeTable(ctx, row[1], row[2])
			if err != nil {
				return nil, nil, err
			}
			b.Field(len(row)).(*array.BinaryBuilder).Append(flight.SerializeSchema(d.schema(), memory.DefaultAllocator))
		}
	}
	out := make(chan flight.StreamChunk, 1)
	out <- flight.StreamChunk{Data: b.NewRecord()}
	close(out)
	return schema, out, nil
}

// describeTable describes the columns of a table that the user may read. There are none if the table has been dropped or is an
// invalid view, because one such table must not fail the listing of all others.
func (c *client) describeTable(ctx context.Context, db, table string) (description, error) {
	from := " FROM " + sqlquote.Identifier(db) + "." + sqlquote.Identifier(table)
	d, err := c.describe(ctx, "", "SELECT *"+from)
	if !isUnreadable(err) {
		return d, err
	}
	var names []string
	err = c.queryRows(ctx, func(row []string) error { names = append(names, sqlquote.Identifier(row[0])); return nil },
		`SELECT column_name FROM information_schema.columns WHERE table_schema = ? AND table_name = ? ORDER BY ordinal_position`,
		db, table)
	if err != nil {
		return description{}, err
	}
	var readable description
	for _, name := range names {
		switch d, err := c.describe(ctx, "", "SELECT "+name+from); {
		case err == nil:
			d.columns = append(readable.columns, d.columns...)
			readable = d
		case !isUnreadable(err):
			return description{}, err
		}
	}
	return readable, nil
}

// isUnreadable reports whether a query failed because its table or column is missing, invalid or not granted to the user.
func isUnreadable(err error) bool {
	const invalidView, noDefiner = 1356, 1449
	var failed *mysql.MySQLError
	return errors.As(err, &failed) &&
		(string(failed.SQLState[:2]) == "42" || failed.Number == invalidView || failed.Number == noDefiner)
}

// GetFlightInfoTableTypes implements flightsql.Server.
func (s *Service) GetFlightInfoTableTypes(_ context.Context, d *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	return metadataInfo(d, schema_ref.TableTypes)
}

// DoGetTableTypes implements flightsql.Server.
func (s *Service) DoGetTableTypes(context.Context) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	return singleRecord(schema_ref.TableTypes, func(add func([]string) error) error {
		for _, t := range []string{baseTable, "SYSTEM VIEW", "VIEW"} {
			if err := add([]string{t}); err != nil {
				return err
			}
		}
		return nil
	})
}

// GetFlightInfoPrimaryKeys implements flightsql.Server.
func (s *Service) GetFlightInfoPrimaryKeys(
	_ context.Context, _ flightsql.TableRef, d *flight.FlightDescriptor,
) (*flight.FlightInfo, error) {
	return metadataInfo(d, schema_ref.PrimaryKeys)
}

// DoGetPrimaryKeys implements flightsql.Server.
func (s *Service) DoGetPrimaryKeys(ctx context.Context, t flightsql.TableRef) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	return singleRecord(schema_ref.PrimaryKeys, func(add func([]string) error) error {
		if !inCatalog(t.Catalog) {
			return nil
		}
		text, args := tableCondition("", t)
		return clientOf(ctx).queryRows(ctx, add,
			`SELECT table_catalog, table_schema, table_name, column_name, ordinal_position, constraint_name
			FROM information_schema.key_column_usage WHERE constraint_name = 'PRIMARY' AND `+text+` ORDER BY ordinal_position`, args...)
	})
}

// tableCondition returns an SQL condition that selects table t by the columns <prefix>table_schema and <prefix>table_name. If t has
// no schema, the client's default database is used.
func tableCondition(prefix string, t flightsql.TableRef) (text string, args []any) {
	text = prefix + "table_name = ? AND " + prefix + "table_schema = "
	if t.DBSchema == nil {
		return text + "DATABASE()", []any{t.Table}
	}
	return text + "?", []any{t.Table, *t.DBSchema}
}

// keysQuery returns one row for each column of a foreign key. The update and delete rules are converted to Flight SQL's codes.
const keysQuery = `SELECT k.table_catalog, k.referenced_table_schema, k.referenced_table_name, k.referenced_column_name,
	k.table_catalog, k.table_schema, k.table_name, k.column_name, k.ordinal_position, k.constraint_name, r.unique_constraint_name,
	FIELD(r.update_rule, 'CASCADE', 'RESTRICT', 'SET NULL', 'NO ACTION', 'SET DEFAULT') - 1,
	FIELD(r.delete_rule, 'CASCADE', 'RESTRICT', 'SET NULL', 'NO ACTION', 'SET DEFAULT') - 1
	FROM information_schema.key_column_usage k JOIN information_schema.referential_constraints r
	ON r.constraint_schema = k.constraint_schema AND r.constraint_name = k.constraint_name AND r.table_name = k.table_name WHERE `

// foreignKeys lists the foreign keys from one table to another. A nil table matches all tables.
func (c *client) foreignKeys(ctx context.Context, from, to *flightsql.TableRef) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	return singleRecord(schema_ref.ImportedExportedKeysAndCrossReference, func(add func([]string) error) error {
		var conditions []string
		var args []any
		for prefix, t := range map[string]*flightsql.TableRef{"k.": from, "k.referenced_": to} {
			if t == nil {
				continue
			}
			if !inCatalog(t.Catalog) {
				return nil
			}
			text, values := tableCondition(prefix, *t)
			conditions, args = append(conditions, text), append(args, values...)
		}
		return c.queryRows(ctx, add, keysQuery+strings.Join(conditions, " AND ")+` ORDER BY 2, 3, 6, 7, 10, 9`, args...)
	})
}

// GetFlightInfoExportedKeys implements flightsql.Server.
func (s *Service) GetFlightInfoExportedKeys(
	_ context.Context, _ flightsql.TableRef, d *flight.FlightDescriptor,
) (*flight.FlightInfo, error) {
	return metadataInfo(d, schema_ref.ExportedKeys)
}

// DoGetExportedKeys implements flightsql.Server.
func (s *Service) DoGetExportedKeys(ctx context.Context, t flightsql.TableRef) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	return clientOf(ctx).foreignKeys(ctx, nil, &t)
}

// GetFlightInfoImportedKeys implements flightsql.Server.
func (s *Service) GetFlightInfoImportedKeys(
	_ context.Context, _ flightsql.TableRef, d *flight.FlightDescriptor,
) (*flight.FlightInfo, error) {
	return metadataInfo(d, schema_ref.ImportedKeys)
}

// DoGetImportedKeys implements flightsql.Server.
func (s *Service) DoGetImportedKeys(ctx context.Context, t flightsql.TableRef) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	return clientOf(ctx).foreignKeys(ctx, &t, nil)
}

// GetFlightInfoCrossReference implements flightsql.Server.
func (s *Service) GetFlightInfoCrossReference(
	_ context.Context, _ flightsql.CrossTableRef, d *flight.FlightDescriptor,
) (*flight.FlightInfo, error) {
	return metadataInfo(d, schema_ref.CrossReference)
}

// DoGetCrossReference implements flightsql.Server.
func (s *Service) DoGetCrossReference(
	ctx context.Context, t flightsql.CrossTableRef,
) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	return clientOf(ctx).foreignKeys(ctx, &t.FKRef, &t.PKRef)
}
