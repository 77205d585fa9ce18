package dialect

import (
	"math"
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
	// ShowBackupSchedules is SHOW BACKUP SCHEDULES.
	ShowBackupSchedules
)

func init() {
	extend(
		show("engine innodb status", ShowEngineStatus, nil),
		show("binary|master logs", ShowBinaryLogs, nil),
		show("backup schedules", ShowBackupSchedules, nil),
		show("binlog events", ShowLogEvents, showLimit),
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

// ShowRange is the clauses that select the rows of SHOW WARNINGS, SHOW REPLICA STATUS and SHOW BINLOG EVENTS.
type ShowRange struct {
	// Channel is the name in FOR CHANNEL, and Named reports whether the clause is present.
	Channel string
	Named   bool
	// File and Position are those of IN and FROM, or zero.
	File     string
	Position uint64
	// Offset and Count are those of LIMIT. Without one, Count is the largest number.
	Offset, Count uint64
}

// showRange takes the place of the condition of WHERE, which these statements lack.
type showRange struct {
	expressionNode
	ShowRange
}

// Accept implements ast.Node.
func (n *showRange) Accept(v ast.Visitor) (ast.Node, bool) { return accept(n, v, nil) }

// ShowClauses returns the condition of WHERE, which may be nil, and the other clauses that select the rows of a SHOW.
func ShowClauses(stmt *ast.ShowStmt) (where ast.ExprNode, rows ShowRange) {
	if n, ok := stmt.Where.(*showRange); ok {
		return nil, n.ShowRange
	}
	return stmt.Where, ShowRange{Count: math.MaxUint64}
}

// showChannel parses [NONBLOCKING] [FOR CHANNEL 'name'].
func showChannel(s *source, stmt *ast.ShowStmt) {
	s.Accept("nonblocking")
	name, named := s.channel()
	stmt.Where = &showRange{ShowRange: ShowRange{Channel: name, Named: named, Count: math.MaxUint64}}
}

// showLimit parses an optional LIMIT without parameters, and for SHOW BINLOG EVENTS the [IN 'file'] [FROM position] before it.
func showLimit(s *source, stmt *ast.ShowStmt) {
	rows := ShowRange{Count: math.MaxUint64}
	if stmt.Tp == ShowLogEvents && s.Accept("in") {
		rows.File = s.StringValue()
	}
	if stmt.Tp == ShowLogEvents && s.Accept("from") {
		rows.Position = s.unsigned(63)
	}
	if s.Accept("limit") {
		if rows.Count = s.unsigned(64); s.Accept(",") {
			rows.Offset, rows.Count = rows.Count, s.unsigned(64)
		} else if s.Accept("offset") {
			rows.Offset = s.unsigned(64)
		}
	}
	stmt.Where = &showRange{ShowRange: rows}
}

// unsigned parses an integer of at most so many bits.
func (s *source) unsigned(bits int) uint64 {
	n, err := strconv.ParseUint(s.Peek(0).Text, 10, bits)
	if err != nil {
		s.Unexpected()
	}
	s.Next()
	return n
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
