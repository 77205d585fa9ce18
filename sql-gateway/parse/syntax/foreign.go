package syntax

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// foreignForms maps the syntax of DuckDB, PostgreSQL and ClickHouse that Scree lacks to Scree's own. A pattern is that of
// Tokens.Match, and ? stands for any token. A pattern "f (" is a function. The first form that applies wins.
var foreignForms = []struct{ pattern, own string }{
	// Operators and expressions.
	{": :", "CAST(x AS type)"},
	{"try_cast|safe_cast (", "CAST(x AS type)"},
	{"as text|string )", "CAST(x AS CHAR)"},
	{"as bigint|smallint|tinyint|int4|int8|int32|int64 )", "CAST(x AS SIGNED)"},
	{"as timestamp|timestamptz )", "CAST(x AS DATETIME)"},
	{"is distinct from", "NOT (x <=> y)"},
	{"is not distinct from", "x <=> y"},
	{"/ /", "x DIV y"},
	{"~", "REGEXP_LIKE(x, 'pattern', 'c')"},
	{"similar to", "REGEXP_LIKE(x, '^(regular expression)$', 'c')"},
	{"[", "JSON_ARRAY(x, y) /* its first item is JSON_EXTRACT(a, '$[0]') */"},
	{"interval ?", "d + INTERVAL 1 DAY"},
	{"extract ( epoch", "UNIX_TIMESTAMP(d)"},
	{"extract ( dow", "DAYOFWEEK(d) - 1"},
	{"extract ( isodow", "WEEKDAY(d) + 1"},
	{"extract ( doy", "DAYOFYEAR(d)"},
	{"count ( )", "COUNT(*)"},

	// Clauses.
	{"distinct on (", "QUALIFY ROW_NUMBER() OVER (PARTITION BY x ORDER BY y) = 1"},
	{"limit ? by", "QUALIFY ROW_NUMBER() OVER (PARTITION BY x ORDER BY y) <= 3"},
	{"select top", "LIMIT 10"},
	{"offset ?", "LIMIT 10 OFFSET 20"},
	{"order by all", "ORDER BY 1, 2"},
	{"anti join", "WHERE NOT EXISTS (SELECT 1 FROM u WHERE u.x = t.x)"},
	{"semi join", "WHERE EXISTS (SELECT 1 FROM u WHERE u.x = t.x)"},
	{"asof join|left|inner", "LEFT JOIN LATERAL (SELECT y FROM u WHERE u.d <= t.d ORDER BY u.d DESC LIMIT 1) AS v ON TRUE"},
	{"any join|left|inner", "LEFT JOIN LATERAL (SELECT y FROM u WHERE u.x = t.x LIMIT 1) AS v ON TRUE"},
	{"positional join", "JOIN (SELECT y, ROW_NUMBER() OVER (ORDER BY x) AS n FROM u) AS v ON v.n = t.x"},
	{"full join", "FULL OUTER JOIN u ON u.x = t.x"},
	{"on conflict", "ON DUPLICATE KEY UPDATE x = x /* or the assignments of DO UPDATE */"},

	// Aggregate functions.
	{"string_agg|listagg (", "GROUP_CONCAT(x ORDER BY y SEPARATOR ',')"},
	{"array_agg|list|grouparray|json_agg|jsonb_agg (", "JSON_ARRAYAGG(x)"},
	{"argmax (", "MAX_BY(x, y)"},
	{"argmin (", "MIN_BY(x, y)"},
	{"countif|count_if (", "COUNT(*) FILTER (WHERE y > 0)"},
	{"sumif (", "SUM(x) FILTER (WHERE y > 0)"},
	{"avgif (", "AVG(x) FILTER (WHERE y > 0)"},
	{"uniq|uniqcombined (", "APPROX_COUNT_DISTINCT(x)"},
	{"uniqexact (", "COUNT(DISTINCT x)"},
	{"quantile|quantileexact (", "QUANTILE_DISC(x, 0.5)"},
	{"bool_and|every (", "MIN(x > 0)"},
	{"bool_or (", "MAX(x > 0)"},

	// Scalar and table functions.
	{"strftime|to_char|formatdatetime (", "DATE_FORMAT(d, '%Y-%m-%d %H:%i:%s')"},
	{"strptime|to_date|parsedatetime (", "STR_TO_DATE('31.12.2026', '%d.%m.%Y')"},
	{"date_diff|age (", "TIMESTAMPDIFF(DAY, d, NOW()) /* it counts whole units */"},
	{"date_part|datepart|toyear|tomonth|tohour (", "EXTRACT(YEAR FROM d)"},
	{"tostartofyear|tostartofmonth|tostartofday|tostartofhour (", "DATE_TRUNC('month', d) /* or another unit */"},
	{"todate (", "DATE(d)"},
	{"today (", "CURDATE()"},
	{"epoch|tounixtimestamp (", "UNIX_TIMESTAMP(d)"},
	{"to_timestamp (", "FROM_UNIXTIME(x)"},
	{"tostring (", "CAST(x AS CHAR)"},
	{"split_part (", "SUBSTRING_INDEX(SUBSTRING_INDEX(x, ',', 2), ',', -1)"},
	{"strpos (", "INSTR(x, 'text')"},
	{"len (", "CHAR_LENGTH(x)"},
	{"starts_with|startswith (", "x LIKE 'text%'"},
	{"regexp_extract (", "REGEXP_SUBSTR(x, 'pattern')"},
	{"regexp_matches (", "REGEXP_LIKE(x, 'pattern', 'c')"},
	{"nvl (", "COALESCE(x, y)"},
	{"multiif (", "CASE WHEN x > 0 THEN 1 WHEN y > 0 THEN 2 ELSE 3 END"},
	{"random (", "RAND()"},
	{"trunc (", "TRUNCATE(x, 0)"},
	{"range|numbers (", "generate_series(0, 9)"},
	{"unnest|arrayjoin (", "JSON_TABLE('[1, 2]', '$[*]' COLUMNS (x INT PATH '$')) AS j"},
}

