package program

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"
)

// Program is a compiled body. One session uses it.
type Program struct {
	Kind Kind
	Name string
	Body Statement
	// Variables are all that a run has, parameters first.
	Variables []*Variable
	// Params is how many of them are parameters.
	Params []Param
	// Columns are those of a trigger's table.
	Columns []*Variable
	cursors int
	// Returns is the result of a function.
	Returns *Variable
}

// Param is a parameter of a procedure or function.
type Param struct {
	// In and Out say whether a value comes from and goes to the caller.
	In, Out bool
	*Variable
}

// Variable is a local variable or parameter.
type Variable struct {
	Name    string
	Type    *tipb.FieldType
	Default *SQL // nil: NULL
	slot    int
}

// Place is where a value is read or assigned: a variable, a column of the row that a trigger is about, or a user variable.
type Place struct {
	Kind PlaceKind
	// Index is that of the variable in Program.Variables, or of the column.
	Index int
	// User is the name of a user variable, in lower case and without @.
	User string
}

// PlaceKind is a kind of place.
type PlaceKind uint8

// The kinds of places.
const (
	Local PlaceKind = iota
	NewRow
	OldRow
	UserVar
)

// SQL is a statement or an expression for the SQL engine. Its parameters are the values of Reads.
type SQL struct {
	Text string
	// Key tells the statement from others with the same text, in which other names are variables.
	Key string
	// Node is the statement, Expr the expression: one of them is nil.
	Node ast.StmtNode
	Expr ast.ExprNode
	// Pure: Expr depends on nothing but Reads. Instead of parameters it has columns, which ArgumentName names.
	Pure bool
	// Reads are the places that the parameters come from.
	Reads []Place
	// Into are the places that the one row of a query goes to.
	Into []Place
	// Kept is for the host.
	Kept any
}

// Statement is one of a program.
type Statement interface{}

// Types of statements.
type (
	// Block is BEGIN ... END.
	Block struct {
		Label     string
		Variables []*Variable
		Cursors   []*Cursor
		Handlers  []*Handler
		Body      []Statement
	}

	// If is IF, and CASE without a value.
	If struct {
		Branches []Branch
		Else     []Statement
		// Case: it is an error if no branch is taken.
		Case bool
	}

	// Branch is a condition with what is done if it holds.
	Branch struct {
		Condition *SQL
		Body      []Statement
	}

	// Loop is LOOP, WHILE and REPEAT.
	Loop struct {
		Label string
		While *SQL // nil: true
		Until *SQL // nil: never
		Body  []Statement
	}

	// Jump is LEAVE or ITERATE.
	Jump struct {
		Label string
		Again bool
	}

	// Return ends a function.
	Return struct{ Value *SQL }

	// Assign sets one place.
	Assign struct {
		To    Place
		Value *SQL
	}

	// Sequence are the assignments of one SET.
	Sequence []Statement

	// Cursor is a declared cursor.
	Cursor struct {
		Name  string
		Query *SQL
		slot  int
	}

	// Open, Fetch and Close are those of a cursor.
	Open  struct{ *Cursor }
	Close struct{ *Cursor }
	Fetch struct {
		*Cursor
		Into []Place
	}

	// Handler is what a block does about conditions.
	Handler struct {
		// Exit: the block ends after it.
		Exit       bool
		Conditions []Condition
		Body       Statement
	}

	// Call is CALL.
	Call struct {
		Name Name
		Args []*SQL
		// Out are the places that arguments name; nil for other expressions.
		Out []*Place
	}

	// Signal is SIGNAL and RESIGNAL.
	Signal struct {
		Condition *Condition // nil: RESIGNAL as it was
		Items     []SignalItem
		Again     bool
	}

	// SignalItem is an item of SET in SIGNAL.
	SignalItem struct {
		Name  string
		Value *SQL
	}

	// Diagnostics is GET DIAGNOSTICS.
	Diagnostics struct {
		Stacked bool
		// Number is that of the condition; nil: it asks about the statement.
		Number *SQL
		Items  []DiagnosticsItem
	}

	// DiagnosticsItem is an assignment in GET DIAGNOSTICS.
	DiagnosticsItem struct {
		To   Place
		Name string
	}
)

// Condition is what a handler handles, or SIGNAL raises: an error code, an SQLSTATE, or a class of these.
type Condition struct {
	Code  uint16
	State string
	Class Class
}

// Class is a class of conditions.
type Class uint8

// The classes that handlers name.
const (
	NoClass Class = iota
	SQLWarning
	NotFound
	SQLException
)
