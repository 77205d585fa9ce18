package logical

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Recursive is the recursive union of a recursive CTE. It returns the rows of Seed, and then runs Step in rounds (iterations). Each
// round reads the rows that the previous round added. The recursion ends when a round adds no rows.
//
//	Recursive(Seed, Step: Join(Working, t))
type Recursive struct {
	Name       string
	Seed, Step Node // their columns correspond to Out by position
	Out        []*scalar.Column
	Distinct   bool // UNION DISTINCT: duplicates of earlier rows are not added
}

// Working is the working table in the Step of a Recursive: the rows that the previous round added.
type Working struct {
	Of  *Recursive
	Out []*scalar.Column
}

func (n *Recursive) Columns() []*scalar.Column { return n.Out }
func (n *Working) Columns() []*scalar.Column   { return n.Out }
func (n *Recursive) Inputs() []Node            { return []Node{n.Seed, n.Step} }
func (n *Working) Inputs() []Node              { return nil }

// ReadsWorking reports whether n reads the working table of an enclosing Recursive.
func ReadsWorking(n Node) bool {
	switch n.(type) {
	case *Working:
		return true
	case *Recursive:
		return false
	}
	return slices.ContainsFunc(n.Inputs(), ReadsWorking)
}
