package program

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/types"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Options configures the parsing of a program.
type Options struct {
	// Parse parses a single SQL statement.
	Parse func(text string) (ast.StmtNode, error)
	// Mode is the SQL mode for parsing.
	Mode mysql.SQLMode
	// ResolveType completes the declared type of a variable with the defaults of the program's database.
	ResolveType func(name string, ft *types.FieldType) (*tipb.FieldType, error)
	// Columns are those of a trigger's table.
	Columns []*Variable
	// IsSystem reports whether name is a system variable.
	IsSystem func(name string) bool
}

// parser is a recursive-descent parser for stored programs.
type parser struct {
	Options
	syntax.Cursor
	header *Header // empty unless the body is being compiled
	// scope is the scope of the current block. If it is nil, the parser only finds the end of the body: it does not parse embedded
	// SQL or resolve names.
	scope   *scope
	program *Program
	depth   int
	// cursorQueries is positive while the parser is inside the query of a cursor declaration.
	cursorQueries int
	hasReturn     bool // the body contains a RETURN
}

func newParser(text string, o Options) *parser {
	return &parser{Options: o, Cursor: syntax.NewCursor(syntax.Plain(text, o.Mode), o.Mode), header: new(Header)}
}

// name parses a name with an optional database qualifier.
func (p *parser) name() Name {
	db, name := p.QualifiedName()
	return Name{db, name}
}
