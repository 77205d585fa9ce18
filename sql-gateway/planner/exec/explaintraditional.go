package exec

import (
	"fmt"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/planner/access"
)

// TraditionalColumns are the columns of EXPLAIN FORMAT=TRADITIONAL.
var TraditionalColumns = []string{
	"id", "select_type", "table", "partitions", "type", "possible_keys", "key", "key_len", "ref", "rows", "filtered", "Extra",
}

// ExplainTraditional returns the rows of EXPLAIN FORMAT=TRADITIONAL, one for each table. They are derived from the description of
// ExplainMySQL, whose arguments it has, so that the two formats agree. Values are nil, int64 or string.
func (q *Query) ExplainTraditional(change, into string) [][]any {
	t := &traditional{}
	block := q.mysqlBlock(change, into)
	kind := "SIMPLE"
	if block.hasNested() {
		kind = "PRIMARY"
	}
	t.block(block, kind)
	return t.rows
}

// ExplainInsertTraditional is ExplainTraditional for INSERT or REPLACE ... VALUES.
func ExplainInsertTraditional(change, into string) [][]any {
	t := &traditional{}
	t.block(jsonObject{{"select_id", 1}, {"table", targetTable(change, into)}}, "SIMPLE")
	return t.rows
}

// get returns the value of a member, or nil.
func (o jsonObject) get(name string) any {
	for _, m := range o {
		if m.name == name {
			return m.value
		}
	}
	return nil
}

// children returns the objects in a member's value.
func (m jsonMember) children() (list []jsonObject) {
	switch v := m.value.(type) {
	case jsonObject:
		return []jsonObject{v}
	case []any:
		for _, element := range v {
			if o, ok := element.(jsonObject); ok {
				list = append(list, o)
			}
		}
	}
	return list
}

// hasNested reports whether o contains a query block.
func (o jsonObject) hasNested() bool {
	for _, m := range o {
		for _, child := range m.children() {
			if m.name == "query_block" || child.hasNested() {
				return true
			}
		}
	}
	return false
}

// traditional collects the rows of the query blocks. Blocks are numbered in the order in which they are listed.
type traditional struct {
	rows   [][]any
	blocks int64
}

// traditionalBlock is a query block whose tables are being listed.
type traditionalBlock struct {
	*traditional
	id     int64
	kind   string
	extra  []string // the operations above the tables, which MySQL shows with the first one
	nested []func() // lists the inner blocks, which follow this one's tables
}

func (t *traditional) block(o jsonObject, kind string) {
	t.blocks++
	b := &traditionalBlock{traditional: t, id: t.blocks, kind: kind}
	b.members(o)
	for _, list := range b.nested {
		list()
	}
}

func (b *traditionalBlock) members(o jsonObject) {
	if o.get("using_temporary_table") == true {
		b.extra = append([]string{"Using temporary"}, b.extra...)
	}
	if o.get("using_filesort") == true {
		b.extra = append(b.extra, "Using filesort")
	}
	for _, m := range o {
		if m.name == "message" {
			b.rows = append(b.rows, []any{b.id, b.kind, nil, nil, nil, nil, nil, nil, nil, nil, nil, m.value})
		}
		for i, child := range m.children() {
			switch m.name {
			case "table":
				b.table(child)
			case "query_specifications":
				b.unionPart(child, i == 0)
			case "attached_subqueries":
				b.nest(child, "DEPENDENT SUBQUERY")
			case "optimized_away_subqueries":
				b.nest(child, "SUBQUERY")
			default:
				b.members(child)
			}
		}
	}
}

// unionPart lists an operand of a union. The first one continues the enclosing block.
func (b *traditionalBlock) unionPart(part jsonObject, first bool) {
	if first {
		b.members(part)
	} else {
		b.nest(part, "UNION")
	}
}

func (b *traditionalBlock) nest(subquery jsonObject, kind string) {
	b.nested = append(b.nested, func() { b.block(subquery.get("query_block").(jsonObject), kind) })
}

