package expr

import (
	"cmp"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/wasm"
)

// Context is what a statement gives to the evaluation of its expressions. One goroutine at a time.
type Context struct {
	Flags    uint64 // tipb.DAGRequest.flags: dag.Flag…
	SQLMode  uint64 // tipb.DAGRequest.sql_mode bits: dag.Mode…
	Location *time.Location
	// DivPrecisionIncrement is for quotients whose field type has no scale; 0 means 4, and -1 none. See DivPrecision.
	DivPrecisionIncrement int
	MaxAllowedPacket      uint64
	// GroupConcatMaxLen cuts the results of GROUP_CONCAT, in bytes; 0 does not.
	GroupConcatMaxLen uint64
	// Assigns is set if a stored program assigns the value to a variable, a parameter, a column of NEW or its result.
	Assigns  bool
	Warnings *Warnings
	// Now is the statement's time for functions that need one (on a store: that of its timestamp).
	Now func() time.Time
	// Random gives random words for RAND, UUID and RANDOM_BYTES; nil where there is no source of them.
	Random func() uint64
	// Err is what ended the query, nil before: its context's. Functions of many or long strings ask it; nil: there is no end.
	Err func() error
	// Memory is charged while a call holds much more memory than its arguments take; nil: there is no limit.
	Memory Account
	// Buffers is charged for long results; nil: there is no limit.
	Buffers *Buffers
	// Session is what functions with effects act on; nil on a store.
	Session Session
	// Subqueries runs the subqueries of SigSubquery. It is nil on a store, and for a query that has none.
	Subqueries Subqueries
	// Wasm runs WebAssembly functions; nil: calling one fails.
	Wasm *wasm.Env
	// DisabledRules are the optimizer rules of an optimization.Set. Its fast paths are part of Flags.
	DisabledRules optimization.Rules
}

// Account is the memory of a statement: *executor.Memory.
type Account interface {
	// Grow charges n bytes, or fails with error 8175.
	Grow(n int64) error
	Shrink(n int64)
}

// Settings are the values of a Context for which expressions and plans are compiled. They can be compared with ==.
type Settings struct {
	flags, mode, packet, group uint64
	location                   *time.Location
	divPrecision               int
	assigns                    bool
	disabledRules              optimization.Rules
}

// Settings returns the settings of c, which may be nil.
func (c *Context) Settings() Settings {
	if c == nil {
		return Settings{}
	}
	return Settings{
		c.Flags, c.SQLMode, c.MaxAllowedPacket, c.GroupConcatMaxLen, c.Location, c.DivPrecisionIncrement, c.Assigns, c.DisabledRules,
	}
}

// Ended asks Err.
func (c *Context) Ended() error {
	if c == nil || c.Err == nil {
		return nil
	}
	return c.Err()
}

// Warnings collects the warnings of a statement up to a limit.
type Warnings struct {
	Limit int // 0 means 64
	List  []*tipb.Error
	Count uint64 // total, also those beyond the limit
}

const defaultWarningLimit = 64

func (w *Warnings) limit() int { return cmp.Or(w.Limit, defaultWarningLimit) }

// Total returns Count, or 0 if w is nil.
func (w *Warnings) Total() uint64 {
	if w == nil {
		return 0
	}
	return w.Count
}

// Merge adds the warnings of another part of the statement.
func (w *Warnings) Merge(o *Warnings) {
	if w == nil || o == nil {
		return
	}
	room := max(w.limit()-len(w.List), 0)
	w.List = append(w.List, o.List[:min(room, len(o.List))]...)
	w.Count += o.Count
}

// Add records err as a warning.
func (w *Warnings) Add(err *value.Error) {
	if w == nil {
		return
	}
	w.Count++
	if len(w.List) < w.limit() {
		w.List = append(w.List, &tipb.Error{Code: int32(err.Code), Msg: err.Message})
	}
}

const defaultMaxAllowedPacket = 64 << 20

// packet is the longest string that a function may produce.
func (c *Context) packet() int {
	if c.MaxAllowedPacket == 0 || c.MaxAllowedPacket > 1<<30 {
		return defaultMaxAllowedPacket
	}
	return int(c.MaxAllowedPacket)
}

