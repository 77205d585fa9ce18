package mysqlimport

import (
	"encoding/hex"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Servers print the same definition in different ways, so Verify compares a normal form of SHOW CREATE TABLE.

// tableShape is the normal form of a table's definition.
type tableShape struct {
	columns []columnShape
	// constraints has the indexes, foreign keys and checks without their names.
	constraints []string
}

type columnShape struct {
	// definition has the type and the attributes other than the default.
	definition   string
	defaultValue string
}

// compareDefinitions describes how the definition of a table differs from that of its copy, which has the same columns. The texts
// are the output of SHOW CREATE TABLE. skipped names what a server does not print exactly.
func compareDefinitions(source, copied *table, sourceText, copiedText string) (differences, skipped []string) {
	a, b := shapeOf(source, sourceText), shapeOf(copied, copiedText)
	if len(a.columns) != len(source.columns) || len(b.columns) != len(source.columns) {
		return []string{fmt.Sprintf("%s: its definition cannot be compared, or has changed meanwhile", source)}, nil
	}
	differ := func(what, there, here string) {
		switch {
		case there == here:
		case isInexact(there, here) || isInexact(here, there):
			skipped = append(skipped, fmt.Sprintf("%s: %s %s, which is not printed exactly", source, what, strings.ToValidUTF8(there, "?")))
		default:
			differences = append(differences, fmt.Sprintf("%s differs: %s %s at the source, %s in the cluster", source, what, there, here))
		}
	}
	for i, c := range source.columns {
		differ("column "+c.name+" is", a.columns[i].definition, b.columns[i].definition)
		differ("the default of column "+c.name+" is", a.columns[i].defaultValue, b.columns[i].defaultValue)
	}
	differ("it has", lacking(a.constraints, b.constraints), lacking(b.constraints, a.constraints))
	return differences, skipped
}

// isInexact reports whether printed can be the text exact, with "?" for characters or bytes that the server cannot print.
func isInexact(printed, exact string) bool {
	ascii := func(text string) string {
		return strings.Map(func(r rune) rune {
			if r == '?' || r >= utf8.RuneSelf {
				return -1
			}
			return r
		}, text)
	}
	return strings.Count(printed, "?") > strings.Count(exact, "?") && !isASCII(exact) && ascii(printed) == ascii(exact)
}

func isASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf })
}

// lacking prints the elements of list that other does not have as often.
func lacking(list, other []string) string {
	list = slices.Sorted(slices.Values(list))
	for _, text := range other {
		if i := slices.Index(list, text); i >= 0 {
			list = slices.Delete(list, i, i+1)
		}
	}
	return "[" + strings.Join(list, ", ") + "]"
}

// clause is a sequence of tokens of a definition.
type clause []syntax.Part

// find returns the tokens after the first sequence of words that is outside of the clause's parentheses.
func (c clause) find(words ...string) (rest clause, found bool) {
	for i := 0; i+len(words) <= len(c); i++ {
		if c[i].Depth == c[0].Depth &&
			slices.EqualFunc(c[i:i+len(words)], words, func(p syntax.Part, w string) bool { return p.Word == w }) {
			return c[i+len(words):], true
		}
	}
	return nil, false
}

// enclosed returns the tokens in the first pair of parentheses, and those after it.
func (c clause) enclosed() (inner, rest clause) {
	rest, _ = c.find("(")
	end := slices.IndexFunc(rest, func(p syntax.Part) bool { return p.Depth == c[0].Depth })
	if end < 0 {
		return nil, nil
	}
	return rest[:end], rest[end+1:]
}

// split returns the elements of a list.
func (c clause) split() (list []clause) {
	for len(c) > 0 {
		rest, more := c.find(",")
		if !more {
			return append(list, c)
		}
		list, c = append(list, c[:len(c)-len(rest)-1]), rest
	}
	return list
}

// String prints the tokens in one spelling: in lower case, without introducers, and with plain quotes.
func (c clause) String() string {
	var b strings.Builder
	for i, p := range c {
		if strings.HasPrefix(p.Word, "_") && p.Word != "_binary" && i+1 < len(c) && c[i+1].Kind == syntax.String {
			continue
		}
		if i > 0 && p.From > c[i-1].To() {
			b.WriteByte(' ')
		}
		switch name, _ := p.Identifier(); p.Kind {
		case syntax.String:
			b.WriteString(quoteValue(p.Value(0)))
		case syntax.Name:
			b.WriteString(strings.ToLower(name))
		default:
			b.WriteString(strings.ToLower(p.Text))
		}
	}
	return b.String()
}

