// Package scalar has typed expressions over columns that are known by identity, and what makes them: the tables of SQL functions, the
// rules of coercion and collation, and the folding of constants.
package scalar

import (
	"fmt"
	"strings"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Context is what expressions are built with.
type Context struct {
	DB   string // current database
	Vars Vars
	// Expr evaluates constants while planning; its flags and modes go into the DAGs.
	Expr *expr.Context
}

// Builder makes the expressions of one statement.
type Builder struct {
	Ctx      *Context
	nextID   int
	ConnType *tipb.FieldType // of string literals
	// Defaults replace the session's default collations within a view. They are zero elsewhere.
	Defaults schema.CollationDefaults
	// Frozen selects schema.FrozenRules, by which gateways of 0.8.0 compute the expressions of tables. Both releases write the same
	// indexes during a rolling upgrade. Release 0.10 deletes this field and every branch on it.
	Frozen bool
	// Superseded is set while processes of 0.8.0 may evaluate the expressions; see supersedes.
	Superseded bool
	// Acts: there are expressions with effects, see Expr.HasEffect.
	Acts bool
	// BeyondMySQL is set if the statement has names or operands that MySQL refuses before it runs. See schema.View.BeyondMySQL.
	BeyondMySQL bool
	// GetsLock is set if an expression calls GET_LOCK.
	GetsLock bool
	// Functions are the qualified names of the stored functions that are called and not inlined.
	Functions []string
	// Params are the parameters that constants stand for, each behind those that it is computed from.
	Params []*Parameter
	// sharedOperands counts the operands that EvaluateOnce has marked.
	sharedOperands int
}

// NewBuilder makes one for a statement.
func NewBuilder(ctx *Context) *Builder {
	b := &Builder{Ctx: ctx, ConnType: new(*binText), Superseded: ctx.Expr != nil && dag.Supersedes(ctx.Expr.Flags)}
	if ctx.Vars == nil {
		return b
	}
	if name, ok := ctx.Vars.SysVar("collation_connection", false); ok {
		b.setCollation(name)
	}
	return b
}

func (b *Builder) setCollation(name string) {
	if id, ok := CollationID(strings.ToLower(name)); ok {
		b.ConnType.Collate, b.ConnType.Charset = id, value.CharsetOf(id)
		b.ConnType = b.Named(b.ConnType)
	}
}

// UseCollation replaces the connection's collation by that of a stored definition, until restore is called.
func (b *Builder) UseCollation(name string) (restore func()) {
	outer, inner := b.ConnType, *b.ConnType
	b.ConnType = &inner
	b.setCollation(name)
	return func() { b.ConnType = outer }
}

// NewColumn makes a column; without a name it gets a number.
func (b *Builder) NewColumn(ft *tipb.FieldType, name string) *Column {
	b.nextID++
	if name == "" {
		name = fmt.Sprintf("Column#%d", b.nextID)
	}
	return &Column{ID: b.nextID, Type: ft, Name: name}
}

// ColumnOf makes a column that carries the values of e.
func (b *Builder) ColumnOf(e *Expr) *Column {
	e.fixLength()
	c := b.NewColumn(e.Type, "")
	c.InheritCoercion(e)
	return c
}

// Vars are session state that expressions can read.
type Vars interface {
	// SysVar returns a system variable's value as text; ok is false for an unknown one (error 1193).
	SysVar(name string, global bool) (val string, ok bool)
	UserVar(name string) (datum.Datum, *tipb.FieldType)
	// Info answers DATABASE(), USER(), CURRENT_USER(), CONNECTION_ID(), VERSION(), LAST_INSERT_ID(), ROW_COUNT(), FOUND_ROWS().
	Info(name string) (datum.Datum, bool)
	Now() time.Time // the statement's time, in the session's zone
}

// Enabled reports whether the statement may use an optimizer rule.
func (b *Builder) Enabled(rule optimization.ID) bool { return b.Ctx.Expr.Enabled(rule) }

// Apply is Enabled for a rule whose other preconditions already hold: it also counts the application.
func (b *Builder) Apply(rule optimization.ID) bool { return b.Ctx.Expr.Apply(rule) }

// MinRows returns the number of rows from which a rule pays off: normal, or 1 if the statement has disabled size thresholds.
func (b *Builder) MinRows(normal float64) float64 { return expr.Threshold(b.Ctx.Expr, normal, 1) }
