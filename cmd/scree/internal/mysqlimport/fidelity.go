package mysqlimport

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// SHOW CREATE TABLE is not exact: it has six digits of a FLOAT's default, and "?" for characters beyond utf8mb3. Equal rows do not
// reveal that, because it affects only later writes.

// checkDefinitions corrects the defaults that the source has printed inexactly. It reports the other ways in which the cluster
// would come to differ from the source.
func (c *copier) checkDefinitions() {
	for _, t := range c.objects.tables {
		for _, col := range t.columns {
			what := fmt.Sprintf("%s: the definition of column %s", t, col.Name)
			if c.Follow && strings.Contains(col.fullType, "mariadb-5.3") {
				c.addProblem("%s has the format of MariaDB 5.3, which cannot be followed; run ALTER TABLE ... FORCE at the source", what)
			}
			if (col.charset == "" || col.charset == "binary") && hasPaddedMember(col) {
				c.addProblem("%s has a binary member that loses its trailing spaces", what)
			}
			if c.Follow && col.Kind == "set" && slices.Contains(stringsIn(col.fullType), "") {
				c.addNote("The SET column %s of %s has an empty member: later values may read with other commas here.",
					col.Name, t)
			}
			c.attempt(what, func() { c.copyDefault(t, col) })
			c.attempt(what+` has "?", and its members cannot be checked`, func() { c.checkMembers(t, col) })
		}
		if !c.from.isScree() && isPartitionedByKey(c.definitions[t.object].text) { // Scree has its own hash function
			c.addNote("The KEY partitions of %s hold other rows here: a statement that names one, such as TRUNCATE PARTITION, "+
				"affects other rows than at the source.", t)
		}
		if literal := garbledLiteral(c.definitions[t.object].text); literal != "" {
			c.addProblem("%s: the source does not print the literal %s of an expression exactly", t, literal)
		}
		if slices.ContainsFunc(t.columns, func(col column) bool { return col.Kind == "json" && !col.ListsDecimals }) {
			c.addNote("The source has no JSON_TABLE, so decimals such as 1.5 in the documents of %s have become doubles.", t)
		}
	}
	for _, p := range c.objects.programs {
		if d := c.definitions[p.object]; hasRecodedLiteral(d.text, d.settings) {
			c.addNote("The non-ASCII literals of %s were defined in a character set other than UTF-8, and may have other "+
				"bytes here: compare its results.", p)
		}
		if p.kind == "event" && slices.Contains(c.definitions[p.object].settings, "SET time_zone = 'SYSTEM'") {
			c.addNote("The schedule of %s is in the time zone SYSTEM, which is now that of the gateways.", p)
		}
	}
	if dangling, orphans := c.danglingKeys(); c.err == nil {
		c.result.Problems, c.result.Notes = append(c.result.Problems, dangling...), append(c.result.Notes, orphans...)
	}
	if prepared, _ := c.preparedXA(); prepared != "" {
		c.addNote("The copy lacks the changes of the source's %s.", prepared)
	}
	if c.Follow && c.filtersLog() {
		c.addNote("%s.", logFilterWarning)
	}
	if c.Follow && !c.from.isScree() {
		c.checkCascades()
	}
}

// isPartitionedByKey reports whether a result of SHOW CREATE TABLE has the clause PARTITION BY KEY.
func isPartitionedByKey(definition string) bool {
	parts := syntax.Parts(definition, 0)
	return parts.Has("by key") || parts.Has("by linear key")
}

func hasPaddedMember(c column) bool {
	return slices.ContainsFunc(stringsIn(c.fullType), func(m string) bool { return strings.HasSuffix(m, " ") })
}

// stringsIn returns the values of the string literals in a text, such as the members of an ENUM.
func stringsIn(text string) (values []string) {
	for _, p := range syntax.Parts(text, 0) {
		if p.Kind == syntax.String {
			values = append(values, p.Value(0))
		}
	}
	return values
}

// hasLongCharacters reports whether the column can hold characters that utf8mb3 lacks.
func (c column) hasLongCharacters() bool {
	return slices.Contains([]string{"utf8mb4", "utf16", "utf16le", "utf32", "gb18030"}, c.charset)
}

