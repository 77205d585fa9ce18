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

// normalText prints the tokens in one spelling: in lower case, without introducers, and with plain quotes.
func normalText(c syntax.Tokens) string {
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

// normalExpr prints an expression with all parentheses and the canonical names of functions, if the cluster can parse it.
func normalExpr(c syntax.Tokens) string {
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
	return normalText(c)
}

func shapeOf(t Table) (s tableShape) {
	body, _ := syntax.Parts(syntax.Reveal(t.Definition, 0), 0).Enclosed()
	for _, item := range body.Split() {
		if len(item) == 0 {
			continue
		}
		isColumn := item[0].Kind == syntax.Name
		if isColumn && len(s.columns) < len(t.Columns) {
			s.columns = append(s.columns, t.Columns[len(s.columns)].shape(item))
		}
		if _, rest, isCheck := item.Cut("check"); isCheck {
			inner, rest := rest.Enclosed()
			// MariaDB adds a JSON_VALID check to a JSON column.
			if text := normalExpr(inner); !strings.HasPrefix(text, "json_valid(") {
				s.checks = append(s.checks, strings.TrimSpace("check "+text+" "+normalText(rest)))
			}
		} else if item.Find("foreign key") >= 0 {
			s.foreignKeys = append(s.foreignKeys, foreignKeyOf(item, t.DB))
		} else if !isColumn {
			s.indexes = append(s.indexes, indexOf(item))
		}
	}
	return s
}

// keyParts prints the parts of a key. show prints those that are expressions.
func keyParts(c syntax.Tokens, show func(syntax.Tokens) string) string {
	var parts []string
	for _, part := range c.Split() {
		if len(part) > 0 && part[0].Word == "(" {
			inner, _ := part.Enclosed()
			parts = append(parts, show(inner))
		} else {
			parts = append(parts, strings.TrimSuffix(normalText(part), " desc"))
		}
	}
	return "(" + strings.Join(parts, ",") + ")"
}

func indexOf(c syntax.Tokens) indexShape {
	parts, _ := c.Enclosed()
	kind := strings.TrimPrefix(c[0].Word+" key ", "key ")
	return indexShape{
		text:    kind + keyParts(parts, normalExpr),
		outline: kind + keyParts(parts, func(syntax.Tokens) string { return anExpression }),
		unique:  c[0].Word == "primary" || c[0].Word == "unique",
	}
}

// foreignKeyOf returns the normal form of a foreign key of a table in the database db.
func foreignKeyOf(c syntax.Tokens, db string) (f foreignKeyShape) {
	if c[0].Word == "constraint" && len(c) > 1 {
		f.name, _ = c[1].Identifier()
	}
	columns, rest := c.Enclosed()
	_, rest, _ = rest.Cut("references")
	f.parent.Name = db
	for _, p := range rest[:max(rest.Index("("), 0)] {
		if name, ok := p.Identifier(); ok {
			f.parent = schema.TableName{DB: f.parent.Name, Name: name}
		}
	}
	keys, actions := rest.Enclosed()
	f.columns, f.parentColumns = keyParts(columns, normalText), keyParts(keys, normalText)
	for _, event := range []string{"delete", "update"} {
		for _, action := range []string{"cascade", "set null", "set default"} {
			if actions.Find("on "+event+" "+action) >= 0 {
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
func (c Column) shape(item syntax.Tokens) columnShape {
	s := columnShape{declaration: c.comparedType(item), defaultValue: "null"}
	if _, rest, generated := item.Cut("as"); generated {
		inner, _ := rest.Enclosed()
		s.expression, s.storage = normalExpr(inner), map[bool]string{true: " stored", false: " virtual"}[c.Stored]
	}
	for _, attribute := range []string{"auto_increment", "on update", "invisible"} {
		if item.Find(attribute) >= 0 {
			s.attributes += " " + attribute
		}
	}
	if _, rest, _ := item.Cut("default"); len(rest) > 0 {
		if end := rest.Find("on|comment|check|invisible|auto_increment"); end > 0 {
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
func (c Column) comparedType(item syntax.Tokens) string {
	text := c.Kind
	if len(item) > 2 && item[2].Word == "(" && !strings.HasSuffix(c.Kind, "int") && c.Kind != "year" {
		parameters, _ := item.Enclosed()
		text += "(" + normalText(parameters) + ")"
	}
	switch text {
	case "vector(2048)": // how MySQL shows a VECTOR without dimensions
		text = "vector"
	case "geometrycollection": // as MariaDB spells it
		text = "geomcollection"
	case "uuid": // MariaDB's type, as the cluster creates it
		text = "char(36) ascii_general_ci"
	}
	for _, attribute := range []string{"unsigned", "zerofill"} {
		if item.Find(attribute) >= 0 {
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
func (c Column) comparedDefault(value syntax.Tokens) string {
	if inner, rest := value.Enclosed(); value[0].Word == "(" && len(rest) == 0 && len(inner) > 0 {
		return c.comparedDefault(inner)
	}
	if len(value) == 2 && strings.HasPrefix(value[0].Word, "_") {
		value = value[1:]
	}
	text, last := normalText(value), value[len(value)-1]
	switch digits, isHex := strings.CutPrefix(strings.Replace(text, "x'", "0x", 1), "0x"); {
	case len(value) == 1 && last.Kind == syntax.String:
		text = last.Value(0)
	case last.Kind != syntax.Number || len(value) > 2:
		return normalExpr(value)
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
