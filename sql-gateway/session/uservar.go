package session

import (
	"strconv"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// userVar is the typed value of a user variable, or of an expression that is evaluated outside a query.
type userVar struct {
	val datum.Datum
	ft  *tipb.FieldType
}

// namedVar is a user variable with the name of its first assignment.
type namedVar struct {
	userVar
	name string
}

// userVar returns the value of a user variable, which is NULL until it is assigned.
func (s *Session) userVar(name string) userVar { return s.userVars[compat.FoldName(name)].userVar }

// The types of JSON and temporal values, which a user variable stores as text.
var (
	jsonTextType = scalar.FixedText(scalar.FromJSON, column.UnspecifiedLength)
	timeTextType = scalar.FixedText(scalar.FromTimeVariable, len("2006-01-02 15:04:05.000000"))
)

// newUserVar converts a value for a user variable, which holds numbers and strings only: JSON, times, ENUM and SET become text,
// and BIT, YEAR and ZEROFILL values plain numbers.
func newUserVar(val datum.Datum, ft *tipb.FieldType) userVar {
	var text *tipb.FieldType
	switch {
	case ft == nil:
		return userVar{val, ft}
	case val.Kind() == datum.JSON || val.IsNull() && ft.Tp == column.TypeJSON:
		text = jsonTextType
	case val.Kind() == datum.Time || val.Kind() == datum.Duration ||
		val.IsNull() && (scalar.EvalOf(ft) == scalar.EvalTime || scalar.EvalOf(ft) == scalar.EvalDuration):
		text = timeTextType
	case ft.Tp == column.TypeEnum || ft.Tp == column.TypeSet:
		text = &tipb.FieldType{Tp: column.TypeVarString, Flen: ft.Flen, Charset: ft.Charset, Collate: ft.Collate}
	default:
		return userVar{val, scalar.PlainNumberType(ft)}
	}
	if val.IsNull() {
		return userVar{val, text}
	}
	return userVar{datum.NewBytes(val.AppendText(nil, ft)), text}
}

// after returns v as the next value of a variable that holds old. As in MySQL, a NULL without a type keeps the variable's type, and
// a NULL string its collation.
func (v userVar) after(old userVar) userVar {
	if v.val.IsNull() && old.ft != nil && (!v.isTyped() || v.isString() && old.isString()) {
		v.ft = old.ft
	}
	return v
}

func (v userVar) isTyped() bool { return v.ft != nil && v.ft.Tp != column.TypeNull }

func (v userVar) isString() bool { return v.isTyped() && scalar.EvalOf(v.ft) == scalar.EvalString }

// varFromColumn copies one value out of a result column, so that it does not alias the operator's memory.
func varFromColumn(arr arrow.Array, row int, ft *tipb.FieldType) userVar {
	return userVar{datum.FromColumn(arr, row, ft).Clone(), ft}
}

func textOf(d datum.Datum) string { return string(d.Bytes()) }

func parseID(text string) (uint64, error) { return strconv.ParseUint(text, 10, 64) }

// text formats the value. It returns false for NULL.
func (v userVar) text() (string, bool) {
	if v.val.IsNull() {
		return "", false
	}
	return string(v.val.AppendText(nil, v.ft)), true
}
