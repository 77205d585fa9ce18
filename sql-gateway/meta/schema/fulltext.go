package schema

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/charset"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/sqlquote"
)

// FulltextIndex is an inverted index on text columns. It has one entry per distinct word of each row; see Postings. Its ID is
// allocated from the table's index IDs.
type FulltextIndex struct {
	ID      int64  `json:"id"`
	Name    string `json:"name"`
	Columns []int  `json:"columns"` // offsets in Table.Columns
	Parser  string `json:"parser,omitempty"`
	Comment string `json:"comment,omitempty"`
}

// FulltextOn returns the FULLTEXT index on exactly these columns, in any order, or nil.
func (t *Table) FulltextOn(offsets []int) *FulltextIndex {
	want := slices.Sorted(slices.Values(offsets))
	for _, ix := range t.Fulltext {
		if slices.Equal(slices.Sorted(slices.Values(ix.Columns)), want) {
			return ix
		}
	}
	return nil
}

// Collate returns the collation ID of the indexed words. All columns of the index have the same collation.
func (ix *FulltextIndex) Collate(t *Table) int32 { return t.Columns[ix.Columns[0]].Type.Collate }

// Names of the columns of Postings.
const (
	PostingWord  = "word"
	PostingCount = "count"
)

// Postings returns a pseudo-table through which queries read a FULLTEXT index. Each of its rows has the handle of an indexed row,
// the sort key of a word, and the word's frequency in that row. It has no row records; its data is in its last index, which
// corresponds to ix.
func (t *Table) Postings(ix *FulltextIndex) *Table {
	p := &Table{
		ID: t.ID, DBID: t.DBID, DB: t.DB, Name: ix.Name, Charset: t.Charset, Collate: t.Collate,
		IntHandle: -1, CommonHandle: t.CommonHandle, SchemaTS: t.SchemaTS, Inverted: true,
	}
	add := func(name string, id int64, ft *tipb.FieldType) {
		p.Columns = append(p.Columns, &Column{ID: id, Name: name, Offset: len(p.Columns), Type: ft})
	}
	primary := &Index{Name: primaryKeyName, Unique: true, Primary: true, Clustered: true}
	for i, off := range t.HandleColumns() {
		if t.IntHandle >= 0 {
			p.IntHandle = i
		}
		c := t.Columns[off]
		add("doc"+string(rune('a'+i)), c.ID, c.Type)
		primary.Columns = append(primary.Columns, IndexColumn{Offset: i, Length: wholeColumn})
	}
	if len(primary.Columns) > 0 {
		p.Indexes = append(p.Indexes, primary)
	}
	word := len(p.Columns)
	add(PostingWord, t.MaxColumnID+1, &tipb.FieldType{
		Tp: column.TypeVarchar, Flag: column.FlagNotNull | uint32(mysql.BinaryFlag), Flen: 4 * maxNameLength, Decimal: -1,
		Charset: "binary", Collate: -63,
	})
	add(PostingCount, t.MaxColumnID+2, &tipb.FieldType{
		Tp: column.TypeLongLong, Flag: column.FlagNotNull, Flen: 20, Charset: "binary", Collate: -63,
	})
	p.Indexes = append(p.Indexes, &Index{
		ID: ix.ID, Name: ix.Name,
		Columns: []IndexColumn{{Offset: word, Length: wholeColumn}, {Offset: word + 1, Length: wholeColumn}},
	})
	return p
}

func (b *tableBuilder) addFulltext(c *ast.Constraint) error {
	if len(c.Keys) > maxKeyParts {
		return NewError(mysql.ErrTooManyKeyParts, maxKeyParts)
	}
	ix := &FulltextIndex{Name: c.Name}
	for _, k := range c.Keys {
		if k.Column == nil {
			return NotSupported("FULLTEXT indexes over expressions")
		}
		col := b.Table.Column(k.Column.Name.L)
		switch {
		case col == nil:
			return NewError(mysql.ErrKeyColumnDoesNotExits, k.Column.Name.O)
		case slices.Contains(ix.Columns, col.Offset):
			return NewError(mysql.ErrDupFieldName, col.Name)
		}
		ix.Columns = append(ix.Columns, col.Offset)
	}
	if c.Option != nil {
		ix.Comment, ix.Parser = c.Option.Comment, c.Option.ParserName.L
	}
	if ix.Parser != "" && ix.Parser != "ngram" {
		return NewError(mysql.ErrPluginIsNotLoaded, c.Option.ParserName.O)
	}
	if ix.Name == "" {
		ix.Name = b.freeIndexName(b.Table.Columns[ix.Columns[0]].Name)
	}
	if err := CheckNameOr(ix.Name, mysql.ErrWrongNameForIndex); err != nil {
		return err
	}
	if b.Table.hasIndexNamed(ix.Name) {
		return NewError(mysql.ErrDupKeyName, ix.Name)
	}
	b.Table.MaxIndexID++
	ix.ID = b.Table.MaxIndexID
	b.Table.Fulltext = append(b.Table.Fulltext, ix)
	return nil
}

// checkFulltext rejects FULLTEXT indexes on columns that are not character strings or that differ in collation.
func (t *Table) checkFulltext() error {
	for _, ix := range t.Fulltext {
		for _, off := range ix.Columns {
			if c := t.Columns[off]; !isText(c.Type) || c.Type.Charset == charset.CharsetBin || c.Type.Collate != ix.Collate(t) {
				return NewError(mysql.ErrBadFtColumn, c.Name)
			}
		}
	}
	return nil
}

// hasIndexNamed reports whether any index, including a FULLTEXT or vector index, has the given name.
func (t *Table) hasIndexNamed(name string) bool {
	return t.Key(name) != nil || t.fulltextNamed(name) != nil || t.VectorIndexNamed(name) != nil
}

func (t *Table) fulltextNamed(name string) *FulltextIndex {
	i := slices.IndexFunc(t.Fulltext, func(ix *FulltextIndex) bool { return strings.EqualFold(ix.Name, name) })
	if i < 0 {
		return nil
	}
	return t.Fulltext[i]
}

func (a *Alteration) removeFulltext(ix *FulltextIndex) {
	a.Table.Fulltext = slices.DeleteFunc(a.Table.Fulltext, func(o *FulltextIndex) bool { return o == ix })
	a.Removed = append(a.Removed, &Index{ID: ix.ID, Name: ix.Name})
}

// inheritFulltext is inheritIndex for a FULLTEXT index.
func (a *Alteration) inheritFulltext(ix *FulltextIndex) {
	var offsets []int
	same := true
	for _, offset := range ix.Columns {
		was := a.old.Columns[offset]
		col := a.successor(was)
		if col != nil {
			offsets = append(offsets, col.Offset)
		}
		same = same && col != nil && col.ID == was.ID
	}
	if ix.Columns = offsets; len(offsets) == 0 {
		a.removeFulltext(ix)
	} else if !same {
		a.Table.MaxIndexID++
		ix.ID = a.Table.MaxIndexID
	}
}

func fulltextText(t *Table, ix *FulltextIndex) string {
	names := make([]string, len(ix.Columns))
	for i, off := range ix.Columns {
		names[i] = sqlquote.Identifier(t.Columns[off].Name)
	}
	text := "FULLTEXT KEY " + sqlquote.Identifier(ix.Name) + " (" + strings.Join(names, ",") + ")"
	text += commentClause(" COMMENT ", ix.Comment, elementCommentMax)
	if ix.Parser != "" {
		text += " /*!50100 WITH PARSER " + sqlquote.Identifier(ix.Parser) + " */ "
	}
	return text
}
