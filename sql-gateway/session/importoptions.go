package session

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/internal/files/tabular"
)

// importOptions are those behind WITH, and FORMAT.
type importOptions struct {
	reading tabular.Options
	// idle are options about how TiDB works, which change nothing here.
	idle []string
	job  *importJob
}

// importCharsets are the WHATWG's names of MySQL's character sets.
var importCharsets = map[string]string{
	"utf8mb4": "utf-8", "utf8": "utf-8", "ascii": "utf-8", "latin1": "windows-1252", "gbk": "gbk", "gb18030": "gb18030",
}

// idleImportOptions tune how TiDB imports.
var idleImportOptions = []string{"thread", "disk_quota", "split_file", "disable_tikv_import_mode", "disable_precheck", "checksum_table"}

func importOptionsOf(stmt *ast.ImportIntoStmt) (*importOptions, error) {
	o := &importOptions{reading: tabular.Options{Target: &tabular.Target{Escapes: true}}}
	if f := stmt.Format; f != nil && !slices.Contains([]string{"csv", "parquet"}, strings.ToLower(*f)) {
		return nil, errNotSupported("IMPORT INTO ... FORMAT '%s'", *f)
	}
	for _, option := range stmt.Options {
		name, value := strings.ToLower(option.Name), ""
		if v, ok := option.Value.(ast.ValueExpr); ok {
			value = v.GetString()
		}
		if slices.Contains(idleImportOptions, name) {
			o.idle = append(o.idle, name)
			continue
		}
		if stmt.Select != nil || !o.set(name, value, option.Value) {
			return nil, errNotSupported("IMPORT INTO ... WITH %s", strings.TrimSpace(name+" "+value))
		}
	}
	return o, nil
}

// set takes over an option about the form of files. It returns false for what is not supported.
func (o *importOptions) set(name, value string, given ast.ExprNode) bool {
	switch name {
	case "skip_rows":
		v, ok := given.(ast.ValueExpr)
		if !ok {
			return false
		}
		n, ok := v.GetValue().(int64)
		o.reading.Target.Skip = int(n)
		return ok && n >= 0
	case "character_set":
		o.reading.Encoding = importCharsets[strings.ToLower(value)]
		return o.reading.Encoding != ""
	case "fields_terminated_by":
		if len(value) != 1 {
			return false
		}
		o.reading.Separator = value[0]
	case "fields_enclosed_by":
		return value == `"`
	case "fields_escaped_by":
		o.reading.Target.Escapes = value == `\`
		return value == `\` || value == ""
	case "fields_defined_null_by":
		return value == `\N`
	case "lines_terminated_by":
		return value == "\n" || value == "\r\n" || value == "\r" // which are told apart by the file
	case "date_order":
		o.reading.Order = tabular.Order(strings.ToLower(value))
		return o.reading.Order == tabular.DayFirst || o.reading.Order == tabular.MonthFirst
	case "decimal":
		if value != "." && value != "," {
			return false
		}
		o.reading.Decimal = value[0]
	default:
		return false
	}
	return true
}
