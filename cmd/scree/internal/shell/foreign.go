package shell

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/types"

	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// headerBytes is how much of a dump is searched for the name of its database system.
const headerBytes = 2 << 10

// dialects lists the signs of each dialect: patterns of tokens, and lower-case phrases in the headers of its dumps. The earlier one
// wins a tie. The first is MySQL.
var dialects = []struct {
	name              string
	patterns, phrases []string
}{
	{"", []string{"engine =", "auto_increment", "lock tables", "unsigned", "delimiter"}, []string{"mysql", "mariadb", "/*!"}},
	{"PostgreSQL", []string{
		`\ c|connect|restrict|set|i|copy|echo`, ": :", "bytea", "serial|bigserial", "jsonb", "timestamptz", "with|without time zone",
		"pg_catalog", "search_path", "statement_timeout|client_encoding|standard_conforming_strings", "plpgsql", "from stdin",
		"owner to", "create extension|type|domain|sequence", "nextval (", "public .", "ilike", "as identity", "on conflict",
	}, []string{"postgres"}},
	{"SQLite", []string{
		"pragma", "autoincrement", "sqlite_sequence|sqlite_master", "without rowid", "insert or", "begin transaction ;",
		"table|exists|into [", "collate nocase", "text primary key",
	}, []string{"sqlite"}},
	{"SQL Server", []string{
		"go", "dbo", "identity (", "nocount|ansi_nulls|quoted_identifier|identity_insert", "uniqueidentifier|datetime2", "( max )",
		"object_id (", "getdate (", "nonclustered (", "table|exists|into [",
	}, []string{"sql server", "sqlserver"}},
	{"Oracle", []string{
		"varchar2|nvarchar2", "number (", "clob", "nocache|nocycle", "to_date (", "cascade constraints", "set define",
	}, nil},
}

// foreignDialect guesses the dialect of an invalid dump, from its beginning and the statement that is invalid. It returns "" for
// MySQL's, or if there is no sign of another.
func foreignDialect(head, invalid string) (name string) {
	tokens := slices.Concat(syntax.Parts(head, 0), syntax.Parts(invalid[:min(len(invalid), sampleBytes)], 0))
	header, most := strings.ToLower(head[:min(len(head), headerBytes)]), 0
	for _, d := range dialects {
		signs := 0
		for _, pattern := range d.patterns {
			if tokens.Has(pattern) {
				signs++
			}
		}
		for _, phrase := range d.phrases {
			if strings.Contains(header, phrase) {
				signs += 2
			}
		}
		if signs > most {
			name, most = d.name, signs
		}
	}
	return name
}

// refuseForeign returns the server's error for the forms of other dialects that the parser accepts, but that can never run.
func refuseForeign(node ast.StmtNode) error {
	switch n := node.(type) {
	case *ast.CreateSequenceStmt, *ast.AlterSequenceStmt, *ast.DropSequenceStmt:
		return sqlerr.NotSupported("sequences")
	case *ast.SelectStmt:
		for _, f := range program.UsesOf(n).Functions {
			if f.DB == "pg_catalog" {
				return sqlerr.New(mysql.ErrSpDoesNotExist, "FUNCTION", f.DB+"."+f.Name)
			}
		}
	case *ast.CreateTableStmt:
		isKey := func(o *ast.ColumnOption) bool { return o.Tp == ast.ColumnOptionPrimaryKey }
		for _, c := range n.Cols {
			if c.Tp != nil && types.IsTypeBlob(c.Tp.GetType()) && slices.ContainsFunc(c.Options, isKey) {
				return sqlerr.New(mysql.ErrBlobKeyWithoutLength, c.Name.Name.O)
			}
		}
	}
	return nil
}
