package interpreter

import (
	"context"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/parse/program"
)

// Value is a datum with its type. The type of a NULL may be nil.
type Value struct {
	datum.Datum
	Type *tipb.FieldType
	// Hex marks the bytes of a hexadecimal or bit literal, which Host.Convert reads as a number for a numeric variable.
	Hex bool
	// Denied is set for an argument of CALL that the program may assign but not read. Only an OUT parameter accepts it.
	Denied error
}

// Host is the session in which a program runs. Values passed in either direction are copies.
type Host interface {
	// Run executes a SQL statement and sends its rows, if any, to the client. args are the values of s.Reads.
	Run(ctx context.Context, s *program.SQL, args []Value) error
	// Query executes a query and returns its rows. The caller must close them.
	Query(ctx context.Context, s *program.SQL, args []Value) (Rows, error)
	// Evaluate evaluates an expression. assigned is set if the value goes to a variable or parameter of a program, a column of NEW
	// or a function's result.
	Evaluate(ctx context.Context, s *program.SQL, args []Value, assigned bool) (Value, error)
	// StrictConditions reports whether conditions are to be evaluated like assigned values.
	StrictConditions() bool
	// Convert converts v to the type of a variable.
	Convert(ctx context.Context, to *program.Variable, v Value) (Value, error)
	// Call executes a procedure. It returns one entry per parameter: the final value of an OUT or INOUT parameter, and nil for an
	// IN parameter.
	Call(ctx context.Context, c *program.Call, args []Value) ([]*Value, error)
	// UserVar and SetUserVar read and assign user variables.
	UserVar(name string) Value
	SetUserVar(name string, v Value)

	// Diagnose converts err to the condition that a client would see. ok is false if handlers cannot catch the error.
	Diagnose(ctx context.Context, err error) (d Diagnostic, ok bool)
	// Diagnostics returns the conditions of the last statement, and SetDiagnostics replaces them.
	Diagnostics() []Diagnostic
	SetDiagnostics([]Diagnostic)
	// ConditionText returns the value of an item of a condition, in the character set that conditions have.
	ConditionText(text string) Value
	// RowCount returns the value of ROW_COUNT(), and ResetRowCount sets it to 0.
	RowCount() int64
	ResetRowCount()
	// Zone returns the session's time zone.
	Zone() *time.Location
}

// Rows is the materialized result of a finished query.
type Rows interface {
	// Next returns the next row, or nil after the last one.
	Next() ([]Value, error)
	Close() error
}

// Diagnostic is a condition that a statement has raised.
type Diagnostic struct {
	Level   string // Note, Warning or Error
	Code    uint16
	State   string // SQLSTATE; in a session's own list, empty for the default of Code
	Message string
	// Items holds the other condition information items that SIGNAL set, by name.
	Items map[string]string
}
