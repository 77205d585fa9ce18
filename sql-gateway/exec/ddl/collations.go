package ddl

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// addDefaultCollations adds an explicit collation to each character set that the statement names without one. Otherwise the catalog
// would choose the binary collation even if the cluster or default_collation_for_utf8mb4 specifies a different default.
func (s *Statement) addDefaultCollations(node ast.StmtNode) {
	switch stmt := node.(type) {
	case *ast.CreateDatabaseStmt:
		stmt.Options = s.withCollation(stmt.Options)
	case *ast.AlterDatabaseStmt:
		stmt.Options = s.withCollation(stmt.Options)
	case *ast.CreateTableStmt:
		stmt.Options = s.withTableCollation(stmt.Options)
		s.addColumnCollations(stmt.Cols)
	case *ast.AlterTableStmt:
		namesCollation := slices.ContainsFunc(stmt.Specs, func(spec *ast.AlterTableSpec) bool {
			return !schema.ConvertsCharset(spec) &&
				slices.ContainsFunc(spec.Options, func(o *ast.TableOption) bool { return o.Tp == ast.TableOptionCollate })
		})
		for _, spec := range stmt.Specs {
			if !namesCollation || schema.ConvertsCharset(spec) {
				spec.Options = s.withTableCollation(spec.Options)
			}
			s.addColumnCollations(spec.NewColumns)
		}
	}
}

// collationOverride returns the session's default collation for charset. It returns "" if the catalog would choose the same one, or
// if charset is invalid, which the catalog reports.
func (s *Statement) collationOverride(charset string) string {
	co, err := schema.DefaultCollation(charset, s.Vars.Text)
	if err != nil || co.IsDefault {
		return ""
	}
	return co.Name
}

func (s *Statement) withCollation(opts []*ast.DatabaseOption) []*ast.DatabaseOption {
	collate := ""
	for _, o := range opts {
		switch o.Tp {
		case ast.DatabaseOptionCharset:
			collate = s.collationOverride(o.Value)
		case ast.DatabaseOptionCollate:
			return opts
		}
	}
	if collate != "" {
		opts = append(opts, &ast.DatabaseOption{Tp: ast.DatabaseOptionCollate, Value: collate})
	}
	return opts
}

func (s *Statement) withTableCollation(opts []*ast.TableOption) []*ast.TableOption {
	collate := ""
	for _, o := range opts {
		switch {
		case o.Tp == ast.TableOptionCharset && !o.Default:
			collate = s.collationOverride(o.StrValue)
		case o.Tp == ast.TableOptionCollate:
			return opts
		}
	}
	if collate != "" {
		opts = append(opts, &ast.TableOption{Tp: ast.TableOptionCollate, StrValue: collate})
	}
	return opts
}

func (s *Statement) addColumnCollations(cols []*ast.ColumnDef) {
	for _, c := range cols {
		if c.Tp == nil || c.Tp.GetCharset() == "" || c.Tp.GetCollate() != "" || mysql.HasBinaryFlag(c.Tp.GetFlag()) {
			continue
		}
		named := slices.ContainsFunc(c.Options, func(o *ast.ColumnOption) bool { return o.Tp == ast.ColumnOptionCollate })
		if collate := s.collationOverride(c.Tp.GetCharset()); collate != "" && !named {
			c.Tp.SetCollate(collate)
		}
	}
}
