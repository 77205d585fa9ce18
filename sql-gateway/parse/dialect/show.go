package dialect

import (
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Kinds of SHOW statements that the parser does not have.
const (
	// ShowEngineStatus is SHOW ENGINE INNODB STATUS.
	ShowEngineStatus ast.ShowStmtType = 1000 + iota
	// ShowBinaryLogs is SHOW BINARY LOGS and SHOW MASTER LOGS.
	ShowBinaryLogs
	// ShowReplicas is SHOW REPLICAS and SHOW SLAVE HOSTS.
	ShowReplicas
	// ShowCreateTrigger is SHOW CREATE TRIGGER. Procedure is the name of this and any other stored program.
	ShowCreateTrigger
	// ShowCreateFunction is SHOW CREATE FUNCTION.
	ShowCreateFunction
	// ShowCreateEvent is SHOW CREATE EVENT.
	ShowCreateEvent
	// ShowSlaveStatus is SHOW SLAVE STATUS, the older spelling of SHOW REPLICA STATUS.
	ShowSlaveStatus
	// ShowLogEvents is SHOW BINLOG EVENTS.
	ShowLogEvents
	// ShowCreateMaterializedView is SHOW CREATE MATERIALIZED VIEW.
	ShowCreateMaterializedView
)

func init() {
	extend(
		show("engine innodb status", ShowEngineStatus, nil),
		show("binary|master logs", ShowBinaryLogs, nil),
		show("binlog events", ShowLogEvents, showLogPosition),
		show("replicas", ShowReplicas, nil),
		show("slave hosts", ShowReplicas, nil),
		show("replica status", ast.ShowReplicaStatus, showChannel),
		show("all replicas status", ast.ShowReplicaStatus, showChannel),
		show("slave status", ShowSlaveStatus, showChannel),
		show("all slaves status", ShowSlaveStatus, showChannel),
		show("warnings", ast.ShowWarnings, showLimit),
		show("errors", ast.ShowErrors, showLimit),
		show("create trigger", ShowCreateTrigger, showProgram),
		show("create function", ShowCreateFunction, showProgram),
		show("create event", ShowCreateEvent, showProgram),
		statement("explain|describe|desc", parseDescribePattern),
	)
}

// show is a SHOW statement. arguments parses what follows its words, and may be nil.
func show(words string, tp ast.ShowStmtType, arguments func(*source, *ast.ShowStmt)) extension {
	return statement("show "+words, func(s *source) ast.StmtNode {
		stmt := &ast.ShowStmt{Tp: tp}
		if arguments != nil {
			arguments(s, stmt)
		}
		return stmt
	})
}

func showProgram(s *source, stmt *ast.ShowStmt) { stmt.Procedure = s.programName() }

// ShowRange is the clauses that select the rows of SHOW REPLICA STATUS and SHOW BINLOG EVENTS. It is the Where of these statements.
type ShowRange struct {
	expressionNode
	// Channel is the name in FOR CHANNEL, and Named reports whether the clause is present.
	Channel string
	Named   bool
	// File and Position are those of IN and FROM, or zero.
	File     string
	Position uint64
}

// Accept implements ast.Node.
func (n *ShowRange) Accept(v ast.Visitor) (ast.Node, bool) { return accept(n, v, nil) }

// showChannel parses [NONBLOCKING] [FOR CHANNEL 'name'].
func showChannel(s *source, stmt *ast.ShowStmt) {
	s.Accept("nonblocking")
	name, named := s.channel()
	stmt.Where = &ShowRange{Channel: name, Named: named}
}

// showLogPosition parses [IN 'file'] [FROM position] [LIMIT ...].
func showLogPosition(s *source, stmt *ast.ShowStmt) {
	events := new(ShowRange)
	stmt.Where = events
	if s.Accept("in") {
		events.File = s.StringValue()
	}
	if s.Accept("from") {
		var err error
		if events.Position, err = strconv.ParseUint(s.Peek(0).Text, 10, 63); err != nil {
			s.Unexpected()
		}
		s.Next()
	}
	showLimit(s, stmt)
}

// showLimit parses an optional LIMIT without parameters as part of SHOW PROFILE, the only SHOW for which the parser accepts it.
func showLimit(s *source, stmt *ast.ShowStmt) {
	if s.Is("limit") && s.Word(s.NextOf(s.Pos, "?")) != "?" {
		if profile := parseAs[*ast.ShowStmt](s, "SHOW PROFILE"); profile != nil {
			stmt.ShowProfileLimit = profile.ShowProfileLimit
		}
	}
}

// parseDescribePattern parses DESCRIBE t 'pattern' as SHOW COLUMNS FROM t LIKE 'pattern'.
func parseDescribePattern(s *source) ast.StmtNode {
	last := len(s.Tokens) - 1
	if last < 2 || s.At(last).Kind != syntax.String {
		return nil
	}
	s.insert(last, " LIKE ")
	return parseAs[ast.StmtNode](s, "SHOW COLUMNS FROM")
}
