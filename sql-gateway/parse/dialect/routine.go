package dialect

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// DropRoutineStmt is DROP of a stored program of any kind: PROCEDURE, FUNCTION, TRIGGER or EVENT.
type DropRoutineStmt struct {
	*ast.DropProcedureStmt
	Kind string
}

// parseCallOfKeyword parses a CALL of a procedure whose name is a keyword to the parser, such as run, by quoting the name.
func parseCallOfKeyword(s *source, parse Parser) (ast.StmtNode, error) {
	last := 1
	if len(s.tokens) > 3 && s.tokens[2].Word == "." {
		last = 3
	}
	if len(s.tokens) <= last || s.tokens[last].Kind != syntax.Word && s.tokens[last].Kind != syntax.Name {
		return nil, nil
	}
	name := s.tokens[last]
	return parse.one(s.text[:name.From] + "`" + name.Text + "`" + s.text[name.To():])
}

// AlterRoutineStmt is ALTER PROCEDURE or ALTER FUNCTION.
type AlterRoutineStmt struct {
	*ast.DropProcedureStmt // holds the routine's name
	Kind                   string
	// Traits is the unparsed text after the name: the routine's characteristics.
	Traits string
}

func parseAlterRoutine(s *source, _ Parser) (ast.StmtNode, error) {
	end := 3
	if len(s.tokens) > end && s.tokens[end].Word == "." {
		end = 5
	}
	if len(s.tokens) < end {
		return nil, nil
	}
	stmt := &AlterRoutineStmt{&ast.DropProcedureStmt{}, strings.ToUpper(s.tokens[1].Word), s.text[s.tokens[end-1].To():]}
	var ok bool
	if stmt.ProcedureName, ok = (&source{s.text, s.tokens[:end]}).programName(2); !ok {
		return nil, nil
	}
	return stmt, nil
}

func parseDropRoutine(s *source, _ Parser) (ast.StmtNode, error) {
	drop, i := &ast.DropProcedureStmt{}, 2
	if len(s.tokens) > i+1 && s.tokens[i].Word == "if" && s.tokens[i+1].Word == "exists" {
		drop.IfExists = true
		i += 2
	}
	var ok bool
	if drop.ProcedureName, ok = s.programName(i); !ok {
		return nil, nil
	}
	return &DropRoutineStmt{drop, strings.ToUpper(s.tokens[1].Word)}, nil
}

// programName parses the optionally qualified name of a stored program at token i. The name must end the statement.
func (s *source) programName(i int) (*ast.TableName, bool) {
	r := &rewriter{text: s.text, tokens: s.tokens}
	out := &ast.TableName{}
	name, ok := r.identifier(i)
	if r.at(i+1) == "." {
		out.Schema = ast.NewCIStr(name)
		i += 2
		name, ok = r.identifier(i)
	}
	out.Name = ast.NewCIStr(name)
	return out, ok && i+1 == len(s.tokens)
}

// atTimeZone rewrites AT TIME ZONE in a CAST to a conversion from the session's time zone.
//
//	CAST(v AT TIME ZONE '+00:00' AS DATETIME)  =>  CAST(convert_tz(v, @@session.time_zone, '+00:00') AS DATETIME)
func (r *rewriter) atTimeZone(i int) {
	zone := i + 3
	if r.at(i+1) != "time" || r.at(i+2) != "zone" {
		return
	}
	if r.at(zone) == "interval" {
		zone++
	}
	start := i - 1
	for start >= 0 && r.tokens[start].Depth >= r.tokens[i].Depth {
		start--
	}
	if r.kind(zone) != syntax.String || start < 1 || r.at(start) != "(" || r.at(start-1) != "cast" ||
		r.at(zone+1) != "as" || start+1 >= i {
		return
	}
	r.replace(r.tokens[start+1].From, r.tokens[zone].To(),
		"convert_tz("+r.span(start+1, i)+", @@session.time_zone, "+r.span(zone, zone+1)+")")
}
