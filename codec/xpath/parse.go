package xpath

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// nestingMax limits the nesting depth of parentheses and predicates.
const nestingMax = 200

// parser is a recursive-descent parser for XPath expressions.
type parser struct {
	src   string
	pos   int
	depth int
}

// PathError is a syntax error in an XPath expression. Rest is the unparsed remainder.
type PathError struct{ Rest string }

func (e *PathError) Error() string { return fmt.Sprintf("XPATH syntax error: '%s'", e.Rest) }

// Compile parses a path or expression.
func Compile(src string) (_ *Path, err error) {
	p := &parser{src: src}
	defer func() {
		switch raised := recover().(type) {
		case nil:
		case *PathError: // raised by parser.fail
			err = raised
		default:
			panic(raised)
		}
	}()
	e := p.binary(0)
	if p.skipSpace(); p.pos < len(src) {
		p.fail()
	}
	return &Path{e}, nil
}

func (p *parser) fail() { panic(&PathError{p.src[min(p.pos, len(p.src)):]}) }

func (p *parser) skipSpace() {
	for p.pos < len(p.src) && strings.IndexByte(" \t\r\n", p.src[p.pos]) >= 0 {
		p.pos++
	}
}

// accept consumes the symbol or keyword s if it is next in the input, and reports whether it did.
func (p *parser) accept(s string) bool {
	p.skipSpace()
	if !strings.HasPrefix(p.src[p.pos:], s) {
		return false
	}
	if after := p.pos + len(s); isNameByte(s[0]) && after < len(p.src) && isNameByte(p.src[after]) {
		return false // s is only the prefix of a longer name
	}
	p.pos += len(s)
	return true
}

func (p *parser) expect(s string) {
	if !p.accept(s) {
		p.fail()
	}
}

// operators lists the binary operators from lowest to highest precedence. Within a level, an operator comes before its prefixes.
var operators = [][]string{{"or"}, {"and"}, {"!=", "="}, {"<=", ">=", "<", ">"}, {"+", "-"}, {"*", "div", "mod"}}

func (p *parser) binary(level int) expression {
	if level == len(operators) {
		return p.unary()
	}
	first := p.binary(level + 1)
	var rest []operand
	for {
		i := slices.IndexFunc(operators[level], p.accept)
		if i < 0 {
			return chain(first, rest)
		}
		rest = append(rest, operand{operators[level][i], p.binary(level + 1)})
	}
}

// operand is the right side of a binary operator.
type operand struct {
	op   string
	eval expression
}

// chain applies operators from left to right. It is a loop, because a long chain would overflow the stack.
func chain(first expression, rest []operand) expression {
	if len(rest) == 0 {
		return first
	}
	return func(c context) value {
		v := first(c)
		for i := 0; i < len(rest) && c.doc.continues(1); i++ {
			v = rest[i].apply(c, v)
		}
		return v
	}
}

func (r operand) apply(c context, left value) value {
	switch r.op {
	case "or":
		return isTrue(c.doc, left) || isTrue(c.doc, r.eval(c))
	case "and":
		return isTrue(c.doc, left) && isTrue(c.doc, r.eval(c))
	case "+", "-", "*", "div", "mod":
		return calculate(r.op, numberOf(c.doc, left), numberOf(c.doc, r.eval(c)))
	case "|":
		x, ok1 := left.(nodeSet)
		y, ok2 := r.eval(c).(nodeSet)
		if !ok1 || !ok2 {
			return nodeSet{}
		}
		both := slices.Concat(x, y)
		slices.Sort(both)
		return slices.Compact(both)
	}
	return compare(c.doc, r.op, left, r.eval(c))
}

func calculate(op string, a, b float64) float64 {
	switch op {
	case "+":
		return a + b
	case "-":
		return a - b
	case "*":
		return a * b
	case "div":
		return a / b
	default:
		return math.Mod(a, b)
	}
}

func (p *parser) unary() expression {
	if p.depth++; p.depth > nestingMax {
		p.fail()
	}
	defer func() { p.depth-- }()
	if p.accept("-") {
		e := p.unary()
		return func(c context) value { return -numberOf(c.doc, e(c)) }
	}
	first := p.path()
	var rest []operand
	for p.accept("|") {
		rest = append(rest, operand{"|", p.path()})
	}
	return chain(first, rest)
}

// path parses a location path, or a primary expression that location steps may follow.
func (p *parser) path() expression {
	p.skipSpace()
	if e := p.primary(); e != nil {
		steps := p.steps()
		if len(steps) == 0 {
			return e
		}
		return func(c context) value {
			from, _ := e(c).(nodeSet)
			return walk(c, from, steps)
		}
	}
	if strings.HasPrefix(p.src[p.pos:], "/") {
		steps := p.steps()
		return func(c context) value { return walk(c, nodeSet{0}, steps) }
	}
	steps := append([]*step{p.step()}, p.steps()...)
	return func(c context) value { return walk(c, nodeSet{c.node}, steps) }
}

func anyNode(*node) bool { return true }

// steps parses the location steps that follow "/" or "//".
func (p *parser) steps() (out []*step) {
	for {
		switch {
		case p.accept("//"):
			out = append(out, &step{axis: "descendant-or-self", test: anyNode}, p.step())
		case p.accept("/"):
			out = append(out, p.step())
		default:
			return out
		}
	}
}