// copyDefault reads a constant default that may have been printed inexactly, and sets it in the cluster.
func (c *copier) copyDefault(t *table, col column) {
	name := sqlquote.Identifier(col.Name)
	number, err := strconv.ParseFloat(col.printedDefault, 64)
	isFloat := col.Kind == "float" && col.Scale == "" && err == nil && number != 0
	isText := strings.HasSuffix(col.Kind, "char") && col.hasLongCharacters() && strings.Contains(col.printedDefault, "?")
	if col.Generated || !isFloat && !isText {
		return
	}
	expr := "DEFAULT(" + name + ")"
	if isFloat {
		expr += " + 0e0"
	}
	// Without a row, the outer join yields the default of a nullable column only.
	query := "SELECT " + expr + " IS NOT NULL, " + expr + " FROM (SELECT 1) scree_one LEFT JOIN " + t.quoted() + " ON TRUE LIMIT 1"
	switch there, here := c.from.rows(query), c.to.rows(query); {
	case c.err != nil:
	case there[0][0] == "0" && isText:
		c.addProblem(`%s: the default of column %s has "?", which may stand for another character`, t, col.Name)
	case there[0][0] == "1" && there[0][1] != here[0][1]:
		c.to.exec("ALTER TABLE " + t.quoted() + " ALTER COLUMN " + name + " SET DEFAULT " + quoteText(there[0][1]))
	}
}

// checkMembers reports the members of an ENUM or SET in which "?" stands for another character. It reads them from a temporary
// table.
func (c *copier) checkMembers(t *table, col column) {
	if col.Kind != "enum" && col.Kind != "set" || !col.hasLongCharacters() || !strings.Contains(col.fullType, "?") {
		return
	}
	var numbers []string
	printed := stringsIn(col.fullType)
	for i := range printed {
		number := uint64(i + 1)
		if col.Kind == "set" {
			number = 1 << i
		}
		numbers = append(numbers, fmt.Sprintf("(%d)", number))
	}
	members := object{db: t.db, name: "scree_members"}.quoted()
	from := c.from.open("CREATE TEMPORARY TABLE "+members+" SELECT "+sqlquote.Identifier(col.Name)+" AS m FROM "+t.quoted()+" LIMIT 0",
		"INSERT INTO "+members+" (m) VALUES "+strings.Join(numbers, ","))
	defer from.close()
	actual := from.list("SELECT m FROM " + members)
	if i := slices.IndexFunc(actual, func(m string) bool { return !slices.Contains(printed, m) }); i >= 0 {
		c.addProblem(`%s: the member %s of column %s has become "?"; correct it with ALTER TABLE`, t, quoteText(actual[i]), col.Name)
	}
}

// hasRecodedLiteral reports whether a definition has a non-ASCII literal, and settings with a connection collation outside UTF-8.
func hasRecodedLiteral(text string, settings []string) bool {
	return slices.ContainsFunc(settings, func(s string) bool {
		collation, ok := strings.CutPrefix(s, "SET collation_connection = '")
		return ok && !strings.HasPrefix(collation, "utf8")
	}) && !syntax.IsASCII(strings.Join(stringsIn(text), ""))
}

// garbledLiteral returns a literal in an expression of MySQL's SHOW CREATE TABLE that has lost characters, or "". MySQL prints "?"
// for each byte of a long character, and converts the bytes after an introducer such as _latin1 as if they were UTF-8.
func garbledLiteral(definition string) string {
	tokens := syntax.Parts(definition, 0)
	for i := 1; i < len(tokens); i++ {
		introducer, text := tokens[i-1].Word, tokens[i].Text
		if tokens[i].Kind != syntax.String || !strings.HasPrefix(introducer, "_") {
			continue
		}
		recoded := !strings.HasPrefix(introducer, "_utf8") && introducer != "_binary"
		suspect := strings.ContainsFunc(text, func(r rune) bool { return r == '?' || r >= utf8.RuneSelf })
		if strings.Contains(text, "????") || recoded && suspect {
			return introducer + text
		}
	}
	return ""
}

// checkCascades reports the foreign keys through which a table outside the copy changes copied rows without the log showing it.
// MySQL logs such changes since 9.6, but only for writes in row format.
func (c *copier) checkCascades() {
	const native = "innodb_native_foreign_keys"
	logged := c.from.globals(native)[native] == "OFF"
	for _, db := range c.databases {
		for _, row := range c.from.rows("SELECT table_name, constraint_name, unique_constraint_schema, referenced_table_name" +
			" FROM information_schema.referential_constraints WHERE constraint_schema = " + quoteText(db) +
			" AND (update_rule IN ('CASCADE', 'SET NULL') OR delete_rule IN ('CASCADE', 'SET NULL'))") {
			switch {
			case slices.Contains(c.databases, row[2]):
			case logged:
				c.addNote("Foreign key %s of %s cascades from %s.%s, which is not copied. The cluster misses what a "+
					"write to it cascades unless binlog_format is ROW.", row[1], object{"table", db, row[0]}, row[2], row[3])
			default:
				c.addProblem("%s: the source does not log what foreign key %s cascades from %s.%s; copy that database too",
					object{"table", db, row[0]}, row[1], row[2], row[3])
			}
		}
	}
}
