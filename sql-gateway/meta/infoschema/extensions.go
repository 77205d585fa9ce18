package infoschema

import "github.com/scree-db/scree/sql-gateway/meta/schema"

// extensionDefinitions are the tables with the attributes that storage engines define. InnoDB defines none, nor does Scree.
const extensionDefinitions = `
SCHEMATA_EXTENSIONS
	CATALOG_NAME l, SCHEMA_NAME s, OPTIONS l
TABLES_EXTENSIONS
	TABLE_CATALOG l, TABLE_SCHEMA s, TABLE_NAME s, ENGINE_ATTRIBUTE j, SECONDARY_ENGINE_ATTRIBUTE j
COLUMNS_EXTENSIONS
	TABLE_CATALOG l, TABLE_SCHEMA s, TABLE_NAME s, COLUMN_NAME s, ENGINE_ATTRIBUTE j, SECONDARY_ENGINE_ATTRIBUTE j
TABLE_CONSTRAINTS_EXTENSIONS
	CONSTRAINT_CATALOG l, CONSTRAINT_SCHEMA s, CONSTRAINT_NAME s, TABLE_NAME s, ENGINE_ATTRIBUTE j, SECONDARY_ENGINE_ATTRIBUTE j
`

func schemaExtensions(src *scope) (rows []Row) {
	for _, db := range schemata(src) {
		rows = append(rows, Row{catalogName, db[1], ""})
	}
	return rows
}

func tableExtensions(src *scope) (rows []Row) {
	for _, t := range src.entries(true) {
		rows = append(rows, Row{catalogName, t.DB, t.Name, nil, nil})
	}
	return rows
}

func columnExtensions(src *scope) (rows []Row) {
	for _, c := range columns(src) {
		rows = append(rows, append(c[:4:4], nil, nil))
	}
	return rows
}

// constraintExtensions returns a row for each index, as MySQL does.
func constraintExtensions(src *scope) (rows []Row) {
	const name, position = 5, 6 // in STATISTICS
	src.eachTable(false, func(t *schema.Table) {
		for _, part := range IndexRows(src, t) {
			if part[position] == int64(1) {
				rows = append(rows, Row{catalogName, t.DB, part[name], t.Name, nil, nil})
			}
		}
	})
	return rows
}
