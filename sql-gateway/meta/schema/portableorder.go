package schema

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/charset"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// MySQL, MariaDB and Scree are known to order text alike only if it is printable ASCII, in one of the common collations.

// hasCommonCollation reports whether c has one of those collations, and not that of a language, such as utf8mb4_tr_0900_ai_ci.
func (c *Column) hasCommonCollation() bool {
	name := CollationName(c.Type)
	_, rules, _ := strings.Cut(name, "_")
	return name == "latin1_swedish_ci" ||
		slices.Contains([]string{"bin", "0900_bin", "general_ci", "unicode_ci", "unicode_520_ci", "0900_ai_ci"}, rules)
}

// hasOwnLetterCase reports whether LOWER and UPPER may map even common letters of c differently on other servers.
func (c *Column) hasOwnLetterCase() bool {
	return HasCollation(c.Type) &&
		(!c.hasCommonCollation() || !slices.Contains([]string{"utf8mb4", "utf8mb3", "utf8", "latin1", "ascii"}, c.Type.Charset))
}

func (c *Column) isCollated() bool { return isText(c.Type) && c.Type.Charset != charset.CharsetBin }

func isPrintableASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' })
}

// UnportableOrder returns the condition for the rows that other servers may sort differently by c. It is "" if there are none.
func (c *Column) UnportableOrder() string {
	if !c.isCollated() {
		return ""
	}
	if !c.hasCommonCollation() {
		return "TRUE"
	}
	return "CONVERT(" + c.Reference() + " USING utf8mb4) COLLATE utf8mb4_bin REGEXP '[^ -~]'"
}

// portablePartitionWords are the functions and operators of partitioning expressions that all servers compute alike.
var portablePartitionWords = strings.Fields("year quarter month dayofmonth dayofweek weekday dayofyear yearweek hour minute " +
	"second to_days to_seconds time_to_sec datediff unix_timestamp extract from year_month day abs floor ceiling mod div")

// calendarWords are those of portablePartitionWords that servers compute alike only for valid dates from the year 1 on.
var calendarWords = strings.Fields("dayofweek weekday dayofyear yearweek")

// IsPortablePartitionFunction reports whether all servers compute the function alike for integers and valid dates. name is in lower
// case.
func IsPortablePartitionFunction(name string) bool {
	return slices.Contains(portablePartitionWords, name)
}

// irregularDate returns the condition for the rows in which c is a zero or invalid date, or one in the year 0.
func (c *Column) irregularDate() string {
	part := func(from, length int) string {
		return fmt.Sprintf("SUBSTRING(CAST(%s AS CHAR), %d, %d)", c.Reference(), from, length)
	}
	return fmt.Sprintf("%s = '0000' OR %s = '00' OR %s = '00' OR %s > CAST(LAST_DAY(CONCAT(%s, '-01')) AS CHAR)",
		part(1, 4), part(6, 2), part(9, 2), part(1, 10), part(1, 7))
}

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

// UnportablePlacement returns the condition for the rows that other servers may keep in another partition of t. It is ""
// if there are none. It leaves out KEY partitioning and what PlacesNullElsewhere reports.
func (t *Table) UnportablePlacement() string {
	p := t.Partitioning
	if slices.ContainsFunc(syntax.Parts(p.Function, 0), func(part syntax.Part) bool {
		return part.Kind == syntax.Word && !slices.Contains(portablePartitionWords, part.Word)
	}) || t.checkYearBounds(p.Partitions) != nil {
		return "TRUE"
	}
	plainBounds := !slices.ContainsFunc(p.Partitions, func(part *Partition) bool {
		return slices.ContainsFunc(slices.Concat(part.Values...), func(v PartitionValue) bool { return !isPrintableASCII(v.Text) })
	})
	usesCalendar := slices.ContainsFunc(syntax.Parts(p.Function, 0), func(part syntax.Part) bool {
		return part.Kind == syntax.Word && slices.Contains(calendarWords, part.Word)
	})
	var conditions []string
	for i, offset := range t.PartitionColumns() {
		switch c := t.Columns[offset]; {
		case c.Generated != nil && !c.IsStored() && (t.VirtualDoubt(c) != "" || t.ReadsTimestamp(c)), p.hasInexactBound(i, c):
			return "TRUE"
		case usesCalendar && operandOf(c).is(dateClass|datetimeClass):
			conditions = append(conditions, c.irregularDate())
		case !c.isCollated(), p.IsList() && (plainBounds || strings.HasSuffix(CollationName(c.Type), "_bin")):
		case !plainBounds:
			return "TRUE"
		default:
			conditions = append(conditions, c.UnportableOrder())
		}
	}
	return strings.Join(conditions, " OR ")
}
