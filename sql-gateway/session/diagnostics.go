package session

import "math"

// diagnostics is the state that a statement leaves for later SHOW WARNINGS, ROW_COUNT(), FOUND_ROWS() and LAST_INSERT_ID().
type diagnostics struct {
	warnings     []warning // of the last statement, not counting SHOW WARNINGS and the like
	rowCount     int64     // -1 after an error or a query
	foundRows    uint64
	lastInsertID uint64
	cachedPlan   bool // the last statement's plan came from the plan cache
}

type warning struct {
	level   string // Note, Warning or Error
	code    uint16
	message string
	state   string            // SQLSTATE; empty for the default of code
	items   map[string]string // further condition information items set by SIGNAL
}

// maxWarnings is the maximum number of warnings stored for one statement.
const maxWarnings = 1024

func (d *diagnostics) warn(level string, code uint16, message string) {
	if len(d.warnings) < maxWarnings {
		d.warnings = append(d.warnings, warning{level: level, code: code, message: message})
	}
}

// warningCount returns the number of warnings, capped to the 16 bits of the protocol's field.
func (d *diagnostics) warningCount() uint16 { return uint16(min(len(d.warnings), math.MaxUint16)) }

func (d *diagnostics) errorCount() (n int) {
	for _, w := range d.warnings {
		if w.level == "Error" {
			n++
		}
	}
	return n
}
