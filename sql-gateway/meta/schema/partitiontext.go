package schema

import (
	"fmt"
	"strings"
	"sync"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/internal/sqlquote"
)

// partitioningText is the end of what SHOW CREATE TABLE prints for a partitioned table, in the comment that MySQL 8 puts it in.
func (t *Table) partitioningText() string {
	p := t.Partitioning
	if p == nil {
		return ""
	}
	var b strings.Builder
	switch p.Method {
	case PartitionByRangeColumns, PartitionByListColumns:
		method, _, _ := strings.Cut(string(p.Method), " ")
		fmt.Fprintf(&b, "\n/*!50500 PARTITION BY %s  COLUMNS(%s)", method, t.partitionColumnNames(bareName))
	case PartitionByKey:
		fmt.Fprintf(&b, "\n/*!50100 PARTITION BY %s (%s)", p.MethodText(), t.partitionColumnNames(bareName))
	default:
		fmt.Fprintf(&b, "\n/*!50100 PARTITION BY %s (%s)", p.MethodText(), t.PartitionExpression())
	}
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

// PartitionExpression is what decides about the partition of a row, as information_schema.PARTITIONS has it: columns or the function.
func (t *Table) PartitionExpression() string {
	if f := t.Partitioning.Function; f != "" {
		return f
	}
	return t.partitionColumnNames(sqlquote.Identifier)
}

// partitionColumnNames lists the columns that the statement named: none for KEY ().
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
	text := "PARTITION " + bareName(p.Name)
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
	return text + " ENGINE = InnoDB"
}

// PartitionDescription are the values of a partition in the words of its definition, empty for HASH and KEY.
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
			list = append([]string{text}, list...) // as MySQL has it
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

// reservedWords are those that names can only be in backticks.
var reservedWords = sync.OnceValue(func() map[string]bool {
	out := make(map[string]bool)
	for _, k := range parser.Keywords {
		out[k.Word] = k.Reserved
	}
	return out
})

// bareName quotes an identifier only where that is needed, as MySQL does inside of PARTITION BY.
func bareName(name string) string {
	plain := strings.Trim(name, "0123456789") != "" && !reservedWords()[strings.ToUpper(name)]
	for _, r := range name {
		plain = plain && (r == '_' || r == '$' || r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r > 127)
	}
	if plain {
		return name
	}
	return sqlquote.Identifier(name)
}
