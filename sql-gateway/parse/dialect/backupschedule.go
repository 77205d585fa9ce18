package dialect

import (
	"fmt"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

func init() { extend(statement("create|alter|drop backup schedule", parseBackupSchedule)) }

// ScheduleOp is the verb of a BackupScheduleStmt.
type ScheduleOp string

// The values of ScheduleOp.
const (
	CreateSchedule ScheduleOp = "create"
	AlterSchedule  ScheduleOp = "alter"
	DropSchedule   ScheduleOp = "drop"
)

// BackupScheduleStmt is CREATE, ALTER or DROP BACKUP SCHEDULE. An option that the statement omits is nil.
type BackupScheduleStmt struct {
	statementNode
	Op ScheduleOp
	// Name is in lower case.
	Name string
	// Conditional is set by IF NOT EXISTS and IF EXISTS.
	Conditional bool

	Location, KeyFile, Starts            *string
	FullEvery, LogEvery, Retention, Hold *time.Duration
	// RateLimit is in bytes per second.
	RateLimit *int64
}

// Accept implements ast.Node.
func (n *BackupScheduleStmt) Accept(v ast.Visitor) (ast.Node, bool) { return accept(n, v, nil) }

// parseBackupSchedule parses these statements:
//
//	CREATE BACKUP SCHEDULE [IF NOT EXISTS] name option...
//	ALTER BACKUP SCHEDULE name option...
//	DROP BACKUP SCHEDULE [IF EXISTS] name
func parseBackupSchedule(s *source) ast.StmtNode {
	n := &BackupScheduleStmt{Op: ScheduleOp(s.Word(0))}
	n.Conditional = n.Op == CreateSchedule && s.Accept("if", "not", "exists") || n.Op == DropSchedule && s.Accept("if", "exists")
	n.Name = strings.ToLower(s.Identifier())
	for more := n.Op != DropSchedule; more; more = !s.AtEnd() {
		n.parseOption(s)
	}
	return n
}

// parseOption parses one option. An option that occurs twice is a syntax error.
func (n *BackupScheduleStmt) parseOption(s *source) {
	switch {
	case n.Location == nil && s.Accept("to"):
		n.Location = new(s.StringValue())
	case n.FullEvery == nil && s.Accept("full", "every"):
		n.FullEvery = new(s.duration())
	case n.LogEvery == nil && s.Accept("log", "every"):
		n.LogEvery = new(s.duration())
	case n.Retention == nil && s.Accept("retention"):
		n.Retention = new(s.duration())
	case n.Hold == nil && s.Accept("hold"):
		n.Hold = new(s.duration())
	case n.Starts == nil && s.Accept("starts"):
		n.Starts = new(s.StringValue())
	case n.KeyFile == nil && s.Accept("encryption_keyfile"):
		s.Accept("=")
		n.KeyFile = new(s.StringValue())
	case n.RateLimit == nil && s.Accept("rate_limit"):
		s.Accept("=")
		n.RateLimit = new(int64(s.unsigned(32)) << 20)
		s.Expect("mb", "/", "second")
	default:
		s.Unexpected()
	}
}

const day = 24 * time.Hour

var durationUnits = map[string]time.Duration{
	"SECOND": time.Second, "MINUTE": time.Minute, "HOUR": time.Hour, "DAY": day, "WEEK": 7 * day,
}

// durationMax is far enough below the largest time.Duration that sums of a few durations do not overflow.
const durationMax = 50 * 365 * day

// duration parses a positive number and a unit.
func (s *source) duration() time.Duration {
	count := time.Duration(s.unsigned(63))
	name := s.OneOf("second", "minute", "hour", "day", "week")
	if s.Err != nil {
		return 0
	}
	if count == 0 || count > durationMax/durationUnits[name] {
		s.Fail(sqlerr.Errorf(mysql.ErrWrongValue, "Incorrect interval value: '%d %s'; want 1 second to 50 years", int64(count), name))
	}
	return count * durationUnits[name]
}

// FormatDuration returns a whole number of seconds as an option of a backup schedule has it, such as 36 HOUR.
func FormatDuration(d time.Duration) string {
	name := "SECOND"
	for _, larger := range []string{"MINUTE", "HOUR", "DAY"} {
		if d%durationUnits[larger] == 0 {
			name = larger
		}
	}
	return fmt.Sprintf("%d %s", int64(d/durationUnits[name]), name)
}
