// Package sqlerr has the errors that a client should see: with MySQL's codes and texts.
package sqlerr

import (
	"errors"
	"fmt"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// Codes that parser/mysql has no names for.
const (
	AggregateInOrder = 3029 // ER_AGGREGATE_ORDER_NON_AGG_QUERY
	OrderNotSelected = 3065 // ER_FIELD_IN_ORDER_NOT_SELECT
)

// Error is a MySQL error: its SQLSTATE comes from parser/mysql by the code, its message is complete.
type Error struct {
	Code    uint16
	Message string
}

func (e *Error) Error() string { return e.Message }

// New makes the error of a code with MySQL's own text for it.
func New(code uint16, args ...any) error {
	if msg, ok := mysql.MySQLErrName[code]; ok {
		return Newf(code, msg.Raw, args...)
	}
	return Newf(code, "error %d %v", code, args)
}

// Newf makes the error of a code with a text of its own.
func Newf(code uint16, format string, args ...any) error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// NotSupported is error 1235 with the name of what is missing.
func NotSupported(format string, args ...any) error {
	return Newf(mysql.ErrNotSupportedYet, "This version of Scree doesn't yet support '%s'", fmt.Sprintf(format, args...))
}

// StatementNotSupported is NotSupported for a whole statement, which it names by its first words.
func StatementNotSupported(text string) error {
	words := strings.Fields(text)
	return NotSupported("%s", strings.ToUpper(strings.Join(words[:min(len(words), 2)], " ")))
}

// TooDeep bounds the recursion of planning.
func TooDeep() error {
	return Newf(mysql.ErrStackOverrunNeedMore, "Thread stack overrun: statements may nest %d levels deep", MaxDepth)
}

// MaxDepth bounds the nesting of expressions and queries (views and CTEs included).
const MaxDepth = 2000

// Errorf makes the error of a code with a text of its own, in the form in which it is sent to a client.
func Errorf(code uint16, format string, args ...any) *mysql.SQLError {
	return mysql.NewErrf(code, format, nil, args...)
}

// Codes that TiDB's clients know and parser/mysql does not name, or names differently.
const (
	CodeTxnTooLarge       = 8004
	CodeSchemaOutOfDate   = 8028
	CodeInconsistent      = 8223 // ADMIN CHECK TABLE has failed
	CodePDTimeout         = 9001
	CodeLockTimeout       = 9004
	CodeRegionUnavailable = 9005
	CodeGCTooEarly        = 9006
	CodeWriteConflict     = 9007
)

// Causes with which a statement's context ends.
var (
	ErrKilled   = errors.New("killed")
	ErrTimeout  = errors.New("maximum statement execution time exceeded")
	ErrShutdown = errors.New("the server is shutting down")
)
