package expr

import (
	"bytes"

	"github.com/pingcap/tipb/go-tipb"
)

// SQL evaluates the operand of CASE x WHEN, BETWEEN or IN once, but the planner expands these into several comparisons that each
// contain it. For a volatile operand, the planner marks its copies and the call that encloses them in tipb.Expr.val. Stores that
// predate the marks ignore them.
const (
	// ScopeMark is the val of the enclosing call.
	ScopeMark = "scree.scope"
	// SharedMark, followed by a number that is unique in the statement, is the val of each copy of an operand.
	SharedMark = "scree.shared."
)

// scopeNode evaluates the shared operands for all of its rows, and then the call that uses them.
type scopeNode struct {
	node
	operands []*sharedNode
}

func (s *scopeNode) eval(in *input) (*vec, error) {
	for _, o := range s.operands {
		var err error
		if o.result, err = o.operand.eval(in); err != nil {
			return nil, err
		}
	}
	return s.node.eval(in)
}

// sharedNode returns the result that its scope has computed, which is defined for every subset of the scope's rows.
type sharedNode struct {
	mark    string
	operand node
	result  *vec
}

func (s *sharedNode) typ() *tipb.FieldType      { return s.operand.typ() }
func (s *sharedNode) eval(*input) (*vec, error) { return s.result, nil }

// markedCall compiles a call that may be a scope or a shared operand.
func (c *compiler) markedCall(e *tipb.Expr, depth int) (node, error) {
	scope := c.scope
	if scope == nil || !bytes.HasPrefix(e.Val, []byte(SharedMark)) {
		return c.scopedCall(e, depth)
	}
	defer func() { c.sole = manyColumns }()
	for _, o := range scope.operands {
		if o.mark == string(e.Val) {
			return o, nil
		}
	}
	operand, err := c.call(e, depth)
	if err != nil {
		return nil, err
	}
	shared := &sharedNode{mark: string(e.Val), operand: operand}
	scope.operands = append(scope.operands, shared)
	return shared, nil
}

func (c *compiler) scopedCall(e *tipb.Expr, depth int) (_ node, err error) {
	if string(e.Val) != ScopeMark {
		return c.call(e, depth)
	}
	enclosing, scope := c.scope, &scopeNode{}
	c.scope = scope
	scope.node, err = c.call(e, depth)
	c.scope = enclosing
	return scope, err
}
