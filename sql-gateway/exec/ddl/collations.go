package ddl

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// nameCollations has the statement say the collation of each character set that it names without one. The catalog would take the binary one
// where the cluster or default_collation_for_utf8mb4 has another default.
func (s *Statement) nameCollations() {
	switch stmt := s.Node.(type) {
	case *ast.CreateDatabaseStmt:
		stmt.Options = s.withCollation(stmt.Options)
	case *ast.AlterDatabaseStmt:
		stmt.Options = s.withCollation(stmt.Options)
	case *ast.CreateTableStmt:
		stmt.Options = s.withTableCollation(stmt.Options)
		s.nameColumnCollations(stmt.Cols)
	case *ast.AlterTableStmt:
		for _, spec := range stmt.Specs {
			spec.Options = s.withTableCollation(spec.Options)
			s.nameColumnCollations(spec.NewColumns)
		}
	}
}

// otherDefault is the default collation of a character set, "" where the catalog takes the same, or knows what is wrong with the name.
func (s *Statement) otherDefault(charset string) string {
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
			collate = s.otherDefault(o.Value)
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
			collate = s.otherDefault(o.StrValue)
		case o.Tp == ast.TableOptionCollate:
			return opts
		}
	}
	if collate != "" {
		opts = append(opts, &ast.TableOption{Tp: ast.TableOptionCollate, StrValue: collate})
	}
	return opts
}

func (s *Statement) nameColumnCollations(cols []*ast.ColumnDef) {
	for _, c := range cols {
		if c.Tp == nil || c.Tp.GetCharset() == "" || c.Tp.GetCollate() != "" {
			continue
		}
		named := false // COLLATE behind the type
		for _, o := range c.Options {
			named = named || o.Tp == ast.ColumnOptionCollate
		}
		if collate := s.otherDefault(c.Tp.GetCharset()); collate != "" && !named {
			c.Tp.SetCollate(collate)
		}
	}
}
