package schema

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/charset"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/sqlquote"
)

// CreateTableText prints a table as SHOW CREATE TABLE does. nextID, when not 0, is the AUTO_INCREMENT value to show.
func CreateTableText(t *Table, nextID uint64) string {
	var b strings.Builder
	b.WriteString("CREATE ")
	if IsTemporary(t.ID) {
		b.WriteString("TEMPORARY ")
	}
	fmt.Fprintf(&b, "TABLE %s (\n", sqlquote.Identifier(t.Name))
	for i, c := range t.Named() {
		if i > 0 {
			b.WriteString(",\n")
		}
		b.WriteString("  " + columnText(t, c))
	}
	for _, ix := range slices.Concat(t.withDeferred(), t.Arrays) {
		b.WriteString(",\n  " + indexText(t, ix))
	}
	for _, ix := range t.Fulltext {
		b.WriteString(",\n  " + fulltextText(t, ix))
	}
	for _, ix := range t.Vectors {
		b.WriteString(",\n  " + vectorIndexText(t, ix))
	}
	for _, f := range t.foreignKeysByName() {
		b.WriteString(",\n  " + t.Definition(f))
	}
	b.WriteString(checksText(t))
	fmt.Fprintf(&b, "\n) ENGINE=InnoDB")
	if nextID > 1 {
		b.WriteString(t.nextNumberText(nextID))
	}
	fmt.Fprintf(&b, " DEFAULT CHARSET=%s COLLATE=%s", t.Charset, t.Collate)
	if t.Comment != "" {
		b.WriteString(" COMMENT=" + QuoteText(t.Comment))
	}
	return b.String() + policyText(t.Placement) + t.ttlText() + t.partitioningText()
}

// QuoteText makes a string literal.
func QuoteText(s string) string { return "'" + textEscapes.Replace(s) + "'" }

// textEscapes are those of MySQL's own SHOW CREATE TABLE.
var textEscapes = strings.NewReplacer(`\`, `\\`, `'`, `''`, "\x00", `\0`, "\n", `\n`, "\r", `\r`)

func columnText(t *Table, c *Column) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s %s", sqlquote.Identifier(c.Name), TypeString(c.Type))
	if HasCollation(c.Type) {
		if name := CollationName(c.Type); name != t.Collate {
			if c.Type.Charset != t.Charset {
				fmt.Fprintf(&b, " CHARACTER SET %s", c.Type.Charset)
			}
			fmt.Fprintf(&b, " COLLATE %s", name)
		}
	}
	if c.Type.Charset == charset.CharsetBin && t.Charset != charset.CharsetBin && (c.Type.Tp == column.TypeEnum || c.Type.Tp == column.TypeSet) {
		b.WriteString(" CHARACTER SET binary") // other types say it by their names
	}
	b.WriteString(generatedText(c))
	notNull := c.Type.Flag&column.FlagNotNull != 0
	switch {
	case notNull:
		b.WriteString(" NOT NULL")
	case c.Type.Tp == column.TypeTimestamp:
		b.WriteString(" NULL")
	}
	b.WriteString(defaultText(c, notNull))
	if c.OnUpdateNow {
		b.WriteString(" ON UPDATE " + nowText(int(max(c.Type.Decimal, 0))))
	}
	if c.AutoRandom != nil {
		b.WriteString(c.AutoRandom.text())
	} else if c.Type.Flag&column.FlagAutoIncr != 0 {
		b.WriteString(" AUTO_INCREMENT")
	}
	if c.Invisible {
		b.WriteString(" /*!80023 INVISIBLE */")
	}
	if c.Comment != "" {
		b.WriteString(" COMMENT " + QuoteText(c.Comment))
	}
	return b.String()
}

