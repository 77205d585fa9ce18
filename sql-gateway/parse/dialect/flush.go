package dialect

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

func init() { extend(statement("flush", parseFlushList)) }

// FlushListStmt is FLUSH with several options, or with one that the parser lacks.
type FlushListStmt struct {
	statementNode
	List []*ast.FlushStmt
}

// Accept implements ast.Node.
func (n *FlushListStmt) Accept(v ast.Visitor) (ast.Node, bool) { return accept(n, v, nil) }

// flushOptions maps the first word of an option to the parser's statement with the same effect. As in MySQL, TABLES cannot be part
// of a list.
var flushOptions = map[string]ast.FlushStmt{
	"PRIVILEGES":      {Tp: ast.FlushPrivileges},
	"USER_RESOURCES":  {Tp: ast.FlushPrivileges}, // resets the hourly quotas
	"STATUS":          {Tp: ast.FlushStatus},
	"HOSTS":           {Tp: ast.FlushHosts},
	"OPTIMIZER_COSTS": {Tp: ast.FlushNone}, // there are no cost tables
	"LOGS":            {Tp: ast.FlushLogs, LogType: ast.LogTypeDefault},
	"BINARY":          {Tp: ast.FlushLogs, LogType: ast.LogTypeBinary},
	"ENGINE":          {Tp: ast.FlushLogs, LogType: ast.LogTypeEngine},
	"ERROR":           {Tp: ast.FlushLogs, LogType: ast.LogTypeError},
	"GENERAL":         {Tp: ast.FlushLogs, LogType: ast.LogTypeGeneral},
	"SLOW":            {Tp: ast.FlushLogs, LogType: ast.LogTypeSlow},
	"RELAY":           {Tp: ast.FlushLogs, LogType: ast.LogTypeEngine}, // there is no relay log
}

// parseFlushList parses FLUSH [LOCAL | NO_WRITE_TO_BINLOG] option [, option] ...
func parseFlushList(s *source) ast.StmtNode {
	_ = s.Accept("local") || s.Accept("no_write_to_binlog")
	if s.Accept("tables") || s.Accept("table") {
		refuseExport(s)
		return nil
	}
	stmt := &FlushListStmt{}
	for more := true; more; more = s.Accept(",") {
		word := s.OneOf("privileges", "user_resources", "status", "hosts", "optimizer_costs", "logs",
			"binary", "engine", "error", "general", "slow", "relay")
		option, ok := flushOptions[word]
		if !ok {
			return nil
		}
		if option.Tp == ast.FlushLogs && word != "LOGS" {
			s.Expect("logs")
		}
		if word == "RELAY" {
			s.channel()
		}
		stmt.List = append(stmt.List, &option)
	}
	return stmt
}

// refuseExport fails if the rest of FLUSH TABLES ends with FOR EXPORT.
func refuseExport(s *source) {
	if rest := s.Rest(); len(rest) > 2 && rest.Match(len(rest)-2, "for export") {
		s.Fail(sqlerr.NotSupported("FLUSH TABLES ... FOR EXPORT: tables have no files of their own; use BACKUP or mysqldump"))
	}
}
