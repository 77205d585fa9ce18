// Package dag names the numbers of coprocessor requests for which the protocol has no names of its own.
package dag

// The request types (coprocessor.Request.tp).
const (
	RequestSelect   = 103 // a tipb.DAGRequest
	RequestAnalyze  = 104 // a tipb.AnalyzeReq
	RequestChecksum = 105 // a tipb.ChecksumRequest
	RequestChanges  = 901 // a cdcpb.ChangeDataRequest; Scree's own
)

// AnalyzeHalves is the version of an analyze request that knows that a part of the rows may come in two halves: the response has the sketches of the
// first, and then those of the second.
const AnalyzeHalves = 100

// The bits of tipb.DAGRequest.flags: what the statement is, and what it makes of values that do not fit.
const (
	FlagIgnoreTruncate        = 1
	FlagTruncateAsWarning     = 1 << 1
	FlagPadCharToFullLength   = 1 << 2
	FlagInInsert              = 1 << 3
	FlagInUpdateOrDelete      = 1 << 4
	FlagInSelect              = 1 << 5
	FlagOverflowAsWarning     = 1 << 6
	FlagDivideByZeroAsWarning = 1 << 8
	FlagInLoadData            = 1 << 10
	// FlagMySQLErrors extends TiKV's protocol: functions raise the warnings and errors of MySQL where TiKV has none, or other ones.
	// It never changes a result.
	FlagMySQLErrors = 1 << 31
	// Bits 32 and 33 belong to package executor, and bits 34 to 63 to executor/optimization.
)

// The bits of tipb.DAGRequest.sql_mode that the evaluation of expressions depends on.
const (
	ModeStrictTransTables      = 1 << 21
	ModeStrictAllTables        = 1 << 22
	ModeNoZeroInDate           = 1 << 23
	ModeNoZeroDate             = 1 << 24
	ModeAllowInvalidDates      = 1 << 25
	ModeErrorForDivisionByZero = 1 << 26
)
