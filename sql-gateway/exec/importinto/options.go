package importinto

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/files/tabular"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// importCharsets maps MySQL character sets to WHATWG encoding names.
var importCharsets = map[string]string{
	"utf8mb4": "utf-8", "utf8": "utf-8", "ascii": "utf-8", "latin1": "windows-1252", "gbk": "gbk", "gb18030": "gb18030",
}

// ignoredImportOptions lists the options that only tune TiDB's implementation of IMPORT INTO.
var ignoredImportOptions = []string{
	"thread", "disk_quota", "split_file", "disable_tikv_import_mode", "disable_precheck", "checksum_table",
}

// New checks the format and the WITH options of a statement. warn receives the warnings of the import.
func New(stmt *ast.ImportIntoStmt, warn func(schema.Warning)) (*Import, error) {
	var ignored []string
	i := &Import{warn: warn, readOptions: tabular.Options{Target: new(tabular.Target), Spell: spellImportOption}}
	if f := stmt.Format; f != nil && !slices.Contains([]string{"csv", "json", "parquet", "xlsx"}, strings.ToLower(*f)) {
		return nil, sqlerr.NotSupported("IMPORT INTO ... FORMAT '%s'", *f)
	}
	for _, option := range stmt.Options {
		name, value := strings.ToLower(option.Name), ""
		if v, ok := option.Value.(ast.ValueExpr); ok {
			if value = v.GetString(); v.GetValue() != nil && value == "" {
				value = fmt.Sprint(v.GetValue())
			}
		}
		if slices.Contains(ignoredImportOptions, name) {
			ignored = append(ignored, name)
			continue
		}
		if stmt.Select != nil || !i.set(name, value) {
			return nil, sqlerr.NotSupported("IMPORT INTO ... WITH %s", strings.TrimSpace(name+" "+value))
		}
	}
	for _, name := range ignored {
		message := "The option " + name + " has no effect: Scree chooses this setting automatically"
		warn(schema.Warning{Note: true, Code: mysql.ErrUnknown, Message: message})
	}
	return i, nil
}

// sharedImportOptions maps the options that `scree import` has too to their names in package tabular.
var sharedImportOptions = map[string]string{
	"skip_rows": "skip-rows", "fields_terminated_by": "separator", "character_set": "encoding", "date_order": "date-order",
	"first_year": "first-year", "decimal_separator": "decimal", "dialect": "dialect", "header": "header", "sheet": "sheet",
	"zip_member": "member", "json_path": "json-path", "comment_prefix": "comment", "axis_order": "axis-order",
}

// spellImportOption implements tabular.Options.Spell.
func spellImportOption(name, value string) string {
	for own, shared := range sharedImportOptions {
		if shared == name {
			name = own
		}
	}
	if value == "" {
		return "WITH " + name
	}
	return "WITH " + name + "=" + syntax.Quote(value, 0)
}

// set applies a file format option. It returns false if the option or its value is not supported.
func (i *Import) set(name, value string) bool {
	switch name {
	case "character_set":
		value = cmp.Or(importCharsets[strings.ToLower(value)], value)
		if !tabular.IsEncoding(value) {
			return false
		}
	case "fields_enclosed_by":
		return value == `"`
	case "fields_escaped_by":
		i.readOptions.Dialect = map[string]tabular.Dialect{`\`: tabular.Escaped, "": tabular.CSV}[value]
		return i.readOptions.Dialect != ""
	case "fields_defined_null_by":
		i.readOptions.Target.EmptyIsNull = value == ""
		return value == `\N` || value == ""
	case "lines_terminated_by":
		return value == "\n" || value == "\r\n" || value == "\r" // the reader detects the line ending from the file
	case "decimal": // a reserved word, which needs backquotes
		name = "decimal_separator"
	case "date_order", "axis_order", "dialect", "header":
		value = strings.ToLower(value)
	}
	shared, known := sharedImportOptions[name]
	return known && i.readOptions.Set(shared, value) == nil
}
