package sql

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

var advice = regexp.MustCompile(`in Scree, write (.*?)(\) near '.*)?$`)

// Other systems' syntax fails with, or warns of, a form that Scree runs.
func TestForeignSyntaxGetsAdvice(t *testing.T) {
	s := openSession(t, testcluster.Start(t, testcluster.Options{}).DB)
	s.exec("CREATE TABLE t (x INT, y INT, d DATE)", "CREATE TABLE u LIKE t", "INSERT INTO t VALUES (1, 2, '2026-03-04')")
	// try runs each foreign piece in a statement, and then the advice in its place.
	try := func(statement string, pieces map[string]string) {
		for piece, wanted := range pieces {
			out := s.run(fmt.Sprintf(statement, piece))
			m := advice.FindStringSubmatch(out.err)
			if assert.NotNil(t, m, "%s: %v", piece, out) && assert.Contains(t, m[1], wanted, piece) && wanted != "AS type" {
				assert.Empty(t, s.run(fmt.Sprintf(statement, m[1])).err, m[1])
			}
		}
	}
	try("SELECT %s FROM t", map[string]string{
		"d::date": "AS type", "TRY_CAST(x AS CHAR)": "AS type", "CAST(x AS TEXT)": "CHAR", "CAST(x AS BIGINT)": "SIGNED",
		"CAST(d AS timestamp)": "DATETIME", "x IS DISTINCT FROM y": "NOT (x <=>",
		"x IS NOT DISTINCT FROM y": "<=>", "x // y": "DIV", "x ~ 'a'": "REGEXP", "x SIMILAR TO 'a'": "REGEXP", "[1, 2]": "JSON_ARRAY",
		"d - INTERVAL '1 day'": "INTERVAL 1 DAY", "EXTRACT(epoch FROM d)": "UNIX_TIMESTAMP", "extract(dow from d)": "DAYOFWEEK",
		"extract(isodow from d)": "WEEKDAY", "extract(doy from d)": "DAYOFYEAR", "count()": "COUNT(*)",
		"string_agg(x, '+')": "GROUP_CONCAT", "string_agg(x, '+' ORDER BY y)": "GROUP_CONCAT", "groupArray(x)": "JSON_ARRAYAGG",
		"array_agg(x)": "JSON_ARRAYAGG", "argMax(x, y)": "MAX_BY", "argMin(x, y)": "MIN_BY", "countIf(x > 0)": "FILTER",
		"sumIf(x, y > 0)": "FILTER", "avgIf(x, y > 0)": "FILTER", "uniq(x)": "APPROX", "uniqExact(x)": "DISTINCT",
		"quantile(0.5)(x)": "QUANTILE", "bool_and(x > 0)": "MIN", "bool_or(x > 0)": "MAX", "strftime(d, '%Y')": "DATE_FORMAT",
		"strptime('1', '%d')": "STR_TO_DATE", "date_diff('day', d, d)": "TIMESTAMPDIFF", "date_part('year', d)": "EXTRACT",
		"toStartOfMonth(d)": "DATE_TRUNC", "toDate(d)": "DATE(", "today()": "CURDATE", "epoch(d)": "UNIX", "to_timestamp(x)": "FROM_UNIX",
		"toString(x)": "CAST", "split_part(x, ',', 2)": "SUBSTRING_INDEX", "strpos(x, 'a')": "INSTR", "len(x)": "CHAR_LENGTH",
		"starts_with(x, 'a')": "LIKE", "regexp_extract(x, 'a')": "SUBSTR", "regexp_matches(x, 'a')": "LIKE", "nvl(x, y)": "COALESCE",
		"multiIf(x, 1, 2)": "CASE", "random()": "RAND", "trunc(x)": "TRUNCATE",
	})
	try("SELECT 1, 2 FROM t %s", map[string]string{
		"LIMIT 3 BY x": "QUALIFY", "ORDER BY x OFFSET 5": "LIMIT", "ORDER BY ALL": "ORDER BY 1", "ANTI JOIN u USING (x)": "NOT EXISTS",
		"LEFT ANTI JOIN u USING (x)": "NOT EXISTS", "semi join u USING (x)": "EXISTS", "ASOF LEFT JOIN u USING (x)": "LATERAL",
		"Full JoIn u ON TRUE":       "OUTER",
		"POSITIONAL JOIN u":         "ROW_NUMBER",
		"ANY LEFT JOIN u USING (x)": "LATERAL", "FULL JOIN u USING (x)": "OUTER",
	})
	try("SELECT * FROM %s", map[string]string{"range(10)": "generate_series", "numbers(10)": "series", "unnest(x)": "JSON_TABLE"})
	try("INSERT INTO u VALUES (1, 2, NULL) %s", map[string]string{"ON CONFLICT DO NOTHING": "UPDATE x = x"})
	assert.Contains(t, s.run("SELECT DISTINCT ON (x) y FROM t").err, "QUALIFY")
	assert.Contains(t, s.run("SELECT TOP 3 y FROM t").err, "LIMIT")

	s.exec("CREATE TABLE anti (semi INT)", "CREATE FUNCTION len(n INT) RETURNS INT DETERMINISTIC RETURN 7")
	for _, own := range []string{
		"SELECT len(1)", "SELECT 1 FROM t AS anti JOIN u", "SELECT 1 FROM anti JOIN u", "SELECT 1 FROM t, anti JOIN u ON semi JOIN t v",
		"SELECT 1 FROM t `anti` JOIN u", "SELECT 'a anti join b'", "CREATE TABLE numbers (n INT,,)", "SELECT x FROM t WHERE",
		"CREATE TABLE p (n INT) PARTITION BY LIST (n n)", "SELECT 1 FROM t full JOIN u ON full.x = u.x",
	} {
		require.NotContains(t, fmt.Sprint(s.run(own)), "in Scree", own)
	}
}