// DivIncrement is how many fraction digits a quotient has more than its dividend. c may be nil.
func (c *Context) DivIncrement() int {
	if c == nil || c.DivPrecisionIncrement == 0 {
		return 4
	}
	return min(max(c.DivPrecisionIncrement, 0), column.MaxScale)
}

// DivPrecision returns the Context.DivPrecisionIncrement for a value of div_precision_increment.
func DivPrecision(digits int64) int { return int(cmp.Or(digits, -1)) }

func (c *Context) zone() *time.Location {
	if c.Location == nil {
		return time.UTC
	}
	return c.Location
}

func (c *Context) has(flag uint64) bool { return c.Flags&flag != 0 }

func (c *Context) strict() bool {
	return c.SQLMode&(dag.ModeStrictTransTables|dag.ModeStrictAllTables) != 0
}

func (c *Context) writes() bool { return c.has(dag.FlagInInsert | dag.FlagInUpdateOrDelete) }

func (c *Context) timeMode() value.TimeMode {
	return value.TimeMode{
		NoZeroInDate:      c.SQLMode&dag.ModeNoZeroInDate != 0,
		NoZeroDate:        c.SQLMode&dag.ModeNoZeroDate != 0,
		AllowInvalidDates: c.SQLMode&dag.ModeAllowInvalidDates != 0,
	}
}

// truncated deals with a value that lost something on conversion: ignored, a warning, or the statement's error.
func (c *Context) truncated(err *value.Error) error {
	switch {
	case c.has(dag.FlagIgnoreTruncate):
		return nil
	case c.has(dag.FlagTruncateAsWarning):
		c.Warnings.Add(err)
		return nil
	default:
		return err
	}
}

// overflowed deals with a value that a conversion had to clamp: err or, where the statement may go on, warning.
func (c *Context) overflowed(err, warning *value.Error) error {
	if c.has(dag.FlagOverflowAsWarning) {
		c.Warnings.Add(warning)
		return nil
	}
	return err
}

// divByZero deals with a division by zero, whose result is NULL. Only a write in strict mode with
// ERROR_FOR_DIVISION_BY_ZERO fails; a write without that mode does not even warn.
func (c *Context) divByZero() error {
	err := value.Errorf(value.CodeDivisionByZero, "Division by 0")
	if c.writes() {
		if c.SQLMode&dag.ModeErrorForDivisionByZero == 0 {
			return nil
		}
		if c.strict() && !c.has(dag.FlagDivideByZeroAsWarning) {
			return err
		}
	}
	c.Warnings.Add(err)
	return nil
}

// badTime deals with a value that is no date or time; the result is NULL. A write in strict mode fails.
func (c *Context) badTime(err *value.Error) error {
	if c.writesStrictly() {
		return err
	}
	c.Warnings.Add(err)
	return nil
}

func (c *Context) writesStrictly() bool {
	return c.writes() && c.strict() && !c.has(dag.FlagTruncateAsWarning|dag.FlagIgnoreTruncate)
}

// RejectsLongConcat reports whether a result of GROUP_CONCAT above GroupConcatMaxLen is an error. The aggregate then leaves it
// whole, and the plan raises the error where it uses the result.
func (c *Context) RejectsLongConcat() bool {
	return c.GroupConcatMaxLen > 0 && (c.writesStrictly() || c.Assigns && c.strict())
}

// rejected handles an argument for which a function has no result. TiKV only warns of it; MySQL fails a write in strict mode.
func (c *Context) rejected(err *value.Error) error {
	if c.has(mysqlRejections) {
		return c.badTime(err)
	}
	c.Warnings.Add(err)
	return nil
}

// rejectedByMySQL is rejected for an argument that TiKV accepts silently.
func (c *Context) rejectedByMySQL(err *value.Error) error {
	if !c.has(mysqlRejections) {
		return nil
	}
	return c.badTime(err)
}

func badDatetime(text []byte) *value.Error {
	return value.Errorf(value.CodeTruncatedWrong, "Incorrect datetime value: '%s'", text)
}

func truncatedWrong(what string, text []byte) *value.Error {
	return value.Errorf(value.CodeTruncatedWrong, "Truncated incorrect %s value: '%s'", what, text)
}

func outOfRange(what, format string, args ...any) *value.Error {
	return value.Errorf(value.CodeDataOutOfRange, "%s value is out of range in '%s'", what,
		value.Errorf(0, format, args...).Message)
}
