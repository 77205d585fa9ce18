package schema

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/charset"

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

// UnportablePlacement returns the condition for the rows that other servers may keep in another partition of t. It is ""
// if there are none. It leaves out KEY partitioning and what PlacesNullElsewhere reports.
func (t *Table) UnportablePlacement() string {
	p := t.Partitioning
	if slices.ContainsFunc(syntax.Parts(p.Function, 0), func(part syntax.Part) bool {
		return part.Kind == syntax.Word && !slices.Contains(portablePartitionWords, part.Word)
	}) {
		return "TRUE"
	}
	plainBounds := !slices.ContainsFunc(p.Partitions, func(part *Partition) bool {
		return slices.ContainsFunc(slices.Concat(part.Values...), func(v PartitionValue) bool { return !isPrintableASCII(v.Text) })
	})
	var conditions []string
	for _, offset := range t.PartitionColumns() {
		switch c := t.Columns[offset]; {
		case c.Generated != nil && !c.IsStored() && !t.isPortable(c):
			return "TRUE"
		case !c.isCollated(), p.IsList() && (plainBounds || strings.HasSuffix(CollationName(c.Type), "_bin")):
		case !plainBounds:
			return "TRUE"
		default:
			conditions = append(conditions, c.UnportableOrder())
		}
	}
	return strings.Join(conditions, " OR ")
}