var axes = []string{"child", "attribute", "self", "parent", "ancestor", "ancestor-or-self", "descendant", "descendant-or-self"}

func (p *parser) step() *step {
	s := &step{axis: "child"}
	switch {
	case p.accept(".."):
		return &step{axis: "parent", test: anyNode}
	case p.accept("."):
		s.axis, s.test = "self", anyNode
	case p.accept("@"):
		s.axis = "attribute"
	default:
		at := p.pos
		if name := p.name(); name != "" && p.accept("::") && slices.Contains(axes, name) {
			s.axis = name
		} else {
			p.pos = at
		}
	}
	if s.test == nil {
		s.test = p.nodeTest(s.axis)
	}
	for p.accept("[") {
		s.predicates = append(s.predicates, p.binary(0))
		p.expect("]")
	}
	return s
}

func (p *parser) nodeTest(axis string) func(*node) bool {
	own := element
	if axis == "attribute" {
		own = attribute
	}
	if p.accept("*") {
		return func(n *node) bool { return n.kind == own }
	}
	name := p.name()
	if name == "" {
		p.fail()
	}
	if (name == "text" || name == "node") && p.accept("(") {
		p.expect(")")
		if name == "node" {
			return anyNode
		}
		return func(n *node) bool { return n.kind == text }
	}
	return func(n *node) bool { return n.kind == own && n.name == name }
}

func isNameByte(c byte) bool {
	return c == '_' || c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'z' || c >= 0x80
}

// name parses a name, which may have a namespace prefix.
func (p *parser) name() string {
	p.skipSpace()
	from := p.pos
	for p.pos < len(p.src) {
		c := p.src[p.pos]
		inner := p.pos > from && (c == '-' || c == '.' || c == ':' && !strings.HasPrefix(p.src[p.pos:], "::"))
		if !isNameByte(c) && !inner || p.pos == from && c >= '0' && c <= '9' {
			break
		}
		p.pos++
	}
	return p.src[from:p.pos]
}

// primary parses a literal, a function call or a parenthesized expression. It returns nil if the input continues with a path.
func (p *parser) primary() expression {
	if p.pos >= len(p.src) {
		p.fail()
	}
	switch c := p.src[p.pos]; {
	case c == '(':
		p.pos++
		e := p.binary(0)
		p.expect(")")
		return e
	case c == '"' || c == '\'':
		n := strings.IndexByte(p.src[p.pos+1:], c)
		if n < 0 {
			p.fail()
		}
		s := p.src[p.pos+1 : p.pos+1+n]
		p.pos += n + 2
		return func(context) value { return s }
	case c >= '0' && c <= '9':
		from := p.pos
		for p.pos < len(p.src) && (p.src[p.pos] == '.' || p.src[p.pos] >= '0' && p.src[p.pos] <= '9') {
			p.pos++
		}
		f, err := strconv.ParseFloat(p.src[from:p.pos], 64)
		if err != nil {
			p.fail()
		}
		return func(context) value { return f }
	}
	at := p.pos
	name := p.name()
	if f := functions[name]; f != nil && p.accept("(") {
		return f(p)
	}
	p.pos = at
	return nil
}

var functions map[string]func(p *parser) expression

func init() {
	constant := func(v value) func(p *parser) expression {
		return func(p *parser) expression {
			p.expect(")")
			return func(context) value { return v }
		}
	}
	one := func(f func(c context, v value) value) func(p *parser) expression {
		return func(p *parser) expression {
			e := p.binary(0)
			p.expect(")")
			return func(c context) value { return f(c, e(c)) }
		}
	}
	functions = map[string]func(p *parser) expression{
		"true": constant(true), "false": constant(false),
		"position": func(p *parser) expression { p.expect(")"); return func(c context) value { return float64(c.position) } },
		"last":     func(p *parser) expression { p.expect(")"); return func(c context) value { return float64(c.size) } },
		"not":      one(func(c context, v value) value { return !isTrue(c.doc, v) }),
		"boolean":  one(func(c context, v value) value { return isTrue(c.doc, v) }),
		"number":   one(func(c context, v value) value { return numberOf(c.doc, v) }),
		"floor":    one(func(c context, v value) value { return math.Floor(numberOf(c.doc, v)) }),
		"ceiling":  one(func(c context, v value) value { return math.Ceil(numberOf(c.doc, v)) }),
		"round":    one(func(c context, v value) value { return math.Round(numberOf(c.doc, v)) }),
		"count": one(func(_ context, v value) value {
			set, _ := v.(nodeSet)
			return float64(len(set))
		}),
		"sum": one(func(c context, v value) value {
			set, _ := v.(nodeSet)
			total := 0.0
			for _, i := range set {
				total += numberOf(c.doc, c.doc.textOf(i))
			}
			return total
		}),
		"string-length": one(func(c context, v value) value { return float64(len([]rune(textOf(c.doc, v)))) }),
		"contains": func(p *parser) expression {
			a := p.binary(0)
			p.expect(",")
			b := p.binary(0)
			p.expect(")")
			return func(c context) value { return strings.Contains(textOf(c.doc, a(c)), textOf(c.doc, b(c))) }
		},
	}
}