func defaultText(c *Column, notNull bool) string {
	switch {
	case c.Generated != nil:
		return ""
	case c.DefaultGenerated != "":
		return " DEFAULT (" + c.DefaultGenerated + ")"
	case c.DefaultExpr != "":
		return " DEFAULT " + c.DefaultExpr
	case c.HasDefault && !c.DefaultNull:
		if lit := c.defaultLiteral(); lit != "" {
			return " DEFAULT " + lit
		}
		return " DEFAULT " + QuoteText(c.Default)
	case notNull || c.Type.Flag&column.FlagAutoIncr != 0 || !mayDefault(c):
		return ""
	default:
		return " DEFAULT NULL"
	}
}

// DefaultText is a constant default as DESCRIBE shows it: that of a BINARY column in hexadecimal, without the zeros that pad it.
func (c *Column) DefaultText() string {
	if t := c.Type; t.Charset == charset.CharsetBin && (t.Tp == column.TypeString || t.Tp == column.TypeVarchar) && c.Default != "" {
		return fmt.Sprintf("0x%X", strings.TrimRight(c.Default, "\x00"))
	}
	if lit := c.defaultLiteral(); lit != "" {
		return lit
	}
	return c.Default
}

// defaultLiteral is a constant default that is no text, as a literal; empty for others.
func (c *Column) defaultLiteral() string {
	switch {
	case c.Type.Tp == column.TypeBit:
		if v, err := strconv.ParseUint(c.Default, 10, 64); err == nil {
			return fmt.Sprintf("b'%b'", v)
		}
	case c.Type.Charset == charset.CharsetBin && strings.ContainsFunc(c.Default, func(r rune) bool { return r < ' ' || r > '~' }):
		return fmt.Sprintf("0x%X", c.Default)
	}
	return ""
}

// mayDefault: MySQL prints no DEFAULT NULL for blobs.
func mayDefault(c *Column) bool {
	return c.Type.Tp < column.TypeTinyBlob || c.Type.Tp > column.TypeBlob
}

// PrefixLength is the length that an index names for a column, or negative. Those over a whole TINYTEXT or TINYBLOB name one too, since
// MySQL takes no index on them without it.
func (t *Table) PrefixLength(p IndexColumn) int {
	if ft := t.Columns[p.Offset].Type; p.Length == wholeColumn && ft.Tp >= column.TypeTinyBlob && ft.Tp <= column.TypeBlob {
		return int(ft.Flen)
	}
	return p.Length
}

func indexText(t *Table, ix *Index) string {
	parts := make([]string, len(ix.Columns))
	for i, p := range ix.Columns {
		parts[i] = t.Columns[p.Offset].Reference()
		if n := t.PrefixLength(p); n >= 0 {
			parts[i] += fmt.Sprintf("(%d)", n)
		}
		if p.Desc {
			parts[i] += " DESC"
		}
	}
	cols := "(" + strings.Join(parts, ",") + ")"
	var text string
	switch {
	case ix.Primary && ix.Clustered:
		text = "PRIMARY KEY " + cols
	case ix.Primary:
		text = "PRIMARY KEY " + cols + " /*T![clustered_index] NONCLUSTERED */"
	case ix.Unique:
		text = "UNIQUE KEY " + sqlquote.Identifier(ix.Name) + " " + cols
	default:
		text = "KEY " + sqlquote.Identifier(ix.Name) + " " + cols
	}
	if ix.Comment != "" {
		text += " COMMENT " + QuoteText(ix.Comment)
	}
	if ix.Invisible {
		text += " /*!80000 INVISIBLE */"
	}
	return text
}

// CreateDatabaseText prints a database as SHOW CREATE DATABASE [IF NOT EXISTS] does.
func CreateDatabaseText(db *Database, ifNotExists bool) string {
	mark := ""
	if ifNotExists {
		mark = "/*!32312 IF NOT EXISTS*/ "
	}
	text := fmt.Sprintf("CREATE DATABASE %s%s /*!40100 DEFAULT CHARACTER SET %s ", mark, sqlquote.Identifier(db.Name), db.Charset)
	if db.Collate != mysql.DefaultCollationName {
		text += fmt.Sprintf("COLLATE %s ", db.Collate)
	}
	return text + "*/" + policyText(db.Placement)
}
