package dml

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/dialect"
)

// rowAlias is the alias in INSERT ... VALUES ... AS name (columns). ON DUPLICATE KEY UPDATE reads the new row through it.
type rowAlias struct {
	table string
	names map[int]string // column aliases by column offset
}

// rowAliasOf returns the statement's row alias, or nil. columns are those that the statement supplies values for.
func rowAliasOf(tg *target, stmt *ast.InsertStmt, columns []int) (*rowAlias, error) {
	src := dialect.RowAliasOf(stmt)
	if src == nil {
		return nil, nil
	}
	if strings.EqualFold(src.Name.O, tg.bound.Field(0).Table) {
		return nil, errorf(mysql.ErrNonuniqTable, src.Name.O)
	}
	if len(src.Columns) > 0 && len(src.Columns) != len(columns) {
		return nil, errorf(mysql.ErrViewWrongList)
	}
	a := &rowAlias{table: src.Name.O, names: make(map[int]string, len(columns))}
	seen := make(map[string]bool, len(columns))
	for i, col := range columns {
		name := tg.bound.Field(col).Name
		if len(src.Columns) > 0 {
			name = src.Columns[i].O
		}
		if seen[strings.ToLower(name)] {
			return nil, errorf(mysql.ErrDupFieldName, name)
		}
		seen[strings.ToLower(name)] = true
		a.names[col] = name
	}
	return a, nil
}

// bind makes the new row's columns visible in ev under their aliases.
func (a *rowAlias) bind(ev *evaluator) {
	if a == nil {
		return
	}
	width := len(ev.tg.fields)
	for col, name := range a.names {
		f := &ev.fields[width+col]
		f.Name, f.Table, f.DB = name, a.table, ""
	}
}
