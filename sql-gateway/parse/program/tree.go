package program

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"
)

// Program is the compiled body of a stored program. It belongs to one session and is not safe for concurrent use.
type Program struct {
	Kind Kind
	Name string
	Body Statement
	// Variables lists the parameters and then all local variables. A variable's index is its slot at run time.
	Variables []*Variable
	// Params lists the parameters, which are the first entries of Variables.
	Params []Param
	// Columns lists the columns of a trigger's table.
	Columns []*Variable
	// Cursors is the number of cursor slots.
	Cursors int
	// Returns describes the result of a function.
	Returns *Variable
	// Formula is the expression of a function whose body is one RETURN, unless preventsFormula finds something in it.
	Formula *SQL
	// Uses has the names that the body refers to.
	Uses Uses
}

// Param is a parameter of a procedure or function.
type Param struct {
	// In is true if the caller passes a value, and Out if the caller receives one. INOUT sets both.
	In, Out bool
	*Variable
}

// Variable is a local variable or parameter.
type Variable struct {
	Name    string
	Type    *tipb.FieldType
	Default *SQL // nil means NULL
	Slot    int  // its index in Program.Variables
	Hidden  bool // a column that programs cannot name
}

// Place refers to something that a program reads or assigns: a local variable, a column of a trigger's NEW or OLD row, or a user
// variable.
type Place struct {
	Kind PlaceKind
	// Index is the index of the variable in Program.Variables, or the offset of the column.
	Index int
	// User is the name of a user variable, in lower case and without @.
	User string
}

// PlaceKind identifies what a Place refers to.
type PlaceKind uint8

// The values of PlaceKind.
const (
	Local PlaceKind = iota
	NewRow
	OldRow
	UserVar
)

// SQL is an embedded statement or expression that the SQL engine executes. Its parameters are bound to the values of Reads.
type SQL struct {
	Text string
	// Key identifies the statement in the plan cache. It distinguishes statements that have the same text but in which different
	// names resolve to variables.
	Key string
	// Node is set for a statement and Expr for an expression. The other one is nil.
	Node ast.StmtNode
	Expr ast.ExprNode
	// Pure is true if Expr depends only on Reads. Such an expression refers to its inputs as columns named by ArgumentName, not as
	// parameter markers.
	Pure bool
	// Typed is set for a Program.Formula. It is Expr with the inputs as columns, which have the declared types of their variables.
	Typed ast.ExprNode
	// Reads lists the variable that supplies each parameter.
	Reads []Place
	// Into lists the targets of SELECT ... INTO, which receive the query's single row.
	Into []Place
	// Kept is reserved for the session, which caches the prepared statement or compiled expression here.
	Kept any
}

// Statement is a node of a program's tree: *SQL or one of the statement types below.
type Statement interface{}

// Statement types and their components.
type (
	// Block is BEGIN ... END.
	Block struct {
		Label     string
		Variables []*Variable
		Cursors   []*Cursor
		Handlers  []*Handler
		Body      []Statement
	}

	// If is IF or CASE. A simple CASE compiles to an Assign of its operand followed by an If.
	If struct {
		Branches []Branch
		Else     []Statement
		// Case is true for a CASE without ELSE, which raises an error if no branch matches.
		Case bool
	}

	// Branch is a condition and the statements that run if it is true.
	Branch struct {
		Condition *SQL
		Body      []Statement
	}

	// Loop is LOOP, WHILE or REPEAT.
	Loop struct {
		Label string
		While *SQL // nil except for WHILE
		Until *SQL // nil except for REPEAT
		Body  []Statement
	}

	// Jump is LEAVE, or ITERATE if Again is set.
	Jump struct {
		Label string
		Again bool
	}

	// Return is RETURN in a function.
	Return struct{ Value *SQL }

	// Assign assigns the value of an expression to one variable.
	Assign struct {
		To    Place
		Value *SQL
	}

	// Sequence is a list of statements that run in order, such as the assignments of one SET.
	Sequence []Statement

	// Cursor is a declared cursor.
	Cursor struct {
		Name  string
		Query *SQL
		Slot  int
	}

	// Open, Close and Fetch are the cursor statements.
	Open  struct{ *Cursor }
	Close struct{ *Cursor }
	Fetch struct {
		*Cursor
		Into []Place
	}

	// Handler is a condition handler declared in a block.
	Handler struct {
		// Exit is true for an EXIT handler, which ends the declaring block, and false for a CONTINUE handler.
		Exit       bool
		Conditions []Condition
		Body       Statement
	}

	// Call is CALL.
	Call struct {
		Name Name
		Args []*SQL
		// Out has one entry per argument: the variable that the argument names, or nil for any other expression.
		Out []*Place
	}

	// Signal is SIGNAL, or RESIGNAL if Again is set.
	Signal struct {
		Condition *Condition // nil if RESIGNAL keeps the current condition
		Items     []SignalItem
		Again     bool
	}

	// SignalItem is one assignment of SIGNAL ... SET.
	SignalItem struct {
		Name  string
		Value *SQL
	}

	// Diagnostics is GET DIAGNOSTICS.
	Diagnostics struct {
		Stacked bool
		// Number is the condition number. It is nil if the statement reads statement information.
		Number *SQL
		Items  []DiagnosticsItem
	}

	// DiagnosticsItem is an assignment in GET DIAGNOSTICS.
	DiagnosticsItem struct {
		To   Place
		Name string
	}
)

// Condition specifies a condition in a handler declaration or SIGNAL: an error code, an SQLSTATE, or a class of SQLSTATEs.
type Condition struct {
	Code  uint16
	State string
	Class Class
}

// Class is a class of conditions.
type Class uint8

// The condition classes that a handler can name.
const (
	NoClass Class = iota
	SQLWarning
	NotFound
	SQLException
)