func quoteValue(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// expression prints an expression with all parentheses and the canonical names of functions, if the cluster can parse it.
func (c clause) expression() string {
	var b strings.Builder
	for i, p := range c {
		if i > 0 && p.From > c[i-1].To() {
			b.WriteByte(' ')
		}
		b.WriteString(p.Text)
	}
	if node, err := schema.ParseExpr(b.String()); err == nil {
		if text, err := schema.ExprText(node); err == nil {
			c = syntax.Parts(text, 0)
		}
	}
	return c.String()
}

func shapeOf(t *table, definition string) (s tableShape) {
	body, _ := clause(syntax.Parts(definition, 0)).enclosed()
	for _, item := range body.split() {
		if len(item) == 0 {
			continue
		}
		isColumn := item[0].Kind == syntax.Name
		if isColumn && len(s.columns) < len(t.columns) {
			s.columns = append(s.columns, t.columns[len(s.columns)].shape(item))
		}
		if rest, isCheck := item.find("check"); isCheck {
			inner, rest := rest.enclosed()
			// MariaDB adds a JSON_VALID check to a JSON column.
			if text := inner.expression(); !strings.HasPrefix(text, "json_valid(") {
				s.constraints = append(s.constraints, strings.TrimSpace("check "+text+" "+rest.String()))
			}
		} else if rest, isForeign := item.find("foreign", "key"); isForeign {
			s.constraints = append(s.constraints, foreignKeyShape(rest, t.db))
		} else if !isColumn {
			s.constraints = append(s.constraints, indexShape(item))
		}
	}
	return s
}

func (c clause) keyParts() string {
	var parts []string
	for _, part := range c.split() {
		if len(part) > 0 && part[0].Word == "(" {
			inner, _ := part.enclosed()
			parts = append(parts, inner.expression())
		} else {
			parts = append(parts, strings.TrimSuffix(part.String(), " desc"))
		}
	}
	return "(" + strings.Join(parts, ",") + ")"
}

func indexShape(item clause) string {
	parts, _ := item.enclosed()
	return strings.TrimPrefix(item[0].Word+" key ", "key ") + parts.keyParts()
}

func foreignKeyShape(c clause, db string) string {
	columns, rest := c.enclosed()
	rest, _ = rest.find("references")
	parent := rest[:max(slices.IndexFunc(rest, func(p syntax.Part) bool { return p.Word == "(" }), 0)]
	keys, actions := rest.enclosed()
	text := "foreign key " + columns.keyParts() + " to " +
		strings.TrimPrefix(parent.String(), strings.ToLower(db)+".") + keys.keyParts()
	for _, event := range []string{"delete", "update"} {
		for _, action := range []string{"cascade", "set null", "set default"} {
			if _, found := actions.find(strings.Fields("on " + event + " " + action)...); found {
				text += " on " + event + " " + action
			}
		}
	}
	return text
}

// shape returns the normal form of the column, whose definition is item.
func (c column) shape(item clause) columnShape {
	s := columnShape{definition: c.comparedType(item), defaultValue: "null"}
	if rest, generated := item.find("as"); generated {
		inner, _ := rest.enclosed()
		s.definition += " as " + inner.expression() + map[bool]string{true: " stored", false: " virtual"}[c.stored]
	}
	for _, attribute := range []string{"auto_increment", "on update", "invisible"} {
		if _, found := item.find(strings.Fields(attribute)...); found {
			s.definition += " " + attribute
		}
	}
	if rest, _ := item.find("default"); len(rest) > 0 {
		end := slices.IndexFunc(rest, func(p syntax.Part) bool {
			return p.Depth == rest[0].Depth && slices.Contains([]string{"on", "comment", "check", "invisible", "auto_increment"}, p.Word)
		})
		if end > 0 {
			rest = rest[:end]
		}
		s.defaultValue = c.comparedDefault(rest)
	}
	return s
}

// comparedType returns the type of the column without the display width of integers.
func (c column) comparedType(item clause) string {
	text := c.kind
	if len(item) > 2 && item[2].Word == "(" && !strings.HasSuffix(c.kind, "int") && c.kind != "year" {
		parameters, _ := item.enclosed()
		text += "(" + parameters.String() + ")"
	}
	for _, attribute := range []string{"unsigned", "zerofill"} {
		if _, found := item.find(attribute); found {
			text += " " + attribute
		}
	}
	if c.charset != "" && c.charset != "binary" && c.kind != "json" {
		text += " " + strings.Replace(c.collation, "utf8mb3", "utf8", 1)
	}
	if !c.nullable && !c.generated {
		text += " not null"
	}
	return text
}

// comparedDefault returns the normal form of a default. MySQL quotes numbers, and MariaDB does not.
func (c column) comparedDefault(value clause) string {
	if inner, rest := value.enclosed(); value[0].Word == "(" && len(rest) == 0 && len(inner) > 0 {
		return c.comparedDefault(inner)
	}
	if len(value) == 2 && strings.HasPrefix(value[0].Word, "_") {
		value = value[1:]
	}
	text, last := value.String(), value[len(value)-1]
	switch digits, isHex := strings.CutPrefix(strings.Replace(text, "x'", "0x", 1), "0x"); {
	case len(value) == 1 && last.Kind == syntax.String:
		text = last.Value(0)
	case last.Kind != syntax.Number || len(value) > 2:
		return value.expression()
	case isHex:
		if bytes, err := hex.DecodeString(strings.TrimSuffix(digits, "'")); err == nil {
			text = string(bytes)
		}
	}
	switch number, err := strconv.ParseFloat(text, 64); {
	case c.kind == "binary":
		text = strings.TrimRight(text, "\x00")
	case err != nil:
	case c.kind == "float", c.kind == "double": // the source prints no more digits
		return strconv.FormatFloat(number, 'g', map[string]int{"float": 6, "double": 15}[c.kind], 64)
	case c.kind == "decimal", c.kind == "year", strings.HasSuffix(c.kind, "int"):
		scale, _ := strconv.Atoi(c.scale) // 0 for a YEAR
		if exact, ok := new(big.Rat).SetString(text); ok {
			return exact.FloatString(scale)
		}
	}
	return quoteValue(text)
}
