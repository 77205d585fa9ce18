package dialect

import (
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// PurgeLogsStmt is PURGE BINARY LOGS. Its single expression is the name of the first file to keep or, if Before is set, the time
// before which files are deleted.
type PurgeLogsStmt struct {
	*ast.DoStmt
	Before bool
}

// parsePurgeLogs parses PURGE BINARY LOGS TO 'file' and PURGE BINARY LOGS BEFORE time.
func parsePurgeLogs(s *source, parse Parser) (ast.StmtNode, error) {
	if len(s.tokens) < 5 || s.tokens[3].Word != "to" && s.tokens[3].Word != "before" {
		return nil, nil
	}
	stmt, err := parse.one("DO " + s.text[s.tokens[4].From:])
	do, ok := stmt.(*ast.DoStmt)
	if err != nil || !ok || len(do.Exprs) != 1 {
		return nil, err
	}
	return &PurgeLogsStmt{do, s.tokens[3].Word == "before"}, nil
}

// parseShowBinlogEvents parses SHOW BINLOG EVENTS [IN 'file'] [FROM position] [LIMIT [offset,] count]. It stores the file in
// ShowStmt.DBName and the position in ShowStmt.Flag.
func parseShowBinlogEvents(s *source, parse Parser) (ast.StmtNode, error) {
	stmt, rest := &ast.ShowStmt{Tp: ShowLogEvents}, s.tokens[3:]
	if len(rest) > 1 && rest[0].Word == "in" && rest[1].Kind == syntax.String {
		name, err := parse.one("DO " + s.text[rest[1].From:rest[1].To()])
		if err != nil {
			return nil, err
		}
		text, ok := name.(*ast.DoStmt).Exprs[0].(ast.ValueExpr)
		if !ok {
			return nil, nil
		}
		stmt.DBName, rest = text.GetString(), rest[2:]
	}
	if len(rest) > 1 && rest[0].Word == "from" {
		position, err := strconv.Atoi(s.text[rest[1].From:rest[1].To()])
		if err != nil {
			return nil, nil //nolint:nilerr // the caller reports the parser's original error
		}
		stmt.Flag, rest = position, rest[2:]
	}
	if len(rest) == 0 {
		return stmt, nil
	}
	limited, err := showWithLimit(ShowLogEvents)(&source{s.text, append(s.tokens[:2:2], rest...)}, parse)
	if err != nil || limited == nil {
		return nil, err
	}
	stmt.ShowProfileLimit = limited.(*ast.ShowStmt).ShowProfileLimit
	return stmt, nil
}

// rowFormat quotes the value in SET binlog_format = ROW, which the parser reads as the start of a row constructor.
func (r *rewriter) rowFormat(i int) {
	if r.at(0) == "set" && (r.at(i-1) == "=" || r.at(i-1) == ":=") &&
		(r.kind(i+1) == syntax.End || r.at(i+1) == "," || r.at(i+1) == ";") {
		r.replace(r.tokens[i].From, r.tokens[i].To(), "'ROW'")
	}
}
