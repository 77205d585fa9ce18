package infoschema

import (
	"slices"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Name is the name of the database.
const Name = "information_schema"

// caseless is the collation of strings here, utf8mb4_general_ci, unless refineTexts replaces it. It yields to other columns'.
const caseless = -45

// Tables makes the definitions, for catalog.Options.Virtual.
func Tables() []*schema.Table {
	out := slices.Concat(
		define(Name, definitions+absentDefinitions+materializedViewDefinition+historyDefinitions+
			roleDefinitions+viewUsageDefinitions+extensionDefinitions+spatialDefinitions),
		define(SystemName, systemDefinitions),
		performanceDefinitions(), sysViews())
	for i, t := range out {
		t.ID = -int64(i) - 1 // below all others that the catalog gives out, and never 0
		refineTexts(t)
	}
	return out
}

// define reads definitions of a database's tables.
func define(db, text string) []*schema.Table {
	var out []*schema.Table
	for _, line := range strings.Split(text, "\n") {
		switch {
		case line == "":
		case line[0] != '\t':
			out = append(out, virtualTable(db, line, ""))
		default:
			addColumns(out[len(out)-1], line)
		}
	}
	return out
}

// virtualTable returns a definition with the listed columns.
func virtualTable(db, name, columns string) *schema.Table {
	t := &schema.Table{DB: db, Name: name, IntHandle: -1, Virtual: true, Charset: "utf8mb4", Collate: "utf8mb4_general_ci"}
	addColumns(t, columns)
	return t
}

// addColumns appends columns, which are listed as names and types with commas between them.
func addColumns(t *schema.Table, list string) {
	for def := range strings.SplitSeq(list, ",") {
		if name, kind, ok := strings.Cut(strings.TrimSpace(def), " "); ok {
			n := len(t.Columns)
			t.Columns = append(t.Columns, &schema.Column{ID: int64(n) + 1, Offset: n, Name: name, Type: columnType(kind)})
		}
	}
}

// AsView returns a system table as a view, for SHOW CREATE VIEW. Clients ask for it because the table's type is SYSTEM VIEW. No
// query produces the rows, so the view has only the columns, like the placeholders of mysqldump.
func AsView(t *schema.Table) *schema.Table {
	view := virtualTable(t.DB, t.Name, "")
	fields := make([]string, len(t.Columns))
	for i, c := range t.Columns {
		fields[i] = "NULL AS " + sqlquote.Identifier(c.Name)
	}
	view.Columns, view.View = t.Columns, systemView("SELECT "+strings.Join(fields, ","), "mysql.infoschema")
	return view
}

func systemView(query, definer string) *schema.View {
	return &schema.View{
		Select: strings.Join(strings.Fields(query), " "), Charset: "utf8mb4", Collate: "utf8mb4_general_ci",
		Definer: definer + "@localhost", Security: "INVOKER",
	}
}

func columnType(kind string) *tipb.FieldType {
	text := func(tp, flen int32) *tipb.FieldType {
		return &tipb.FieldType{Tp: tp, Flen: flen, Decimal: column.UnspecifiedLength, Charset: "utf8mb4", Collate: caseless}
	}
	number := func(tp, flen int32, flags uint32) *tipb.FieldType {
		return &tipb.FieldType{Tp: tp, Flen: flen, Flag: flags | column.FlagBinary, Charset: "binary", Collate: -63}
	}
	switch kind {
	case "s":
		return text(column.TypeVarchar, 64)
	case "l":
		return text(column.TypeVarchar, 512)
	case "t":
		return text(column.TypeLongBlob, 1<<31-1)
	case "u":
		return number(column.TypeLongLong, 21, column.FlagUnsigned)
	case "d":
		return number(column.TypeDatetime, 19, 0)
	case "m":
		ft := number(column.TypeDatetime, 26, 0)
		ft.Decimal = 6
		return ft
	case "h":
		return number(column.TypeDuration, 10, 0)
	case "f":
		ft := number(column.TypeDouble, 22, 0)
		ft.Decimal = column.UnspecifiedLength
		return ft
	case "j":
		return &tipb.FieldType{Tp: column.TypeJSON, Flen: 1<<31 - 1, Charset: "utf8mb4", Collate: -46}
	default:
		return number(column.TypeLongLong, 21, 0)
	}
}