func (b *traditionalBlock) table(t jsonObject) {
	kind := b.kind
	for _, change := range []string{"insert", "replace", "update", "delete"} {
		if t.get(change) == true {
			kind = strings.ToUpper(change)
		}
	}
	var extra []string
	if t.get("attached_condition") != nil {
		extra = append(extra, "Using where")
	}
	if t.get("using_index") == true {
		extra = append(extra, "Using index")
	}
	extra, b.extra = append(extra, b.extra...), nil
	if buffer := t.get("using_join_buffer"); buffer != nil {
		extra = append(extra, fmt.Sprintf("Using join buffer (%s)", buffer))
	}
	row := []any{
		b.id, kind, t.get("table_name"), joinNames(t.get("partitions"), ","), t.get("access_type"),
		joinNames(t.get("possible_keys"), ","), t.get("key"), t.get("key_length"), joinNames(t.get("ref"), ","),
		t.get("rows_examined_per_scan"), t.get("filtered"), joinNames(extra, "; "),
	}
	b.rows = append(b.rows, row)
	if derived, ok := t.get("materialized_from_subquery").(jsonObject); ok {
		b.nested = append(b.nested, func() {
			if strings.HasPrefix(row[2].(string), "<derived") {
				row[2] = fmt.Sprintf("<derived%d>", b.blocks+1)
			}
		})
		b.nest(derived, "DERIVED")
	}
}

// joinNames joins a list of strings. It returns nil for an empty or absent list.
func joinNames(list any, separator string) any {
	if names, _ := list.([]string); len(names) > 0 {
		return strings.Join(names, separator)
	}
	return nil
}

// keyLength returns MySQL's key_len: the size in MySQL's key format of the key columns that a path restricts, or of all key columns
// if it restricts none. Tools derive the number of used columns from it.
func keyLength(p *access.Path) (bytes int) {
	t, ix := p.Table, p.Index
	if ix == nil {
		ix = t.Index("PRIMARY")
	}
	if ix == nil {
		return 0
	}
	used := p.UsedColumns()
	for i, part := range ix.Columns {
		if used > 0 && i == used {
			break
		}
		ft := t.Columns[part.Offset].Type
		bytes += keyPartLength(ft, t.PrefixLength(part))
		if ft.Flag&column.FlagNotNull == 0 {
			bytes++
		}
	}
	return bytes
}

// fixedKeyLengths are the sizes of MySQL's fixed-width types, without fractional seconds.
var fixedKeyLengths = map[int32]int{
	column.TypeTiny: 1, column.TypeShort: 2, column.TypeInt24: 3, column.TypeLong: 4, column.TypeLongLong: 8,
	column.TypeFloat: 4, column.TypeDouble: 8, column.TypeYear: 1, column.TypeDate: 3,
	column.TypeDuration: 3, column.TypeTimestamp: 4, column.TypeDatetime: 5,
}

// keyPartLength returns the size of a key column without its NULL flag. prefix is negative if the key has the whole column.
func keyPartLength(ft *tipb.FieldType, prefix int) int {
	length, scale := int(ft.Flen), max(int(ft.Decimal), 0)
	switch ft.Tp {
	case column.TypeDuration, column.TypeTimestamp, column.TypeDatetime:
		return fixedKeyLengths[ft.Tp] + (scale+1)/2
	case column.TypeDecimal:
		packed := func(digits int) int { return digits/9*4 + (digits%9+1)/2 }
		return packed(length-scale) + packed(scale)
	case column.TypeBit:
		return (length + 7) / 8
	case column.TypeEnum:
		return 1 + min(len(ft.Elems)/256, 1)
	case column.TypeSet:
		if len(ft.Elems) > 32 {
			return 8
		}
		return (len(ft.Elems) + 7) / 8
	}
	if n, ok := fixedKeyLengths[ft.Tp]; ok {
		return n
	}
	if prefix >= 0 {
		length = prefix
	}
	if set := charset.Find(ft.Charset); set != nil {
		length *= int(set.MaxLen)
	}
	if ft.Tp != column.TypeString {
		length += 2
	}
	return length
}
