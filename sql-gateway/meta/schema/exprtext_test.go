package schema

import (
	"testing"

	_ "github.com/pingcap/tidb/pkg/parser/test_driver"
	"github.com/stretchr/testify/require"
)

// TestExprText compares ExprText with MySQL's SHOW CREATE TABLE output, and checks that each text round-trips.
func TestExprText(t *testing.T) {
	for from, want := range map[string]string{
		"1+2":                               "(1 + 2)",
		"(a+1)*2":                           "((`a` + 1) * 2)",
		"t.a > 1 AND a < 2 and (a <> 5)":    "((`a` > 1) and (`a` < 2) and (`a` <> 5))",
		"a > 1 and b or c":                  "(((`a` > 1) and `b`) or `c`)",
		"current_date":                      "curdate()",
		"now() + interval 1 year":           "(now() + interval 1 year)",
		"date_add(d, interval a day)":       "(`d` + interval `a` day)",
		"concat(a, 'it''s \\\\ \"q\"')":     "concat(`a`,_utf8mb4'it\\'s \\\\ \"q\"')",
		"_latin1'c'":                        "_latin1'c'",
		"a in (1, 2)":                       "(`a` in (1,2))",
		"a not between 1 and 2":             "(`a` not between 1 and 2)",
		"a is not null":                     "(`a` is not null)",
		"s like 'a%'":                       "(`s` like _utf8mb4'a%')",
		"cast(a as unsigned)":               "cast(`a` as unsigned)",
		"cast(a as decimal(4, 1))":          "cast(`a` as decimal(4,1))",
		"cast(a as char(3) charset latin1)": "cast(`a` as char(3) charset latin1)",
		"a div 2":                           "(`a` DIV 2)",
		"a mod 2":                           "(`a` % 2)",
		"a <=> 1":                           "(`a` <=> 1)",
		"mid(s, 1, 2)":                      "substr(`s`,1,2)",
		"convert(s using utf8mb4)":          "convert(`s` using utf8mb4)",
		"extract(year from d)":              "extract(year from `d`)",
		"-a":                                "-(`a`)",
		"~a":                                "~(`a`)",
		"j->'$.a'":                          "json_extract(`j`,_utf8mb4'$.a')",
		"j->>'$.a'":                         "json_unquote(json_extract(`j`,_utf8mb4'$.a'))",
		"date '2020-01-01'":                 "DATE'2020-01-01'",
		"s collate utf8mb4_bin":             "(`s` collate utf8mb4_bin)",
		"position('a' in s)":                "locate(_utf8mb4'a',`s`)",
		"case when a = 1 then 2 else 3 end": "(case when (`a` = 1) then 2 else 3 end)",
		"case a when 1 then 2 end":          "(case `a` when 1 then 2 end)",
		"if(a, b, null)":                    "if(`a`,`b`,NULL)",
		"char(65)":                          "char(65)",
		"x'41'":                             "0x41",
		"`a``b` + 1":                        "(`a``b` + 1)",
		"trim(leading 'x' from s)":          "trim(leading _utf8mb4'x' from `s`)",
	} {
		node, err := ParseExpr(from)
		require.NoError(t, err, from)
		text, err := ExprText(node)
		require.NoError(t, err, from)
		require.Equal(t, want, text, from)
		again, err := ParseExpr(text)
		require.NoError(t, err, text)
		twice, err := ExprText(again)
		require.NoError(t, err, text)
		require.Equal(t, text, twice)
	}
}

// FuzzExprText checks that the text of any allowed expression parses and prints identically again.
func FuzzExprText(f *testing.F) {
	for _, seed := range []string{
		"a+1", "'x\\'' like b escape '!'", "cast(j->>'$.a' as char(3))", "interval(1,2)", "-(-1)", "not a", "1e3", "0b1",
		"trim(both from a)",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		node, err := ParseExpr(text)
		if err != nil || usesOf(node, inGenerated).disallowed != "" {
			return
		}
		first, err := ExprText(node)
		if err != nil {
			return
		}
		again, err := ParseExpr(first)
		require.NoError(t, err, "%s of %s", first, text)
		second, err := ExprText(again)
		require.NoError(t, err)
		require.Equal(t, first, second, text)
	})
}
