package dialect

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/parse/program"
)

func init() {
	extend(
		statement("create|alter", parseProgram),
		statement("alter procedure|function", parseAlterRoutine),
		statement("drop procedure|function|trigger|event", parseDropRoutine),
		statement("call", parseCallOfKeyword),
		statement("signal|resignal|get", parseCondition),
	)
}

// parseProgram parses CREATE of a stored program, and ALTER EVENT. The body is compiled later, when its database is known.
func parseProgram(s *source) ast.StmtNode {
	if program.KindOf(s.text, s.parser.Mode) == "" {
		return nil
	}
	stmt, rest, err := program.Read(s.text, program.Options{Mode: s.parser.Mode})
	if rest != "" {
		err = ErrMultipleStatements
	}
	s.Pos, s.Err = len(s.Parts), err
	return stmt
}

// parseCondition parses SIGNAL, RESIGNAL and GET DIAGNOSTICS.
func parseCondition(s *source) ast.StmtNode {
	stmt, err := program.ReadCondition(s.text, program.Options{Mode: s.parser.Mode, Parse: s.parser.Parse})
	s.Pos, s.Err = len(s.Parts), err
	return stmt
}

// DropRoutineStmt is DROP of a stored program of any kind: PROCEDURE, FUNCTION, TRIGGER or EVENT.
type DropRoutineStmt struct {
	statementNode
	Kind     string
	Name     *ast.TableName
	IfExists bool
}

// Accept implements ast.Node.
func (n *DropRoutineStmt) Accept(v ast.Visitor) (ast.Node, bool) { return accept(n, v, nil) }

// parseCallOfKeyword parses a CALL of a procedure whose name is a keyword to the parser, such as run, by quoting the name.
func parseCallOfKeyword(s *source) ast.StmtNode {
	name := sqlquote.Identifier(s.Identifier())
	if s.Accept(".") {
		name += "." + sqlquote.Identifier(s.Identifier())
	}
	return parseAs[ast.StmtNode](s, "CALL "+name)
}

// AlterRoutineStmt is ALTER PROCEDURE or ALTER FUNCTION.
type AlterRoutineStmt struct {
	statementNode
	Kind string
	Name *ast.TableName
	// Traits is the unparsed text after the name: the routine's characteristics.
	Traits string
}

// Accept implements ast.Node.
func (n *AlterRoutineStmt) Accept(v ast.Visitor) (ast.Node, bool) { return accept(n, v, nil) }

func parseAlterRoutine(s *source) ast.StmtNode {
	stmt := &AlterRoutineStmt{Kind: strings.ToUpper(s.Word(1)), Name: s.programName()}
	stmt.Traits, s.Pos = s.text[s.Parts[s.Pos-1].To():], len(s.Parts)
	return stmt
}

func parseDropRoutine(s *source) ast.StmtNode {
	return &DropRoutineStmt{Kind: strings.ToUpper(s.Word(1)), IfExists: s.Accept("if", "exists"), Name: s.programName()}
}

// programName parses the optionally qualified name of a stored program.
func (s *source) programName() *ast.TableName {
	db, name := s.QualifiedName()
	return &ast.TableName{Schema: ast.NewCIStr(db), Name: ast.NewCIStr(name)}
}
