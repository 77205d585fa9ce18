package xpath

import (
	"slices"
	"strconv"
	"strings"
)

// value is a nodeSet in document order, a float64, a string or a bool.
type value any

type nodeSet []int

// context is the XPath evaluation context: the context node, and its position in a node set of the given size.
type context struct {
	doc            *Document
	node           int
	position, size int
}

// Path is a parsed expression.
type Path struct{ eval expression }

type expression func(c context) value

// Extract implements EXTRACTVALUE. It returns the text of the matching nodes, separated by spaces, or the value of a scalar
// expression.
func (p *Path) Extract(d *Document) string {
	found, ok := p.eval(context{doc: d}).(nodeSet)
	if !ok {
		return textOf(d, p.eval(context{doc: d}))
	}
	wanted := make(map[int]bool, len(found))
	for _, i := range found {
		wanted[i] = true
	}
	var out []string
	for i, n := range d.nodes {
		if n.kind == attribute && wanted[i] || n.kind == text && (wanted[i] || wanted[n.parent] && n.parent != 0) {
			out = append(out, n.text)
		}
	}
	return strings.Join(out, " ")
}

// Replace implements UPDATEXML. If the path matches exactly one node, it returns the document with that node replaced. Otherwise it
// returns the document unchanged. ok is false if the expression does not yield a node set.
func (p *Path) Replace(d *Document, with string) (_ string, ok bool) {
	found, ok := p.eval(context{doc: d}).(nodeSet)
	if !ok || len(found) != 1 {
		return d.src, ok
	}
	n := d.nodes[found[0]]
	return d.src[:n.from] + with + d.src[n.to:], true
}

func textOf(d *Document, v value) string {
	switch v := v.(type) {
	case nodeSet:
		if len(v) == 0 {
			return ""
		}
		return d.textOf(v[0])
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	case bool:
		if v {
			return "1"
		}
		return "0"
	default:
		return v.(string)
	}
}

// numberOf converts v to a number. Like MySQL, it uses the longest numeric prefix of a string.
func numberOf(d *Document, v value) float64 {
	if f, ok := v.(float64); ok {
		return f
	}
	s := strings.TrimSpace(textOf(d, v))
	for end := min(len(s), 64); end > 0; end-- {
		if f, err := strconv.ParseFloat(s[:end], 64); err == nil {
			return f
		}
	}
	return 0
}

func isTrue(d *Document, v value) bool {
	switch v := v.(type) {
	case nodeSet:
		return len(v) > 0
	case string:
		return v != ""
	}
	return numberOf(d, v) != 0
}

// compare evaluates a comparison. A comparison with a node set is true if it is true for any node of the set.
func compare(d *Document, op string, a, b value) bool {
	if !d.continues(1) {
		return true // which ends the loops over both sets
	}
	if set, ok := a.(nodeSet); ok {
		return slices.ContainsFunc(set, func(i int) bool { return compare(d, op, d.textOf(i), b) })
	}
	if set, ok := b.(nodeSet); ok {
		return slices.ContainsFunc(set, func(i int) bool { return compare(d, op, a, d.textOf(i)) })
	}
	s, text1 := a.(string)
	t, text2 := b.(string)
	if text1 && text2 && (op == "=" || op == "!=") {
		return (s == t) == (op == "=")
	}
	x, y := numberOf(d, a), numberOf(d, b)
	switch op {
	case "=":
		return x == y
	case "!=":
		return x != y
	case "<":
		return x < y
	case "<=":
		return x <= y
	case ">":
		return x > y
	default:
		return x >= y
	}
}

// step is an XPath location step.
type step struct {
	axis       string
	test       func(n *node) bool
	predicates []expression
}

// selectNodes returns the nodes that the step selects from the context node, in axis order.
func (s *step) selectNodes(c context) nodeSet {
	var found nodeSet
	d := c.doc
	if !d.continues(len(d.nodes)) {
		return nil
	}
	add := func(i int) {
		if s.test(&d.nodes[i]) {
			found = append(found, i)
		}
	}
	inside := func(own bool, each func(i int)) {
		if own {
			each(c.node)
		}
		for i := c.node + 1; i < len(d.nodes) && (c.node == 0 || d.nodes[i].from < d.nodes[c.node].to); i++ {
			each(i)
		}
	}
	switch s.axis {
	case "self":
		add(c.node)
	case "parent":
		if p := d.nodes[c.node].parent; p >= 0 {
			add(p)
		}
	case "ancestor", "ancestor-or-self":
		i := c.node
		if s.axis == "ancestor" {
			i = d.nodes[i].parent
		}
		for ; i >= 0; i = d.nodes[i].parent {
			add(i)
		}
	case "descendant", "descendant-or-self":
		inside(s.axis != "descendant", func(i int) {
			if d.nodes[i].kind != attribute || i == c.node {
				add(i)
			}
		})
	default: // child, attribute
		inside(false, func(i int) {
			if d.nodes[i].parent == c.node && (d.nodes[i].kind == attribute) == (s.axis == "attribute") {
				add(i)
			}
		})
	}
	for _, want := range s.predicates {
		found = filter(d, found, want)
	}
	return found
}

// filter returns the nodes for which a predicate is true. A numeric predicate selects by position.
func filter(d *Document, set nodeSet, predicate expression) nodeSet {
	var out nodeSet
	for i, n := range set {
		if !d.continues(1) {
			return nil
		}
		v := predicate(context{d, n, i + 1, len(set)})
		if position, ok := v.(float64); ok && position == float64(i+1) || !ok && isTrue(d, v) {
			out = append(out, n)
		}
	}
	return out
}

// walk applies steps in sequence, starting from a node set.
func walk(c context, from nodeSet, steps []*step) nodeSet {
	for _, s := range steps {
		var next nodeSet
		for _, n := range from {
			if next = append(next, s.selectNodes(context{doc: c.doc, node: n})...); len(next) > 2*len(c.doc.nodes) {
				slices.Sort(next)
				next = slices.Compact(next)
			}
		}
		slices.Sort(next)
		from = slices.Compact(next)
	}
	return from
}
