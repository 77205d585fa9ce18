package tablediff

import (
	"encoding/hex"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// tableShape is the normal form of a table's definition.
type tableShape struct {
	columns []columnShape
	// indexes and checks lack their names.
	indexes     []indexShape
	checks      []string
	foreignKeys []foreignKeyShape
}

type columnShape struct {
	// declaration has the type. attributes has the others, apart from the default and the generation expression.
	declaration, attributes string
	// expression is the generation expression, and storage is " stored" or " virtual". Both are empty for other columns.
	expression, storage string
	defaultValue        string
	// computesDefault is set if the default is not a literal.
	computesDefault bool
}

type indexShape struct {
	// outline has a placeholder for each expression in text.
	text, outline string
	unique        bool
}

type foreignKeyShape struct {
	name, columns string
	// parent is in the spelling of the definition.
	parent                 schema.TableName
	parentColumns, actions string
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

func shapeOf(t Table) (s tableShape) {
	body, _ := clause(syntax.Parts(t.Definition, 0)).enclosed()
	for _, item := range body.split() {
		if len(item) == 0 {
			continue
		}
		isColumn := item[0].Kind == syntax.Name
		if isColumn && len(s.columns) < len(t.Columns) {
			s.columns = append(s.columns, t.Columns[len(s.columns)].shape(item))
		}
		if rest, isCheck := item.find("check"); isCheck {
			inner, rest := rest.enclosed()
			// MariaDB adds a JSON_VALID check to a JSON column.
			if text := inner.expression(); !strings.HasPrefix(text, "json_valid(") {
				s.checks = append(s.checks, strings.TrimSpace("check "+text+" "+rest.String()))
			}
		} else if _, isForeign := item.find("foreign", "key"); isForeign {
			s.foreignKeys = append(s.foreignKeys, item.foreignKey(t.DB))
		} else if !isColumn {
			s.indexes = append(s.indexes, item.index())
		}
	}
	return s
}

// keyParts prints the parts of a key. show prints those that are expressions.
func (c clause) keyParts(show func(clause) string) string {
	var parts []string
	for _, part := range c.split() {
		if len(part) > 0 && part[0].Word == "(" {
			inner, _ := part.enclosed()
			parts = append(parts, show(inner))
		} else {
			parts = append(parts, strings.TrimSuffix(part.String(), " desc"))
		}
	}
	return "(" + strings.Join(parts, ",") + ")"
}

func (c clause) index() indexShape {
	parts, _ := c.enclosed()
	kind := strings.TrimPrefix(c[0].Word+" key ", "key ")
	return indexShape{
		text: kind + parts.keyParts(clause.expression), outline: kind + parts.keyParts(func(clause) string { return anExpression }),
		unique: c[0].Word == "primary" || c[0].Word == "unique",
	}
}

// foreignKey returns the normal form of a foreign key of a table in the database db.
func (c clause) foreignKey(db string) (f foreignKeyShape) {
	if c[0].Word == "constraint" && len(c) > 1 {
		f.name, _ = c[1].Identifier()
	}
	columns, rest := c.enclosed()
	rest, _ = rest.find("references")
	f.parent.Name = db
	for _, p := range rest[:max(slices.IndexFunc(rest, func(p syntax.Part) bool { return p.Word == "(" }), 0)] {
		if name, ok := p.Identifier(); ok {
			f.parent = schema.TableName{DB: f.parent.Name, Name: name}
		}
	}
	keys, actions := rest.enclosed()
	f.columns, f.parentColumns = columns.keyParts(clause.String), keys.keyParts(clause.String)
	for _, event := range []string{"delete", "update"} {
		for _, action := range []string{"cascade", "set null", "set default"} {
			if _, found := actions.find(strings.Fields("on " + event + " " + action)...); found {
				f.actions += " on " + event + " " + action
			}
		}
	}
	return f
}

// text prints the key, without its name, with parent as the name of the parent table.
func (f foreignKeyShape) text(parent string) string {
	return "foreign key " + f.columns + " to " + parent + f.parentColumns + f.actions
}

// shape returns the normal form of the column, whose definition is item.
func (c Column) shape(item clause) columnShape {
	s := columnShape{declaration: c.comparedType(item), defaultValue: "null"}
	if rest, generated := item.find("as"); generated {
		inner, _ := rest.enclosed()
		s.expression, s.storage = inner.expression(), map[bool]string{true: " stored", false: " virtual"}[c.Stored]
	}
	for _, attribute := range []string{"auto_increment", "on update", "invisible"} {
		if _, found := item.find(strings.Fields(attribute)...); found {
			s.attributes += " " + attribute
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
		s.computesDefault = slices.ContainsFunc(rest, func(p syntax.Part) bool {
			return p.Kind == syntax.Name || p.Word == "(" || p.Word == "current_timestamp"
		})
	}
	return s
}

// definition prints the column without its default. expression stands for the generation expression.
func (s columnShape) definition(expression string) string {
	if s.storage == "" {
		return s.declaration + s.attributes
	}
	return s.declaration + " as " + expression + s.storage + s.attributes
}

// comparedType returns the type of the column without the display width of integers.
func (c Column) comparedType(item clause) string {
	text := c.Kind
	if len(item) > 2 && item[2].Word == "(" && !strings.HasSuffix(c.Kind, "int") && c.Kind != "year" {
		parameters, _ := item.enclosed()
		text += "(" + parameters.String() + ")"
	}
	for _, attribute := range []string{"unsigned", "zerofill"} {
		if _, found := item.find(attribute); found {
			text += " " + attribute
		}
	}
	if c.Collation != "" && c.Collation != "binary" && c.Kind != "json" {
		text += " " + strings.Replace(c.Collation, "utf8mb3", "utf8", 1)
	}
	if !c.Nullable && !c.Generated {
		text += " not null"
	}
	return text
}

// comparedDefault returns the normal form of a default. MySQL quotes numbers, and MariaDB does not.
func (c Column) comparedDefault(value clause) string {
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
	case c.Kind == "binary":
		text = strings.TrimRight(text, "\x00")
	case err != nil:
	case c.Kind == "float", c.Kind == "double": // the source prints no more digits
		return strconv.FormatFloat(number, 'g', map[string]int{"float": 6, "double": 15}[c.Kind], 64)
	case c.Kind == "decimal", c.Kind == "year", strings.HasSuffix(c.Kind, "int"):
		scale, _ := strconv.Atoi(c.Scale) // 0 for a YEAR
		if exact, ok := new(big.Rat).SetString(text); ok {
			return exact.FloatString(scale)
		}
	}
	return quoteValue(text)
}
