package session

import (
	"math"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
)

// diagnostics is the state that a statement leaves for later SHOW WARNINGS, ROW_COUNT(), FOUND_ROWS() and LAST_INSERT_ID().
type diagnostics struct {
	warnings     []interpreter.Diagnostic // of the last statement, not counting SHOW WARNINGS and the like
	rowCount     int64                    // -1 after an error or a query
	foundRows    uint64
	lastInsertID uint64
	cachedPlan   bool // the last statement's plan came from the plan cache
	boundPlan    bool // it followed a binding
	// previous has the values of @@warning_count and @@error_count, which describe the statement before the running one.
	previous conditionCounts
}

type conditionCounts struct{ warnings, errors int }

// beginDiagnostics comes before each statement.
func (d *diagnostics) beginDiagnostics(keepWarnings bool) {
	d.previous = conditionCounts{len(d.warnings), d.errorCount()}
	if !keepWarnings {
		d.warnings = nil
	}
}

// maxWarnings is the maximum number of warnings stored for one statement.
const maxWarnings = 1024

func (d *diagnostics) warn(level string, code uint16, message string) {
	if len(d.warnings) < maxWarnings {
		d.warnings = append(d.warnings, interpreter.Diagnostic{Level: level, Code: code, Message: message})
	}
}

func hasWarning(list []interpreter.Diagnostic, w interpreter.Diagnostic) bool {
	return slices.ContainsFunc(list, func(o interpreter.Diagnostic) bool { return w.Code == o.Code && w.Message == o.Message })
}

// maxLastingWarnings bounds programs.lasting, which is searched for each new one.
const maxLastingWarnings = 16

// warnInProgram records a warning of an expression in a stored program. The program's next statement clears it. Those that tell of
// a difference from MySQL last until the client's statement ends: Scree's own, which have code 1105 and which handlers do not see,
// and those of a value that is assigned in strict mode, where MySQL fails.
func (s *Session) warnInProgram(from *tipb.Error, assigned bool) {
	w := interpreter.Diagnostic{Level: "Warning", Code: uint16(from.Code), Message: from.Msg}
	own, p := w.Code == mysql.ErrUnknown, &s.programs
	if !own {
		s.warn(w.Level, w.Code, w.Message)
	}
	if (own || assigned && s.parser.mode.HasStrictMode()) &&
		len(p.lasting) < maxLastingWarnings && !hasWarning(p.lasting, w) {
		p.lasting = append(p.lasting, w)
	}
}

// warningCount returns the number of warnings, capped to the 16 bits of the protocol's field.
func (d *diagnostics) warningCount() uint16 { return uint16(min(len(d.warnings), math.MaxUint16)) }

func (d *diagnostics) errorCount() (n int) {
	for _, w := range d.warnings {
		if w.Level == "Error" {
			n++
		}
	}
	return n
}
