package schema

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/charset"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/parse/beyond"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// CreateTableText prints a table for a copy, with all its storage options. nextID, when not 0, is the AUTO_INCREMENT value.
func CreateTableText(t *Table, nextID uint64) string {
	return definitionsText(t, ForCopies) + optionsText(t, nextID, ForCopies, t.storageText(true)) + t.placingText()
}

// createTableText prints a table as SHOW CREATE TABLE does.
func createTableText(t *Table, nextID uint64, style Style) string {
	storage := ""
	if style != ForCopies {
		storage = t.storageText(false)
	}
	return definitionsText(t, style) + optionsText(t, nextID, style, storage) + t.placingText()
}

// StandardTableText is CreateTableTextIn for the SQL mode ANSI, which omits the options of the table and of its keys.
func StandardTableText(t *Table, zone *time.Location, style Style) (string, error) {
	t, err := t.Clone().inZone(zone)
	if err != nil {
		return "", err
	}
	for _, ix := range slices.Concat(t.Indexes, t.Deferred, t.Arrays) {
		ix.Comment = ""
	}
	placing := t.placingText()
	parts := syntax.Parts(placing, 0)
	for i := len(parts) - 1; i > 0; i-- {
		if parts.Match(i, "engine = innodb") {
			placing = placing[:parts[i].From-1] + placing[parts[i+2].To():]
		}
	}
	return definitionsText(t, style) + placing, nil
}

// definitionsText returns CREATE TABLE up to the options.
func definitionsText(t *Table, style Style) string {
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
		b.WriteString("  " + columnText(t, c, style))
	}
	for _, ix := range slices.Concat(t.withDeferred(), t.Arrays) {
		b.WriteString(listElement(t.isOwnIndex(ix), indexText(t, ix)))
	}
	for _, ix := range t.Fulltext {
		b.WriteString(",\n  " + fulltextText(t, ix))
	}
	for _, ix := range t.Vectors {
		b.WriteString(listElement(true, vectorIndexText(t, ix)))
	}
	for _, f := range t.foreignKeysByName() {
		b.WriteString(",\n  " + t.Definition(f))
	}
	return b.String() + checksText(t) + "\n)"
}

func optionsText(t *Table, nextID uint64, style Style, storage string) string {
	var b strings.Builder
	b.WriteString(" ENGINE=InnoDB")
	if nextID > 1 {
		b.WriteString(t.nextNumberText(nextID))
	}
	b.WriteString(" DEFAULT CHARSET=" + style.charset(t.Charset))
	if !style.omits(t.Charset, t.Collate) {
		b.WriteString(collateClause(" COLLATE=", style.charset(t.Collate)))
	}
	b.WriteString(storage)
	return b.String() + commentClause(" COMMENT=", t.Comment, tableCommentMax)
}

// placingText returns the clauses that follow MySQL's table options.
func (t *Table) placingText() string {
	return policyText(t.Placement) + t.ttlText() + t.partitioningText()
}

// QuoteText makes a string literal.
func QuoteText(s string) string { return "'" + textEscapes.Replace(s) + "'" }

// textEscapes are those of MySQL's own SHOW CREATE TABLE.
var textEscapes = strings.NewReplacer(`\`, `\\`, `'`, `''`, "\x00", `\0`, "\n", `\n`, "\r", `\r`)

// collationText returns the clauses for the character set and the collation of a text column.
func collationText(t *Table, c *Column, style Style) (text string) {
	name := CollationName(c.Type)
	namesSet, namesCollation := c.Type.Charset != t.Charset, name != t.Collate
	if style != ForCopies {
		namesSet, namesCollation = namesCollation, namesCollation || !isMySQLDefault(c.Type.Charset, name)
	}
	if !namesCollation {
		return ""
	}
	if namesSet {
		text = " CHARACTER SET " + style.charset(c.Type.Charset)
	}
	return text + collateClause(" COLLATE ", style.charset(name))
}

func columnText(t *Table, c *Column, style Style) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s %s", sqlquote.Identifier(c.Name), columnTypeText(c.Type, style))
	if HasCollation(c.Type) {
		b.WriteString(collationText(t, c, style))
	}
	if c.Type.Charset == charset.CharsetBin && t.Charset != charset.CharsetBin && (c.Type.Tp == column.TypeEnum || c.Type.Tp == column.TypeSet) {
		b.WriteString(" CHARACTER SET binary") // other types say it by their names
	}
	b.WriteString(generationClause(c))
	notNull := c.Type.Flag&column.FlagNotNull != 0
	switch {
	case notNull:
		b.WriteString(" NOT NULL")
	case c.Type.Tp == column.TypeTimestamp:
		b.WriteString(" NULL")
	}
	ownDefault := beyond.Expression(c.DefaultGenerated) || column.IsVector(c.Type) && c.HasDefault && !c.DefaultNull
	b.WriteString(sridText(c) + hiddenIf(ownDefault, defaultText(c, notNull)))
	if c.OnUpdateNow {
		b.WriteString(" ON UPDATE " + nowText(int(max(c.Type.Decimal, 0))))
	}
	if c.AutoRandom != nil {
		b.WriteString(c.AutoRandom.text())
	} else if c.Type.Flag&column.FlagAutoIncr != 0 {
		isFloat := c.Type.Tp == column.TypeFloat || c.Type.Tp == column.TypeDouble
		b.WriteString(hiddenIf(isFloat || t.hasOnlyOwnKeys(c), " AUTO_INCREMENT"))
	}
	if c.Invisible {
		b.WriteString(" /*!80023 INVISIBLE */")
	}
	return b.String() + commentClause(" COMMENT ", c.Comment, elementCommentMax)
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
		if n := t.PrefixLength(p); n >= 0 && !t.IsSpatial(ix) {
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
	case t.IsSpatial(ix):
		text = "SPATIAL KEY " + sqlquote.Identifier(ix.Name) + " " + cols
	case ix.Unique:
		text = "UNIQUE KEY " + sqlquote.Identifier(ix.Name) + " " + cols
	default:
		text = "KEY " + sqlquote.Identifier(ix.Name) + " " + cols
	}
	text += commentClause(" COMMENT ", ix.Comment, elementCommentMax)
	if ix.Invisible {
		text += " /*!80000 INVISIBLE */"
	}
	return text
}

// CreateDatabaseText prints a database as SHOW CREATE DATABASE [IF NOT EXISTS] does.
func CreateDatabaseText(db *Database, ifNotExists bool, style Style) string {
	mark := ""
	if ifNotExists {
		mark = "/*!32312 IF NOT EXISTS*/ "
	}
	encryption := ""
	if style != ForCopies {
		encryption = " /*!80016 DEFAULT ENCRYPTION='N' */"
	}
	text := "CREATE DATABASE " + mark + sqlquote.Identifier(db.Name) + " /*!40100 DEFAULT CHARACTER SET " + style.charset(db.Charset)
	switch collation := style.charset(db.Collate); {
	case style.omits(db.Charset, db.Collate):
		text += " */"
	case beyond.Collation(collation) != "": // versioned comments do not nest
		text += " */" + collateClause(" COLLATE ", collation)
	default:
		text += " COLLATE " + collation + " */"
	}
	return text + encryption + policyText(db.Placement)
}
