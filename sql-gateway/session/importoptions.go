package session

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/internal/files/tabular"
)

// importOptions holds the WITH options of IMPORT INTO and the job that they belong to.
type importOptions struct {
	readOptions tabular.Options
	// ignored lists the given options that only tune TiDB's implementation and have no effect here.
	ignored []string
	job     *importJob
}

// importCharsets maps MySQL character sets to WHATWG encoding names.
var importCharsets = map[string]string{
	"utf8mb4": "utf-8", "utf8": "utf-8", "ascii": "utf-8", "latin1": "windows-1252", "gbk": "gbk", "gb18030": "gb18030",
}

// ignoredImportOptions lists the options that only tune TiDB's implementation of IMPORT INTO.
var ignoredImportOptions = []string{
	"thread", "disk_quota", "split_file", "disable_tikv_import_mode", "disable_precheck", "checksum_table",
}

func importOptionsOf(stmt *ast.ImportIntoStmt) (*importOptions, error) {
	o := &importOptions{readOptions: tabular.Options{Target: &tabular.Target{Escapes: true}}}
	if f := stmt.Format; f != nil && !slices.Contains([]string{"csv", "parquet"}, strings.ToLower(*f)) {
		return nil, errNotSupported("IMPORT INTO ... FORMAT '%s'", *f)
	}
	for _, option := range stmt.Options {
		name, value := strings.ToLower(option.Name), ""
		if v, ok := option.Value.(ast.ValueExpr); ok {
			value = v.GetString()
		}
		if slices.Contains(ignoredImportOptions, name) {
			o.ignored = append(o.ignored, name)
			continue
		}
		if stmt.Select != nil || !o.set(name, value, option.Value) {
			return nil, errNotSupported("IMPORT INTO ... WITH %s", strings.TrimSpace(name+" "+value))
		}
	}
	return o, nil
}

// set applies a file format option. It returns false if the option or its value is not supported.
func (o *importOptions) set(name, value string, valueNode ast.ExprNode) bool {
	switch name {
	case "skip_rows":
		v, ok := valueNode.(ast.ValueExpr)
		if !ok {
			return false
		}
		n, ok := v.GetValue().(int64)
		o.readOptions.Target.Skip = int(n)
		return ok && n >= 0
	case "character_set":
		o.readOptions.Encoding = importCharsets[strings.ToLower(value)]
		return o.readOptions.Encoding != ""
	case "fields_terminated_by":
		if len(value) != 1 {
			return false
		}
		o.readOptions.Separator = value[0]
	case "fields_enclosed_by":
		return value == `"`
	case "fields_escaped_by":
		o.readOptions.Target.Escapes = value == `\`
		return value == `\` || value == ""
	case "fields_defined_null_by":
		return value == `\N`
	case "lines_terminated_by":
		return value == "\n" || value == "\r\n" || value == "\r" // the reader detects the line ending from the file
	case "date_order":
		o.readOptions.Order = tabular.Order(strings.ToLower(value))
		return o.readOptions.Order == tabular.DayFirst || o.readOptions.Order == tabular.MonthFirst
	case "decimal":
		if value != "." && value != "," {
			return false
		}
		o.readOptions.Decimal = value[0]
	default:
		return false
	}
	return true
}
