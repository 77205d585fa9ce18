package tablediff

import (
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// anExpression stands for an expression whose text is not compared. Servers rewrite expressions into equivalent ones.
const anExpression = "<expression>"

// Describe returns the definition of a table of this cluster, with TIMESTAMP defaults in UTC.
func Describe(t *schema.Table) (Table, error) {
	text, err := schema.CreateTableTextIn(t, 0, time.UTC, schema.ForCopies)
	out := Table{DB: t.DB, Name: t.Name, Definition: text}
	for _, c := range t.Named() {
		out.Columns = append(out.Columns, Column{
			Name: c.Name, Kind: KindOf(schema.TypeString(c.Type)), Collation: schema.CollationName(c.Type),
			Scale: strconv.Itoa(int(max(c.Type.Decimal, 0))), Generated: c.Generated != nil, Stored: c.IsStored(),
			Nullable: c.Type.Flag&column.FlagNotNull == 0,
		})
	}
	return out, err
}

// KindOf returns Column.Kind for a type as SHOW COLUMNS prints it.
func KindOf(fullType string) string {
	if end := strings.IndexAny(fullType, "( "); end >= 0 {
		fullType = fullType[:end]
	}
	return strings.ToLower(fullType)
}

// Names says how the names of a replication source relate to those of the cluster.
type Names struct {
	// Database returns the cluster's name for a database of the source.
	Database func(string) string
	// CaseSensitive is set if the source distinguishes table names by letter case.
	CaseSensitive bool
}

// Drift describes how a replicated table differs from the source's. differences can make rows differ. notes do so only together
// with a later statement. It does not compare checks, indexes that are not unique, and the text of expressions.
func Drift(source, copied Table, names Names) (differences, notes []string) {
	a, b := shapeOf(source), shapeOf(copied)
	if len(a.columns) != len(source.Columns) || len(b.columns) != len(copied.Columns) {
		return nil, []string{"its definition cannot be compared"}
	}
	differ := func(what, there, here string) {
		if there != here {
			differences = append(differences, describe(what, printable(there), printable(here)))
		}
	}
	n := min(len(source.Columns), len(copied.Columns))
	if !slices.EqualFunc(source.Columns, copied.Columns[:n], func(x, y Column) bool { return strings.EqualFold(x.Name, y.Name) }) {
		differ("it has the columns", columnNames(source.Columns), columnNames(copied.Columns))
		return differences, nil
	}
	if n < len(copied.Columns) {
		notes = append(notes, "only the cluster has the columns "+columnNames(copied.Columns[n:]))
	}
	for i, c := range source.Columns {
		there, here := a.columns[i], b.columns[i]
		if x, y := there.definition(anExpression), here.definition(anExpression); !c.mayPrintAs(y, x) {
			differ("column "+c.Name+" is", x, y)
		}
		computed := (there.computesDefault || here.computesDefault) && there.defaultValue != "null" && here.defaultValue != "null"
		if !computed && !c.mayPrintAs(here.defaultValue, there.defaultValue) {
			differ("the default of column "+c.Name+" is", there.defaultValue, here.defaultValue)
		}
	}
	there, thereNames := a.keys(names)
	names.Database = func(db string) string { return db }
	here, hereNames := b.keys(names)
	differ("it has", lacking(there, here), lacking(here, there))
	if x, y := lacking(thereNames, hereNames), lacking(hereNames, thereNames); x != y && len(differences) == 0 {
		notes = append(notes, describe("it has", x, y))
	}
	return differences, notes
}

// printable escapes a text that has control characters, or bytes that are not UTF-8.
func printable(text string) string {
	if utf8.ValidString(text) && !strings.ContainsFunc(text, unicode.IsControl) {
		return text
	}
	return strings.Trim(strconv.Quote(text), `"`)
}

func columnNames(columns []Column) string {
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = c.Name
	}
	return "(" + strings.Join(names, ", ") + ")"
}

// mayPrintAs reports whether a source may print the text exact of the column's definition as printed. It prints "?" for characters
// beyond utf8mb3, and for bytes that are not text.
func (c Column) mayPrintAs(exact, printed string) bool {
	unprintable := c.Collation == "" || c.Collation == "binary" || strings.ContainsFunc(exact, func(r rune) bool { return r > 0xFFFF })
	return exact == printed || unprintable && isInexact(printed, exact)
}

// keys prints the unique and foreign keys. named has the foreign keys with their names.
func (s tableShape) keys(names Names) (keys, named []string) {
	for _, ix := range s.indexes {
		if ix.unique {
			keys = append(keys, ix.outline)
		}
	}
	for _, f := range s.foreignKeys {
		if !names.CaseSensitive {
			f.parent.Name = strings.ToLower(f.parent.Name)
		}
		// InnoDB treats SET DEFAULT as RESTRICT.
		f.actions = strings.NewReplacer(" on delete set default", "", " on update set default", "").Replace(f.actions)
		text := f.text(strings.ToLower(names.Database(f.parent.DB)) + "." + f.parent.Name)
		keys, named = append(keys, text), append(named, "constraint "+strings.ToLower(f.name)+" "+text)
	}
	return keys, named
}
