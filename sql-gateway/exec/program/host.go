package program

import (
	"context"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
)

// Value is a value with its type. A NULL may have none.
type Value struct {
	datum.Datum
	Type *tipb.FieldType
}

// Host is the session that a program runs in. Values that it gets and gives are copies.
type Host interface {
	// Run runs a SQL statement, args being the values of s.Reads. Rows go to the client.
	Run(ctx context.Context, s *SQL, args []Value) error
	// Query runs a query and gives its rows, which the caller closes.
	Query(ctx context.Context, s *SQL, args []Value) (Rows, error)
	// Evaluate computes an expression.
	Evaluate(ctx context.Context, s *SQL, args []Value) (Value, error)
	// Convert gives a value the type of a variable.
	Convert(ctx context.Context, to *Variable, v Value) (Value, error)
	// Call runs a procedure. It returns the values that its OUT and INOUT parameters have at the end, and nil for others.
	Call(ctx context.Context, c *Call, args []Value) ([]*Value, error)
	// UserVar and SetUserVar read and assign user variables.
	UserVar(name string) Value
	SetUserVar(name string, v Value)

	// Diagnose tells what a client would see of an error. ok is false for one that no handler can handle.
	Diagnose(ctx context.Context, err error) (d Diagnostic, ok bool)
	// Diagnostics are those of the last statement, and SetDiagnostics replaces them.
	Diagnostics() []Diagnostic
	SetDiagnostics([]Diagnostic)
	// RowCount is ROW_COUNT().
	RowCount() int64
}

// Rows are those of a query that has ended.
type Rows interface {
	// Next gives a row, and nil after the last.
	Next() ([]Value, error)
	Close() error
}

// Diagnostic is a condition that a statement has raised.
type Diagnostic struct {
	Level   string // Note, Warning or Error
	Code    uint16
	State   string
	Message string
	// Items are what SIGNAL has said beside these, by their names.
	Items map[string]string
}
