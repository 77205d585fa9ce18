package effect

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
)

// AllDatabases is the DB of a target that stands for every database.
const AllDatabases = "*"

// Targets returns the objects that a statement names and may create, change or drop. A target without a Name is a whole database,
// and an empty DB is the current one. What triggers, views and routines change is not included.
func Targets(node ast.StmtNode) []program.Name {
	switch n := node.(type) {
	case *ast.CreateDatabaseStmt:
		return databases(n.Name.O)
	case *ast.AlterDatabaseStmt:
		return databases(n.Name.O)
	case *ast.DropDatabaseStmt:
		return databases(n.Name.O)
	case *ast.FlashBackDatabaseStmt:
		if n.NewName != "" {
			return databases(n.NewName)
		}
		return databases(n.DBName.O)
	case *ast.FlashBackToTimestampStmt:
		return wholeOrTables(n.Tables, slices.DeleteFunc([]string{n.DBName.O}, func(name string) bool { return name == "" }))
	case *dialect.BackupStmt:
		restored := n.BRIEStmt
		if n.As != nil {
			restored = n.As
		}
		if n.Kind == ast.BRIEKindRestore {
			return wholeOrTables(restored.Tables, restored.Schemas)
		}
	case *ast.CreateTableStmt:
		return tables(n.Table)
	case *dialect.CreateViewStmt:
		return tables(n.ViewName)
	case *ast.CreateViewStmt:
		return tables(n.ViewName)
	case *ast.AlterTableStmt:
		targets := tables(n.Table)
		for _, spec := range n.Specs {
			if spec.NewTable != nil { // RENAME and EXCHANGE PARTITION
				targets = append(targets, tables(spec.NewTable)...)
			}
		}
		return targets
	case *dialect.DropRoutineStmt:
		return tables(n.Name)
	case *dialect.AlterRoutineStmt:
		return tables(n.Name)
	case *program.CreateStmt:
		return programTargets(n.Header)
	}
	if Of(node) == DefinesSchema {
		return program.UsesOf(node).Tables
	}
	return WrittenTables(node)
}

func programTargets(h *program.Header) []program.Name {
	targets := []program.Name{h.Name}
	if h.Kind == program.Trigger && h.Name.DB == "" {
		targets = nil // it is in the database of its table
	}
	for _, name := range []program.Name{h.Table, h.RenameTo} {
		if name.Name != "" {
			targets = append(targets, name)
		}
	}
	return targets
}

// WrittenTables returns the tables and views whose rows the DML in a statement may change.
func WrittenTables(node ast.StmtNode) (targets []program.Name) {
	astutil.Inspect(node, func(n ast.Node) (descend bool) {
		switch n := n.(type) {
		case *ast.ExplainStmt:
			return n.Analyze
		case *ast.InsertStmt:
			targets = append(targets, joined(n.Table, nil)...)
		case *ast.LoadDataStmt:
			targets = append(targets, tables(n.Table)...)
		case *ast.ImportIntoStmt:
			targets = append(targets, tables(n.Table)...)
		case *ast.UpdateStmt:
			var assigned []program.Name
			for _, a := range n.List {
				assigned = append(assigned, program.Name{DB: a.Column.Schema.O, Name: a.Column.Table.O})
			}
			targets = append(targets, joined(n.TableRefs, assigned)...)
		case *ast.DeleteStmt:
			var listed []program.Name
			if n.Tables != nil {
				listed = tables(n.Tables.Tables...)
			}
			targets = append(targets, joined(n.TableRefs, listed)...)
		default:
			return true
		}
		return false
	})
	return targets
}

// joined returns the tables of a join that one of the qualifiers can denote, or all if there are none. An empty part of a qualifier
// matches any name.
func joined(join ast.Node, qualifiers []program.Name) (targets []program.Name) {
	astutil.Inspect(join, func(n ast.Node) (descend bool) {
		switch n := n.(type) {
		case *ast.TableSource:
			t, ok := n.Source.(*ast.TableName)
			if !ok {
				return true
			}
			denotes := func(q program.Name) bool {
				return matches(q.Name, cmp.Or(n.AsName.O, t.Name.O)) && (t.Schema.O == "" || matches(q.DB, t.Schema.O))
			}
			if len(qualifiers) == 0 || slices.ContainsFunc(qualifiers, denotes) {
				targets = append(targets, tables(t)...)
			}
		case *ast.SelectStmt, *ast.SetOprStmt, *ast.OnCondition:
			return false
		}
		return true
	})
	return targets
}

func matches(qualifier, name string) bool {
	return qualifier == "" || strings.EqualFold(qualifier, name)
}

// wholeOrTables returns the targets of a statement that applies to the listed tables or databases, or else to everything.
func wholeOrTables(list []*ast.TableName, names []string) []program.Name {
	if len(list) == 0 && len(names) == 0 {
		return databases(AllDatabases)
	}
	return append(tables(list...), databases(names...)...)
}

func databases(names ...string) (targets []program.Name) {
	for _, name := range names {
		targets = append(targets, program.Name{DB: name})
	}
	return targets
}

func tables(list ...*ast.TableName) (targets []program.Name) {
	for _, t := range list {
		targets = append(targets, program.Name{DB: t.Schema.O, Name: t.Name.O})
	}
	return targets
}