const advicePrefix = "in Scree, write "

// FunctionAdvice returns Scree's form of another system's function, such as "in Scree, write RAND()", or "". name is in lower case.
func FunctionAdvice(name string) string {
	for _, f := range foreignForms {
		if names, ok := strings.CutSuffix(f.pattern, " ("); ok && IsOneOf(name, names) {
			return advicePrefix + f.own
		}
	}
	return ""
}

// syntaxAdvice returns Scree's form of the foreign syntax that explains an error at an offset, or "". The unexpected token is a
// part of that syntax, follows it, or is among its arguments.
func syntaxAdvice(text string, offset int, mode mysql.SQLMode) string {
	ts := Parts(text, mode)
	at := slices.IndexFunc(ts, func(t Part) bool { return t.From >= offset })
	if at < 0 {
		at = len(ts)
	}
	inQuery := ts[:at].Has("select") // elsewhere, a word before a parenthesis is mostly a table or an index
	for _, f := range foreignForms {
		words := strings.Fields(f.pattern)
		for i := max(at-len(words), 0); i <= at; i++ {
			if ts.matchesForm(i, words) && (inQuery || !strings.HasSuffix(f.pattern, "(")) {
				return advicePrefix + f.own
			}
		}
	}
	switch {
	case !inQuery:
		return ""
	case ts.Word(at) == "(" && ts.Word(at-1) == ")": // ClickHouse's quantile(0.5)(x)
		at -= 2
	case ts.Word(at) == ")":
		at--
	}
	if at < 0 || at >= len(ts) {
		return ""
	}
	return FunctionAdvice(ts.Word(ts.OpeningParen(at) - 1))
}

func (ts Tokens) matchesForm(i int, words []string) bool {
	for k, word := range words {
		if i+k >= len(ts) || word != "?" && !IsOneOf(ts.Word(i+k), word) {
			return false
		}
	}
	return true
}

// JoinKindAsAlias returns an error message if a word before JOIN is a kind of join in other systems, or "". In a text that has been
// parsed, that word is an alias, so that `a ANTI JOIN b` would return the opposite rows. It is meant as one if it qualifies a name.
func JoinKindAsAlias(text string, mode mysql.SQLMode) string {
	if !mentionsJoin(text) { // this runs for each statement
		return ""
	}
	s := New(text, mode)
	var before, word Token
	for t := s.Next(); t.Kind != End; before, word, t = word, t, s.Next() {
		if !t.Is("join") && !t.Is("left") && !t.Is("inner") || !endsTableName(before) {
			continue
		}
		for _, f := range foreignForms {
			kind, rest, _ := strings.Cut(f.pattern, " ")
			if word.Is(kind) && IsOneOf(strings.ToLower(t.Text), rest) && !isQualifier(kind, text, mode) {
				return "'" + word.Text + "' is not a kind of join, and needs AS if it is an alias; " + advicePrefix + f.own
			}
		}
	}
	return ""
}

func mentionsJoin(text string) bool {
	for _, first := range []string{"j", "J"} {
		for _, rest, ok := strings.Cut(text, first); ok; _, rest, ok = strings.Cut(rest, first) {
			if len(rest) >= 3 && strings.EqualFold(rest[:3], "oin") {
				return true
			}
		}
	}
	return false
}

// isQualifier reports whether a text has the word before a point.
func isQualifier(word, text string, mode mysql.SQLMode) bool {
	s := New(text, mode)
	var before Token
	for t := s.Next(); t.Kind != End; before, t = t, s.Next() {
		if t.Is(".") && strings.EqualFold(strings.Trim(before.Text, "`\""), word) {
			return true
		}
	}
	return false
}

// endsTableName reports whether a word after t is an alias without AS, and neither a table nor a column.
func endsTableName(t Token) bool {
	const keywords = "as|from|join|straight_join|update|ignore|low_priority|using|on|and|or|xor|not|like|regexp|rlike|div|mod|binary"
	return t.Is(")") || t.Kind == Name || t.Kind == Word && !IsOneOf(strings.ToLower(t.Text), keywords)
}
