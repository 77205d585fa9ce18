package schema

import (
	"regexp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/charset"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

func (c *Column) isCollated() bool { return isText(c.Type) && c.Type.Charset != charset.CharsetBin }

func isPrintableASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' })
}

// portablePartitionWords are the functions and operators of partitioning expressions that all servers compute alike.
var portablePartitionWords = strings.Fields("year quarter month dayofmonth dayofweek weekday dayofyear yearweek hour minute " +
	"second to_days to_seconds time_to_sec datediff unix_timestamp extract from year_month day abs floor ceiling mod div")

// calendarWords are those of portablePartitionWords that servers compute alike only for valid dates from the year 1 on.
const calendarWords = "dayofweek|weekday|dayofyear|yearweek"

// plainTime matches a date or time without a zone offset. Its group has the fractional digits without trailing zeros.
var plainTime = regexp.MustCompile(`^(?:[-0-9]+|(?:[-0-9]+[ T]|-)?[0-9:]+(?:\.([0-9]*?)0*)?)$`)

// hasInexactBound reports whether servers may read a value of the partitioning column at position i, which is c, as different
// times: they differ in rounding, and in the notations that they accept.
func (p *Partitioning) hasInexactBound(i int, c *Column) bool {
	if p.Method != PartitionByRangeColumns && p.Method != PartitionByListColumns ||
		!slices.Contains([]int32{column.TypeDate, column.TypeDatetime, column.TypeDuration}, c.Type.Tp) {
		return false
	}
	return slices.ContainsFunc(p.Partitions, func(part *Partition) bool {
		return slices.ContainsFunc(part.Values, func(values PartitionValues) bool {
			v, match := values[i], plainTime.FindStringSubmatch(values[i].Text)
			return !v.Max && !v.Null && (match == nil || len(match[1]) > int(max(c.Type.Decimal, 0)))
		})
	})
}

// hasUnportablePlacement reports whether other servers may compute or compare the partitioning values of t differently.
func (t *Table) hasUnportablePlacement() bool {
	p := t.Partitioning
	if slices.ContainsFunc(syntax.Parts(p.Function, 0), func(part syntax.Part) bool {
		return part.Kind == syntax.Word && !slices.Contains(portablePartitionWords, part.Word)
	}) || t.checkYearBounds(p.Partitions) != nil {
		return true
	}
	plainBounds := !slices.ContainsFunc(p.Partitions, func(part *Partition) bool {
		return slices.ContainsFunc(slices.Concat(part.Values...), func(v PartitionValue) bool { return !isPrintableASCII(v.Text) })
	})
	usesCalendar := syntax.Parts(p.Function, 0).Has(calendarWords)
	for i, offset := range t.PartitionColumns() {
		switch c := t.Columns[offset]; {
		case c.Generated != nil && !c.IsStored() && (t.VirtualDoubt(c) != "" || t.ReadsTimestamp(c)), p.hasInexactBound(i, c),
			usesCalendar && operandOf(c).is(dateClass|datetimeClass):
			return true
		case !c.isCollated(), p.IsList() && (plainBounds || strings.HasSuffix(CollationName(c.Type), "_bin")):
		default: // servers differ in the order of text
			return true
		}
	}
	return false
}
