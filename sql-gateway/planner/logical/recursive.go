package logical

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Recursive is a recursive common table expression: the rows of Seed, and then, round by round, those that Step makes of the rows
// that the round before has added, until a round adds none.
type Recursive struct {
	Name       string
	Seed, Step Node // with columns like Out
	Out        []*scalar.Column
	Distinct   bool // UNION: a row like an earlier one is not added
}

// Working is, inside of the Step of a Recursive, the rows that the round before has added.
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
