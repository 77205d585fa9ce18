package schema

import (
	"fmt"
	"strings"
	"sync"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/parse/beyond"
)

// partitioningText returns the PARTITION BY clause for SHOW CREATE TABLE, inside a version comment as in MySQL 8.
func (t *Table) partitioningText() string {
	p := t.Partitioning
	if p == nil {
		return ""
	}
	var b strings.Builder
	switch p.Method {
	case PartitionByRangeColumns, PartitionByListColumns:
		method, _, _ := strings.Cut(string(p.Method), " ")
		fmt.Fprintf(&b, "\n/*!50500 PARTITION BY %s  COLUMNS(%s)", method, t.partitionColumnNames(quoteIfNeeded))
	case PartitionByKey:
		fmt.Fprintf(&b, "\n/*!50100 PARTITION BY %s (%s)", p.MethodText(), t.partitionColumnNames(quoteIfNeeded))
	default:
		fmt.Fprintf(&b, "\n/*!50100 PARTITION BY %s (%s)", p.MethodText(), t.PartitionExpression())
	}
	b.WriteString(t.subpartitioningText())
	switch {
	case !p.Counted:
		for i := range p.Partitions {
			b.WriteString(map[bool]string{true: "\n(", false: ",\n "}[i == 0] + t.partitionText(i))
		}
		b.WriteByte(')')
	case len(p.Partitions) > 1:
		fmt.Fprintf(&b, "\nPARTITIONS %d", len(p.Partitions))
	}
	return b.String() + " */"
}

// PartitionExpression returns the partitioning function or columns, as information_schema.PARTITIONS shows them.
func (t *Table) PartitionExpression() string {
	if f := t.Partitioning.Function; f != "" {
		return f
	}
	return t.partitionColumnNames(sqlquote.Identifier)
}

// partitionColumnNames returns the comma-separated partitioning columns, or "" for KEY ().
func (t *Table) partitionColumnNames(quote func(string) string) string {
	if t.Partitioning.Implicit {
		return ""
	}
	var names []string
	for _, off := range t.PartitionColumns() {
		names = append(names, quote(t.Columns[off].Name))
	}
	return strings.Join(names, ",")
}

func (t *Table) partitionText(i int) string {
	p := t.Partitioning.Partitions[i]
	text := "PARTITION " + quoteIfNeeded(p.Name)
	switch values := t.PartitionDescription(i); {
	case t.Partitioning.Method == PartitionByRange && p.Values[0][0].Max:
		text += " VALUES LESS THAN MAXVALUE"
	case t.Partitioning.IsRange():
		text += " VALUES LESS THAN (" + values + ")"
	case t.Partitioning.IsList():
		text += " VALUES IN (" + values + ")"
	}
	if p.Comment != "" {
		text += " COMMENT = " + QuoteText(p.Comment)
	}
	if p.Placement != "" { // comments do not nest
		text += " */" + policyText(p.Placement) + " /*!50100"
	}
	if t.Partitioning.listsSubpartitions() {
		return text + t.Partitioning.subpartitionsText(p)
	}
	return text + " ENGINE = InnoDB"
}

// PartitionDescription returns the bound or the value list of partition i as SQL text. It is empty for HASH and KEY.
func (t *Table) PartitionDescription(i int) string {
	types := t.partitionTypes()
	var list []string
	for _, values := range t.Partitioning.Partitions[i].Values {
		var texts []string
		for k, v := range values {
			texts = append(texts, v.text(types[k]))
		}
		text := strings.Join(texts, ",")
		if t.Partitioning.IsList() && len(values) > 1 {
			text = "(" + text + ")"
		}
		if t.Partitioning.Method == PartitionByList && values[0].Null {
			list = append([]string{text}, list...) // MySQL lists NULL first
			continue
		}
		list = append(list, text)
	}
	return strings.Join(list, ",")
}

func (v PartitionValue) text(ft *tipb.FieldType) string {
	switch {
	case v.Max:
		return "MAXVALUE"
	case v.Null:
		return "NULL"
	case ft == nil || isNumber(ft.Tp):
		return v.Text
	default:
		return QuoteText(v.Text)
	}
}

// reservedWords reports for each keyword whether it must be quoted when used as an identifier.
var reservedWords = sync.OnceValue(func() map[string]bool {
	out := make(map[string]bool)
	for _, k := range parser.Keywords {
		out[k.Word] = k.Reserved
	}
	for _, word := range beyond.Reserved {
		out[strings.ToUpper(word)] = true
	}
	return out
})

// quoteIfNeeded quotes an identifier only if necessary, as MySQL does in PARTITION BY.
func quoteIfNeeded(name string) string {
	plain := strings.Trim(name, "0123456789") != "" && !reservedWords()[strings.ToUpper(name)]
	for _, r := range name {
		plain = plain && (r == '_' || r == '$' || r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r > 127)
	}
	if plain {
		return name
	}
	return sqlquote.Identifier(name)
}
